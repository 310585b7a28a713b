package votes

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/boltfile"
)

// closeAfter closes the file, if any, unless err is a panic of bbolt. Close could then block forever, so
// the file stays open and locked until the process exits.
func closeAfter(db *boltfile.File, err error) error {
	if db == nil || errors.Is(err, boltfile.ErrPanicked) {
		return nil
	}
	return db.Close()
}

// createFile durably creates the file and its directory, unless the file exists.
func createFile(path string, h head, votes []election.Vote) (made bool, err error) {
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return false, err
	}
	made, err = boltfile.Create(path, func(tx *bolt.Tx) error { return fill(tx, h, election.Memory{Votes: votes}) })
	if !made {
		return false, err
	}
	return true, syncDir(path)
}

// syncDir makes the directory entry of path durable.
func syncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil // Windows cannot sync a directory
	}
	d, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// openFile opens and locks an existing file. metaDamaged means that one of its two meta pages is damaged, so
// the newest transaction may be missing.
func openFile(path string, lockWait time.Duration) (db *boltfile.File, metaDamaged bool, err error) {
	until := time.Now().Add(lockWait)
	for {
		switch info, err := os.Stat(path); {
		case err != nil:
			return nil, false, err
		case !info.Mode().IsRegular():
			return nil, false, errors.New("it is not a regular file")
		case info.Size() == 0:
			return nil, false, fmt.Errorf("%w: it is empty", ErrDamaged) // bbolt would initialise it
		}
		db, err = boltfile.Open(path, 0, time.Until(until))
		switch {
		case errors.As(err, new(syscall.Errno)), errors.Is(err, ErrLocked), errors.Is(err, ErrDamaged):
			return nil, false, err
		case err != nil: // bbolt's validation errors have no common type
			return nil, false, fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		if metaDamaged, err = examine(db, path); err == nil {
			return db, metaDamaged, nil
		}
		if closed := db.Close(); closed != nil || !errors.Is(err, errReplaced) {
			return nil, false, errors.Join(err, closed)
		}
	}
}

// errReplaced means that the file was replaced while this process waited for its lock.
var errReplaced = errors.New("the file was replaced")

// Layout of bbolt's meta pages. Pages 0 and 1 describe the last even and the last odd transaction,
// each with a checksum. If the newer page is damaged, bbolt silently uses the older one.
const (
	metaAt  = 16 // after the page header
	metaLen = 64
	txAt    = 48
	sumAt   = 56
)

// examine checks that the open file is still at path, and checks its size and meta pages.
func examine(db *boltfile.File, path string) (metaDamaged bool, err error) {
	named, err := os.Stat(path)
	locked, err2 := db.Handle.Stat()
	if err := errors.Join(err, err2); err != nil {
		return false, err
	}
	if !os.SameFile(named, locked) {
		return false, errReplaced
	}
	intact := 0
	for page := range uint32(2) {
		var m [metaLen]byte
		if _, err := db.Handle.ReadAt(m[:], int64(page)*int64(db.Info().PageSize)+metaAt); err != nil {
			return false, err
		}
		sum := fnv.New64a()
		sum.Write(m[:sumAt])
		if binary.NativeEndian.Uint64(m[sumAt:]) == sum.Sum64() && binary.NativeEndian.Uint64(m[txAt:])%2 == uint64(page) {
			intact++
		}
	}
	if intact == 0 {
		return false, fmt.Errorf("%w: both meta pages are corrupt", ErrDamaged)
	}
	return intact == 1, db.View(func(tx *bolt.Tx) error {
		if locked.Size() < tx.Size() {
			return fmt.Errorf("%w: it has %d bytes and should have %d", ErrDamaged, locked.Size(), tx.Size())
		}
		return nil
	})
}

// renew copies the votes to a new file that replaces the old one. After a failed write or sync, the
// kernel may mark unwritten pages as clean, so a later successful sync proves nothing. mu is held.
func (s *Store) renew() error {
	fresh, temp, err := boltfile.CreateTemp(s.path)
	if err != nil {
		return err
	}
	defer os.Remove(temp) // no effect after the rename
	h, m, err := read(s.db, format, s.head.Node)
	if err == nil {
		err = fresh.Update(func(tx *bolt.Tx) error { return fill(tx, h, m) })
	}
	if err != nil {
		return errors.Join(err, fresh.Close())
	}
	if err := s.replace(fresh, temp); err != nil {
		return err
	}
	s.head = h
	return syncDir(s.path) // or a crash could restore the old file, which lacks later votes
}

// replace renames the new file while it is locked, so that no other process can open it. Windows renames and
// replaces only closed files. After an error the old file stays in use. mu is held.
func (s *Store) replace(fresh *boltfile.File, temp string) error {
	if s.closeFirst {
		err := errors.Join(fresh.Close(), s.db.Close())
		if err == nil {
			err = os.Rename(temp, s.path)
		}
		s.db, _, s.broken = openFile(s.path, DefaultLockWait)
		return errors.Join(err, s.broken)
	}
	if err := os.Rename(temp, s.path); err != nil {
		return errors.Join(err, fresh.Close())
	}
	_ = s.db.Close() // already replaced
	s.db = fresh
	return nil
}
