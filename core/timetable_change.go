package core

// changeTimetable switches the state to this node's timetable.
//
// The new schedule takes effect at the latest of three times: when this node loaded it, when this node was
// last outvoted, and Progress.Decided. If the old schedule is known, its firings up to that time are processed
// normally. Otherwise, any firings that were due in the meantime share a single record.
func (p *planner) changeTimetable() {
	c, old := p.chain, p.state.Progress
	since := p.scheduleCountsFrom()
	if !old.Follows(Never) {
		p.recordFiringsBeforeRestart(since)
	}
	moves := p.movesOfEdit()
	switch {
	case old.IsNew():
		since = p.beginState(since)
		p.recordTimeBetweenStates(since)
	case old.Follows(Never) && c.lane() == Shared && !c.SingleNode:
		p.recordTimeWithoutJob(since)
	case moves != nil:
		p.finishWithMovedFirings(moves, since)
	case old.Follows(c.Previous):
		p.state.advance(c.Previous, since)
		p.keepBacklog(c.Previous)
	case c.Timetable.SameExceptForDates(old.Timetable):
		p.finishWithOtherDates(since)
	default:
		p.finishUnknownSchedule(since)
	}
	p.recordTimetableChange(since)

	since = max(since, p.state.Progress.Decided)
	decided := since
	if moves != nil { // The next edit needs the newest firing, to tell whether that firing has started.
		decided = p.state.Progress.Decided
	}
	p.state.Backlog.Schedule = ""
	p.state.Progress = Progress{
		Timetable: c.Timetable.Sum, Since: since, Decided: decided,
		Next: p.state.Clocks.nextUndecided(c.Timetable, since),
	}
}

// scheduleCountsFrom returns the time at which this node had both loaded its timetable and stopped being
// outvoted. An earlier time would let a job repeat the firings of a job that it replaces.
func (p *planner) scheduleCountsFrom() Time {
	return min(max(p.chain.Loaded, p.in.OutvotedUntil), p.in.Now)
}

// beginState initializes a new state and returns the time at which its schedule begins. A state is new if its
// jobs are new, have moved from a different chain, or have lost their previous state. Only the history can
// distinguish these cases, so the schedule begins after the newest firing in the history.
func (p *planner) beginState(since Time) Time {
	c := p.chain
	known := p.knownDecisions(c.jobIDs()...)
	switch {
	case len(known) == 0:
		p.state.NeverStarted = Spans{{1, since}}
	case since <= p.lostUpTo():
		since = min(since, c.Loaded) // The backlog of another owner was lost, and needs a record.
		if c.NeedsNoMajority {       // Other nodes may have delayed firings from before this node started.
			since = min(since, p.in.Now-c.backlogPolicy().Deadline)
		}
	}
	for _, decided := range known {
		p.recordIfDecidedEarly(decided)
		isManualRound := !decided.isPeriod() && c.Timetable.Prev(decided.Last) != decided.Last
		if !isManualRound {
			since = max(since, min(decided.Last, p.in.Now))
		}
	}

	// Firings that are older than Retention do not start, because a state that ran them may have expired
	// since.
	expired := p.in.Now - Retention
	if since >= expired {
		return since
	}
	firings := firingsBetween(c.Timetable, since, expired)
	if !firings.isEmpty() && !p.in.Agent.ClockJump.Has(firings.Last) {
		p.recordFirings(firings, firings.count(c.Timetable), mayHaveRun)
	}
	return expired
}

// recordTimeBetweenStates records a job's firings between its newest one in the history and the beginning of a new state.
// If the job has moved, its former chain has recorded the firings only up to the time at which that chain's owner loaded the
// change, and this node may have loaded it later. The firings count as skipped, because the former schedule is not known.
func (p *planner) recordTimeBetweenStates(upTo Time) {
	if p.chain.lane() != Shared || p.chain.SingleNode {
		return
	}
	for _, job := range p.storedFirstJobs() {
		var newest Time
		for _, decided := range p.knownDecisions(job) {
			newest = max(newest, decided.Last)
		}
		if newest != 0 {
			p.recordUnplannedOf(job, max(newest, p.state.Fence.UpTo, upTo-Retention), upTo, skipped(Changed))
		}
	}
}

// keepBacklog preserves the backlog across a schedule change by giving each firing its own span. A span with a
// single firing can be read without knowing the timetable.
func (p *planner) keepBacklog(old Schedule) {
	p.trimBacklog(old)
	p.state.Backlog.Firings = p.state.Backlog.Firings.singly(old)
}

