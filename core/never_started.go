package core

import (
	"cmp"
	"slices"
)

// A state does not remember each firing that has run. It remembers some periods in which none has, because two things
// need such a proof: a backfill (State.NeverStarted), and the repair of clocks (ClockRepair.Gap). Forgetting a period is
// always safe.

// neverStartedKept bounds State.NeverStarted.
const neverStartedKept = 16

// worthKeepingUntil ranks periods: after its end, each is worth keeping for as long as it has lasted.
func (s Span) worthKeepingUntil() Time { return s.Last + (s.Last - s.First) }

// noteNeverStarted remembers firings that were missed or skipped without a grant.
func (s *State) noteNeverStarted(t Schedule, firings Span, result Result) {
	s.offerGap(firings, result)
	s.NeverStarted.add(t, s.Progress.Since, firings)
	if len(s.NeverStarted) <= neverStartedKept {
		return
	}
	// The time before the chain was first loaded is the longest period, and so always stays.
	least := slices.MinFunc(s.NeverStarted, func(a, b Span) int { return cmp.Compare(a.worthKeepingUntil(), b.worthKeepingUntil()) })
	s.NeverStarted = slices.DeleteFunc(s.NeverStarted, func(x Span) bool { return x == least })
}

// noteManualStart withdraws the proof that a firing has never started.
func (s *State) noteManualStart(t Schedule, firing Time) {
	s.NeverStarted.cut(t, firing, firing)
	s.NeverStarted.cut(instants{}, firing, firing) // An edit may have taken it out of the timetable.

	gap := &s.Clocks.Gap
	switch { // The longer part of the gap stays.
	case !gap.Has(firing):
	case firing-gap.First > gap.Last-firing:
		gap.Last = firing - 1
	default:
		gap.First = firing + 1
	}
}

// offerGap makes a period whose firings were missed or skipped the gap, if it is more worth keeping.
func (s *State) offerGap(period Span, result Result) {
	if period.isEmpty() || period.First <= s.Fence.UpTo {
		return
	}
	if period.worthKeepingUntil() > s.Clocks.Gap.worthKeepingUntil() {
		s.Clocks.Gap = period
		s.Clocks.GapIsIdle = result != Missed
	}
}

// offerIdleGapUpTo offers the time from the last decided firing to an instant, in which nothing was due.
func (s *State) offerIdleGapUpTo(last Time) {
	s.offerGap(Span{max(s.Progress.Decided, s.Fence.UpTo) + 1, last}, Skipped)
}

// dropGapBehind forgets a gap in which a lost state may have started something. One that ends well after the fence shows
// that the clocks were set back, and stays for the rewind.
func (r *ClockRepair) dropGapBehind(fence Time) {
	if r.Gap.Last <= fence+ClockTolerance {
		r.Gap = Span{}
	}
}

// noteTimetableChange updates the repair of clocks before another timetable comes into force. That instant may come
// from a clock that is ahead.
func (p *planner) noteTimetableChange(since Time) {
	old, repair := p.state.Progress, &p.state.Clocks
	if !old.IsNew() && !old.IsDueBy(since) {
		p.state.offerIdleGapUpTo(since)
	}
	if old.Follows(Never) {
		repair.GapIsIdle = true
		// The jobs may have had firings of the gap in another state.
		for _, decided := range p.knownDecisions(p.chain.jobNames()...) {
			if decided.First <= repair.Gap.Last {
				repair.Gap.First = max(repair.Gap.First, min(decided.Last, repair.Gap.Last)+1)
			}
		}
	}
	for i := range repair.Rewinds {
		repair.Rewinds[i].Next = 0
	}
}
