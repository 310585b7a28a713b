package scheduler

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/store"
)

// stallLimit is how long writes to the shared store may fail before that counts as an outage. Manual starts then
// switch to the fallback lane, and PreferLeader jobs follow after core.FallbackDelay.
const stallLimit = time.Second

// The lanes select the store of a state: the cluster's, this node's disk, or memory while there is no majority.
const (
	sharedLane   = core.Shared
	localLane    = core.Local
	fallbackLane = core.Alone
)

// stores connects the loop to the stores of the lanes.
type stores struct {
	*self
	*tasks
	events   *eventQueue
	loop     *core.Loop
	clock    *clock
	plan     *jobTable
	roles    *roles
	outcomes *recorder
	// written is called after an update in the background, to carry out its effects.
	written func()
	// followNames is Dispatcher.followNames.
	followNames func()

	*storeStatus
	disk, memory *store.Local
	diskFence    core.Time // See history.LocalKV.Fence.

	updates    map[uint64]bool // updates holds the numbers of the updates of the shared store that are in progress.
	granting   int             // granting counts those updates that could grant work.
	lastUpdate uint64          // lastUpdate is the number of the newest update.

	stateErrors map[string]error // stateErrors is indexed by key; see setStateError.
}

var (
	errNoStore  = errors.New("the cluster backend is not running")
	errNoLease  = errors.New("this process does not hold the lease")
	errClockSet = errors.New("the clock was set during the update")
	errNoAnswer = errors.New("no majority has answered")
)

// storeStatus holds the shared store and the status of recent writes to it.
type storeStatus struct {
	coordinator Coordinator // coordinator is nil while no backend is running.
	waiting     time.Time   // waiting is when the wait for a successful write began, or zero after a success.
	stalled     bool        // The wait has exceeded stallLimit.
	failure     error       // failure is the error of the last failed update.
	failedKey   string      // failedKey is the key of that update.
}

// outageReason explains why the shared store cannot be used.
func (s *storeStatus) outageReason() string { return cmp.Or(s.failure, errNoAnswer).Error() }

// FailingWrites returns an error if no write of a shared state has succeeded for at least the given duration,
// although the backend reports a majority.
func (d *Dispatcher) FailingWrites(least time.Duration) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if s, v := d.stores, d.roles.view; s.waiting.IsZero() || time.Since(s.waiting) < least || !d.roles.reachable || v == nil || !v.Quorate() {
		return nil
	}
	return fmt.Errorf("node %s cannot write the states of the jobs, so its Leader jobs do not run: %s; check for a slow network, disk or store",
		d.node(), d.stores.outageReason())
}

// watchStall notices that the shared store has stopped or resumed answering. It returns when to call it again.
func (s *stores) watchStall() time.Duration {
	if !s.plan.elect {
		s.waiting, s.failure = time.Time{}, nil
	}
	left := stallLimit - time.Since(s.waiting)
	if stalled := !s.waiting.IsZero() && left <= 0; stalled != s.stalled {
		s.stalled = stalled
		s.roles.assign()
	}
	if s.waiting.IsZero() || s.stalled {
		return forever
	}
	return left
}

// update starts updating the keys, and reports whether any update completed synchronously.
func (s *stores) update(keys []string) (done bool) {
	var remote, stored, volatile []string
	for _, key := range keys {
		switch l := core.LaneOf(key); {
		case l == localLane:
			stored = append(stored, key)
		case l == fallbackLane || !s.plan.elect:
			volatile = append(volatile, key)
		default:
			remote = append(remote, key)
		}
	}
	s.updateShared(remote)
	s.concluded(stored, s.disk.Update(s.ctx, stored, s.change))
	s.concluded(volatile, s.memory.Update(s.ctx, volatile, s.change))
	return len(stored)+len(volatile) > 0
}

