//go:build unix

package safefile

import (
	"io/fs"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// openWithoutLinks opens a clean path for reading, one part after the other. It fails if any part is a link.
func openWithoutLinks(path string) (*os.File, error) {
	const flags = unix.O_RDONLY | unix.O_NOFOLLOW | unix.O_NONBLOCK | unix.O_CLOEXEC
	names := strings.Split(path, "/")
	if names[0] == "" {
		names[0] = "/"
	}
	current := unix.AT_FDCWD
	for i, name := range names {
		next, err := unix.Openat(current, name, flags, 0)
		if i > 0 {
			_ = unix.Close(current) // nothing was written
		}
		if err != nil {
			return nil, &fs.PathError{Op: "open", Path: path, Err: err}
		}
		current = next
	}
	return os.NewFile(uintptr(current), path), nil
}
