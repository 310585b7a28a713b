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
	db    *boltfile.File // nil: there is no such file
	head  head
	votes []election.Vote
}

// openFormer reads the former file of cfg. fence is the instant up to which votes may be
// missing in it if it is damaged.
func openFormer(cfg Config, fence time.Time) (*former, error) {
	db, metaDamaged, err := openFile(cfg.Former, cfg.LockWait)
	if errors.Is(err, fs.ErrNotExist) { // also for the path ""
		return &former{}, nil
	}
	if err != nil {
		return nil, err
	}
	h, m, err := read(db, formerFormat, cfg.NodeName)
	if err != nil {
		return nil, errors.Join(err, closeAfter(db, err))
	}
	if metaDamaged {
		h.Complete = fence
	}
	return &former{db, h, m.Votes}, nil
}

// remove deletes the file after its votes were copied. It stays locked until then, so that no other
// process can open it, except on Windows, which cannot delete open files.
func (f *former) remove(path string, closeFirst bool) error {
	switch {
	case f.db == nil:
		return nil
	case closeFirst:
		return errors.Join(f.db.Close(), os.Remove(path), syncDir(path))
	}
	return errors.Join(os.Remove(path), syncDir(path), f.db.Close())
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
