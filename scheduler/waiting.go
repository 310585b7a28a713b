package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
)

// This file explains why work waits. Package core decides that.

// namedHolders is how many of the runs that use a limit are named.
const namedHolders = 5

// owed returns the firings that a job must still run, nil if there are none.
func (r *rounds) owed(e *entry) *OwedStatus {
	var o OwedStatus
	var next *core.Work
	add := func(s core.Span, count int64) {
		o.First, o.Last, o.Count = earliest(o.First, timeOf(s.First)), timing.Later(o.Last, timeOf(s.Last)), o.Count+count
	}
	for _, round := range r.state.Rounds {
		if w := round.Of(e.name); w != nil && w.IsWaitingFirstAttempt() && round.Firing != 0 {
			next = cmp.Or(next, w)
			add(core.Span{First: round.Firing, Last: round.Firing}, 1)
		}
	}
	if s, now := &r.state, r.d.now(); !e.job.step() && e.job.queues() && s.Progress.Follows(r.table) {
		spans := s.Backlog.Firings
		if s.Progress.Next != 0 && timeOf(s.Progress.Next).Before(now.Add(-deliverAfter)) && !r.isAlone() { // no node has planned them
			spans = append(spans, core.Span{First: s.Progress.Next, Last: r.table.Prev(millis(now))})
		}
		for _, span := range spans {
			add(span, 1+r.table.Count(span.First, span.Last))
		}
	}
	switch {
	case o.Count == 0:
		return nil
	case e.job.step():
		o.Waits = r.step(e.name, o.First).Reason
	case next == nil || len(r.state.Backlog.Firings) > 0 && timeOf(r.state.Backlog.Firings[0].First).Equal(o.First):
		o.Waits = cmp.Or(r.obstacle(e, nil), r.holdsBacklog())
	default:
		o.Waits = r.obstacle(e, next)
	}
	return &o
}

// holdsBacklog says which first job keeps the next round from opening; "" if none does.
func (r *rounds) holdsBacklog() string {
	for _, round := range r.state.Rounds {
		for _, e := range r.firsts {
			w := round.Of(e.name)
			if w == nil || w.Request != 0 || w.Phase == core.Settled {
				continue
			}
			if w.Origin == core.CatchUp || w.IsWaitingFirstAttempt() {
				return e.name + " has not ended in the round of " + timeOf(round.Firing).Format(time.RFC3339)
			}
		}
	}
	return ""
}

// retry returns the oldest pending retry of a job, nil if there is none.
func (r *rounds) retry(e *entry) *RetryStatus {
	for _, round := range r.state.Rounds {
		w := round.Of(e.name)
		if w == nil || w.Phase != core.Waiting || w.Attempt == 1 {
			continue
		}
		if r.ranAlone(round.Firing, w) {
			continue
		}
		s := &RetryStatus{Attempt: w.Attempt, Firing: timeOf(round.Firing), At: timeOf(w.NotBefore)}
		if s.At.Before(r.d.now()) {
			s.Deferred = r.obstacle(e, w)
			copyMayBeOld := r.lane == shared && !r.isAlone() && !r.d.roles.reachable
			if s.Deferred != "" && copyMayBeOld {
				s.Deferred += "; a node that is out of reach may have run it"
			}
		}
		return s
	}
	return nil
}

// ranAlone reports whether a retry that the copy of the shared state shows as waiting has run without a majority.
func (r *rounds) ranAlone(firing core.Time, w *core.Work) bool {
	if firing == 0 {
		return false
	}
	last := r.d.history.Attempt(w.Job, timeOf(firing), r.d.node())
	return last != nil && !last.AloneSince.IsZero() && last.Attempt >= w.Attempt && millis(last.Repeat) == w.Asked
}

