package votes

import (
	"errors"
	"os"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/boltfile"
)

// renew copies the votes to a new file that replaces the old one. After a failed write or sync, the
// kernel may mark unwritten pages as clean, so a later successful sync proves nothing. mu is held.
func (s *Store) renew() error {
	fresh, temp, err := boltfile.CreateTemp(s.path)
	if err != nil {
		return err
	}
	defer os.Remove(temp) // no effect after the rename
	var h head
	err = s.do(func() error {
		var m election.Memory
		if h, m, err = read(s.db, format, s.head.Node); err != nil {
			return err
		}
		return fresh.Update(func(tx *bolt.Tx) error { return fill(tx, h, m) })
	})
	if err != nil {
		return errors.Join(err, fresh.Close())
	}
	if s.closeFirst {
		err = s.replaceClosed(fresh, temp)
	} else {
		err = s.replaceOpen(fresh, temp)
	}
	if err != nil {
		return err
	}
	s.head = h
	// Otherwise a crash could restore the old file, which lacks later votes.
	if err := syncDir(s.path); err != nil {
		return err
	}
	s.writeFailed = false
	return nil
}

// replaceOpen renames the new file while it is locked, so that no other process can open it. mu is
// held.
func (s *Store) replaceOpen(fresh *boltfile.File, temp string) error {
	if err := os.Rename(temp, s.path); err != nil {
		return errors.Join(err, fresh.Close())
	}
	_ = s.db.Close() // already replaced
	s.db = fresh
	return nil
}

// replaceClosed does the same on Windows, which renames and replaces only closed files.
// After an error the old file is in use again. mu is held.
func (s *Store) replaceClosed(fresh *boltfile.File, temp string) error {
	err := errors.Join(fresh.Close(), s.db.Close())
	if err == nil {
		err = os.Rename(temp, s.path)
	}
	db, _, failure := openFile(s.path, DefaultLockWait)
	s.db, s.broken = db, failure
	return errors.Join(err, failure)
}
