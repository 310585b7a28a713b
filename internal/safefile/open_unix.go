//go:build unix

package safefile

import (
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// openWithoutLinks opens a clean path for reading, one part after the other. It fails if any part is a link, or is
// closed to the owner of one of the links that have led to the path.
func openWithoutLinks(path string, followed ...link) (*os.File, error) {
	names := strings.Split(path, "/")
	if names[0] == "" {
		names[0] = "/"
	}
	current := unix.AT_FDCWD
	for i, name := range names {
		access := searchDirectory
		if i == len(names)-1 {
			access = unix.O_RDONLY
		}
		next, err := unix.Openat(current, name, access|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
		if i > 0 {
			_ = unix.Close(current) // nothing was written
		}
		if err != nil {
			return nil, &fs.PathError{Op: "open", Path: path, Err: err}
		}
		if err := checkOwners(next, followed); err != nil {
			_ = unix.Close(next) // nothing was written
			return nil, err
		}
		current = next
	}
	return os.NewFile(uintptr(current), path), nil
}

// checkOwners returns ErrForeignLink unless the owner of each link has access to an open file or directory.
func checkOwners(fd int, links []link) error {
	if len(links) == 0 {
		return nil
	}
	var file unix.Stat_t
	if err := unix.Fstat(fd, &file); err != nil {
		return os.NewSyscallError("fstat", err)
	}
	for _, l := range links {
		owner, known := l.info.Sys().(*syscall.Stat_t)
		if !known || !hasAccess(owner.Uid, &file, readACL(fd)) {
			return fmt.Errorf("%q is %w to a file that this account cannot read: remove it, or name its target", l.path, ErrForeignLink)
		}
	}
	return nil
}
