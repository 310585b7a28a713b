package core

import "slices"

// A person can run a past firing of a job; see Backfill. With Forbid or Replace, that run must not
// cause a current firing to be skipped or cancelled. The backfill therefore never cancels a
// different run, and a firing that becomes due waits for the backfill in the same way as it would
// wait for a slot.

// isPastFiring reports whether the work with the given Round.Firing and Work.RequestedAt comes from
// a backfill. The state does not store the action, so the times must tell: StartRound uses the
// present time as its firing, and never uses a firing of the timetable.
func (c *Chain) isPastFiring(firing, requestedAt Time) bool {
	if firing == 0 || requestedAt == 0 {
		return false
	}
	return IsRequestedLater(firing, requestedAt) || c.Timetable.Prev(firing) == firing
}

// IsRequestedLater reports whether a request came so long after its firing that it cannot have begun a new round.
func IsRequestedLater(firing, requestedAt Time) bool { return requestedAt-firing > 2*RequestLimit }

func (c *candidate) isPastFiring() bool {
	return c.chain.isPastFiring(c.round.Firing, c.work.RequestedAt)
}

// runsPastFiringOutside reports whether the history shows a past firing in progress, which a different lane may have granted.
func (p *planner) runsPastFiringOutside(job JobID) bool {
	facts := p.in.Facts[job]
	return slices.ContainsFunc(facts.Running, func(r Record) bool {
		return (r.Contact != NoContact || facts.RunsHere) && p.chain.isPastFiring(r.Firing, r.RequestedAt)
	})
}

// waitsForPastFiring implements "a due firing waits for a backfill as it does for a shared limit".
func waitsForPastFiring(c *candidate) bool {
	isCurrent := !c.job.isStep() && !c.work.isRetry() && !c.isPastFiring()
	if c.job.Concurrency == Allow || !isCurrent || !c.activity.isHeldUpByPastFiring() {
		return false
	}
	c.markDelayed()
	c.activity.olderIsQueued = true
	return true
}

// waitsForCurrentFiring implements "due firings go before the next past firing" for work that an
// owner starts. A retry does not wait, because catch-up work is itself waiting for that retry.
func waitsForCurrentFiring(c *candidate) bool {
	return c.isPastFiring() && !c.work.isRetry() && c.hasDueFiring(c.job, c.round.Firing, c.in.Now)
}

// yieldsToCurrentFiring applies the rule of waitsForCurrentFiring to a request. It also implements
// "a backfill never replaces a run".
func (p *planner) yieldsToCurrentFiring(q Request, j *Job) bool {
	if q.Action != Backfill || j.Concurrency == Allow {
		return false
	}
	isRunning := p.activityOf(j.ID).isRunning() || p.in.Facts[j.ID].isRunningOutside(p.chain.lane())
	return isRunning || p.hasDueFiring(j, q.Firing, q.At)
}

// hasDueFiring reports whether a firing that was due by the given time must start before a past firing.
func (p *planner) hasDueFiring(j *Job, past, by Time) bool {
	if j.Concurrency == Allow || j.isStep() || p.isPaused(j.ID, p.in.Now) {
		return false
	}
	retryWaits := p.activityOf(j.ID).retryWaits // A person may be about to repair the round that holds up the catch-up.
	return slices.ContainsFunc(p.state.Rounds, func(r Round) bool {
		w := r.Of(j.ID)
		isDue := w != nil && w.isScheduled() && w.IsWaitingFirstAttempt() && w.NotBefore <= p.in.Now
		return isDue && (w.Kind != CatchUp || !retryWaits) && r.Firing != past && r.Firing <= by
	})
}
