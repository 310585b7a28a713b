package scheduler

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/store"
)

// stallLimit is how long writes to the shared store may fail before PreferLeader jobs and manual starts do
// without it.
const stallLimit = time.Second

// The lanes select the store of a state.
const (
	shared = core.Shared
	local  = core.Local
	alone  = core.Alone
)

// touch makes the loop plan a chain again, in all lanes. c may be nil.
func (p *planned) touch(c *jobChain) {
	if c != nil {
		for _, key := range c.keys() {
			p.d.loop.Touch(key)
		}
	}
}

// stores connects the loop to the stores of the lanes.
type stores struct {
	d             *Dispatcher
	coordinator   Coordinator
	local, memory *store.Local

	updates   int       // of the shared store, under way
	granting  int       // those that began while this node could grant work
	waiting   time.Time // since when no write is known to have succeeded; zero: the last update has
	stalled   bool      // for longer than stallLimit
	failure   error     // of the last update that failed
	failedKey string    // its key

	stateErrors map[string]error // by key; see noteStateError
	// leaseToken is the highest fencing token in the shared states. A node without the lease uses it for its grants.
	leaseToken uint64
}

var (
	errNoStore  = errors.New("the cluster backend is not running")
	errNoLease  = errors.New("this process does not hold the lease")
	errNoAnswer = errors.New("no majority has answered")
)

// trouble says why the shared store is of no use.
func (s *stores) trouble() string { return cmp.Or(s.failure, errNoAnswer).Error() }

// FailingWrites returns an error if no write of a shared state has succeeded for at least some time, although the
// backend reports a majority.
func (d *Dispatcher) FailingWrites(least time.Duration) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if s, v := &d.stores, d.roles.view; s.waiting.IsZero() || time.Since(s.waiting) < least || !d.roles.reachable || v == nil || !v.Quorate() {
		return nil
	}
	return fmt.Errorf("node %s cannot write the states of the jobs, so its Leader jobs do not run: %s; check for a slow network, disk or store",
		d.node(), d.stores.trouble())
}

// watchStall notices that the shared store has stopped or resumed answering. It returns when to call it again.
func (s *stores) watchStall() time.Duration {
	if !s.d.plan.elect {
		s.waiting, s.failure = time.Time{}, nil
	}
	left := stallLimit - time.Since(s.waiting)
	if stalled := !s.waiting.IsZero() && left <= 0; stalled != s.stalled {
		s.stalled = stalled
		s.d.roles.assign()
	}
	if s.waiting.IsZero() || s.stalled {
		return forever
	}
	return left
}

// carryOut carries out the effects of the loop until there are none, and returns how long it may sleep.
func (s *stores) carryOut() time.Duration {
	d := s.d
	for {
		e := d.loop.Ready(d.clock.reading())
		for _, o := range e.Publish {
			d.outcomes.publish(o)
			d.plan.sweep(o.Chain)
		}
		d.runs.apply(&e)
		if again := s.update(e.Update); !again && len(e.Publish)+len(e.Start) == 0 {
			if e.Sleep == 0 {
				return forever
			}
			return time.Duration(e.Sleep) * time.Millisecond
		}
	}
}

// update begins to update keys, and reports whether some are done already.
func (s *stores) update(keys []string) (done bool) {
	d := s.d
	var remote, stored, volatile []string
	for _, key := range keys {
		switch l := core.LaneOf(key); {
		case l == local:
			stored = append(stored, key)
		case l == alone || !d.plan.elect:
			volatile = append(volatile, key)
		default:
			remote = append(remote, key)
		}
	}
	s.updateShared(remote)
	s.concluded(stored, s.local.Update(d.ctx, stored, s.change))
	s.concluded(volatile, s.memory.Update(d.ctx, volatile, s.change))
	return len(stored)+len(volatile) > 0
}

// updateShared updates keys in the background, so that a slow peer delays nothing else.
func (s *stores) updateShared(keys []string) {
	d, to, granting := s.d, s.coordinator, 0
	if len(keys) == 0 {
		return
	}
	if to == nil {
		s.concluded(keys, slices.Repeat([]error{errNoStore}, len(keys)))
		d.wakeLoop()
		return
	}
	if d.phase == phaseRunning {
		granting = 1
	}
	s.updates, s.granting, s.waiting = s.updates+1, s.granting+granting, cmp.Or(s.waiting, time.Now())
	d.events.add(Event{Kind: ClaimsAsked, At: d.now(), Asked: len(keys)})
	d.workers.Go(func() {
		calls := 0
		errs := to.Update(d.ctx, keys, func(key string, read store.Read) ([]byte, error) {
			d.mu.Lock()
			defer d.mu.Unlock()
			if l := d.roles.view; l != nil && l.Lease() != nil {
				if l.Lease().Leading && read.Token == 0 && d.phase == phaseRunning {
					return nil, errNoLease
				}
				calls++
				if calls > len(keys) && !l.Lease().Leading { // another node has written first, so the store works
					s.waiting = time.Now()
				}
				s.leaseToken = max(s.leaseToken, read.Token, 1)
				read.Token = cmp.Or(read.Token, s.leaseToken)
			}
			return s.change(key, read)
		})
		d.mu.Lock()
		defer d.mu.Unlock()
		s.concluded(keys, errs)
		s.noteOutage(keys, errs)
		s.watchStall()
		s.carryOut() // here, so that no grant waits for another goroutine
		s.updates, s.granting = s.updates-1, s.granting-granting
		d.mu.announce()
		d.wakeLoop()
	})
}

