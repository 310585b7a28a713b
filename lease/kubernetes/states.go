package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/kubernetes/packed"
	"github.com/yacron2/yacron2/store"
)

// pausePerByte is the pause after a write of the states, per byte written. It limits a busy leader to 500 kB a
// second, because the API server keeps each version for minutes. The pause also gives the other nodes time to write.
const pausePerByte = 2 * time.Microsecond

// maxPlanAge is how long a write of the states may wait for other requests before it is computed again. Without this
// limit, a slow API server would make every grant too old for the scheduler to use.
const maxPlanAge = time.Second / 2

// errReplaced means that the Lease's states or claims have changed since a write was computed from them.
var errReplaced = errors.New("other nodes keep changing the states in the Lease")

// states is a decoded annotation. It does not change.
type states struct {
	packed.Table
	text string
	err  error // why the text cannot be read; the table is then empty
}

// Update implements lease.States. It calls change and packs the results before it takes the write lock, so that this
// work does not delay a renewal. After a conflict with a renewal, the results are reused unless they are older than
// maxPlanAge.
func (s *Store) Update(ctx context.Context, hold *lease.Hold, keys []string, change store.Change) []error {
	err := timing.Sleep(ctx, time.Until(s.nextUpdate))
	if hold != nil && hold.Token == 0 {
		err = errors.New("there is no fencing token, because the API server's resource versions are not numeric")
	}
	if err != nil {
		return slices.Repeat([]error{err}, len(keys))
	}
	errs := make([]error, len(keys))
	for {
		again, err := s.tryUpdate(ctx, hold, keys, change, errs)
		if again && ctx.Err() == nil {
			continue
		}
		for i := range errs {
			if errs[i] == nil {
				errs[i] = err
			}
		}
		return errs
	}
}

// tryUpdate makes one write, and stores the errors of individual keys in errs. again is true if a concurrent write
// came first and this write was definitely not stored, so that a retry is safe.
func (s *Store) tryUpdate(ctx context.Context, hold *lease.Hold, keys []string, update store.Change, errs []error) (again bool, err error) {
	p, err := s.plan(ctx, hold, keys, update, errs)
	if p == nil {
		return false, err
	}
	unknown := false
	_, err = s.write(ctx, change{hold: hold, unanswered: &unknown, edit: func(l *coordination.Lease) (_ bool, err error) {
		// A follower reads the Lease before each attempt. If it left the lock to plan again, it would need another read,
		// and a busy leader would nearly always write first.
		followerIsBehind := hold == nil && !p.isBasedOn(l)
		if !unknown && (followerIsBehind || time.Since(p.made) > maxPlanAge) {
			p, err = s.plan(ctx, hold, keys, update, errs)
			if p == nil {
				return false, err
			}
		}
		switch {
		case l.Annotations[statesKey] == p.next.text: // stored by an attempt whose response was lost
			return false, nil
		case !p.isBasedOn(l):
			return false, errReplaced
		}
		annotate(l, statesKey, p.next.text)
		if hold != nil {
			annotate(l, claimsKey, p.claims)
			deleteRunningMarks(l)
		}
		return true, nil
	}})
	if err == nil && p != nil {
		s.nextUpdate = time.Now().Add(time.Duration(len(p.next.text)) * pausePerByte)
		if p.old.err != nil {
			s.cfg.Logger.Warn("the states in the Lease were corrupt and were reset: earlier firings may have run", "error", p.old.err)
		}
	}
	return !unknown && errors.Is(err, errReplaced), err
}

// plan is a write of the states that has been computed but not yet stored.
type plan struct {
	base      *coordination.Lease
	old, next *states
	claims    string
	made      time.Time
}

// isBasedOn reports whether a Lease still has the states and claims from which the write was computed.
func (p *plan) isBasedOn(l *coordination.Lease) bool {
	sameClaims := l.Annotations[claimsKey] == p.base.Annotations[claimsKey]
	return l.UID == p.base.UID && l.Annotations[statesKey] == p.old.text && sameClaims
}

