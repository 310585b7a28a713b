package core

// endRules are the reasons why waiting work will never start. The first matching rule takes precedence. Each rule has
// a test transcript of the same name in testdata/rules.
var endRules = []struct {
	name  string
	scope scope
	check func(*candidate) verdict
}{
	{"end-fenced", allWork, mayHaveRunInLostState},
	{"end-retry-returned", retries, borrowedRetryIsReturned},
	{"end-job-removed", allWork, jobWasRemoved},
	{"end-retry-resolved", retries, retryWasResolved},
	{"end-retry-superseded", retries, retryWasSuperseded},
	{"end-upstream-moved", firstAttempts, upstreamRanInAnotherChain},
	{"end-upstream-failed", firstAttempts, upstreamDidNotSucceed},
	{"end-paused", ownFirings, wasPausedWhenDue},
	{"end-unable", allWork, ownerCannotRunJob},
	{"end-down", ownFirings, wasDueWhileDown},
	{"end-deadline", ownFirings | ownSteps, deadlineHasPassed},
	{"end-overflow", ownFirings | ownSteps, tooManyAreWaiting},
	{"end-step-last-failed", ownSteps, stepFailedLastTime},
	{"end-run-once", ownFirings, onlyNewestCatchesUp},
	{"end-last-failed", ownFirings, jobFailedLastTime},
	{"end-forbid", ownFirings, forbidOverlap},
	{"end-replace", ownFirings, replaceIsNotPossible},
}

// scope is a set of the kinds of waiting work.
type scope uint8

const (
	// ownFirings are the first attempts of the first jobs that this node is responsible for.
	ownFirings scope = 1 << iota
	// ownSteps are the first attempts of the steps that this node is responsible for.
	ownSteps
	// othersWork covers the first attempts that another node is responsible for. Rules that depend on pauses
	// and records are left to that node.
	othersWork
	// repeats are the first attempts of the kind Repeated. A person has asked for them, so few rules apply.
	repeats
	retries

	firstAttempts = ownFirings | ownSteps | othersWork
	allWork       = firstAttempts | repeats | retries
)

func (c *candidate) scope() scope {
	switch {
	case c.work.isRetry():
		return retries
	case c.work.Kind == Repeated:
		return repeats
	case c.job == nil || !c.decides(c.work.Job):
		return othersWork
	case c.job.isStep():
		return ownSteps
	}
	return ownFirings
}

// verdict says how work ends without starting.
type verdict struct {
	result Result
	cause  Cause
}

var (
	undecided  = verdict{}
	mayHaveRun = verdict{Unknown, Fenced}
)

func missed(cause Cause) verdict    { return verdict{Missed, cause} }
func skipped(cause Cause) verdict   { return verdict{Skipped, cause} }
func cancelled(cause Cause) verdict { return verdict{Cancelled, cause} }

// reasonToEnd applies the endRules.
func (c *candidate) reasonToEnd() verdict {
	kind := c.scope()
	for _, rule := range endRules {
		if rule.scope&kind == 0 {
			continue
		}
		if v := rule.check(c); v != undecided {
			return v
		}
	}
	return undecided
}

// mayHaveRunInLostState implements "if the cluster has lost the state of a step that was ready, the round stops there".
// The same holds for firings and retries.
func mayHaveRunInLostState(c *candidate) verdict {
	if c.state.Fence.covers(c.round, c.work) {
		return mayHaveRun
	}
	return undecided
}

// jobWasRemoved implements "the waiting work of a job that is removed, disabled or moved to another chain is
// dropped and recorded". All later rules can assume that candidate.job is not nil.
func jobWasRemoved(c *candidate) verdict {
	if c.job == nil || c.job.Disabled {
		return c.dropped()
	}
	return undecided
}

// ownerCannotRunJob implements "a job that its node can't run is recorded as disabled". A step is not dropped
// until its dependencies have finished, because it may have a different owner by then.
func ownerCannotRunJob(c *candidate) verdict {
	if c.job.Unable && c.upstream.settled && c.owns(c.job.ID) {
		return c.dropped()
	}
	return undecided
}

// dropped returns the verdict for work whose job can no longer run. A retry counts as cancelled instead of
// missed, because its firing has already run once.
func (c *candidate) dropped() verdict {
	if c.work.isRetry() {
		return cancelled(Changed)
	}
	return missed(Changed)
}

// retryWasResolved implements "a manual run that succeeds ends the pending retry" for runs in another lane. Within one
// state, resolveRetries does that.
func retryWasResolved(c *candidate) verdict {
	if c.retryResolvedAt(c.work.Job, c.round.Firing) > max(c.round.Firing, c.work.RequestedAt) {
		return cancelled(Resolved)
	}
	return undecided
}

// retryWasSuperseded implements "a newer firing ends the retries of the one before" for firings in another lane. Within
// one state, supersedeOlderRetries does that.
func retryWasSuperseded(c *candidate) verdict {
	if c.work.isScheduled() && !c.job.isStep() && c.newerFiringRanInOtherLane(c.work.Job, c.round.Firing) {
		return cancelled(Superseded)
	}
	return undecided
}

// upstreamRanInAnotherChain implements "a job that joins a chain is skipped there for earlier firings, and so are the
// steps after it, even with all_done". The job may still be running in its old chain.
func upstreamRanInAnotherChain(c *candidate) verdict {
	for _, name := range c.job.After {
		before := c.chain.work(c.round, name)
		if before != nil && before.Result == Skipped && before.Cause == Changed {
			return skipped(Changed)
		}
	}
	return undecided
}