// updateShared updates keys in the background, so that a slow peer delays nothing else.
func (s *stores) updateShared(keys []string) {
	to, granting := s.coordinator, 0
	if len(keys) == 0 {
		return
	}
	if to == nil {
		s.concluded(keys, slices.Repeat([]error{errNoStore}, len(keys)))
		s.wakeLoop()
		return
	}
	if s.phase == phaseRunning {
		granting = 1
	}
	s.lastUpdate++
	number := s.lastUpdate
	s.updates[number], s.granting, s.waiting = true, s.granting+granting, cmp.Or(s.waiting, time.Now())
	s.events.add(Event{Kind: ClaimsAsked, At: s.now(), Asked: len(keys)})
	s.workers.Go(func() {
		calls := 0
		errs := to.Update(s.ctx, keys, func(key string, read store.Read) ([]byte, error) {
			s.mu.Lock()
			defer s.mu.Unlock()
			if l := s.roles.view; l != nil && l.Lease() != nil {
				if l.Lease().Leading && read.Token == 0 && s.phase == phaseRunning {
					return nil, errNoLease
				}
				if s.clock.wasSet() { // The roles predate the clock jump, and may no longer be valid.
					return nil, errClockSet
				}
				calls++
				if calls > len(keys) && !l.Lease().Leading { // Another node has written first, so the store works.
					s.waiting = time.Now()
				}
				read.Token = max(read.Token, 1) // A node that does not hold the lease has no token; see core.Input.LeaseToken.
			}
			return s.change(key, read)
		})
		s.mu.Lock()
		defer s.mu.Unlock()
		s.concluded(keys, errs)
		s.trackOutage(keys, errs)
		s.watchStall()
		s.written() // The effects are carried out here, so that no grant waits for another goroutine.
		delete(s.updates, number)
		s.granting -= granting
		s.mu.announce()
		s.wakeLoop()
	})
}

// trackOutage records whether the shared store works, after an update.
func (s *stores) trackOutage(keys []string, errs []error) {
	failed := slices.IndexFunc(errs, func(err error) bool { return !concernsOneState(err) })
	// A refused key does not mean that the store is down. Nor does it prove that a key that failed earlier can
	// be written again.
	onlyRefusals := failed < 0 && (s.failure == nil || slices.Contains(keys, s.failedKey))
	switch {
	case slices.Contains(errs, nil) || onlyRefusals:
		s.waiting, s.failure = time.Time{}, nil
	case failed >= 0 && s.ctx.Err() == nil:
		if s.failure == nil {
			s.log.Info("cannot write to the cluster's store; trying again", "error", errs[failed])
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
	if core.LaneOf(key) == localLane {
		read.Fence = s.diskFence
	}
	return s.loop.Change(key, read.Value, read.Fence, read.Token, s.clock.reading())
}

// prepare adjusts a stored value before the loop reads it. Adjustments are needed only after a change of backend.
// The value may also show that a job has a different ID.
func (s *stores) prepare(key string, read store.Read) (store.Read, error) {
	if key == core.SlotsKey {
		return read, nil
	}
	state, err := s.loop.Decode(key, read.Value)
	if err != nil {
		return read, err
	}
	if core.LaneOf(key) == sharedLane {
		s.plan.notice(key, &state)
		s.followNames()
	}
	c := s.plan.named(key)
	if c != nil && c.key() != key {
		c = nil // Only runs and rounds are left in this state.
	}
	if c != nil && s.plan.continueOnNewBackend(c, s.roles.Role(key, c.id), &state, &read.Fence) {
		read.Value = state.Encode(key)
	}
	return read, nil
}

// concluded tells the loop how an update has ended.
func (s *stores) concluded(keys []string, errs []error) {
	now := s.clock.reading()
	for i, key := range keys {
		switch {
		case errs[i] == nil:
			s.setStateError(key, nil)
			s.loop.Stored(key, now)
			continue
		case concernsOneState(errs[i]):
			s.setStateError(key, errs[i])
			s.loop.Refused(key, now)
		default:
			s.loop.Failed(key, now)
		}
		s.outcomes.unsettled(key, errs[i])
	}
}
