package core

import (
	"cmp"
	"slices"
)

// A repair is a Backfill that must not repeat work which has succeeded. Its caller has read in the history that the firing
// failed, but the history can be late, and two people can repair the same firing at once. The state therefore remembers
// which firings were recently requested. It refuses a repair unless the caller knew the result of the newest such request.

// Repeat says that a user has requested some firings of a span.
type Repeat struct {
	Span
	At Time // the Work.RequestedAt of the newest of these requests
	// LeftNoRun is set if that request has ended without the record of a run, so that no caller can know it from the history.
	LeftNoRun bool `json:",omitempty"`
}

// Repeats lists the recently requested firings in order. A span may also include firings that nobody has requested. That
// is safe, because it can only delay a repair.
type Repeats []Repeat

const (
	// RepeatsKept is how long a state remembers a request. A repair must be based on a much more recent view of the history.
	RepeatsKept Time = 3_600_000
	// maxRepeats bounds the length of Repeats.
	maxRepeats = 8
)

// of returns when a firing was last requested, or 0.
func (rs Repeats) of(firing Time) Time {
	if i := slices.IndexFunc(rs, func(r Repeat) bool { return r.Has(firing) }); i >= 0 {
		return rs[i].At
	}
	return 0
}

// nextTime returns a time for a new request that is later than all listed requests, even if the clocks of nodes differ.
func (rs Repeats) nextTime(now Time) Time {
	next := now
	for _, r := range rs {
		next = max(next, min(r.At, now+ClockTolerance)+1)
	}
	return next
}

// add notes a request. A repair goes from older to newer firings, so add never extends a span beyond the given firing.
func (rs *Repeats) add(firing, at Time) {
	var before, after Repeats
	for _, r := range *rs {
		if r.First < firing {
			before = append(before, Repeat{Span{r.First, min(r.Last, firing-1)}, r.At, r.LeftNoRun})
		}
		if r.Last > firing {
			after = append(after, Repeat{Span{max(r.First, firing+1), r.Last}, r.At, r.LeftNoRun})
		}
	}
	before = append(before, Repeat{Span: Span{firing, firing}, At: at})
	for len(before)+len(after) > maxRepeats {
		if len(before) > len(after) {
			before = before.join(0)
		} else {
			after = after.join(len(after) - 2)
		}
	}
	*rs = append(before, after...)
}

// join replaces the elements i and i+1 with one that covers both.
func (rs Repeats) join(i int) Repeats {
	both := slices.MaxFunc(rs[i:i+2], func(a, b Repeat) int { return cmp.Compare(a.At, b.At) })
	both.Span = Span{rs[i].First, rs[i+1].Last}
	return slices.Replace(rs, i, i+2, both)
}

// noteEnd sets Repeat.LeftNoRun if work that a person has requested ends without a grant, is replaced, or is skipped by its
// condition.
func (rs Repeats) noteEnd(w *Work) {
	leavesNoRun := w.isStartedByPerson() && !w.isRetry() && (!w.WasGranted || w.Cause == Superseded || w.Cause == Unmet)
	for i := range rs {
		if leavesNoRun && rs[i].At == w.RequestedAt {
			rs[i].LeftNoRun = true
		}
	}
}

// unseenUpTo returns the latest time at which a job may have been started for a firing, as far as the state can tell. That
// includes starts in a state that was lost, and in the job's former chain.
func (s *State) unseenUpTo(job JobID, firing Time) Time {
	latest := s.Repeats.of(firing)
	for _, change := range []Time{s.Fence.UpTo, s.Membership.Joined.Of(job)} {
		if firing <= change {
			latest = max(latest, change)
		}
	}
	return latest
}

// KnownUpTo returns the least Request.KnownUpTo that a repair needs for a firing which nobody has requested recently. The caller
// must have the records of all runs that a lost state or a former chain had granted by the given time.
func (s *State) KnownUpTo(recorded Time) (known Time) {
	for _, change := range append(Marks{{At: s.Fence.UpTo}}, s.Membership.Joined...) {
		if change.At <= recorded {
			known = max(known, change.At)
		}
	}
	return known
}

// mayRepair implements "a repair starts only if nothing has happened to the firing that its caller did not know".
func (p *planner) mayRepair(q Request) bool {
	goesOn := func(w *Work) bool { return w.Phase == Granted || w.Phase == Ended || w.IsWaitingRetry() }
	if slices.ContainsFunc(p.workToRepeat(q), goesOn) {
		return false
	}
	return !slices.ContainsFunc(append([]JobID{q.Job}, q.With...), func(job JobID) bool {
		w := p.state.Rounds.At(q.Firing).Of(job)
		isRequested := w != nil && w.Phase == Waiting && !w.isScheduled()
		newest, hasRun := p.newestAttempt(job, q.Firing)
		return p.state.unseenUpTo(job, q.Firing) > q.KnownUpTo || isRequested || hasRun && newest.Result == 0 || p.isDone(q, job)
	})
}

// isDone reports whether a repair must leave a job alone, because the job has succeeded for the firing.
func (p *planner) isDone(q Request, job JobID) bool {
	if !q.IsRepair {
		return false
	}
	newest, _ := p.newestAttempt(job, q.Firing)
	if w := p.state.Rounds.At(q.Firing).Of(job); w != nil && w.Result == Succeeded {
		newest = Record{RequestedAt: w.RequestedAt, Result: Succeeded}
	}
	// Only a run that a person has requested can be a trial. A request after KnownUpTo is newer than the
	// caller's list of trials, so its success counts.
	isTrial := slices.Contains(q.Trials, job) && newest.RequestedAt != 0 && newest.RequestedAt <= q.KnownUpTo
	return newest.Result == Succeeded && !isTrial || slices.Contains(q.Done, job)
}

// newestAttempt returns the newest attempt of a job for a firing that the outbox or the history shows.
func (p *planner) newestAttempt(job JobID, firing Time) (newest Record, found bool) {
	var attempts []Record
	for _, o := range p.state.Outbox {
		if o.Job == job && o.Firing == firing {
			attempts = append(attempts, Record{RequestedAt: o.RequestedAt, Attempt: o.Attempt, Result: o.Result})
		}
	}
	for r := range p.in.Facts[job].all {
		if r.Firing == firing {
			attempts = append(attempts, *r)
		}
	}
	if len(attempts) == 0 {
		return Record{}, false
	}
	newest = slices.MaxFunc(attempts, func(a, b Record) int {
		return cmp.Or(a.attemptID().Compare(b.attemptID()), cmp.Compare(doneRank(a.Result), doneRank(b.Result)))
	})
	return newest, true
}

// doneRank orders the results that different sources give for one attempt. A success outweighs any other result, and any
// result outweighs a record that still shows the run in progress.
func doneRank(r Result) int {
	switch r {
	case Succeeded:
		return 2
	case 0:
		return 0
	default:
		return 1
	}
}