// upstreamDidNotSucceed implements "a step runs when all jobs before it have succeeded".
func upstreamDidNotSucceed(c *candidate) verdict {
	if c.upstream.obstacle != 0 {
		return verdict{c.upstream.obstacle, Upstream}
	}
	return undecided
}

// wasPausedWhenDue implements "the firings in a pause are skipped, and not caught up".
func wasPausedWhenDue(c *candidate) verdict {
	if c.work.isScheduled() && c.isPaused(c.job.ID, c.chain.dueAt(c.round.Firing)) {
		return skipped(Paused)
	}
	return undecided
}

// wasDueWhileDown applies the rule of dropDueWhileDown to a single first job. It is needed when the firing
// stayed in the backlog for the sake of a different first job.
func wasDueWhileDown(c *candidate) verdict {
	if !c.chain.SingleNode || c.round.Firing > c.downUntil() {
		return undecided
	}
	mayWait := c.job.queues() || !c.work.isScheduled() || c.work.Replacing
	isTooOld := deadlineHasPassed(c) != undecided || c.hasNewerFiring(c.round)
	if !mayWait && isTooOld && c.chain.firstJobsQueueDifferently() {
		return missed(Down)
	}
	return undecided
}

// deadlineHasPassed implements startingDeadline, and for firings that queue, startingDeadlineSeconds.
func deadlineHasPassed(c *candidate) verdict {
	if c.work.NotAfter != 0 && c.in.Now > c.work.NotAfter {
		return c.tooLate(c.job)
	}
	return undecided
}

// tooLate is the verdict on firings of a job whose deadline has passed.
func (p *planner) tooLate(j *Job) verdict {
	if p.in.Roles[j.ID] == Recorder {
		return missed(NoNode)
	}
	return missed(Late)
}

// tooManyAreWaiting implements "at most 1,000 rounds wait for a job; the oldest are recorded as missed". Long
// chains have a lower limit, so that the state fits into its store.
func tooManyAreWaiting(c *candidate) verdict {
	newer := c.activity.newerWaiting
	if newer >= c.chain.MaxWaiting && c.queueOverflows() {
		return missed(Overflow)
	}
	if c.job.isStep() && newer >= MaxWork/len(c.round.Work) {
		return missed(Overflow)
	}
	return undecided
}

// queueOverflows reports whether the candidate is in a queue that is longer than Chain.MaxWaiting. Work that
// is still waiting for its dependencies does not count. A queue cannot grow during a pass, so a queue within
// the limit is counted only once.
func (c *candidate) queueOverflows() bool {
	if !c.upstream.settled || c.activity.queueFits {
		return false
	}
	c.activity.queueFits = c.chain.queueLength(c.state.Rounds, c.job) <= c.chain.MaxWaiting
	return !c.activity.queueFits
}

// stepFailedLastTime implements onlyIfLastSucceeded for a step. The check is made only when the step is ready
// to start.
func stepFailedLastTime(c *candidate) verdict {
	if c.upstream.settled && !c.activity.isBusy() && c.isHaltedByFailure(c.job) {
		return missed(LastFailed)
	}
	return undecided
}

// onlyNewestCatchesUp implements "onMissed: run-once". Of several firings that wait to be caught up, only the newest runs.
func onlyNewestCatchesUp(c *candidate) verdict {
	if c.work.Kind != CatchUp || c.job.OnMissed != RunOnce {
		return undecided
	}
	newerRoundMayBeOver := c.work.wasOvertaken() || c.chain.firstJobsQueueDifferently()
	if c.newerFiringWaits() || newerRoundMayBeOver && c.newerFiringWasDue() {
		return missed(Superseded)
	}
	return undecided
}

// jobFailedLastTime implements onlyIfLastSucceeded for a first job. Catch-up work first waits for the run before it.
func jobFailedLastTime(c *candidate) verdict {
	awaitsResult := c.work.Kind == CatchUp && (c.activity.retryWaits || c.isBehindRun())
	if !awaitsResult && c.isHaltedByFailure(c.job) {
		return skipped(LastFailed)
	}
	return undecided
}

// forbidOverlap implements "concurrencyPolicy: Forbid": a firing is skipped while the job counts as running,
// or waits for a slot. A past firing does not count; see waitsForPastFiring.
func forbidOverlap(c *candidate) verdict {
	if c.job.Concurrency != Forbid || c.work.Kind == CatchUp || waitsForDelayedRun(c) {
		return undecided
	}
	if c.activity.isRunning() && !c.activity.runsPastFiring || c.activity.olderIsQueued {
		return skipped(Running)
	}
	return undecided
}

// replaceIsNotPossible implements the limits of "concurrencyPolicy: Replace". A node can't cancel a run on
// another node, and a firing that has not started is itself replaced by a newer one.
func replaceIsNotPossible(c *candidate) verdict {
	if c.job.Concurrency != Replace || c.work.Kind == CatchUp || waitsForDelayedRun(c) {
		return undecided
	}
	if c.activity.runsElsewhere && !c.activity.runsPastFiring && !c.work.Replacing {
		return skipped(Running)
	}
	newerTakesItsPlace := c.activity.newerWaiting > 0 && c.nextFiringHasItsTurn()
	if newerTakesItsPlace || c.work.wasOvertaken() && c.newerFiringWasDue() {
		return skipped(Superseded)
	}
	return undecided
}
