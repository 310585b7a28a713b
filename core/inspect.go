package core

import (
	"bytes"
	"maps"
	"slices"
)

// The methods in this file show what a Loop knows. Nothing is decided by them.

// State returns the newest copy of the state of a chain.
func (l *Loop) State(name string) (s State) {
	if u := l.units[name]; u != nil {
		s, _ = Decode(name, u.value) // Change reports the error
	}
	return s
}

// Ahead reports whether a firing is in State.Ahead.
func (l *Loop) Ahead(name string, firing Time) bool {
	u := l.units[name]
	return u != nil && u.rewound && l.State(name).Ahead.has(firing)
}

// Keys returns the keys of all chains that are configured, were so recently, or have a state.
func (l *Loop) Keys() []string { return slices.Sorted(maps.Keys(l.units)) }

// shownRounds is the last result of Loop.Rounds, and what it was decoded from.
type shownRounds struct {
	name   string
	value  []byte
	rounds []Round
}

// Rounds returns the rounds of State, which the caller must not change. Repeated calls decode them only once.
func (l *Loop) Rounds(name string) []Round {
	u := l.units[name]
	if u == nil {
		return nil
	}
	if name != l.shown.name || !bytes.Equal(u.value, l.shown.value) {
		l.shown = shownRounds{name, u.value, l.State(name).Rounds}
	}
	return l.shown.rounds
}

// Wants returns the tickets for the next work of a chain on this node.
func (l *Loop) Wants(name string) []Ticket {
	if u := l.units[name]; u != nil {
		return u.wants
	}
	return nil
}

// Tickets returns the newest copy of the state of the shared limits, with this node's changes. Of each node it
// has only the work that is next.
func (l *Loop) Tickets() Queue { return l.slots.next }

// Reached returns the definition of a job that waits in the round of a firing, if all work before it has ended and
// lets it run. Otherwise it returns nil.
func (l *Loop) Reached(name string, firing Time, job string) *Job {
	r := (&State{Rounds: l.Rounds(name)}).Round(firing)
	w := r.Of(job)
	if w == nil || !w.Waiting() {
		return nil
	}
	c := l.units[name].chain
	if j := c.jobOf(r, w); j != nil {
		if settled, obstacle := c.upstream(r, w, j); settled && obstacle == 0 {
			return j
		}
	}
	return nil
}

// NextAttempt returns when the retry after a run of this node is due if it ends with a result; 0: none follows.
func (l *Loop) NextAttempt(run Run, result Result, at Time) Time {
	if result == Succeeded {
		return 0
	}
	rounds := l.Rounds(run.Chain)
	for i := range rounds {
		r := &rounds[i]
		if w := r.Of(run.Job); w != nil && r.Firing == run.Firing && w.Request == run.Request && w.Attempt == run.Attempt {
			if j := l.units[run.Chain].chain.jobOf(r, w); j.retries(w, result, len(r.Work) > 1) {
				return at + j.Retry.delay(run)
			}
		}
	}
	return 0
}

// Unreported reports whether the journal has an ended run that its state still shows as held.
func (l *Loop) Unreported() bool {
	return slices.ContainsFunc(l.ordered, (*unit).unreported)
}

func (u *unit) unreported() bool {
	for _, e := range u.journal {
		if e.Result != 0 {
			return true
		}
	}
	return false
}
