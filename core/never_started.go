package core

import (
	"cmp"
	"slices"
)

// A state does not remember each firing that has run. Instead, it remembers some periods in which no firing
// started. Backfills (State.NeverStarted) and recovery from wrong clocks (ClockRepair.Gap) both need this
// evidence. Forgetting a period is always safe.

// neverStartedKept bounds State.NeverStarted.
const neverStartedKept = 16

// worthKeepingUntil returns the end of the period plus its length. Ranking by this value favours long and
// recent periods.
func (s Span) worthKeepingUntil() Time { return s.Last + (s.Last - s.First) }

// recordNeverStarted remembers firings that were missed or skipped without a grant.
func (s *State) recordNeverStarted(t Schedule, firings Span, result Result) {
	s.offerGap(firings, result)
	s.NeverStarted.add(t, s.Progress.Since, firings)
	if len(s.NeverStarted) <= neverStartedKept {
		return
	}
	// The time before the chain was first loaded is the longest period, and so always stays.
	least := slices.MinFunc(s.NeverStarted, func(a, b Span) int { return cmp.Compare(a.worthKeepingUntil(), b.worthKeepingUntil()) })
	s.NeverStarted = slices.DeleteFunc(s.NeverStarted, func(x Span) bool { return x == least })
}

// recordManualStart removes a manually started firing from the periods in which nothing has started.
func (s *State) recordManualStart(t Schedule, firing Time) {
	s.NeverStarted.cut(t, firing, firing)
	s.NeverStarted.cut(instants{}, firing, firing) // An edit may have removed the firing from the timetable.

	gap := &s.Clocks.Gap
	switch { // The longer part of the gap stays.
	case !gap.Has(firing):
	case firing-gap.First > gap.Last-firing:
		gap.Last = firing - 1
	default:
		gap.First = firing + 1
	}
}

// offerGap stores a period of missed or skipped firings as ClockRepair.Gap, if worthKeepingUntil ranks it
// above the current gap.
func (s *State) offerGap(period Span, result Result) {
	if period.isEmpty() || period.First <= s.Fence.UpTo {
		return
	}
	if period.worthKeepingUntil() > s.Clocks.Gap.worthKeepingUntil() {
		s.Clocks.Gap = period
		s.Clocks.GapIsIdle = result != Missed
	}
}

// offerIdleGapUpTo calls offerGap for the idle period between the last decided firing and the given time.
func (s *State) offerIdleGapUpTo(last Time) {
	s.offerGap(Span{max(s.Progress.Decided, s.Fence.UpTo) + 1, last}, Skipped)
}

// dropGapBehind clears Gap if a write that was lost before the fence may have started a firing in it. A gap
// that ends well after the fence shows that the clocks were set back, so it is kept for the rewind.
func (r *ClockRepair) dropGapBehind(fence Time) {
	if r.Gap.Last <= fence+ClockTolerance {
		r.Gap = Span{}
	}
}

// recordTimetableChange updates State.Clocks before a new timetable takes effect. The since argument may come
// from a clock that is ahead.
func (p *planner) recordTimetableChange(since Time) {
	old, repair := p.state.Progress, &p.state.Clocks
	if !old.IsNew() && !old.IsDueBy(since) {
		p.state.offerIdleGapUpTo(since)
	}
	if old.Follows(Never) {
		repair.GapIsIdle = true
		// The jobs may have run in a different chain during the gap.
		for _, decided := range p.knownDecisions(p.chain.jobIDs()...) {
			if decided.First <= repair.Gap.Last {
				repair.Gap.First = max(repair.Gap.First, min(decided.Last, repair.Gap.Last)+1)
			}
		}
	}
	for i := range repair.Rewinds {
		repair.Rewinds[i].Next = 0
	}
}
