package core

// A job with "onMissed: run-once" or "run-all" catches up on firings that could not start in time. Their work
// has the kind CatchUp. Catch-up runs start one at a time, oldest first, and the concurrency policy neither
// skips nor replaces them.

// mustCatchUp reports whether a firing must join the job's catch-up queue instead of starting normally.
func (p *planner) mustCatchUp(j *Job, firing Time, olderWaits, newerWaits bool) bool {
	if firing < p.missedBefore(j) || j.needsSlots() {
		return true
	}
	// If several firings must all run, they have to queue, or Forbid and Replace would skip or cancel some of
	// them.
	severalAreToRun := olderWaits || newerWaits && j.OnMissed == RunAll
	return severalAreToRun && j.Concurrency != Allow
}

// missedBefore returns the time before which the firings of a job that catches up count as missed. They are past their
// deadline, or were due while a single agent was down.
func (p *planner) missedBefore(j *Job) Time {
	if p.chain.SingleNode {
		return max(p.in.Now-j.Deadline, p.downUntil()+1)
	}
	return p.in.Now - j.Deadline
}

// markAsCatchUp puts a firing in the job's catch-up queue. If it was due while the agent was down,
// CatchUpDelay applies.
func (p *planner) markAsCatchUp(w *Work, j *Job, firing Time) {
	w.Kind = CatchUp
	if firing <= p.downUntil() && j.CatchUpDelay > 0 {
		w.NotBefore = p.in.Agent.Started + j.CatchUpDelay
	}
}

// catchUpIfDelayed turns a firing into catch-up work if its round opened on time but its start was delayed.
func (c *candidate) catchUpIfDelayed() {
	w := c.work
	if c.job == nil || !c.job.catchesUp() || !c.decides(w.Job) {
		return
	}
	if w.Kind != Scheduled || w.isRetry() || w.Replacing {
		return
	}
	olderWaits := c.activity.catchingUp || c.activity.isHeldUpByPastFiring() || w.wasOvertaken() || c.olderFiringIsInBacklog()
	if c.mustCatchUp(c.job, c.round.Firing, olderWaits, c.newerFiringWaits()) {
		c.markAsCatchUp(w, c.job, c.round.Firing)
		c.activity.catchingUp = true
	}
}

// isCatchingUp reports whether w is unfinished catch-up work that newer firings must wait for.
func (p *planner) isCatchingUp(r *Round, w *Work) bool {
	if w.Kind != CatchUp {
		return false
	}
	return w.Phase == Waiting || w.Phase == Granted && p.isAlive(r, w)
}

// olderFiringIsInBacklog reports whether the backlog contains a firing that is older than this round and that
// the job may still run.
func (c *candidate) olderFiringIsInBacklog() bool {
	if !c.job.keepsOldFirings() || !c.state.Backlog.hasOlderThan(c.round.Firing) {
		return false
	}
	if c.job.MissedWithin == 0 {
		return true
	}
	oldest := c.state.Backlog.Firings.oldestFrom(c.chain.Timetable, c.in.Now-c.job.longestWait())
	c.wakeAfter(c.job.latestStart(oldest))
	return oldest != 0 && oldest < c.round.Firing
}

// newerFiringWaits reports whether the job has a newer firing in a round or in the backlog.
func (c *candidate) newerFiringWaits() bool {
	return c.activity.newerWaiting > 0 || c.state.Backlog.newest() > c.round.Firing
}

// newerFiringWasDue reports whether a newer firing was meant to start. Its round may be over already.
func (c *candidate) newerFiringWasDue() bool {
	progress := c.state.Progress
	newest := c.chain.Timetable.Prev(min(progress.Decided, c.in.Now))
	if newest <= max(c.round.Firing, progress.Since) {
		return false
	}
	return !c.isPaused(c.job.ID, newest) && !c.in.Agent.ClockJump.Has(newest)
}