// obstacle says why some work of a job does not start although the jobs before it have ended; "" if it is about
// to. w is nil for a firing in the backlog.
func (r *rounds) obstacle(e *entry, w *core.Work) string {
	d := r.d
	if reason := d.runs.slotWait(e); reason != "" {
		return reason
	}
	for _, round := range r.state.Rounds {
		switch other := round.Of(e.name); {
		case other == nil || other == w:
		case other.Phase == core.Granted && other.Holder == d.me:
			return "the job is still running"
		case other.Phase == core.Granted && e.job.step():
			return fmt.Sprintf("its round of %s is %s on node %s", timeOf(round.Firing).Format(time.RFC3339),
				r.step(e.name, timeOf(round.Firing)).State, d.roles.nodeOf(other.Holder))
		case other.Phase == core.Granted && d.roles.Presence(other.Holder) == core.Alive:
			return "the job is still running on " + d.roles.nodeOf(other.Holder)
		case other.IsWaitingRetry() && (w == nil || w.Attempt == 1):
			return "a retry of the previous firing is pending"
		}
	}
	switch pause := d.roles.pauseOf(e.name); {
	case w != nil && timeOf(w.NotBefore).After(d.now()):
		return "it will start at " + timeOf(w.NotBefore).Format(time.RFC3339)
	case pause != nil:
		return PauseText(*pause)
	case e.held:
		return "waiting for the history of other nodes"
	case r.lane != shared || r.isAlone():
	case e.owner.Action != election.Run && e.owner.Owner != "" && e.owner.Owner != d.node():
		return "it will start on " + e.owner.Owner
	case e.owner.Action != election.Run:
		return e.owner.Reason
	case e.role != core.Owner || d.stores.stalled:
		return "no majority is available to grant it"
	}
	return ""
}

// stranded returns the unreachable nodes whose runs hold up a job: its own in a chain, and those with a slot that it
// waits for.
func (r *rounds) stranded(e *entry, waitsForSlot bool) (nodes []string) {
	add := func(h core.Holder) {
		if r.d.roles.Presence(h) != core.Alive {
			nodes = append(nodes, cmp.Or(r.d.roles.nodeOf(h), "unknown"))
		}
	}
	for _, round := range r.state.Rounds {
		if w := round.Of(e.name); w != nil && w.Phase == core.Granted && len(round.Work) > 1 {
			add(w.Holder)
		}
	}
	if waitsForSlot {
		for _, t := range r.d.loop.Tickets() {
			if t.Held && slices.ContainsFunc(e.job.Uses, func(l Limit) bool { return slices.Contains(t.Uses, l.Name) }) {
				add(t.Holder)
			}
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// slotWait says for which slot a start of the job waits, on this node or another; "" if none does.
func (s *supervisor) slotWait(e *entry) string {
	d := s.d
	if e.chain == nil || !e.job.limited() {
		return ""
	}
	tickets := d.loop.Tickets()
	wanted := d.loop.Wants(e.chain.key())
	mine := slices.IndexFunc(wanted, func(t core.Ticket) bool { return t.Job == e.name && s.byRun[t.Run] == nil })
	waitsHere := mine >= 0
	cutOff := d.plan.elect && (!d.roles.reachable || d.stores.stalled)
	isItsSlot := func(t core.Ticket) bool { return t.Held && t.Holder == d.me && t.Run == wanted[mine].Run }
	waitsElsewhere := func(t core.Ticket) bool { return t.Job == e.name && !t.Held && core.LaneOf(t.Chain) == shared }
	switch {
	case waitsHere && cutOff:
		return "waiting for a slot: no majority of the nodes has stored the request"
	case waitsHere && slices.ContainsFunc(tickets, isItsSlot):
		return "" // it is about to start
	case !waitsHere && !slices.ContainsFunc(tickets, waitsElsewhere):
		return ""
	}
	if i := slices.IndexFunc(tickets, func(t core.Ticket) bool { return len(t.Uses) == 0 }); i >= 0 {
		return "waiting for a slot: nodes have lost their data, and only " + cmp.Or(d.roles.nodeOf(tickets[i].Holder), "another node") + " knows which slots it has"
	}
	for _, limit := range e.job.Uses {
		var holders []string
		for _, t := range tickets {
			if !t.Held || !slices.Contains(t.Uses, limit.Name) {
				continue
			}
			holder := t.Job + " on " + cmp.Or(d.roles.nodeOf(t.Holder), "another node")
			if d.roles.heard[t.Holder] == "" {
				holder += " (unreachable)"
			}
			holders = append(holders, holder)
		}
		if len(holders) < limit.Slots {
			continue
		}
		if more := len(holders) - namedHolders; more > 0 {
			holders = append(holders[:namedHolders], fmt.Sprintf("and %d more", more))
		}
		return fmt.Sprintf("waiting for a slot of limit %s, in use by %s", limit.Name, strings.Join(holders, ", "))
	}
	return "waiting for a slot behind runs that were due earlier"
}