// finishWithOtherDates processes the remaining firings of an old schedule that differs from the new one only
// in its excluded dates. The old exclusions are unknown, so the new exclusions apply. Excluded firings are
// recorded as missed, because they may have been due under the old schedule.
func (p *planner) finishWithOtherDates(upTo Time) {
	schedule, portable := p.chain.Timetable.Schedule.(Portable)
	if !portable {
		p.finishUnknownSchedule(upTo)
		return
	}
	plain, progress := schedule.Plain(), &p.state.Progress
	p.keepBacklog(plain)
	if !progress.IsDueBy(upTo) {
		return
	}
	due := Span{progress.Next, max(progress.Next, plain.Prev(upTo))}
	for _, firings := range due.excepted(schedule, plain) {
		p.recordFirings(firings, firings.count(plain), missed(Changed))
	}
	progress.Next = schedule.Next(progress.Next - 1)
	p.state.advance(schedule, upTo)
}

// finishUnknownSchedule handles an old schedule that this node does not know. It keeps the backlog firings
// that it can identify, and records all other firings up to the given time as missed. The stored schedule text
// omits the excluded dates, so it cannot show which of these firings were really due.
func (p *planner) finishUnknownSchedule(upTo Time) {
	if old := p.state.Backlog.storedSchedule(p.chain.Timetable); old != nil {
		p.keepBacklog(old)
	}
	var kept, unknown Spans
	for _, firings := range p.state.Backlog.Firings {
		if firings.isPeriod() {
			unknown = append(unknown, firings)
		} else {
			kept = append(kept, firings)
		}
	}
	p.state.Backlog.Firings = kept
	for _, period := range append(unknown, p.state.overduePeriods(upTo)...) {
		p.recordFirings(period, unknownCount, missed(Changed))
		p.state.offerGap(period, Missed)
	}
}

// recordTimeWithoutJob records the firings that passed while a job was absent from the deciding node's
// configuration. Firings after this node loaded the job count as missed. Earlier firings count as skipped,
// because the job may have been removed on purpose.
func (p *planner) recordTimeWithoutJob(upTo Time) {
	removed := p.state.Progress.Decided
	loaded := sooner(p.chain.LoadedBeforeRestart, p.chain.Loaded)
	loaded = max(removed, min(loaded, upTo))
	p.recordUnplanned(max(removed, p.state.Fence.UpTo), loaded, skipped(Changed)) // Fenced firings would cause an alert.
	p.recordUnplanned(loaded, upTo, missed(JobMissing))
}

// recordFiringsBeforeRestart records the firings of a schedule that an earlier agent loaded and could not
// store. It stops at the old schedule's next firing, because the old schedule's record covers the time from
// then on.
func (p *planner) recordFiringsBeforeRestart(upTo Time) {
	loaded, old := p.chain.LoadedBeforeRestart, p.state.Progress
	if loaded <= max(old.Decided, p.in.OutvotedUntil) {
		return
	}
	if old.IsDueBy(upTo) {
		upTo = old.Next - 1
	}
	p.recordUnplanned(loaded, upTo, missed(Down))
}

// recordUnplanned records the new timetable's firings in the interval (after, upTo]. It omits firings that a
// different state is known to have handled. These firings do not start, because the job may have run them
// under a different name.
func (p *planner) recordUnplanned(after, upTo Time, v verdict) {
	for _, job := range p.storedFirstJobs() {
		p.recordUnplannedOf(job, after, upTo, v)
	}
}

// recordUnplannedOf is like recordUnplanned for one first job.
func (p *planner) recordUnplannedOf(job JobID, after, upTo Time, v verdict) {
	t := p.chain.Timetable
	all := firingsBetween(t, after, upTo)
	if all.isEmpty() {
		return
	}
	due := Spans{all}
	for _, period := range p.periodsDecidedInOtherLanes(job) {
		due.cut(t, period.First, period.Last)
	}
	for r := range p.in.Facts[job].all {
		from := r.Firing
		if r.RequestedAt == 0 && r.AloneSince == 0 {
			from = 0 // The state that scheduled this run has also decided the earlier firings.
		}
		due.cut(t, from, r.Firing)
	}
	for _, pause := range p.pauses(job) {
		p.recordEachOf(job, due.cut(t, pause.First, pause.Last), skipped(Paused))
	}
	// A firing that is assigned to a different chain has usually been recorded there, but that write may
	// have failed. Record it as skipped, which does not cause an alert.
	for _, a := range p.state.Assignments {
		if job == p.chain.name() && a.Chain != p.chain.Key {
			p.recordEachOf(job, due.cut(t, a.First, a.Last), skipped(Changed))
		}
	}
	p.recordEachOf(job, due, v)
}

// recordEachOf gives a job one record for each span of firings of the new timetable.
func (p *planner) recordEachOf(job JobID, spans Spans, v verdict) {
	for _, firings := range spans {
		p.recordFiringsOf(job, firings, firings.count(p.chain.Timetable), v)
	}
}
