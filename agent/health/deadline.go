package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// outstanding returns the oldest firing since the job's last success, or nil. It also returns nil
// while that firing is within its grace period, not counting health.minGrace, and if the user
// caused the gap on purpose.
func (e *evaluator) outstanding() *Outstanding {
	if !e.hasDeadlines() {
		return nil
	}
	if hang := e.hangingPoll(); hang != nil || e.keepsPolling() {
		return hang
	}
	if backlog := e.lastingBacklog(); backlog != nil {
		return backlog
	}
	since := e.latest(e.lastResult(), e.watchedSince())
	firing, due := e.firstDue(since)
	if firing.IsZero() || due.After(e.now) {
		e.wakeAt(due)
		return nil // Nearly all jobs end here.
	}
	if deadline := due.Add(e.graceOf(firing).Period()); !e.now.After(deadline) {
		e.wakeAt(deadline) // The rules below can only postpone the deadline.
		return nil
	}
	if !e.hasDetails() {
		return nil
	}
	e.isPastGrace = true
	if e.looksLikeService() {
		if e.Status.Running && e.Status.Waiting == "" || len(e.Firings.Running) > 0 {
			return nil
		}
		since = e.latest(since, e.serviceLastSeen())
	}

	suspensions := e.suspensions()
	since = e.skipSuspensions(since, suspensions)
	since = e.latest(since, e.lastSkip(scheduler.CodeCron)) // The node reports one problem for all such entries.
	since = e.latest(since, e.lastSkip(scheduler.CodeCondition))
	if e.measure(since, suspensions, e.now) == nil {
		return nil
	}
	// Cancelling a run excuses its firing, unless the job was already overdue.
	for _, run := range e.Firings.Ended {
		isExcuse := run.CancelledByUser() && run.FinishedAt.After(since)
		if isExcuse && !e.wasOverdue(since, suspensions, run.FinishedAt) {
			since = e.latest(since, run.FinishedAt)
		}
	}
	o := e.measure(since, suspensions, e.now)
	if o != nil {
		o.Cause = e.cause(o.Firing)
	}
	return o
}

// hasDeadlines reports whether the job is expected to succeed after each firing.
func (e *evaluator) hasDeadlines() bool {
	job := &e.Definition
	hasOwnLimit := job.SLA.MaxTimeSinceSuccess > 0
	isNeverDue := job.SwitchedOff || job.Schedule.Reboot()
	return !hasOwnLimit && !isNeverDue && !job.Approval
}

// wasOverdue reports whether the first firing after since was overdue at a past instant.
func (e *evaluator) wasOverdue(since time.Time, suspensions []history.Span, at time.Time) bool {
	return e.measure(since, suspensions, e.Clock.Adjust(at)).IsOverdue(e.MinGrace)
}

// lastResult returns the instant up to which the job's firings have a result. A permanent failure
// counts as a result, because it is either reported as a failure or tolerated by the job's sla.
// Each poll of a sensor counts too.
// A dismissed firing counts too.
func (e *evaluator) lastResult() time.Time {
	dismissals := e.dismissalsOn(e.Placement.Self)
	last := e.latest(dismissals.LastFiring())
	for _, run := range slices.Backward(e.Firings.Ended) {
		failedForGood := run.Outcome == history.Failure && run.RetryAt.IsZero() || run.IsDroppedRetry() || dismissals.HasRun(run)
		polled := e.Definition.Sensor && run.Outcome == history.Failure
		switch {
		case run.Trial, run.Outcome != history.Success && !failedForGood && !polled:
		case run.IsBackfill() && !polled:
			last = e.latest(last, run.Firing)
		case !wallclock.Misdated(e.Clock.Adjust(run.FinishedAt), e.now):
			return e.latest(last, run.FinishedAt)
		}
	}
	return last
}

// watchedSince returns the instant from which the job's firings count.
func (e *evaluator) watchedSince() time.Time {
	loaded := e.Firings.JobsLoaded
	since := cmp.Or(e.latest(e.Firings.Progress.FormerSince), e.latest(e.Firings.Progress.Since), loaded)
	// The state does not show when one of several first jobs was enabled. And if no run is on record, this node may
	// only lack the records. In both cases, older firings count only if they are still open.
	if e.Firings.Progress.SharesSchedule || len(e.Firings.Ended) == 0 {
		known := e.Firings.AgentStarted
		if e.Firings.Progress.SharesSchedule {
			known = loaded
		}
		if open := e.Firings.Progress.OldestReady; !open.IsZero() {
			known = timing.Earlier(known, open.Add(-time.Millisecond))
		}
		since = e.latest(since, known)
	}
	if e.IsConfiguredEntry && len(e.Firings.Ended)+len(e.Firings.Running) == 0 { // The state may belong to the entry that had this line before.
		return e.latest(since, loaded)
	}
	if firing := e.firingOfEarlierSchedule(); !firing.IsZero() {
		return timing.Earlier(since, firing.Add(-time.Millisecond))
	}
	return since
}

// firingOfEarlierSchedule returns the oldest firing since the last result whose run has been in progress since before the
// schedule was changed, or zero. A new schedule does not excuse such a run.
func (e *evaluator) firingOfEarlierSchedule() time.Time {
	changed := cmp.Or(e.Firings.Progress.Since, e.Firings.JobsLoaded)
	for _, run := range e.Firings.Running {
		if run.StartedAt.Before(changed) && !run.IsBackfill() && run.Firing.After(e.lastResult()) {
			return run.Firing
		}
	}
	return time.Time{}
}