// plan computes a write from the newest copy of the Lease. It returns nil if there is nothing to write.
func (s *Store) plan(ctx context.Context, hold *lease.Hold, keys []string, update store.Change, errs []error) (*plan, error) {
	clear(errs)
	base, old, err := s.newest(ctx)
	if err != nil {
		return nil, err
	}
	if errors.Is(old.err, packed.ErrFormat) {
		return nil, s.annotationError(statesKey, old.err)
	}
	table := old.Table
	table.Nonce = rand.Uint64() //nolint:gosec // not used for security
	if old.err != nil {         // The stored floor covers only the leader's grants.
		table.Fence = s.firstFloor()
	}
	floor, err := s.fence(base, &table.Header)
	if err != nil {
		return nil, err
	}
	values := make([][]byte, len(keys))
	for i, key := range keys {
		values[i], errs[i] = update(key, store.Read{Value: table.Values[key], Fence: core.Time(table.Fence * 1000)})
	}
	now, ahead := s.planningTime()
	var writes []packed.Write
	for i, key := range keys {
		if ahead != nil && errs[i] == nil {
			limit := max(core.Time(now*1000), decided(key, table.Values[key]))
			if decided(key, values[i]) > limit {
				errs[i] = ahead
			}
		}
		if errs[i] == nil {
			writes = append(writes, packed.Write{Key: key, Value: values[i], Vital: strings.HasPrefix(key, lease.BeatPrefix)})
		}
	}
	if len(writes) == 0 {
		return nil, nil
	}
	claims := base.Annotations[claimsKey]
	if hold != nil {
		table.Floor = max(floor, now)
		claims = encodeFloor(table.Floor)
	}
	next := new(states)
	var refused []packed.Write
	room := roomIn(base, claims)
	next.Table, next.text, refused = table.Apply(writes, room)
	if len(refused) > 0 {
		s.refuse(keys, refused, room, errs)
	}
	if next.text == "" {
		return nil, nil
	}
	s.mu.Lock()
	s.proposed = next
	s.mu.Unlock()
	return &plan{base, old, next, claims, time.Now()}, nil
}

// decided returns the time up to which a state has decided firings, or 0 if the value is not a state.
func decided(key string, value []byte) core.Time {
	if s, err := core.Decode(key, value); err == nil {
		return s.Progress.Decided
	}
	return 0
}

// refuse sets the error of the keys that have no room.
func (s *Store) refuse(keys []string, refused []packed.Write, room int, errs []error) {
	err := fmt.Errorf("%w: the Lease %s/%s is full, and its other annotations take %d KiB; remove jobs, shorten their names, divide them among "+
		"clusters with different leaseNames, or use another backend", store.ErrTooLarge, s.cfg.LeaseNamespace, s.cfg.LeaseName, (packed.Limit-room-1)>>10)
	full := make(map[string]bool, len(refused))
	for _, w := range refused {
		full[w.Key] = true
	}
	for i, key := range keys {
		if full[key] {
			errs[i] = err
		}
	}
}

// newest returns the newest copy of the Lease with its states. It reads the Lease only if there is no copy yet.
func (s *Store) newest(ctx context.Context) (*coordination.Lease, *states, error) {
	for {
		s.mu.Lock()
		l, st := s.latest, s.states
		s.mu.Unlock()
		if l != nil {
			return l, st, nil
		}
		if _, err := s.read(ctx); err != nil {
			return nil, nil, err
		}
	}
}

// setStates decodes the states of the newest Lease, and records which keys other processes have changed. mu is held.
func (s *Store) setStates(text string) {
	old := s.states
	if text == old.text {
		return
	}
	if s.proposed != nil && text == s.proposed.text {
		s.states = s.proposed
		return
	}
	s.states = &states{text: text}
	s.states.Table, s.states.err = packed.Unpack(text)
	for key, value := range s.states.Values {
		if !slices.Equal(value, old.Values[key]) {
			s.changed[key] = true
		}
	}
	for key := range old.Values {
		if s.states.Values[key] == nil {
			s.changed[key] = true
		}
	}
	notify.Send(s.statesChanged)
}

// Changes implements lease.States. Only the first call sends a request; later calls use the results of the
// watch, reads and writes.
func (s *Store) Changes(ctx context.Context) ([]string, error) {
	first := !s.changesRead
	if first {
		if _, err := s.read(ctx); err != nil {
			return nil, err
		}
		s.changesRead = true
	}
	for {
		s.mu.Lock()
		keys := slices.Collect(maps.Keys(s.changed))
		clear(s.changed)
		if first {
			keys = slices.Collect(maps.Keys(s.states.Values))
		}
		s.mu.Unlock()
		if first || len(keys) > 0 {
			return keys, nil
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-s.statesChanged:
		}
	}
}

// Peek implements lease.States.
func (s *Store) Peek(key string) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.states.Values[key]
}

// PeekKeys implements lease.States.
func (s *Store) PeekKeys(prefix string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	keys := slices.Collect(maps.Keys(s.states.Values))
	return slices.DeleteFunc(keys, func(key string) bool { return !strings.HasPrefix(key, prefix) })
}
