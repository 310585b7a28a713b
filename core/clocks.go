package core

import "slices"

// ClockRepair lets a chain go on after the clocks were set back. Nothing here matters while the clocks are right.
//
// Suppose all clocks jump from 2030 to 2040, run for an hour, and are corrected. Progress.Decided is then in 2040, and
// the job would not run for ten years. So the state is rewound to the present. It remembers the hour in which firings may
// have started (DecidedEarly), and those never become due again. It knows that nothing started in the ten years between,
// because they are its longest period without a start (Gap).
//
// The step back can also be the mistake, as when a machine boots in 1970. So the state remembers where it was (Rewinds),
// and returns there when the clock does, without catching up on the years between.
type ClockRepair struct {
	// Gap is the longest recent period in which no firing has started. It outlasts an edit or a removal of the chain.
	Gap Span
	// GapIsIdle says that no firing was missed in the gap: the chain had none, or they were skipped.
	GapIsIdle bool
	// DecidedEarly has the periods in which firings may have started while the clocks were ahead.
	DecidedEarly Spans

	// Rewinds has the positions that the state has gone back from, the highest first.
	Rewinds []Position
	// RewoundAt is when it last went back.
	RewoundAt Time
	// Trusted says that the clock has kept its new time for trustAfter.
	Trusted bool
	// HighestSince is the highest Progress.Since from before a rewind.
	HighestSince Time
	// BacklogUpTo is the newest firing that was in the backlog then. A correction of the clock does not drop those.
	BacklogUpTo Time
	// RecordedAsMissed has firings that were recorded as missed and became undecided again. The history withdraws that
	// record when one of them runs.
	RecordedAsMissed Span
}

// Position is where the Progress of a state was. Next is 0 once the timetable has changed.
type Position struct{ Decided, Next Time }

const (
	// ClockTolerance is how far a stored instant may be in the future before the clock counts as set back. It is well
	// above the difference between the clocks of two nodes.
	ClockTolerance Time = 10_000
	// trustAfter is for how long a clock that was set back must keep its time to count as right.
	trustAfter Time = 15 * 60_000
	// rewindsKept bounds Rewinds, and the past periods in DecidedEarly.
	rewindsKept = 16
)

// Furthest returns the instant after which no firing has been decided, not even early.
func (s *State) Furthest() Time { return max(s.Progress.Decided, s.Clocks.DecidedEarly.last()) }

// undecided returns some firings without those that were decided early.
func (r *ClockRepair) undecided(t Schedule, firings Span) Spans {
	due := Spans{firings}
	for _, early := range r.DecidedEarly {
		due.cut(t, early.First, early.Last)
	}
	return due
}

// nextUndecided returns the first firing after an instant that was not decided early, or 0.
func (r *ClockRepair) nextUndecided(t Schedule, after Time) Time {
	next := t.Next(after)
	for _, early := range r.DecidedEarly {
		if early.Has(next) {
			next = t.Next(early.Last)
		}
	}
	return next
}

// noteIfDecidedEarly keeps a new state from repeating firings that the history shows in the future. In a cluster,
// dropDecidedElsewhere does that when they are due.
func (p *planner) noteIfDecidedEarly(decided Span) {
	if p.chain.SingleNode && !p.chain.FollowsClockBack && decided.First > p.in.Now+ClockTolerance {
		p.state.Clocks.DecidedEarly.include(decided)
	}
}

// rewindIfClockWasSetBack implements "if all clocks were ahead and are set back, jobs continue".
func (p *planner) rewindIfClockWasSetBack() {
	t, now, repair := p.chain.Timetable, p.in.Now, &p.state.Clocks
	justRewound := repair.RewoundAt-ClockTolerance < now && now < repair.RewoundAt+ClockTolerance
	switch {
	case p.chain.FollowsClockBack:
		p.state.followClockBack(t, now)
	case t.isNever() || p.state.Progress.Decided <= now+ClockTolerance:
	case justRewound: // Two nodes whose clocks differ must not keep writing.
		p.wakeAt(repair.RewoundAt + ClockTolerance)
	default:
		p.state.rewind(t, now)
	}
	if len(repair.Rewinds) > 0 {
		p.wakeAt(repair.RewoundAt + trustAfter)
	}
}

