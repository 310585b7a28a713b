package core

import "slices"

// waitRules are the reasons why work that may still start is not granted now. The first matching rule takes
// precedence. Each rule has a test transcript of the same name in testdata/rules.
var waitRules = []struct {
	name  string
	check func(*candidate) bool
}{
	{"wait-upstream", waitsForUpstream},
	{"wait-approval", waitsForApproval},
	{"wait-owner", waitsForOwner},
	{"wait-past-firing", waitsForPastFiring},
	{"wait-current-firing", waitsForCurrentFiring},
	{"wait-borrowed", waitsForBorrowedRetry},
	{"wait-delay", waitsForDelay},
	{"wait-elsewhere", waitsForOtherNodes},
	{"wait-older-firing", waitsForOlderFiring},
	{"wait-paused", waitsForEndOfPause},
	{"wait-manual-start", waitsForManualStart},
	{"wait-turn", waitsForItsTurn},
	{"wait-delayed-run", waitsForDelayedRun},
	{"wait-replace", cancelsRunsAndWaits},
	{"wait-running", waitsForRunningJob},
	{"wait-values", waitsForValues},
}

// mustWait applies the waitRules.
func (c *candidate) mustWait() bool {
	for _, rule := range waitRules {
		if rule.check(c) {
			return true
		}
	}
	return false
}

// waitsForUpstream implements "after": a step waits until the jobs before it have ended, with all their retries.
func waitsForUpstream(c *candidate) bool { return !c.upstream.settled }

// waitsForApproval implements "a step with approval waits until a person decides".
func waitsForApproval(c *candidate) bool { return c.job.Approval }

// waitsForOwner implements "only the owner of a job grants its work". This rule only chooses the node.
// Duplicate starts are prevented by the compare-and-swap, because two nodes can both believe that they are the
// owner.
func waitsForOwner(c *candidate) bool {
	return !c.owns(c.job.ID) && !c.mayTakeRetry(c.round, c.work)
}

// waitsForDelay implements the delay before a retry, and the delay before catching up.
func waitsForDelay(c *candidate) bool {
	c.shortenImpossibleDelay()
	c.wakeAt(c.work.NotBefore)
	return c.work.NotBefore > c.in.Now
}

// shortenImpossibleDelay restarts a delay that would end later than the job's settings allow. This happens if
// the clocks were ahead or the job was edited.
func (c *candidate) shortenImpossibleDelay() {
	w := c.work
	longest := max(c.job.Retry.MaximumDelay, c.job.CatchUpDelay, RequestLimit)
	if w.NotBefore <= c.in.Now+longest+ClockTolerance {
		return
	}
	w.NotBefore = c.in.Now
	if w.isRetry() {
		w.NotBefore += c.job.Retry.delay(w.Job, c.round.Firing, w.Attempt-1)
	}
}

// waitsForOlderFiring implements "firings that wait start oldest first".
func waitsForOlderFiring(c *candidate) bool {
	if c.activity.olderIsQueued {
		return true
	}
	queues := c.work.Kind == CatchUp || c.job.needsSlots()
	return queues && c.work.isScheduledFirstAttempt() && c.olderFiringIsInBacklog()
}

// waitsForEndOfPause implements "the retries, steps and backlog of a paused job wait until it is resumed".
func waitsForEndOfPause(c *candidate) bool {
	return c.work.Kind != Repeated && c.isPaused(c.job.ID, c.in.Now)
}

// waitsForManualStart lets a manual start of a job with Replace go first. Otherwise, the manual start would
// cancel the queued runs one after another.
func waitsForManualStart(c *candidate) bool {
	return c.takesTurns() && slices.Contains(c.manualStartWaits, c.job.ID)
}

// waitsForItsTurn implements "a step runs one round at a time", and the same for catching up. Unlike a first job, a
// step also waits for a run on a silent node.
func waitsForItsTurn(c *candidate) bool {
	if !c.takesTurns() {
		return false
	}
	a := c.activity
	olderRoundGoesFirst := !c.work.isRetry() && (a.retryWaits || a.olderCatchUpWaits)
	if olderRoundGoesFirst || c.isBehindRun() {
		return true
	}
	return c.job.isStep() && (a.runsOnSilentNode || c.in.Facts[c.job.ID].isRunningOutside(c.chain.lane()))
}

// isBehindRun reports whether work that takes turns must wait for a run of its job. With Allow, a catch-up does not
// wait for newer firings that have started on time. If their runs always overlap, it would otherwise never start.
func (c *candidate) isBehindRun() bool {
	if !c.activity.isRunning() || c.job.Concurrency != Allow || c.job.isStep() {
		return c.activity.isRunning()
	}
	for r, w := range c.state.Rounds.all() {
		isNewerAndOnTime := w.Kind == Scheduled && r.Firing > c.round.Firing
		if w.Job == c.work.Job && c.isRunning(r, w) && !isNewerAndOnTime {
			return true
		}
	}
	return false
}

// takesTurns reports whether the work must wait for the same job's earlier rounds, regardless of the
// concurrency policy.
func (c *candidate) takesTurns() bool {
	return c.work.Kind == CatchUp || c.job.isStep() && c.work.Kind != Repeated
}

// cancelsRunsAndWaits implements "concurrencyPolicy: Replace": the firing cancels the runs on this node, and starts
// when they have ended, however long that takes.
func cancelsRunsAndWaits(c *candidate) bool {
	if c.job.Concurrency != Replace || !c.activity.runsHere || c.work.isRetry() || c.isPastFiring() {
		return false
	}
	c.recordTurn()
	c.work.Replacing = true
	c.work.NotAfter = 0
	for _, old := range c.replaceOwnRuns(c.work.Job) {
		old.NoRetry = true // The old run could still time out and count as failed.
	}
	return true
}

// waitsForRunningJob delays work that Forbid and Replace do not skip, such as a retry, until the job is no
// longer running.
func waitsForRunningJob(c *candidate) bool {
	return c.job.Concurrency != Allow && c.activity.isRunning()
}