// noteOutage notes whether the shared store works, after an update.
func (s *stores) noteOutage(keys []string, errs []error) {
	failed := slices.IndexFunc(errs, func(err error) bool { return !concernsOneState(err) })
	// A refused key is no outage. It is also no proof that another key can be written again.
	onlyRefusals := failed < 0 && (s.failure == nil || slices.Contains(keys, s.failedKey))
	switch {
	case slices.Contains(errs, nil) || onlyRefusals:
		s.waiting, s.failure = time.Time{}, nil
	case failed >= 0 && s.d.ctx.Err() == nil:
		if s.failure == nil {
			s.d.log.Info("cannot write to the cluster's store; trying again", "error", errs[failed])
		}
		s.failure, s.failedKey = errs[failed], keys[failed]
	}
}

// change is the store.Change of all stores.
func (s *stores) change(key string, read store.Read) ([]byte, error) {
	read, err := s.prepare(key, read)
	if err != nil {
		return nil, err
	}
	return s.d.loop.Change(key, read.Value, read.Fence, read.Token, s.d.clock.reading())
}

// prepare returns what the loop is to see of a stored value. It differs only after a change of the backend or an upgrade.
func (s *stores) prepare(key string, read store.Read) (store.Read, error) {
	if key == core.SlotsKey {
		return read, nil
	}
	state, err := s.d.loop.Decode(key, read.Value)
	if err != nil {
		return read, err
	}
	c := s.d.plan.named(key)
	if c != nil && c.key() != key {
		c = nil // Only runs and rounds are left in this state.
	}
	continued := c != nil && s.d.plan.continueOnNewBackend(c, &state, &read.Fence)
	imported, err := s.d.upgrade.importInto(key, c, &state, read.Fence)
	if continued || imported {
		read.Value = state.Encode(key)
	}
	return read, err
}

// concluded tells the loop how an update has ended.
func (s *stores) concluded(keys []string, errs []error) {
	now := s.d.clock.reading()
	for i, key := range keys {
		switch {
		case errs[i] == nil:
			s.noteStateError(key, nil)
			s.d.loop.Stored(key, now)
			continue
		case concernsOneState(errs[i]):
			s.noteStateError(key, errs[i])
			s.d.loop.Refused(key, now)
		default:
			s.d.loop.Failed(key, now)
		}
		s.d.outcomes.unsettled(key, errs[i])
	}
}

// watcher is the store.Watcher of the shared store. Its methods lock mu.
type watcher struct {
	d  *Dispatcher
	of Coordinator
}

// tell calls the loop, unless the store was replaced or the key is not one of its own.
func (w watcher) tell(key string, call func()) {
	w.d.mu.Lock()
	defer w.d.mu.Unlock()
	if w.of == w.d.stores.coordinator && w.d.plan.elect && core.LaneOf(key) == shared {
		call()
		w.d.wakeLoop()
	}
}

// Observe implements store.Watcher.
func (w watcher) Observe(key string, value []byte) {
	w.tell(key, func() {
		w.d.loop.Observe(key, value)
		if key == core.SlotsKey {
			return
		}
		state, err := w.d.loop.Decode(key, value)
		w.d.stores.noteStateError(key, err)
		w.d.stores.leaseToken = max(w.d.stores.leaseToken, state.Token)
		w.d.plan.observed(key, &state)
	})
}

// Rewrite implements store.Watcher.
func (w watcher) Rewrite(key string) { w.tell(key, func() { w.d.loop.Rewrite(key) }) }

// Owns implements store.Watcher.
func (w watcher) Owns(key string) bool {
	w.d.mu.Lock()
	defer w.d.mu.Unlock()
	return w.d.roles.Role(key, core.Name(key)) != core.Bystander
}

// Busy implements store.Watcher.
func (w watcher) Busy() bool {
	w.d.mu.Lock()
	defer w.d.mu.Unlock()
	return slices.ContainsFunc(w.d.loop.Tickets(), func(t core.Ticket) bool { return t.Holder == w.d.me }) ||
		slices.ContainsFunc(slices.Collect(maps.Keys(w.d.runs.byRun)), func(run core.Run) bool { return core.LaneOf(run.Chain) == shared })
}

// observed is called when another node has written a state.
func (p *planned) observed(key string, s *core.State) {
	delete(p.lacking, key)
	// The reload that gave its jobs another lane may have been before this agent started.
	if c := p.named(key); c != nil && c.lane != shared && len(s.Rounds) > 0 && !p.d.roles.abandons(shared) {
		p.d.loop.Set(p.chainIn(c, shared))
	}
	p.sweep(key)
	if s.Fence.Lifted != 0 {
		p.d.upgrade.watch(key, s)
	}
	// The role in a PreferLeader job depends on its state while this node does not speak for the cluster.
	if e := p.configured(key); e != nil && e.owner.Action == election.Run && e.role != core.Owner {
		p.d.roles.stale = true
	}
}