// followClockBack continues from the present time, and so repeats firings. It waits out a small step instead.
func (s *State) followClockBack(t Schedule, now Time) {
	const smallStep = 60_000
	g := &s.Progress
	step := g.Decided - now
	if step <= 0 || step < min(smallStep, g.Next-g.Decided) {
		return
	}
	s.rememberPosition(t, now)
	s.Backlog.Firings.cut(t, now+1, g.Decided)
	g.Since, g.Decided, g.Next = min(g.Since, now), now, t.Next(now)
	s.NeverStarted = nil
	s.Clocks.Gap = Span{}
	s.Clocks.DecidedEarly = nil
}

// rewind takes back what was decided while the clocks were ahead, except for the firings that may have started.
func (s *State) rewind(t Schedule, now Time) {
	g, repair := &s.Progress, &s.Clocks
	notYetDue := s.rememberPosition(t, now)
	to := now
	if !repair.GapIsIdle && repair.Gap.Has(now) {
		to = repair.Gap.First - 1 // The true time of some missed firings has come meanwhile.
	}

	mayHaveStarted := Spans{{to + 1, g.Decided}}
	fenced := Span{1, s.Fence.UpTo} // These become due again, and then get their record.
	for _, free := range slices.Concat(s.NeverStarted, notYetDue, Spans{repair.Gap, fenced}) {
		mayHaveStarted.cut(instants{}, free.First, free.Last)
	}
	if len(repair.DecidedEarly) > rewindsKept {
		repair.DecidedEarly.cut(instants{}, 0, to)
		s.NeverStarted = nil // Under another timetable, it may reach over the periods that were just dropped.
	}
	for _, period := range mayHaveStarted {
		repair.addDecidedEarly(t, period)
	}

	for i, left := range s.Membership.Left {
		s.Membership.Left[i].At = min(left.At, to)
	}
	s.NeverStarted.cut(instants{}, to+1, g.Decided)
	g.Since, g.Decided, g.Next = min(g.Since, to), to, repair.nextUndecided(t, to)
	repair.Gap, repair.GapIsIdle = Span{}, false
}

// addDecidedEarly implements "firings that ran ahead of time do not run again".
func (r *ClockRepair) addDecidedEarly(t Schedule, period Span) {
	if period.First > r.HighestSince {
		// Only firings of t can have started, so another timetable may use the time around them.
		period = firingsBetween(t, period.First-1, period.Last)
	}
	if !period.isEmpty() {
		r.DecidedEarly.include(period)
	}
}

// rememberPosition notes where the state is before it goes back. It removes the waiting firings that now lie in the
// future, and returns them.
func (s *State) rememberPosition(t Schedule, now Time) (notYetDue Spans) {
	g, repair := s.Progress, &s.Clocks
	future := Span{max(now, g.Since) + 1, g.Decided} // The firings of an earlier timetable would not become due again.
	s.returnRoundsToBacklog(t, future)
	repair.BacklogUpTo = max(repair.BacklogUpTo, s.Backlog.newest())
	notYetDue = s.Backlog.Firings.cut(t, future.First, future.Last)

	position := Position{g.Decided, g.Next}
	if first := notYetDue.first(); first != 0 {
		position = Position{first - 1, first}
	}
	repair.Rewinds = append(repair.Rewinds[:min(len(repair.Rewinds), rewindsKept-1)], position)
	repair.RewoundAt, repair.Trusted = now, false
	repair.HighestSince = max(repair.HighestSince, g.Since)
	if !repair.GapIsIdle && repair.Gap.Last >= now {
		repair.RecordedAsMissed = Span{repair.Gap.First, max(repair.Gap.Last, repair.RecordedAsMissed.Last)}
	}
	return notYetDue
}