// lastSkip returns the newest firing that was skipped with a code, or zero.
func (e *evaluator) lastSkip(code string) (firing time.Time) {
	for _, skip := range e.Details.Skips {
		if skip.Code == code && !skip.Firing.After(e.now) {
			firing = timing.Later(firing, skip.Firing)
		}
	}
	return firing
}

// firstDue returns the first firing after an instant, and the time at which its run should start.
// Both are zero if there is no such firing.
func (e *evaluator) firstDue(since time.Time) (firing, due time.Time) {
	if len(e.Definition.After) > 0 {
		return e.firstReadyRound(since)
	}
	firing, due = e.Clock.NextDue(since, e.nextUnfinished)
	if firing.IsZero() {
		return firing, due
	}
	due = e.endOfSlotWait(due.Add(e.Splay))
	return firing, timing.Later(due, e.catchUpStart(since))
}

// endOfSlotWait returns when a firing started, or when startingDeadlineSeconds stops it from waiting for a slot of a
// shared limit, whichever is earlier. If the user has not allowed such a wait, it returns due.
func (e *evaluator) endOfSlotWait(due time.Time) time.Time {
	if e.Firings.SlotWait == 0 {
		return due
	}
	end := due.Add(e.Firings.SlotWait)
	for run := range e.Firings.allRuns {
		if started := e.Clock.Adjust(run.StartedAt); !started.Before(due) {
			end = timing.Earlier(end, started)
		}
	}
	return end
}

// nextUnfinished is like nextFiring, but it passes over firings that have already succeeded because a clock was ahead.
func (e *evaluator) nextUnfinished(after time.Time) time.Time {
	if earlier := e.firingOfEarlierSchedule(); earlier.After(after) {
		return earlier
	}
	firing := e.nextFiring(after)
	for _, run := range e.Firings.Ended {
		if succeeded(run) && !firing.IsZero() && run.Firing.Equal(firing) {
			firing = e.nextFiring(firing)
		}
	}
	return firing
}

// catchUpStart returns when a job with onMissed had its first chance to catch up, or zero. Otherwise such a job would be
// overdue whenever its machine is switched on again.
func (e *evaluator) catchUpStart(since time.Time) time.Time {
	hasTried := len(e.Firings.Ended) > 0 && e.Firings.Ended[len(e.Firings.Ended)-1].FinishedAt.After(since)
	switch {
	case !e.Firings.CatchesUp || hasTried:
	case len(e.Firings.Running) == 0:
		return e.Clock.Adjust(e.Firings.AgentStarted).Add(e.Firings.CatchupJitter)
	case e.Firings.Running[0].Owed:
		return e.Clock.Adjust(e.Firings.Running[0].StartedAt)
	}
	return time.Time{}
}

// firstReadyRound is firstDue for a step. A step becomes due when the jobs before it have ended.
func (e *evaluator) firstReadyRound(since time.Time) (round, due time.Time) {
	round = e.Firings.Progress.OldestReady
	if round.IsZero() {
		return round, round
	}
	ready := e.latest(since, e.Firings.Progress.Requested)
	for _, before := range e.Firings.Upstream {
		ready = e.latest(ready, e.endOfUpstream(before, round))
	}
	return round, e.Clock.Adjust(ready)
}

// endOfUpstream returns when a job before the step ended in a round. Without a record of that, it returns an estimate.
func (e *evaluator) endOfUpstream(upstream Upstream, round time.Time) time.Time {
	if !upstream.EndedAt.IsZero() {
		return upstream.EndedAt
	}
	for run := range e.Firings.allRuns {
		if run.Firing.Equal(round) && run.RepeatedAt.Equal(e.Firings.Progress.Requested) && run.Attempt == 1 {
			return run.StartedAt
		}
	}
	if upstream.Running {
		return e.now // The record of its end has not arrived yet.
	}
	return round
}

// measure returns the first firing after since, if it had exceeded its grace period at an instant. Otherwise it returns nil.
func (e *evaluator) measure(since time.Time, suspensions []history.Span, at time.Time) *Outstanding {
	firing, due := e.firstDue(since)
	if firing.IsZero() || e.isWithinMaxRuntime(firing) {
		return nil
	}
	waited := timeOutside(suspensions, due, at) - e.excusedWait(suspensions, due, at)
	return e.beyondGrace(firing, waited)
}

// isWithinMaxRuntime reports whether the first attempt of a firing is still running within sla.maxRuntimeSeconds.
func (e *evaluator) isWithinMaxRuntime(firing time.Time) bool {
	limit := e.Definition.SLA.MaxRuntime
	return limit > 0 && slices.ContainsFunc(e.Firings.Running, func(run history.Run) bool {
		return run.Firing.Equal(firing) && run.Attempt == 1 && e.since(run.StartedAt) < limit
	})
}

// cause says why a firing has not succeeded, or returns "" if that is not known.
func (e *evaluator) cause(firing time.Time) string {
	switch {
	case e.Status.Waiting != "":
		return e.Status.Waiting
	case !e.lastSkip(scheduler.CodeReplaced).Before(firing):
		return "each run is replaced by the next firing before it finishes"
	case e.Status.Retry != nil, len(e.Firings.Running) > 0 && e.Firings.Running[0].Attempt > 1:
		return "the job is still being retried"
	case len(e.Firings.Running) > 0:
		return inProgressText(e.Firings.Running[0].StartedAt)
	case len(e.Firings.Ended) > 0 && e.Firings.Ended[len(e.Firings.Ended)-1].Outcome == history.Cancelled:
		return "the last run was cancelled"
	}
	return ""
}

func inProgressText(since time.Time) string {
	return "a run has been in progress since " + instantText(api.At(since))
}
