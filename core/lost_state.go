package core

// A majority that has lost its disks looks like a new cluster. Its new state claims that no earlier firing has started,
// and has no outcome for the firings between the lost state and itself. Only the records of a node that returns later
// can show that.

// mayFollowLostState reports whether the state has begun behind a fence, and still claims that nothing ran before.
func (s *State) mayFollowLostState() bool {
	return s.NeverStarted.first() == 1 && s.Fence.UpTo != 0 && s.Fence.Lifted == 0
}

// lastFiringOfLostState returns the newest scheduled firing whose run disproves that claim, or 0.
func (p *planner) lastFiringOfLostState() (last Time) {
	s := &p.state
	if !s.mayFollowLostState() {
		return 0
	}
	for _, job := range p.storedFirstJobs() {
		for r := range p.in.Facts[job].all {
			wasScheduled := r.Asked == 0 && r.AloneSince == 0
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
			due.cut(t, pause.First, pause.Last) // These were not to run, so they must raise no alarm.
		}
		p.recordEachOf(job, due, mayHaveRun)
	}
}
