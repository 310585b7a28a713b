package boltfile

import (
	"errors"
	"io/fs"
	"os"
)

// publish gives the closed file temp the name path, which must be on the same file system.
// If there is a file of that name, it stays, and the error is fs.ErrExist. The name temp
// may remain: the caller removes it.
func publish(temp, path string) error {
	err := os.Link(temp, path)
	if err == nil || errors.Is(err, fs.ErrExist) {
		return err
	}
	// exFAT, FAT and some network mounts have no hard links, and many of them no rename
	// that refuses to replace. Another process could create path between these two calls.
	if _, err := os.Lstat(path); err == nil {
		return &fs.PathError{Op: "publish", Path: path, Err: fs.ErrExist}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Rename(temp, path)
}
