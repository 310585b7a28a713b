package lease

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/store"
)

// updateLimit is the minimum timeout of each request for a batch of updates. The scheduler does not use the grants of
// a write that takes longer, so the value must equal core's grantLimit.
const updateLimit = 3 * time.Second

// states is the Manager's implementation of store.Store, apart from Heard.
type states struct {
	m       *Manager
	batches *coalescer[update, error]

	// The Manager's mu guards these.
	watcher           store.Watcher   // nil before Watch
	keys              map[string]bool // the keys that have a value, except heartbeats
	lastWriteFailed   bool            // the last batch has failed
	writeWarnings     warnings
	restartStateWatch context.CancelFunc // restarts the wait for changes
}

var _ store.Store = (*Manager)(nil)

// update is one key of a call of Update.
type update struct {
	key    string
	change store.Change
}

// Update implements store.Store. Concurrent calls share requests. While this process leads, a write succeeds only
// under its hold.
func (s *states) Update(ctx context.Context, keys []string, change store.Change) []error {
	// The batch may go on after this call has returned.
	var changing sync.Mutex
	guarded := func(key string, read store.Read) ([]byte, error) {
		changing.Lock()
		defer changing.Unlock()
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		return change(key, read)
	}
	updates := lists.Map(keys, func(key string) update { return update{key, guarded} })
	errs, err := s.batches.do(ctx, updates)
	if err != nil {
		changing.Lock()
		defer changing.Unlock()
		return slices.Repeat([]error{err}, len(keys))
	}
	return errs
}

// write sends one batch.
func (s *states) write(ctx context.Context, updates []update) []error {
	m := s.m
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.phase == stopped || len(updates) == 0 {
		return slices.Repeat([]error{errors.New("this node has left the election")}, len(updates))
	}
	var hold *Hold
	var token uint64
	if m.leads(m.clock()) {
		hold, token = m.hold, m.hold.Token
	}
	keys := make([]string, 0, len(updates))
	index := make(map[string]int, len(updates))
	changes := make([]store.Change, len(updates))
	refusals := make([]error, len(updates))
	metric := "mark" // heartbeats
	for _, u := range updates {
		if !strings.HasPrefix(u.key, BeatPrefix) {
			metric = "claim"
		}
		if _, again := index[u.key]; !again { // A key appears twice only if the earlier call was cancelled.
			index[u.key] = len(keys)
			keys = append(keys, u.key)
		}
		changes[index[u.key]] = u.change
	}
	var errs []error
	sent := m.clock()
	planned := sent
	failure := m.call(ctx, metric, func(ctx context.Context) error {
		errs = m.store.Update(ctx, hold, keys, func(key string, read store.Read) (value []byte, err error) {
			read.Token = token
			value, err = changes[index[key]](key, read)
			refusals[index[key]] = err
			planned = m.clock()
			return value, err
		})
		for i, err := range errs {
			if err != nil && !errors.Is(err, refusals[i]) && !errors.Is(err, store.ErrTooLarge) {
				return err
			}
		}
		return nil
	})
	results := make([]error, len(updates))
	for i, u := range updates {
		results[i] = errs[index[u.key]]
		switch {
		case results[i] == nil:
			s.updateKeys(u.key)
		case errors.Is(results[i], store.ErrTooLarge):
			s.writeWarnings.warn(m.log, m.clock(), "failed to store a state", results[i], "key", u.key)
		}
	}
	switch {
	case ctx.Err() != nil: // the caller has given up
	case failure != nil:
		s.writeFailed(failure, token, sent)
	case slices.Contains(errs, nil):
		if took := m.clock() - planned; took > updateLimit {
			failure = fmt.Errorf("a write took %s, and a job starts only within %s: check the store's load and the network", took.Round(100*time.Millisecond), updateLimit)
			s.writeWarnings.warn(m.log, m.clock(), "the lease store is too slow", failure)
		}
		m.recordWrite(failure, metric == "claim", sent)
		if s.lastWriteFailed {
			s.lastWriteFailed = false
			m.publish()
		}
	}
	return results
}

// writeFailed handles a failed write. token identifies the hold of the write, and sent is when it was sent. mu is
// held.
func (s *states) writeFailed(err error, token uint64, sent time.Duration) {
	m := s.m
	if errors.Is(err, ErrLost) {
		m.lose(token, err)
		m.reread()
		return
	}
	if errors.Is(err, ErrFull) && m.snapshot.Full == nil {
		m.reread()
	}
	s.writeWarnings.warn(m.log, m.clock(), "failed to write to the lease store", err)
	s.lastWriteFailed = true
	m.recordWrite(err, false, sent)
	m.publish()
}

// updateKeys keeps the list of keys current after a value has changed. mu is held.
func (s *states) updateKeys(key string) {
	if len(s.m.store.Peek(key)) == 0 {
		delete(s.keys, key)
	} else if !strings.HasPrefix(key, BeatPrefix) {
		s.keys[key] = true
	}
}

// Watch implements store.Store.
func (s *states) Watch(w store.Watcher) {
	s.m.mu.Lock()
	s.watcher = w
	keys := slices.Collect(maps.Keys(s.keys))
	s.m.mu.Unlock()
	s.notifyWatcher(w, keys)
}

// notifyWatcher passes values to a Watcher, which may be nil. It passes a value again if it was replaced meanwhile, so
// that the newest comes last.
func (s *states) notifyWatcher(w store.Watcher, keys []string) {
	for _, key := range keys {
		if w == nil || strings.HasPrefix(key, BeatPrefix) {
			continue
		}
		for again := true; again; {
			value := s.m.store.Peek(key)
			w.Observe(key, value)
			again = !bytes.Equal(value, s.m.store.Peek(key))
		}
	}
}

// follow receives the writes of other processes until ctx ends.
func (s *states) follow(ctx context.Context) {
	for ctx.Err() == nil {
		s.receive(ctx)
	}
}

// receive waits for one set of changes, and passes heartbeats to presence and states to the Watcher.
func (s *states) receive(ctx context.Context) {
	m := s.m
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m.mu.Lock()
	s.restartStateWatch = cancel
	m.mu.Unlock()
	keys, err := m.store.Changes(ctx)
	if err != nil {
		if ctx.Err() == nil {
			m.log.Debug("failed to read the states; retrying", "error", err)
			_ = timing.Sleep(ctx, jitter(m.cfg.Timing.Retry)) // the caller checks ctx
		}
		return
	}
	m.mu.Lock()
	beats := false
	for _, key := range keys {
		s.updateKeys(key)
		if strings.HasPrefix(key, BeatPrefix) {
			m.presence.recordBeat(key, m.store.Peek(key), m.clock())
			beats = true
		}
	}
	m.presence.following = true
	if beats {
		m.publish()
	}
	w := s.watcher
	m.mu.Unlock()
	s.notifyWatcher(w, keys)
}
