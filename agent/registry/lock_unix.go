//go:build unix

package registry

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// createLocked creates a file, and holds an exclusive lock on it until the result is closed. It waits for isLocked.
func createLocked(path string) (*os.File, error) { return openLocked(path, os.O_CREATE, unix.LOCK_EX) }

// lockShared holds a shared lock on a file or directory until the result is closed. It does not wait.
func lockShared(path string) (*os.File, error) { return openLocked(path, 0, unix.LOCK_SH|unix.LOCK_NB) }

// isLocked reports whether any process holds an exclusive lock on a file.
func isLocked(path string) bool {
	file, err := lockShared(path)
	if err == nil {
		_ = file.Close() // nothing was written
	}
	return errors.Is(err, unix.EWOULDBLOCK)
}

func openLocked(path string, flag, how int) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_RDONLY|flag, 0o600)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(file.Fd()), how); err != nil {
		return nil, errors.Join(&os.PathError{Op: "lock", Path: path, Err: err}, file.Close())
	}
	return file, nil
}
