package boltfile

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	bolt "go.etcd.io/bbolt"
)

// Usage returns the bytes in pages with data, and in all pages. Both are 0 if the file cannot be read.
func (f *File) Usage() (used, size int64) {
	_ = Guard(func() error {
		return f.View(func(tx *bolt.Tx) error {
			stats := f.Stats()
			size = tx.Size()
			used = size - int64(stats.FreePageN+stats.PendingPageN)*int64(f.Info().PageSize)
			return nil
		})
	})
	return used, size
}

// Replace lets fill write a new file beside f, which then takes its place. fill must leave f unused, because
// it is closed. A crash leaves one of the two files whole.
//
// The result is the file to use from now on, even with an error. It is nil if that cannot be opened.
func (f *File) Replace(fill func(*bolt.DB) error) (*File, error) {
	path, err := filepath.EvalSymlinks(f.Path())
	if err != nil {
		return f, err
	}
	temp := path + ".shrunk"
	_ = os.Remove(temp) // from a crash
	defer os.Remove(temp)
	next, err := Open(temp, os.O_CREATE, 0)
	if err != nil {
		return f, err
	}
	next.NoSync, next.NoGrowSync = true, true
	if err := errors.Join(Guard(func() error { return fill(next.DB) }), next.Sync(), next.Close()); err != nil {
		return f, err
	}
	err = errors.Join(f.Close(), os.Rename(temp, path)) // Windows cannot replace an open file
	// Later writes go to the new file, so its name must survive a power failure.
	if dir, err := os.Open(filepath.Dir(path)); err == nil {
		_ = errors.Join(dir.Sync(), dir.Close()) // not supported everywhere
	}
	next, failed := Open(path, 0, time.Second)
	return next, errors.Join(err, failed)
}

// Shrunk returns the file without its free pages, or as it is if no copy can be written. f must not be in use.
func (f *File) Shrunk() (*File, error) {
	next, err := f.Replace(func(to *bolt.DB) error { return bolt.Compact(to, f.DB, 1<<20) })
	if next != nil {
		return next, nil
	}
	return nil, err
}
