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
)

// DefaultLockWait is how long Open waits for another process to let go of the file.
const DefaultLockWait = 5 * time.Second

// The reasons for which a file is not opened, or not used any longer.
var (
	// ErrLocked tells that another process has the file open.
	ErrLocked = errors.New("in use by another process")
	// ErrDamaged tells that the file is not what was written.
	ErrDamaged = errors.New("damaged")
	// ErrForeign tells that the file has the votes of another node.
	ErrForeign = errors.New("votes of another node")
	// ErrClosed tells that the Store was closed.
	ErrClosed = errors.New("closed")
)

// Config says which file is opened, and for whom.
type Config struct {
	Path string // its directory is made if there is none
	// Former is where released versions keep their votes. Open takes them over and removes
	// the file. "" if there is no such place.
	Former string
	// NodeName is the node whose votes the file has.
	NodeName string
	// LockWait bounds the wait for another process that has the file open; 0 means
	// DefaultLockWait.
	LockWait time.Duration

	now func() time.Time // for tests; nil: time.Now
}

// Store keeps votes in a file. Its methods may be called from any goroutine.
type Store struct {
	path       string
	now        func() time.Time
	began      time.Time // when this process opened the file, for the monotonic clock
	closeFirst bool      // files cannot be renamed or replaced while they are open

	mu      sync.Mutex
	db      *file // nil: closed
	head    head  // of the newest transaction
	known   bool  // the file existed before this process
	suspect bool  // a write failed; see renew
	broken  error // why the file can't be used any more; nil if it can
}

// Open opens the votes of a node, or makes an empty file. The error says what to do; a
// file that exists is never overwritten.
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
		return nil, fmt.Errorf("votes file %s: %w", cfg.Path, advise(errors.Join(err, old.close()), cfg, cfg.Former))
	}
	if err := old.remove(s.closeFirst); err != nil {
		return nil, fmt.Errorf("votes file %s: %w", cfg.Former, errors.Join(err, s.Close()))
	}
	return s, nil
}

// advise adds what to do to an error. other is a second file that may have votes of the node.
func advise(err error, cfg Config, other string) error {
	var advice string
	switch {
	case errors.Is(err, ErrLocked):
		advice = fmt.Sprintf("waited %v; stop the other agent, or give each a data directory of its own", cfg.LockWait)
	case errors.Is(err, ErrForeign):
		advice = "give each node a data directory of its own; if this node was renamed, move the file away"
	case errors.Is(err, ErrDamaged):
		files := "the file"
		if _, err := os.Lstat(other); err == nil {
			files += " and " + other
		}
		advice = "move " + files + " away: the node then starts like one without votes, and grants nothing that is due within its first two seconds"
	default:
		return err
	}
	return fmt.Errorf("%w (%s)", err, advice)
}

func (s *Store) open(cfg Config, old *former) error {
	first := head{Format: format, Node: cfg.NodeName, Complete: s.fence()}
	if old.exists() {
		first.Complete, first.LowWater = old.head.Complete, old.head.LowWater
	}
	made, err := createFile(cfg.Path, first, old.votes)
	if err != nil {
		return err
	}
	db, health, err := openFile(cfg.Path, cfg.LockWait)
	if err != nil {
		return err
	}
	if err := guard(func() error { return s.adopt(db, cfg.NodeName, health, old) }); err != nil {
		return errors.Join(err, db.close(err))
	}
	s.db, s.known = db, !made || old.exists()
	return nil
}

// adopt checks a file, takes over its head, and adds what a released version has voted.
func (s *Store) adopt(db *file, node string, health health, old *former) error {
	var m election.Memory
	err := db.View(func(tx *bolt.Tx) (err error) {
		s.head, m, err = read(tx, format)
		return err
	})
	if err != nil {
		return err
	}
	if s.head.Node != node {
		return foreign(s.head.Node, node)
	}
	h := s.head
	h.Complete, h.LowWater = later(h.Complete, old.head.Complete), later(h.LowWater, old.head.LowWater)
	fence := s.fence()
	if health == metaDamaged || h.Complete.After(fence) {
		// The newest transaction may be missing; or the clock was ahead when the
		// file was made, and the mark would deny firings for as long as it was.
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
		if err := h.write(tx); err != nil {
			return err
		}
		tx.OnCommit(func() { s.head = h })
		return nil
	})
}

// fence returns the instant up to which votes of an earlier life may be missing, as far
// as the clock knows now: such a life ended before this process began, and could vote
// on firings a little ahead of its clock.
func (s *Store) fence() time.Time {
	now := s.now()
	return now.Round(0).Add(-now.Sub(s.began)).Add(election.ClockSkew).UTC()
}

// Load returns what earlier lives of this node voted. known is false if the file was made by
// this process: the node may then have voted without any record.
func (s *Store) Load() (m election.Memory, known bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.usable(); err != nil {
		return election.Memory{}, false, s.wrap(err)
	}
	err = s.do(func() error {
		return s.db.View(func(tx *bolt.Tx) (err error) {
			_, m, err = read(tx, format)
			return err
		})
	})
	if err != nil {
		return election.Memory{}, false, s.wrap(err)
	}
	return m, s.known, nil
}

// Append returns when all of the votes are on disk. After an error none of them may
// count; the Store can be used on, and tries to mend what is wrong at the next call.
// One-shots are not kept.
func (s *Store) Append(votes []election.Vote) error {
	return s.update(func(tx *bolt.Tx, h *head) error { return h.add(tx, votes) })
}

// Prune forgets votes and closes their instants, in one step.
func (s *Store) Prune(p election.Pruning) error {
	return s.update(func(tx *bolt.Tx, h *head) error { return h.prune(tx, p) })
}

// update runs one transaction that changes the votes, and their head.
func (s *Store) update(change func(*bolt.Tx, *head) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.usable(); err != nil {
		return s.wrap(err)
	}
	if s.suspect {
		if err := s.renew(); err != nil {
			return s.wrap(fmt.Errorf("writing it anew: %w", err))
		}
	}
	h := s.head
	if fence := s.fence(); !s.known && fence.After(h.Complete) {
		h.Complete = fence // the clock was corrected meanwhile
	}
	err := s.do(func() error {
		return s.db.Update(func(tx *bolt.Tx) error {
			if err := change(tx, &h); err != nil {
				return err
			}
			return h.write(tx)
		})
	})
	if err != nil {
		s.suspect = true
		return s.wrap(err)
	}
	s.head = h
	return nil
}

// usable returns why nothing can be done. mu is held.
func (s *Store) usable() error {
	if s.db == nil && s.broken == nil {
		return ErrClosed
	}
	return s.broken
}

// do runs what uses the file. What a damaged file does to its reader is an error then,
// and the file is not touched again. mu is held.
func (s *Store) do(what func() error) error {
	err := guard(what)
	if errors.Is(err, ErrDamaged) {
		s.broken = err
	}
	return err
}

func (s *Store) wrap(err error) error { return fmt.Errorf("votes file %s: %w", s.path, err) }

// Close ends the use of the file. Every other method fails from then on.
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	db := s.db
	s.db = nil
	if db == nil {
		return nil
	}
	if err := db.close(s.broken); err != nil {
		return s.wrap(err)
	}
	return nil
}