// returnRoundsToBacklog closes the rounds in a period in which nothing has happened yet.
func (s *State) returnRoundsToBacklog(t Schedule, period Span) {
	hasBegun := func(w Work) bool { return w.Phase != Waiting || !w.isScheduledFirstAttempt() }
	var open Rounds
	for _, r := range s.Rounds {
		if period.Has(r.Firing) && !slices.ContainsFunc(r.Work, hasBegun) {
			s.Backlog.Firings.add(t, s.Progress.Since, Span{r.Firing, r.Firing})
		} else {
			open = append(open, r)
		}
	}
	s.Rounds = open
}

// undoRewind returns to an earlier position if the clock leaps over it, because then the step back was the mistake.
//
// Take a state that was rewound from 12:00 to 09:00, and a clock that now shows 12:30. There are three ways to get there:
//
//   - The clock has run normally, and the firings up to 12:00 were decided on the way. The position is just dropped.
//   - The clock was corrected. Those firings are overdue, but were decided before the rewind, so returnTo passes over them.
//   - The clock was right for long enough to be trusted, and then the agent was down. Those firings were really missed.
func (p *planner) undoRewind() {
	s, repair, now := &p.state, &p.state.Clocks, p.in.Now
	settled := repair.Trusted || len(repair.Rewinds) == 0
	if settled && !s.Backlog.hasOlderThan(repair.BacklogUpTo+1) {
		repair.BacklogUpTo = 0
	}

	i := slices.IndexFunc(repair.Rewinds, func(at Position) bool { return at.Decided <= now })
	if i < 0 {
		if !settled && now >= repair.RewoundAt+trustAfter {
			repair.Trusted = true
			repair.BacklogUpTo = min(repair.BacklogUpTo, now)
		}
		return
	}
	position := repair.Rewinds[i]
	repair.Rewinds = repair.Rewinds[:i]

	leaped := s.Progress.IsDueBy(position.Decided)
	wasOnlyDown := repair.Trusted && !p.in.Agent.ClockJump.Has(position.Decided) && position.Decided-s.Progress.Next <= Retention
	if leaped && !wasOnlyDown {
		p.returnTo(position)
	}
}

// returnTo passes over the overdue firings up to a position. They keep what was first decided about them,
// and get no second outcome. The exception is a record of missed firings that the history has withdrawn because one of them
// ran after the rewind: it is written again for the rest. If the schedule was edited meanwhile, only Progress moves.
func (p *planner) returnTo(position Position) {
	s, repair, t := &p.state, &p.state.Clocks, p.chain.Timetable
	recordWasWithdrawn := repair.RecordedAsMissed.Has(s.Progress.Decided)
	if !s.Progress.Follows(t) {
		if position.Next != 0 && !recordWasWithdrawn {
			s.offerIdleGapUpTo(position.Decided)
			s.Progress.Decided, s.Progress.Next = position.Decided, position.Next
		}
		return
	}

	pastDeadline := p.in.Now - p.chain.backlogPolicy().Deadline - 1
	passed := s.decideUpTo(t, min(position.Decided, pastDeadline))
	if repair.HighestSince <= p.in.Now && len(passed) > 0 {
		s.Progress.Since = max(s.Progress.Since, repair.HighestSince)
	}
	passed.cut(t, 0, s.Fence.UpTo)
	for _, firings := range passed.cut(t, repair.RecordedAsMissed.First, repair.RecordedAsMissed.Last) {
		s.noteNeverStarted(t, firings, Missed)
		if recordWasWithdrawn {
			p.recordFirings(firings, firings.count(t), missed(Late))
		}
	}
	if p.chain.FollowsClockBack {
		return // Such a chain has not kept track of which firings have run.
	}
	for _, firings := range passed {
		s.noteNeverStarted(t, firings, Skipped)
	}
}
