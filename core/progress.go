package core

// Progress records how far a chain's schedule has been processed. A firing becomes due when Decided advances
// to or past it. This happens only once per firing, because the state changes only by compare-and-swap.
type Progress struct {
	// Timetable is the Timetable.Sum of the firings in the state. It is 0 until a node has planned a schedule.
	Timetable uint64
	// Since is when that timetable came into force.
	Since Time
	// Each firing up to Decided is in the backlog, has a round, or is finished.
	Decided Time
	// Next is the firing after Decided, or 0. It is stored for nodes that do not know the timetable.
	Next Time
}

// IsNew reports whether no node has planned a schedule in the state.
func (g Progress) IsNew() bool { return g.Timetable == 0 }

// Follows reports whether the firings in the state were computed from t.
func (g Progress) Follows(t Timetable) bool { return g.Timetable == t.Sum }

// IsDueBy reports whether there is an undecided firing at or before the given time.
func (g Progress) IsDueBy(at Time) bool { return g.Next != 0 && g.Next <= at }

// collectDueFirings moves the firings since the last plan into the backlog, and records those that will never start.
func (p *planner) collectDueFirings() {
	t := p.chain.Timetable
	if p.state.Progress.IsNew() && t.isNever() {
		p.state.Backlog = Backlog{} // Only a forged state has firings without a timetable.
		return
	}

	// The following calls do nothing unless the jobs were edited, a clock was set, or data was lost.
	p.undoRewind()
	p.updateMembership()
	if !p.state.Progress.Follows(t) {
		p.changeTimetable()
	}
	p.rewindIfClockWasSetBack()
	p.recordGapAfterLostState()

	p.state.advance(t, p.in.Now-p.chain.Splay)
	if !t.isNever() {
		p.assignToOwnChain(p.state.Progress.Decided) // This includes the firings that are dropped below.
	}
	p.wakeAt(p.chain.dueAt(p.state.Progress.Next))
	p.trimBacklog(t)
}

// dueAt returns when a firing becomes due. It returns 0 if firing is 0.
func (c *Chain) dueAt(firing Time) Time {
	if firing == 0 {
		return 0
	}
	return firing + c.Splay
}

// downUntil returns the latest firing time that was already due when this agent started.
func (p *planner) downUntil() Time { return p.in.Agent.Started - p.chain.Splay }

// advance moves the firings up to the given time into the backlog.
func (s *State) advance(t Schedule, upTo Time) {
	for _, firings := range s.decideUpTo(t, upTo) {
		s.Backlog.Firings.add(t, s.Progress.Since, firings)
	}
}

// decideUpTo advances Progress.Decided to the last firing at or before upTo, and returns the firings that
// became due.
func (s *State) decideUpTo(t Schedule, upTo Time) Spans {
	g := &s.Progress
	if !g.IsDueBy(upTo) {
		return nil
	}
	due := Span{g.Next, max(g.Next, t.Prev(upTo))}
	g.Decided = due.Last
	g.Next = s.Clocks.nextUndecided(t, g.Decided)
	return s.Clocks.undecided(t, due)
}

// overduePeriods returns the periods that contain undecided firings, up to the given time. It needs no
// timetable.
func (s *State) overduePeriods(upTo Time) Spans {
	if !s.Progress.IsDueBy(upTo) {
		return nil
	}
	return s.Clocks.undecided(instants{}, Span{s.Progress.Next, upTo})
}
