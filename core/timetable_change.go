package core

// changeTimetable puts this node's timetable into a state that has another one, or none.
//
// A new schedule counts from the latest of three times: when this node loaded it, when this node was last outvoted, and
// up to when the state is decided. If the old schedule is known, it is finished up to then. Otherwise one record
// covers that time, if a firing was due in it.
func (p *planner) changeTimetable() {
	c, old := p.chain, p.state.Progress
	since := p.scheduleCountsFrom()
	if !old.Follows(Never) {
		p.recordFiringsBeforeRestart(since)
	}
	switch {
	case old.IsNew():
		since = p.beginState(since)
	case old.Follows(Never) && c.lane() == Shared && !c.SingleNode:
		p.recordTimeWithoutJob(since)
	case old.Follows(c.Previous):
		p.state.advance(c.Previous, since)
		p.keepBacklog(c.Previous)
	case c.Timetable.sameExceptForDates(old.Timetable):
		p.finishWithOtherDates(since)
	default:
		p.finishUnknownSchedule(since)
	}
	p.noteTimetableChange(since)

	since = max(since, p.state.Progress.Decided)
	p.state.Backlog.Schedule = ""
	p.state.Progress = Progress{
		Timetable: c.Timetable.Sum, Since: since, Decided: since,
		Next: p.state.Clocks.nextUndecided(c.Timetable, since),
	}
}

// scheduleCountsFrom returns since when this node has had its timetable, and could decide for the cluster. Any earlier
// instant would let a renamed job repeat what has run under its old name.
func (p *planner) scheduleCountsFrom() Time {
	return min(max(p.chain.Loaded, p.in.OutvotedUntil), p.in.Now)
}

// beginState returns from when a chain without a state has firings. Its jobs are new, have moved, or have lost their
// state. Only the history can tell, so the state begins after the newest firing that it shows.
func (p *planner) beginState(since Time) Time {
	c := p.chain
	known := p.knownDecisions(c.jobNames()...)
	switch {
	case len(known) == 0:
		p.state.NeverStarted = Spans{{1, since}}
	case since <= p.state.Fence.UpTo:
		since = min(since, c.Loaded) // The backlog of another owner was lost, and needs a record.
	}
	for _, decided := range known {
		p.noteIfDecidedEarly(decided)
		isManualRound := !decided.isPeriod() && c.Timetable.Prev(decided.Last) != decided.Last
		if !isManualRound {
			since = max(since, min(decided.Last, p.in.Now))
		}
	}

	// Firings that are older than Retention do not start, because a state that had them may have expired since.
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

// keepBacklog lets the backlog outlast its schedule. A span of one firing means the same under any timetable.
func (p *planner) keepBacklog(old Schedule) {
	p.trimBacklog(old)
	p.state.Backlog.Firings = p.state.Backlog.Firings.singly(old)
}

// finishWithOtherDates finishes a schedule of which only the excepted dates are not known. The new dates apply, and the
// firings that they except are recorded, because those may have been due.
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

// finishUnknownSchedule keeps the backlog as far as it can be read, and records all other firings up to an instant. The
// stored schedule can't say which of those were due, because it lacks the excepted dates.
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

// recordTimeWithoutJob records the firings of a job that returns to the cluster, for the time in which the deciding node
// lacked it. They are missed as far as this node had the job. Before that it may have been removed on purpose, so they
// count as skipped.
func (p *planner) recordTimeWithoutJob(upTo Time) {
	removed := p.state.Progress.Decided
	loaded := sooner(p.chain.LoadedBeforeRestart, p.chain.Loaded)
	loaded = max(removed, min(loaded, upTo))
	p.recordUnplanned(max(removed, p.state.Fence.UpTo), loaded, skipped(Changed)) // Behind a fence, it would raise an alarm.
	p.recordUnplanned(loaded, upTo, missed(JobMissing))
}

// recordFiringsBeforeRestart records the firings of a schedule that an earlier agent loaded and could not store. From
// the next firing of the old schedule on, the record of that one applies.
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

// recordUnplanned records the firings of the new timetable between two instants, except those that another state is
// known to have decided. They do not start, because a job may have had them under another name.
func (p *planner) recordUnplanned(after, upTo Time, v verdict) {
	t := p.chain.Timetable
	all := firingsBetween(t, after, upTo)
	if all.isEmpty() {
		return
	}
	for _, job := range p.storedFirstJobs() {
		due := Spans{all}
		for _, period := range p.periodsDecidedInOtherLanes(job) {
			due.cut(t, period.First, period.Last)
		}
		for r := range p.in.Facts[job].all {
			from := r.Firing
			if r.Asked == 0 && r.AloneSince == 0 {
				from = 0 // The state that scheduled this run has also decided the earlier firings.
			}
			due.cut(t, from, r.Firing)
		}
		for _, pause := range p.pauses(job) {
			p.recordEachOf(job, due.cut(t, pause.First, pause.Last), skipped(Paused))
		}
		// A chain that got a firing has usually recorded it, so that raises no alarm. But its write may have failed.
		for _, a := range p.state.Assignments {
			if job == p.chain.name() && a.Chain != p.chain.Key {
				p.recordEachOf(job, due.cut(t, a.First, a.Last), skipped(Changed))
			}
		}
		p.recordEachOf(job, due, v)
	}
}

// recordEachOf gives a job one record for each span of firings of the new timetable.
func (p *planner) recordEachOf(job string, spans Spans, v verdict) {
	for _, firings := range spans {
		p.recordFiringsOf(job, firings, firings.count(p.chain.Timetable), v)
	}
}
