package scheduler

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/store"
)

// Maximum sleep times of the loop. Timers use the monotonic clock, which ignores wall-clock steps and,
// on most systems, time spent suspended. The loop therefore polls the wall clock, less often if it is
// notified of clock changes.
const (
	clockCheck = 5 * time.Second
	forever    = time.Minute
)

// stallLimit is how long writes to the shared store may fail before PreferLeader jobs and manual starts do
// without it.
const stallLimit = time.Second

// lane selects the store of a chain's state; see the package comment.
type lane string

const (
	shared lane = ""
	local  lane = "\x01"
	alone  lane = "\x02"
)

func (l lane) key(name string) string { return string(l) + name }

func laneOf(key string) lane {
	if l := lane(key[:min(1, len(key))]); l == local || l == alone {
		return l
	}
	return shared
}

// touch makes the loop plan a chain again, in all lanes. c may be nil.
func (d *Dispatcher) touch(c *jobChain) {
	if c != nil {
		for _, l := range []lane{shared, local, alone} {
			d.loop.Touch(l.key(c.name))
		}
	}
}

// run calls pass until the Dispatcher stops. mu is not held.
func (d *Dispatcher) run(life context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	over := life.Done()
	for {
		updates, sleep := d.pass()
		timer.Reset(sleep)
		select {
		case <-d.ctx.Done():
			return
		case <-over:
			over = nil
			d.Quiesce()
		case <-timer.C:
		case <-d.wake:
		case <-d.cfg.ClockSet:
		case <-updates:
			d.emit(Event{Kind: ViewChanged, At: d.now()})
		}
	}
}

// pass gives the loop its inputs and carries out its effects. It returns the coordinator's update channel and
// the time to sleep. mu is not held.
func (d *Dispatcher) pass() (updates <-chan struct{}, sleep time.Duration) {
	d.mu.Lock()
	coordinator, states := d.stores.coordinator, d.stores.shared
	ran := d.reboots.names()
	asks := !d.roles.returned.IsZero() || d.roles.view == nil || !d.roles.view.Quorate()
	d.mu.Unlock()

	var view *election.View
	var heard map[core.Holder]string
	var reachable bool
	if coordinator != nil {
		updates, view = coordinator.Updates(), coordinator.View()
		for name := range ran {
			ran[name] = coordinator.RebootRan(name)
		}
	}
	if states != nil {
		heard, reachable = states.Heard()
	}
	synced := asks && d.cfg.Synced() // after the view, so that it covers the nodes in that view

	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.phase == phaseNew || !d.plan.applied:
		return updates, clockCheck
	case coordinator != d.stores.coordinator:
		return nil, 0 // it was replaced meanwhile: ask the new one
	}
	now := d.now()
	if step := d.clock.read(now); step != 0 {
		d.clockStepped(step, now)
	}
	sleep = min(d.stores.watchStall(), d.roles.update(view, heard, reachable, synced))
	sleep = min(sleep, d.upgrade.review())
	d.reboots.review(ran)
	d.runs.reroute()
	d.outcomes.deliver()
	sleep = min(sleep, d.stores.carryOut(), d.stores.watchStall(), d.outcomes.sleep())
	if d.phase == phaseRunning {
		d.roles.tick(now)
		if next := d.roles.nextTick; !next.IsZero() {
			sleep = min(sleep, next.Sub(d.now()))
		}
	}
	switch {
	case !d.roles.counted.IsZero():
		sleep = min(sleep, time.Second)
	case d.cfg.ClockSet == nil || len(ran) > 0: // one-shots that run on other nodes must be polled
		sleep = min(sleep, clockCheck)
	}
	if sleep > clockCheck {
		sleep -= sleep / 1000 // wake early by twice the maximum clock slew
	}
	return updates, sleep
}

// stores connects the loop to the stores of the lanes.
type stores struct {
	d             *Dispatcher
	coordinator   Coordinator
	shared        store.Store // nil without a coordinator
	local, memory *store.Local

	updates  int       // of the shared store, under way
	granting int       // those that began while this node could grant work
	waiting  time.Time // since when no update has succeeded; zero: the last one has
	stalled  bool      // for longer than stallLimit
	failure  error     // of the last update that failed
}

var (
	errNoStore  = errors.New("the cluster backend is not running")
	errNoLease  = errors.New("this process does not hold the lease")
	errNoAnswer = errors.New("no majority has answered")
)

// trouble says why the shared store is of no use.
func (s *stores) trouble() string { return cmp.Or(s.failure, errNoAnswer).Error() }

