package votes

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/boltfile"
)

// former is the votes file of format 1, open and locked, if there is one.
//
// It is removed before this version votes. After a downgrade, the old version therefore finds no
// file and applies its fence instead of using outdated votes. After another upgrade both files
// exist, and the votes of both count.
type former struct {
	path  string
	db    *boltfile.File // nil: there is no such file
	head  head
	votes []election.Vote
}

// openFormer reads the former file of cfg. fence is the instant up to which votes may be
// missing in it if it is damaged.
func openFormer(cfg Config, fence time.Time) (*former, error) {
	old := &former{path: cfg.Former}
	if cfg.Former == "" {
		return old, nil
	}
	db, health, err := openFile(cfg.Former, cfg.LockWait)
	if errors.Is(err, fs.ErrNotExist) {
		return old, nil
	}
	if err != nil {
		return nil, err
	}
	h, m, err := read(db, formerFormat, cfg.NodeName)
	if err != nil {
		return nil, errors.Join(err, closeAfter(db, err))
	}
	if health == metaDamaged {
		h.Complete = fence
	}
	old.db, old.head, old.votes = db, h, m.Votes
	return old, nil
}

func (f *former) exists() bool { return f.db != nil }

func (f *former) close() error {
	if !f.exists() {
		return nil
	}
	return f.db.Close()
}

// remove deletes the file after its votes were copied. It stays locked until then, so that no other
// process can open it, except on Windows, which cannot delete open files.
func (f *former) remove(closeFirst bool) error {
	if !f.exists() {
		return nil
	}
	if closeFirst {
		return errors.Join(f.close(), os.Remove(f.path), syncDir(f.path))
	}
	return errors.Join(os.Remove(f.path), syncDir(f.path), f.close())
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
