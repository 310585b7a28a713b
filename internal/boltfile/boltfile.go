// Package boltfile creates bbolt files atomically, and opens them so that a corrupt or locked file is an error
// instead of a crash or an endless wait. Start with [Open] and [File]. [Guard] protects later accesses in the
// same way.
package boltfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

var (
	// ErrLocked means that another process has the file open.
	ErrLocked = errors.New("in use by another process")
	// ErrDamaged means that the file is corrupt.
	ErrDamaged = errors.New("damaged")
)

// LockedHint tells the operator how to resolve ErrLocked. It must not suggest a second data directory: during a
// rolling update, both agents would then run every job.
const LockedHint = "stop the other agent first; a deployment must stop the old container before it starts the new one, " +
	"for example with the strategy Recreate in Kubernetes"

// Guard calls do, and converts the panics and memory faults of a corrupt file into ErrDamaged.
func Guard(do func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: it cannot be read: %v", ErrDamaged, p)
		}
	}()
	return do()
}

// growth is how many bytes a file grows beyond what it needs. The default of 16 MiB would exceed small size limits.
const growth = 128 << 10

// File is an open and locked bbolt file.
type File struct{ *bolt.DB }

// Open opens and locks a file. It returns ErrLocked if that takes longer than lockWait. flag is
// os.O_CREATE, or 0 if the file must exist.
func Open(path string, flag int, lockWait time.Duration) (*File, error) {
	f := new(File)
	err := Guard(func() (err error) {
		f.DB, err = bolt.Open(path, 0o600, &bolt.Options{
			Timeout:      max(lockWait, time.Millisecond), // 0 would wait forever
			FreelistType: bolt.FreelistMapType,
			OpenFile: func(name string, boltFlag int, mode os.FileMode) (*os.File, error) {
				return os.OpenFile(name, boltFlag&^os.O_CREATE|flag, mode)
			},
		})
		return err
	})
	switch {
	case errors.Is(err, bolterrors.ErrTimeout):
		return nil, ErrLocked
	case err != nil:
		return nil, err
	}
	f.AllocSize = growth
	return f, nil
}

// IsLocked reports whether a process has a file open. It does not change the file.
func IsLocked(path string) bool {
	err := Guard(func() error {
		db, err := bolt.Open(path, 0, &bolt.Options{ReadOnly: true, Timeout: time.Millisecond})
		if err != nil {
			return err
		}
		return db.Close()
	})
	return errors.Is(err, bolterrors.ErrTimeout)
}

// OpenOrCreate is Open for a file that may not exist yet. One that is no database is ErrDamaged.
func OpenOrCreate(path string, lockWait time.Duration) (*File, error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		if err := Create(path); err != nil {
			return nil, err
		}
	}
	f, err := Open(path, os.O_CREATE, lockWait)                                // the path may be a link to a missing file
	cut := err != nil && strings.HasPrefix(err.Error(), "file size too small") // bbolt has no error value for this
	if cut || errors.Is(err, bolterrors.ErrInvalid) || errors.Is(err, bolterrors.ErrChecksum) {
		err = fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return f, err
}

// Create creates an empty database. A crash leaves the whole file or none. If path exists, it is left unchanged.
func Create(path string) error {
	empty, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".new-*")
	if err != nil {
		return err
	}
	temp := empty.Name()
	defer os.Remove(temp)
	if err := empty.Close(); err != nil {
		return err
	}
	f, err := Open(temp, 0, 5*time.Second)
	if err != nil {
		return err
	}
	if err := f.Close(); err != nil {
		return err
	}
	if err = publish(temp, path); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err = SyncDir(filepath.Dir(path)); errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil // Some network file systems cannot sync a directory.
	}
	return err
}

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

// SyncDir makes the entries of a directory durable.
func SyncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil // Windows cannot sync a directory
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
