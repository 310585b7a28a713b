package gossip

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/store"
)

var (
	_ store.Store  = (*Manager)(nil)
	_ store.Reader = (*Manager)(nil)
)

// The errors of Update.
var (
	errNoElection = errors.New("this node takes no part in an election")
	errNotRunning = errors.New("this node's cluster manager is not running")
	errNoMajority = errors.New("no majority of the nodes answers")
	errNotStored  = errors.New("no majority of the nodes has confirmed the write")
)

// prepareRetries is how often an update repeats its prepare; see updates.Failed.
const prepareRetries = 2

// call is one call of Update or Read.
type call struct {
	keys     []string
	change   store.Change
	reads    bool
	deadline core.Time // the uptime until which it waits for a majority to connect
	done     chan struct{}

	mu   sync.Mutex // held while change runs, so that Update does not return meanwhile
	errs []error    // nil once Update has returned
	open int
}

// conclude notes the result of one key.
func (c *call) conclude(i int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.errs != nil {
		c.errs[i] = err
	}
	c.open--
	if c.open == 0 {
		close(c.done)
	}
}

// keyUpdate is the update of one key of a call.
type keyUpdate struct {
	*call
	index   int
	changed bool
	retries int
	err     error
	next    *keyUpdate // a later update of the same key, which waits until this abandoned update has ended
}

// Update implements store.Store. If no majority is connected, it waits up to a second before it fails.
func (m *Manager) Update(ctx context.Context, keys []string, change store.Change) []error {
	if m.cfg.confined() {
		return m.updateWithinScope(ctx, keys, change)
	}
	return m.call(ctx, &call{keys: slices.Clone(keys), change: change})
}

// Read implements store.Reader. It waits like Update.
func (m *Manager) Read(ctx context.Context, key string) (value []byte, err error) {
	err = m.call(ctx, &call{keys: []string{key}, reads: true, change: func(_ string, read store.Read) ([]byte, error) {
		value = read.Value
		return nil, nil
	}})[0]
	return value, err
}

// call passes a call to the replica, and waits for the result of each key.
func (m *Manager) call(ctx context.Context, c *call) []error {
	r, keys := m.replica, c.keys
	switch {
	case len(keys) == 0:
		return nil
	case r == nil:
		return slices.Repeat([]error{errNoElection}, len(keys))
	case !m.enter():
		return slices.Repeat([]error{errNotRunning}, len(keys))
	}
	defer m.leave()
	defer m.sample(time.Now(), "claim")
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(m.ctx, func() { cancel(errStopped) })()
	unknown := errors.New("")
	c.done, c.errs, c.open = make(chan struct{}), slices.Repeat([]error{unknown}, len(keys)), len(keys)
	if r.do(ctx, func() { c.deadline, r.parked = r.now.Uptime+millis(roundTripLimit), append(r.parked, c) }) {
		select {
		case <-c.done:
		case <-ctx.Done():
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	errs := c.errs
	c.errs = nil
	for i := range errs {
		if errs[i] == unknown { //nolint:errorlint // a placeholder
			errs[i] = context.Cause(ctx)
		}
	}
	return errs
}

// updates is the register.Client of a Replica.
type updates struct {
	watcher  store.Watcher // may be nil
	parked   []*call       // not begun yet
	calls    map[string]*keyUpdate
	again    []string // keys of calls that begin with the next step
	timedOut bool     // an update has failed since the last beat
	failed   bool     // an attempt to write has failed since the last step
}

// begin returns the keys whose update begins now. Without a majority, new calls wait until their deadline and then
// fail. wait is the time until the next deadline.
func (u *updates) begin(now core.Time, majority bool) (keys []string, wait core.Time) {
	keys, u.again = u.again, nil
	for ; len(u.parked) > 0; u.parked = u.parked[1:] {
		c := u.parked[0]
		if !majority && now < c.deadline {
			return keys, c.deadline - now
		}
		for i, key := range c.keys {
			switch k, before := (&keyUpdate{call: c, index: i}), u.calls[key]; {
			case !majority:
				c.conclude(i, errNoMajority)
			case len(key) > store.MaxKey || key == register.MembersKey:
				c.conclude(i, fmt.Errorf("the key %.40q is reserved or too long", key))
			case before != nil:
				before.next = k
			default:
				u.calls[key], keys = k, append(keys, key)
			}
		}
	}
	u.parked = nil
	return keys, 0
}

// Change implements register.Client.
func (u *updates) Change(key string, value []byte, fence core.Time, _ core.Clock) (next []byte, err error) {
	k := u.calls[key]
	k.mu.Lock()
	defer k.mu.Unlock()
	k.changed, k.err = true, context.Canceled
	if k.errs != nil {
		next, k.err = k.change(key, store.Read{Value: value, Fence: fence})
	}
	if len(next) > register.MaxValue {
		k.err = fmt.Errorf("a value of %d bytes: at most %d are allowed", len(next), register.MaxValue)
	}
	if next == nil {
		next = []byte{} // nil would be a prepare
	}
	return next, k.err
}

// Failed implements register.Client. A failed prepare is retried, because the first prepare of a key may only learn the
// epoch, and a node whose margin has just ended can refuse the second. A read is retried until its deadline, because it
// may have overlapped a write. An accept is never retried, because it may have been stored.
func (u *updates) Failed(key string, now core.Clock) {
	k := u.calls[key]
	if !k.reads && k.err == nil {
		u.failed = true
	}
	if !k.changed && k.retries < prepareRetries && (!k.reads || now.Uptime < k.deadline) {
		k.retries, u.again = k.retries+1, append(u.again, key)
		return
	}
	if k.err == nil {
		k.err, u.timedOut = errNotStored, true
	}
	u.Stored(key, core.Clock{})
}

// Stored implements register.Client.
func (u *updates) Stored(key string, _ core.Clock) {
	k := u.calls[key]
	delete(u.calls, key)
	if k.next != nil {
		u.calls[key], u.again = k.next, append(u.again, key)
	} else if len(u.calls) == 0 {
		u.calls = make(map[string]*keyUpdate) // a map keeps the memory of its largest size
	}
	k.conclude(k.index, k.err)
}

// Observe implements register.Client.
func (u *updates) Observe(key string, value []byte) {
	if u.watcher != nil {
		u.watcher.Observe(key, value)
	}
}

// Rewrite implements register.Client.
func (u *updates) Rewrite(key string) {
	if u.watcher != nil {
		u.watcher.Rewrite(key)
	}
}
