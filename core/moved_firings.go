package core

import "slices"

// Movable is a Schedule whose firings an edit of "workingDay" or "except" can move to other days.
type Movable interface {
	// MovesSince returns how the firings of an old timetable have moved in this schedule. It returns nil if no firing can
	// have moved, or if the timetables also differ in other ways. The Schedule of old is nil if this node does not know it.
	MovesSince(old Timetable) Moves
}

// Moves returns the firings that an edit has moved from one side of an instant to the other. The
// other arguments describe the old timetable: its firings up to decided have been decided, and next
// is its first undecided firing. If idleSince is not 0, no firing has started since that time. The
// firings in repeated now lie after the instant, but have already run on their former days. The
// firings in passed now lie at or before the instant, but were never decided.
type Moves func(idleSince, decided, next, instant Time) (repeated, passed []Firings)

// Firings is a span of consecutive firings, with their number.
type Firings struct {
	Span
	Count int64
}

// movesOfEdit returns how the firings have moved between the state's timetable and this node's, or nil.
func (p *planner) movesOfEdit() Moves {
	schedule, movable := p.chain.Timetable.Schedule.(Movable)
	if !movable {
		return nil
	}
	if p.state.Progress.Follows(p.chain.Previous) {
		return schedule.MovesSince(p.chain.Previous)
	}
	return schedule.MovesSince(Timetable{Sum: p.state.Progress.Timetable})
}

// finishWithMovedFirings implements "an edit never repeats a firing that has run on its former day, and a firing that it
// moves into the past is recorded as missed".
//
// If the old schedule is unknown and has an overdue firing, the edit takes effect just before that
// firing. The later firings then follow the new schedule, so that they can be caught up.
func (p *planner) finishWithMovedFirings(moves Moves, upTo Time) {
	c, s := p.chain, &p.state
	edited := upTo
	if s.Progress.Follows(c.Previous) {
		s.advance(c.Previous, upTo)
		p.keepBacklog(c.Previous)
	} else {
		edited = sooner(upTo, max(0, s.Progress.Next-1))
		p.finishUnknownSchedule(edited)
	}
	edited = max(edited, s.Progress.Decided)

	decided := s.decidedBeforeNext()
	repeated, passed := moves(s.idleSince(decided), decided, s.Progress.Next, edited)
	var lastPassed Time
	for _, firings := range passed {
		p.recordFirings(firings.Span, firings.Count, missed(Moved))
		lastPassed = max(lastPassed, firings.Last)
		if firings.First > max(s.Progress.Decided, s.Fence.UpTo, s.NeverStarted.last()) {
			s.recordNeverStarted(instants{}, firings.Span, Missed)
		}
	}
	s.limitDecidedEarly(s.Progress.Decided)
	for _, firings := range repeated {
		if !s.Clocks.DecidedEarly.Has(firings.Last) { // An earlier edit may have recorded them.
			p.recordFirings(firings.Span, firings.Count, skipped(Moved))
		}
		s.Clocks.DecidedEarly.include(firings.Span)
	}
	s.Progress.Decided = max(s.Progress.Decided, lastPassed)
	s.Progress.Next = s.Clocks.nextUndecided(c.Timetable, edited)
	s.advance(c.Timetable, upTo)
}

// decidedBeforeNext returns the time up to which all firings have been decided. It includes the firings before Progress.Next
// that an earlier edit has found to be repeated.
func (s *State) decidedBeforeNext() Time {
	decided := s.Progress.Decided
	for _, early := range s.Clocks.DecidedEarly {
		if !s.Progress.IsDueBy(early.Last) {
			decided = max(decided, early.Last)
		}
	}
	return decided
}

// idleSince returns the beginning of a period without starts that reaches the given time, or 0.
func (s *State) idleSince(at Time) Time {
	if i := slices.IndexFunc(s.NeverStarted, func(period Span) bool { return period.Has(at) }); i >= 0 {
		return s.NeverStarted[i].First
	}
	return 0
}
