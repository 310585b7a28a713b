package votes

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/boltfile"
)

// DefaultLockWait is how long Open waits for another process to unlock the file.
const DefaultLockWait = 5 * time.Second

// Errors of Open and of a Store's methods.
var (
	// ErrLocked means that another process has the file open.
	ErrLocked = boltfile.ErrLocked
	// ErrDamaged means that the file is corrupt.
	ErrDamaged = boltfile.ErrDamaged
	// ErrForeign means that the file has the votes of another node.
	ErrForeign = errors.New("votes of another node")
	// ErrClosed means that the Store was closed.
	ErrClosed = errors.New("closed")
)

// Config holds the parameters of Open.
type Config struct {
	Path string // its directory is created if necessary
	// Former is the path of a file of format 1, or "". Open imports its votes and removes it.
	Former string
	// NodeName is the node whose votes the file has.
	NodeName string
	// LockWait bounds the wait for another process that has the file open; 0 means
	// DefaultLockWait.
	LockWait time.Duration

	now func() time.Time // for tests; nil: time.Now
}

// Store keeps votes in a file. It is safe for concurrent use.
type Store struct {
	path       string
	now        func() time.Time
	began      time.Time // when this process opened the file, for the monotonic clock
	closeFirst bool      // files cannot be renamed or replaced while they are open

	mu          sync.Mutex
	db          *boltfile.File // nil: closed
	head        head           // of the newest transaction
	known       bool           // the file existed before this process
	writeFailed bool           // a write failed; see renew
	broken      error          // why the file can't be used any more; nil if it can
}

// Open opens or creates the votes file of a node. It never overwrites an existing file. Errors
// include the remedy.
func Open(cfg Config) (*Store, error) {
	if cfg.NodeName == "" {
		return nil, errors.New("votes: no node name")
	}
	if cfg.LockWait <= 0 {
		cfg.LockWait = DefaultLockWait
	}
	if cfg.now == nil {
		cfg.now = time.Now
	}
	s := &Store{path: cfg.Path, now: cfg.now, began: cfg.now(), closeFirst: runtime.GOOS == "windows"}
	old, err := openFormer(cfg, s.fence())
	if err != nil {
		return nil, fmt.Errorf("votes file %s: %w", cfg.Former, advise(err, cfg, cfg.Path))
	}
	if err := s.open(cfg, old); err != nil {
		return nil, fmt.Errorf("votes file %s: %w", cfg.Path, advise(errors.Join(err, closeAfter(old.db, nil)), cfg, cfg.Former))
	}
	if err := old.remove(cfg.Former, s.closeFirst); err != nil {
		return nil, fmt.Errorf("votes file %s: %w", cfg.Former, errors.Join(err, s.Close()))
	}
	return s, nil
}

// advise adds the remedy to an error. other is a second file that may have votes of the node.
func advise(err error, cfg Config, other string) error {
	var advice string
	switch {
	case errors.Is(err, ErrLocked):
		advice = fmt.Sprintf("waited %v; stop the other agent, or give each its own data directory", cfg.LockWait)
	case errors.Is(err, ErrForeign):
		advice = "give each node its own data directory; if this node was renamed, move the file away"
	case errors.Is(err, ErrDamaged):
		files := "the file"
		if _, err := os.Lstat(other); err == nil {
			files += " and " + other
		}
		advice = "move " + files + " away: the node then starts without stored votes and refuses firings due up to two seconds after its start"
	default:
		return err
	}
	return fmt.Errorf("%w (%s)", err, advice)
}

func (s *Store) open(cfg Config, old *former) error {
	first := head{Format: format, Node: cfg.NodeName, Complete: s.fence()}
	if old.db != nil {
		first.Complete, first.LowWater = old.head.Complete, old.head.LowWater
	}
	made, err := createFile(cfg.Path, first, old.votes)
	if err != nil {
		return err
	}
	db, metaDamaged, err := openFile(cfg.Path, cfg.LockWait)
	if err != nil {
		return err
	}
	if err := boltfile.Guard(func() error { return s.adopt(db, cfg.NodeName, metaDamaged, old) }); err != nil {
		return errors.Join(err, closeAfter(db, err))
	}
	s.db, s.known = db, !made || old.db != nil
	return nil
}

