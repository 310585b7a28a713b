package core

// If a majority of nodes lose their disks, the cluster looks new. The new state wrongly claims that no earlier
// firing has started, and nothing records the firings that were missed before it was created. The loss can be
// detected only when a node that still has the old history returns.

// mayFollowLostState reports whether the state was created with a fence, and still claims that nothing ran
// before its creation.
func (s *State) mayFollowLostState() bool {
	return s.NeverStarted.first() == 1 && s.Fence.UpTo != 0 && s.Fence.Lifted == 0
}

// lastFiringOfLostState returns the newest scheduled firing that ran according to the history although the
// state lists it as never started, or 0.
func (p *planner) lastFiringOfLostState() (last Time) {
	s := &p.state
	if !s.mayFollowLostState() {
		return 0
	}
	for _, job := range p.storedFirstJobs() {
		for r := range p.in.Facts[job].all {
			wasScheduled := r.RequestedAt == 0 && r.AloneSince == 0
			isOlderThanState := r.Firing <= min(s.Progress.Since, s.Fence.UpTo)
			if wasScheduled && isOlderThanState && s.NeverStarted.Has(r.Firing) {
				last = max(last, r.Firing)
			}
		}
	}
	return last
}

// recordGapAfterLostState implements "when a node returns with older records, the firings between those and the new state
// get one record, and a backfill of them needs -again".
func (p *planner) recordGapAfterLostState() {
	last := p.lastFiringOfLostState()
	if last == 0 {
		return
	}
	t := p.chain.Timetable
	withdrawn := p.state.NeverStarted.cut(t, 1, p.state.Progress.Since)
	gap := firingsBetween(t, last, min(withdrawn.last(), p.state.Fence.UpTo))
	if gap.isEmpty() {
		return
	}
	for _, job := range p.storedFirstJobs() {
		due := Spans{gap}
		for _, pause := range p.pauses(job) {
			due.cut(t, pause.First, pause.Last) // Paused firings must not be reported as missed.
		}
		p.recordEachOf(job, due, mayHaveRun)
	}
}
