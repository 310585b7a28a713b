package votes

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/election"
)

// former is the votes file of released versions, open and locked. Without one it is the zero
// value.
//
// The file is gone before this version votes. If a released version is started again, it finds
// no file and fences itself off, instead of voting by what was true before this version ran.
// When that ends and this version is back, both files have votes of the node, and both count.
type former struct {
	path  string
	db    *file // nil: there is no such file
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
	err = guard(func() error {
		return db.View(func(tx *bolt.Tx) error {
			h, m, err := read(tx, formerFormat)
			old.head, old.votes = h, m.Votes
			return err
		})
	})
	if err == nil && old.head.Node != cfg.NodeName {
		err = foreign(old.head.Node, cfg.NodeName)
	}
	if err != nil {
		return nil, errors.Join(err, db.close(err))
	}
	if health == metaDamaged {
		old.head.Complete = fence
	}
	old.db = db
	return old, nil
}

// foreign tells that a file is that of another node.
func foreign(owner, node string) error {
	return fmt.Errorf("%w: it belongs to %q, not to %q", ErrForeign, owner, node)
}

func (f *former) exists() bool { return f.db != nil }

func (f *former) close() error {
	if !f.exists() {
		return nil
	}
	return f.db.Close()
}

// remove removes the file, whose votes are on disk elsewhere. It stays locked meanwhile, so that
// no other process can take it; on Windows only closed files can be removed.
func (f *former) remove(closeFirst bool) error {
	if !f.exists() {
		return nil
	}
	if closeFirst {
		return errors.Join(f.close(), os.Remove(f.path), syncDir(f.path))
	}
	return errors.Join(os.Remove(f.path), syncDir(f.path), f.close())
}

// later returns the later instant.
func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
