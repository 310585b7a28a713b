package core

import "slices"

// openNextRound opens a round for the next eligible firing in the backlog. It reports whether it opened a
// round.
func (p *planner) openNextRound() bool {
	ownsFirstJob := slices.ContainsFunc(p.chain.firstJobs(), func(j *Job) bool { return p.owns(j.ID) })
	if p.state.Backlog.isEmpty() || !ownsFirstJob {
		return false
	}
	firing, kind := p.nextFiringToOpen()
	if firing == 0 {
		return false
	}
	p.openRound(firing, kind)
	return true
}

// nextFiringToOpen returns the backlog firing that gets the next round, or 0 if all firings have to wait.
func (p *planner) nextFiringToOpen() (Time, WorkKind) {
	backlog, policy := &p.state.Backlog, p.chain.backlogPolicy()
	oldest := backlog.oldest()
	roundWaits, roundCatchesUp := p.roundsBeforeBacklog()
	queueIsFree := !roundWaits && !roundCatchesUp

	if p.chain.firstJobsQueueDifferently() {
		// The queue of one job must not hold up the new firings of the others. New firings therefore get their
		// rounds ahead of the backlog, as long as the state is not too large.
		if queueIsFree {
			return oldest, Scheduled
		}
		if len(p.state.Rounds)*len(p.chain.Jobs) < MaxWork/2 {
			return backlog.Firings.oldestFrom(p.chain.Timetable, p.in.Now-policy.Deadline), Scheduled
		}
		return 0, 0
	}

	if !policy.catchesUp() {
		queuesForSlot := roundWaits && policy.needsSlots() && policy.Concurrency == Allow
		if queuesForSlot {
			return 0, 0
		}
		return oldest, Scheduled
	}

	onTime := backlog.Firings.oldestFrom(p.chain.Timetable, p.missedBefore(policy))
	olderWaits := roundCatchesUp || onTime != oldest
	newerWaits := oldest != backlog.newest()
	if onTime != 0 && !p.mustCatchUp(policy, onTime, olderWaits, newerWaits) {
		return onTime, Scheduled
	}
	if queueIsFree {
		return oldest, CatchUp
	}
	return 0, 0
}

// roundsBeforeBacklog checks the scheduled work of the chain's first jobs (the jobs that are not steps), in the open
// rounds that precede every firing in the backlog. It reports whether any of this work is waiting for its first
// attempt, and whether any is catching up.
func (p *planner) roundsBeforeBacklog() (waits, catchesUp bool) {
	for r, w := range p.state.Rounds.all() {
		j := p.chain.job(w.Job)
		if j == nil || j.isStep() {
			continue
		}
		if w.isScheduled() && !p.state.Backlog.hasOlderThan(r.Firing) {
			waits = waits || w.IsWaitingFirstAttempt()
			catchesUp = catchesUp || p.isCatchingUp(r, w)
		}
	}
	return waits, catchesUp
}

// openRound moves a firing from the backlog into a round with work for each job, unless a request has opened that round.
func (p *planner) openRound(firing Time, kind WorkKind) {
	p.state.Backlog.Firings.cut(p.chain.Timetable, firing, firing)
	if p.state.Rounds.At(firing) != nil {
		return
	}
	round := Round{Firing: firing}
	joined := p.state.Membership.Joined.byJob()
	for _, j := range p.chain.Jobs {
		if j.Disabled {
			continue
		}
		if p.state.Membership.wasRecordedOnLeaving(j.ID, firing) {
			round.Work = append(round.Work, Work{Job: j.ID, Attempt: 1, Phase: Settled, Result: Skipped, Cause: Changed})
			continue
		}
		w := Work{
			Job: j.ID, Attempt: 1, NotAfter: j.latestStart(firing),
			AfterSum: AfterSum(j.After), BeforeJoining: firing <= joined[j.ID],
		}
		if kind == CatchUp && j.catchesUp() {
			p.markAsCatchUp(&w, j, firing)
		}
		round.Work = append(round.Work, w)
	}
	p.state.Rounds.Insert(round)
}
