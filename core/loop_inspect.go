package core

import (
	"maps"
	"slices"
)

// The methods in this file show what a Loop knows. They decide nothing.

// State returns the newest copy of the state of a chain. It returns the zero State if the copy cannot be
// decoded.
func (l *Loop) State(key string) (s State) {
	if t := l.chains[key]; t != nil {
		s, _ = l.Decode(key, t.value) // Change reports the error.
	}
	return s
}

// Decode is like the package-level function [Decode]. It is faster for a large value that the Loop has seen.
func (l *Loop) Decode(key string, value []byte) (State, error) {
	t := l.chains[key]
	if t == nil || len(value) < largeValue {
		return Decode(key, value)
	}
	s, err := t.decode(value)
	return s.clone(), err
}

// WasDecidedEarly reports whether a firing is in ClockRepair.DecidedEarly.
func (l *Loop) WasDecidedEarly(key string, firing Time) bool {
	t := l.chains[key]
	return t != nil && t.decidedEarly && l.State(key).Clocks.DecidedEarly.Has(firing)
}

// Keys returns the keys of all chains that are configured, were recently removed, or have a state.
func (l *Loop) Keys() []string { return slices.Sorted(maps.Keys(l.chains)) }

// Rounds returns the open rounds of a chain. The caller must not modify them.
func (l *Loop) Rounds(key string) Rounds {
	t := l.chains[key]
	if t == nil {
		return nil
	}
	s, _ := t.decode(t.value) // Change reports the error.
	return s.Rounds
}

// Wants returns the slot requests of the work that this node will start next in a chain.
func (l *Loop) Wants(key string) []Ticket {
	if t := l.chains[key]; t != nil {
		return t.tickets
	}
	return nil
}

// Tickets returns the newest copy of the state of the shared limits, with this node's changes. The queue
// includes only the first few waiting runs of each node.
func (l *Loop) Tickets() Queue { return l.slots.next }

// Reached returns a job's definition if the job is waiting in the firing's round and its dependencies are
// satisfied. Otherwise it returns nil.
func (l *Loop) Reached(key string, firing Time, job JobID) *Job {
	r := l.Rounds(key).At(firing)
	w := r.Of(job)
	if w == nil || w.Phase != Waiting {
		return nil
	}
	c := l.chains[key].chain
	if j := c.jobOf(r, w); c.upstreamOf(r, w, j).allowsStart() {
		return j
	}
	return nil
}

// NextAttempt returns when a local run would be retried if it ended with the given result at the given time.
// It returns 0 if there would be no retry.
func (l *Loop) NextAttempt(run Run, result Result, at Time) Time {
	if result == Succeeded {
		return 0
	}
	for r, w := range l.Rounds(run.Chain).all() {
		c := l.chains[run.Chain].chain
		if c.run(r, w) != run {
			continue
		}
		if j := c.jobOf(r, w); isRetried(r, w, j, result) {
			return at + j.Retry.delay(run.Job, run.Firing, run.Attempt)
		}
	}
	return 0
}

// Unreported reports whether the journal has an ended run that its state still shows as granted.
func (l *Loop) Unreported() bool {
	return slices.ContainsFunc(l.ordered, (*trackedChain).hasUnreportedEnd)
}

// OwesSharedWrites reports whether the shared store may still show a grant or a slot of this node that is no
// longer in use. It is meant for a stopping agent whose runs have all ended.
func (l *Loop) OwesSharedWrites() bool {
	for _, t := range l.ordered {
		if LaneOf(t.key) == Shared && (t.hasUnreportedEnd() || len(t.unusedGrants) > 0) {
			return true
		}
	}
	if lastWriteFailed := l.slots.backoff > 0; lastWriteFailed {
		return true
	}
	stored, _ := decodeQueue(l.slots.value) // Change reports the error.
	return len(stored.slotsOf(l.agent.Holder)) > 0
}
