package scheduler

import (
	"maps"
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// watcher is the store.Watcher of the shared store. Its methods lock mu.
type watcher struct {
	*stores
	runs *supervisor
	of   Coordinator
}

// tell runs call with mu held and wakes the loop. It does nothing if the store has been replaced or the key is
// not in the shared lane.
func (w watcher) tell(key string, call func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.of == w.coordinator && w.plan.elect && core.LaneOf(key) == sharedLane {
		call()
		w.wakeLoop()
	}
}

// Observe implements store.Watcher.
func (w watcher) Observe(key string, value []byte) {
	w.tell(key, func() {
		w.loop.Observe(key, value)
		if key == core.SlotsKey {
			return
		}
		state, err := w.loop.Decode(key, value)
		w.setStateError(key, err)
		w.observed(key, &state)
		w.mu.announce() // GiveUp may be waiting.
	})
}

// Rewrite implements store.Watcher.
func (w watcher) Rewrite(key string) { w.tell(key, func() { w.loop.Rewrite(key) }) }

// Owns implements store.Watcher.
func (w watcher) Owns(key string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.roles.Role(key, core.JobOf(key)) != core.Bystander
}

// Busy implements store.Watcher.
func (w watcher) Busy() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.loop.Tickets(), func(t core.Ticket) bool { return t.Holder == w.me }) ||
		slices.ContainsFunc(slices.Collect(maps.Keys(w.runs.byRun)), func(run core.Run) bool { return core.LaneOf(run.Chain) == sharedLane })
}

// observed is called when another node has written a state.
func (w watcher) observed(key string, s *core.State) {
	delete(w.plan.lacking, key)
	w.plan.notice(key, s)
	// The chain may have left the shared lane before this agent started, and its open rounds there must still
	// finish.
	if c := w.plan.named(key); c != nil && c.lane != sharedLane && len(s.Rounds) > 0 && !w.roles.abandons(sharedLane) {
		w.loop.Set(w.plan.chainIn(c, sharedLane))
	}
	w.plan.sweep(key)
	// Without a quorum or the lease, this node's role for a PreferLeader job depends on the stored state.
	if e := w.plan.withID(core.JobOf(key)); e != nil && e.owner.Action == election.Run && e.role != core.Owner {
		w.roles.stale = true
	}
}