// adopt verifies a file, loads its head, and imports the votes of the former file.
func (s *Store) adopt(db *boltfile.File, node string, metaDamaged bool, old *former) error {
	h, m, err := read(db, format, node)
	if err != nil {
		return err
	}
	s.head = h
	h.Complete, h.LowWater = later(h.Complete, old.head.Complete), later(h.LowWater, old.head.LowWater)
	fence := s.fence()
	if metaDamaged || h.Complete.After(fence) {
		// Either the last transaction may be missing, or the clock was ahead when the file was
		// created and the mark would deny future firings.
		h.Complete = fence
	}
	var covered []election.Vote
	for _, v := range slices.Concat(m.Votes, old.votes) {
		if !v.Firing.At.After(h.mark()) {
			covered = append(covered, v)
		}
	}
	if h == s.head && len(covered)+len(old.votes) == 0 {
		return nil
	}
	return db.Update(func(tx *bolt.Tx) error {
		if err := errors.Join(h.add(tx, old.votes), h.remove(tx, covered)); err != nil {
			return err
		}
		tx.OnCommit(func() { s.head = h })
		return h.write(tx)
	})
}

// fence returns the latest instant that an earlier process can have voted on: the start of this
// process by the current wall clock, plus the allowed clock skew.
func (s *Store) fence() time.Time {
	now := s.now()
	return now.Round(0).Add(-now.Sub(s.began)).Add(election.ClockSkew).UTC()
}

// Load returns the votes of earlier processes of this node. known is false if this process created
// the file: the node may then have voted without a record.
func (s *Store) Load() (m election.Memory, known bool, err error) {
	err = s.use(func() (err error) {
		_, m, err = read(s.db, format, s.head.Node)
		return err
	})
	return m, s.known && err == nil, err
}

// Append returns when all votes are on disk. After an error none of them may be counted, and the
// next call tries to repair the file. Votes on @reboot firings are not stored.
func (s *Store) Append(votes []election.Vote) error {
	return s.update(func(tx *bolt.Tx, h *head) error { return h.add(tx, votes) })
}

// Prune atomically deletes votes and closes their instants.
func (s *Store) Prune(p election.Pruning) error {
	return s.update(func(tx *bolt.Tx, h *head) error { return h.prune(tx, p) })
}

// update runs one transaction that changes the votes, and their head.
func (s *Store) update(change func(*bolt.Tx, *head) error) error {
	return s.use(func() error {
		if s.writeFailed {
			if err := s.renew(); err != nil {
				return fmt.Errorf("rewrite after a failed write: %w", err)
			}
		}
		h := s.head
		if !s.known {
			h.Complete = later(h.Complete, s.fence()) // the clock may have been corrected meanwhile
		}
		err := s.db.Update(func(tx *bolt.Tx) error {
			if err := change(tx, &h); err != nil {
				return err
			}
			return h.write(tx)
		})
		if s.writeFailed = err != nil; err == nil {
			s.head = h
		}
		return err
	})
}

// use runs an operation with mu held, unless the Store is closed or broken. If the operation finds damage,
// the file is not used again.
func (s *Store) use(operation func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.broken != nil:
		return s.wrap(s.broken)
	case s.db == nil:
		return s.wrap(ErrClosed)
	}
	err := boltfile.Guard(operation)
	if errors.Is(err, ErrDamaged) {
		s.broken = err
	}
	return s.wrap(err)
}

func (s *Store) wrap(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("votes file %s: %w", s.path, err)
}

// Close closes the file. All other methods fail afterwards.
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	db := s.db
	s.db = nil
	return s.wrap(closeAfter(db, s.broken))
}
