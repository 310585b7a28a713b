package run

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// openRegular opens a file for reading if it is a regular one. The path can belong to another account, which
// must not be able to replace it by a link to a device after the check.
func openRegular(path string) (*os.File, error) {
	handle, err := os.OpenFile(path, unix.O_PATH, 0)
	if err != nil {
		return nil, err
	}
	defer handle.Close()
	if info, err := handle.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, os.ErrInvalid
	}
	f, err := os.Open(fmt.Sprint("/proc/self/fd/", handle.Fd()))
	if errors.Is(err, os.ErrNotExist) { // /proc is not mounted
		return os.Open(path)
	}
	return f, err
}