// watchStall notices that the shared store has stopped or resumed answering. It returns when to call it again.
func (s *stores) watchStall() time.Duration {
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
		e := d.loop.Ready(d.reading())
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
	byStore := make(map[store.Store][]string)
	for _, key := range keys {
		to := s.shared
		switch l := laneOf(key); {
		case l == local:
			to = s.local
		case l == alone || !d.plan.elect:
			to = s.memory
		}
		byStore[to] = append(byStore[to], key)
	}
	for _, to := range []store.Store{s.shared, s.local, s.memory} {
		keys := byStore[to]
		switch {
		case len(keys) == 0:
			continue
		case to == nil:
			s.concluded(keys, slices.Repeat([]error{errNoStore}, len(keys)))
		case to == s.shared:
			s.updateShared(keys)
			continue
		default:
			s.concluded(keys, to.Update(d.ctx, keys, s.change))
		}
		done = true
	}
	return done
}

// updateShared updates keys in the background, so that a slow peer delays nothing else.
func (s *stores) updateShared(keys []string) {
	d, to, granting := s.d, s.shared, 0
	if d.phase == phaseRunning {
		granting = 1
	}
	s.updates, s.granting, s.waiting = s.updates+1, s.granting+granting, cmp.Or(s.waiting, time.Now())
	d.emit(Event{Kind: ClaimsAsked, At: d.now(), Asked: len(keys)})
	d.workers.Go(func() {
		errs := to.Update(d.ctx, keys, func(key string, read store.Read) ([]byte, error) {
			d.mu.Lock()
			defer d.mu.Unlock()
			if l := d.roles.view; l != nil && l.Lease() != nil {
				if l.Lease().Leading && read.Token == 0 && d.phase == phaseRunning {
					return nil, errNoLease
				}
				read.Token = max(read.Token, 1) // the state has the token of the last leader
			}
			return s.change(key, read)
		})
		d.mu.Lock()
		defer d.mu.Unlock()
		s.concluded(keys, errs)
		if i := slices.Index(errs, nil); i >= 0 {
			s.waiting, s.failure = time.Time{}, nil
		} else if d.ctx.Err() == nil {
			if s.failure == nil {
				d.log.Info("cannot write to the cluster's store; trying again", "error", errs[0])
			}
			s.failure = errs[0]
		}
		s.watchStall()
		s.carryOut() // here, so that no grant waits for another goroutine
		s.updates, s.granting = s.updates-1, s.granting-granting
		d.announce()
		d.wakeLoop()
	})
}

// change is the store.Change of all stores.
func (s *stores) change(key string, read store.Read) ([]byte, error) {
	read, err := s.d.upgrade.prepare(key, read)
	if err != nil {
		return nil, err
	}
	return s.d.loop.Change(key, read.Value, read.Fence, read.Token, s.d.reading())
}

// concluded tells the loop how an update has ended.
func (s *stores) concluded(keys []string, errs []error) {
	now := s.d.reading()
	for i, key := range keys {
		if errs[i] == nil {
			s.d.loop.Stored(key, now)
			continue
		}
		s.d.loop.Failed(key, now)
		s.d.outcomes.unsettled(key, errs[i])
	}
}

// watcher is the store.Watcher of the shared store. Its methods lock mu.
type watcher struct {
	d  *Dispatcher
	of store.Store
}

// tell calls the loop, unless the store was replaced or the key is not one of its own.
func (w watcher) tell(key string, call func()) {
	w.d.mu.Lock()
	defer w.d.mu.Unlock()
	if w.of == w.d.stores.shared && w.d.plan.elect && laneOf(key) == shared {
		call()
		w.d.wakeLoop()
	}
}

// Observe implements store.Watcher.
func (w watcher) Observe(key string, value []byte) {
	w.tell(key, func() {
		w.d.loop.Observe(key, value)
		w.d.plan.observed(key)
	})
}

// Rewrite implements store.Watcher.
func (w watcher) Rewrite(key string) { w.tell(key, func() { w.d.loop.Rewrite(key) }) }

// Owns implements store.Watcher.
func (w watcher) Owns(key string) bool {
	w.d.mu.Lock()
	defer w.d.mu.Unlock()
	return w.d.roles.Role(key, core.Name(key)) != core.Elsewhere
}

// Busy implements store.Watcher.
func (w watcher) Busy() bool {
	w.d.mu.Lock()
	defer w.d.mu.Unlock()
	return slices.ContainsFunc(w.d.loop.Tickets(), func(t core.Ticket) bool { return t.Holder == w.d.me }) ||
		slices.ContainsFunc(slices.Collect(maps.Keys(w.d.runs.byRun)), func(run core.Run) bool { return laneOf(run.Chain) == shared })
}

// observed is called when another node has written a state.
func (p *planned) observed(key string) {
	p.sweep(key)
	if s := p.d.loop.State(key); s.Imported != 0 {
		p.d.upgrade.watch(key, &s)
	}
	// The role in a PreferLeader job depends on its state while this node does not speak for the cluster.
	if e := p.configured(key); e != nil && e.owner.Action == election.Run && e.role != core.Here {
		p.d.roles.stale = true
	}
}
