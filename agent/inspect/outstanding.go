package inspect

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// search looks for the oldest firing of one of this node's jobs that has come due since the job's last success. If each
// host decides its own firings, the search covers only this node.
type search struct {
	*survey
	status   *scheduler.JobStatus
	job      *scheduler.Job
	progress *scheduler.Progress
	nodes    []string // that may run the job
	scope    string   // see history.InScope

	ended   []*history.Run // oldest first
	running []history.Run  // oldest first
}

// outstanding returns the oldest firing since a job's last success, or nil. It also returns nil while that firing is
// within its grace period whatever health.minGrace is, and if the user has asked for the gap.
func (s *survey) outstanding(status *scheduler.JobStatus, progress *scheduler.Progress, nodes []string) *health.Outstanding {
	job := status.Job
	hasOwnLimit := job.SLA.MaxTimeSinceSuccess > 0
	if progress == nil || hasOwnLimit || job.Approval || job.SwitchedOff() || job.Schedule.Reboot() {
		return nil
	}
	q := search{survey: s, status: status, job: job, progress: progress, nodes: nodes}
	// The runs in progress are read first, so that a run that ends now is in one of the lists.
	if s.perHost(job) {
		q.scope = s.runs.Node
		q.running = s.cfg.History.Host(q.scope).Running(job.Name)
	} else {
		q.running = s.cfg.History.Running(job.Name)
	}
	q.ended = q.runsOf(job.Name)
	return q.find()
}

// runsOf returns all ended runs of a job that the history has in the scope of the search.
func (q *search) runsOf(job string) []*history.Run {
	if q.scope != "" {
		return q.cfg.History.RecentRunRefs(job, math.MaxInt)
	}
	return q.cfg.History.ClusterRunRefs(job, math.MaxInt)
}

func (q *search) latest(events ...time.Time) time.Time { return q.clock.Latest(q.now, events...) }

func (q *search) find() *health.Outstanding {
	since := q.latest(q.lastResult(), q.watchedSince())
	if firing, due := q.firstDue(since); firing.IsZero() || due.After(q.now) {
		return nil // Nearly all jobs end here.
	}
	q.graceRuns = true
	if isService(q.job, q.ended) {
		if q.status.Running && q.status.Waiting == "" || len(q.running) > 0 {
			return nil
		}
		since = q.latest(since, q.serviceLastSeen())
	}

	breaks := q.breaks()
	since = q.skipBreaks(since, breaks)
	o := q.measure(since, breaks, q.now)
	if o == nil {
		return nil
	}
	// Cancelling a run excuses its firing, unless the job was already overdue.
	for _, run := range q.ended {
		isExcuse := run.CancelledByUser() && run.FinishedAt.After(since)
		if isExcuse && !q.wasOverdue(since, breaks, run.FinishedAt) {
			since = q.latest(since, run.FinishedAt)
		}
	}
	if o = q.measure(since, breaks, q.now); o != nil {
		o.Cause = q.cause(o.Firing)
	}
	return o
}

// wasOverdue reports whether the first firing after since was overdue at a past instant.
func (q *search) wasOverdue(since time.Time, breaks []history.Span, at time.Time) bool {
	return q.measure(since, breaks, q.clock.Adjust(at)).IsOverdue(q.local.Config().Health.MinGrace)
}

// lastResult returns the instant up to which the job's firings have a result. A permanent failure counts too, because it
// is either reported as a failure or tolerated by the job's sla. So does each poll of a sensor.
func (q *search) lastResult() (last time.Time) {
	for _, run := range slices.Backward(q.ended) {
		if q.view != nil && run.Node != q.runs.Node {
			q.clock.NoteForeign(run.FinishedAt)
		}
		failedForGood := run.Outcome == history.Failure && run.RetryAt.IsZero() || run.IsDroppedRetry()
		polled := q.job.Sensor && run.Outcome == history.Failure
		switch {
		case run.Outcome != history.Success && !failedForGood && !polled:
		case run.IsBackfill() && !polled:
			last = q.latest(last, run.Firing)
		case !wallclock.Misdated(q.clock.Adjust(run.FinishedAt), q.now):
			return q.latest(last, run.FinishedAt)
		}
	}
	return last
}

// watchedSince returns the instant from which the job's firings count.
func (q *search) watchedSince() time.Time {
	loaded := q.cfg.Loaded().LoadedAt
	since := cmp.Or(q.latest(q.progress.FormerSince), q.latest(q.progress.Since), loaded)
	// The state does not show when one of several first jobs was enabled. And if no run is on record, this node may
	// only lack the records. In both cases, older firings count only if they are still open.
	if q.progress.SharesSchedule || len(q.ended) == 0 {
		known := q.startedAt
		if q.progress.SharesSchedule {
			known = loaded
		}
		if open := q.progress.OldestReady; !open.IsZero() {
			known = timing.Earlier(known, open.Add(-time.Millisecond))
		}
		since = q.latest(since, known)
	}
	return since
}

// isService reports whether a job looks like a process that cron keeps alive. Such a job either starts with the agent,
// or never overlaps and never succeeds.
func isService(job *scheduler.Job, ended []*history.Run) bool {
	neverOverlaps := job.ConcurrencyPolicy == scheduler.Forbid || job.ConcurrencyPolicy == scheduler.Replace
	return job.Schedule.Reboot() || neverOverlaps && !slices.ContainsFunc(ended, succeeded)
}

func succeeded(run *history.Run) bool { return run.Outcome == history.Success }

// serviceLastSeen returns when a service was last known to run. A run that was replaced leaves only a skip.
func (q *search) serviceLastSeen() (seen time.Time) {
	if q.status.Waiting == "" {
		seen = q.lastSkip(scheduler.CodeReplaced)
	}
	for _, run := range q.ended {
		if run.RetryAt.IsZero() {
			seen = q.latest(seen, run.FinishedAt)
		}
	}
	return seen
}

// lastSkip returns the newest firing that was skipped with a code, or zero.
func (q *search) lastSkip(code string) (firing time.Time) {
	for _, skip := range outcome.ReadSkips(q.scope, q.cfg.History.Notes(scheduler.SkipKind, q.job.Name)) {
		if skip.Code == code && !skip.Firing.After(q.now) {
			firing = timing.Later(firing, skip.Firing)
		}
	}
	return firing
}

// firstDue returns the first firing after an instant, and when the job should start for it. Both are zero if there is none.
func (q *search) firstDue(since time.Time) (firing, due time.Time) {
	if len(q.job.After) > 0 {
		return q.firstReadyRound(since)
	}
	firing, due = q.clock.NextDue(since, q.nextUnfinished)
	if firing.IsZero() {
		return firing, due
	}
	due = q.endOfSlotWait(due.Add(q.status.Delay))
	return firing, timing.Later(due, q.catchUpStart(since))
}

// endOfSlotWait returns when a firing started, or when startingDeadlineSeconds stops it from waiting for a slot of a
// shared limit, whichever is earlier. If the user has not allowed such a wait, it returns due.
func (q *search) endOfSlotWait(due time.Time) time.Time {
	if len(q.job.Uses) == 0 || q.job.MissedWithin == 0 {
		return due
	}
	end := due.Add(q.job.MissedWithin)
	noteStart := func(run *history.Run) {
		if started := q.clock.Adjust(run.StartedAt); !started.Before(due) {
			end = timing.Earlier(end, started)
		}
	}
	for _, run := range q.ended {
		noteStart(run)
	}
	for _, run := range q.running {
		noteStart(&run)
	}
	return end
}

func (q *search) next(after time.Time) time.Time { return q.job.Schedule.Next(after, q.job.Location) }

// nextUnfinished is like next, but it passes over firings that have already succeeded because a clock was ahead.
func (q *search) nextUnfinished(after time.Time) time.Time {
	firing := q.next(after)
	for _, run := range q.ended {
		if succeeded(run) && !firing.IsZero() && run.Firing.Equal(firing) {
			firing = q.next(firing)
		}
	}
	return firing
}

// catchUpStart returns when a job with onMissed had its first chance to catch up, or zero. Otherwise such a job would be
// overdue whenever its machine is switched on again.
func (q *search) catchUpStart(since time.Time) time.Time {
	hasTried := len(q.ended) > 0 && q.ended[len(q.ended)-1].FinishedAt.After(since)
	switch {
	case !q.job.CatchesUp() || hasTried:
	case len(q.running) == 0:
		return q.clock.Adjust(q.startedAt).Add(q.job.CatchupJitter)
	case q.running[0].Owed:
		return q.clock.Adjust(q.running[0].StartedAt)
	}
	return time.Time{}
}

// firstReadyRound is firstDue for a step. A step becomes due when the jobs before it have ended.
func (q *search) firstReadyRound(since time.Time) (round, due time.Time) {
	round = q.progress.OldestReady
	if round.IsZero() {
		return round, round
	}
	ready := q.latest(since, q.progress.Requested)
	for _, before := range q.job.After {
		ready = q.latest(ready, q.endOfUpstream(before, round))
	}
	return round, q.clock.Adjust(ready)
}

// endOfUpstream returns when a job before the step ended in a round. Without a record of that, it returns an estimate.
func (q *search) endOfUpstream(job string, round time.Time) time.Time {
	runs := q.runsOf(job)
	for _, run := range slices.Backward(runs) {
		if run.Firing.Equal(round) {
			return run.FinishedAt
		}
	}
	if first := q.cfg.History.RecordOf(q.job.Name, round, q.progress.Requested, 1, q.scope); first != nil {
		return first.StartedAt
	}
	if len(q.cfg.History.Running(job)) > 0 && q.cfg.History.Ran(job, round, q.scope) {
		return q.now // The record of its end has not arrived yet.
	}
	return round
}

// measure returns the first firing after since, if it had exceeded its grace period at an instant. Otherwise it returns nil.
func (q *search) measure(since time.Time, breaks []history.Span, at time.Time) *health.Outstanding {
	firing, due := q.firstDue(since)
	if firing.IsZero() || q.isWithinMaxRuntime(firing) {
		return nil
	}
	waited := timeOutside(breaks, due, at)
	grace := q.graceOf(firing)
	if waited <= grace.Period() {
		return nil
	}
	if grace.Measured { // The archive is read only now, because that is slow.
		grace.Longest = max(grace.Longest, q.runTimes.longest(q.job.Name, q.scope, q.now))
	}
	if waited <= grace.Period() {
		return nil
	}
	return &health.Outstanding{Firing: firing.UTC(), Waited: waited, Grace: grace.Period()}
}

// isWithinMaxRuntime reports whether the first attempt of a firing is still running within sla.maxRuntimeSeconds.
func (q *search) isWithinMaxRuntime(firing time.Time) bool {
	limit := q.job.SLA.MaxRuntime
	return limit > 0 && slices.ContainsFunc(q.running, func(run history.Run) bool {
		return run.Firing.Equal(firing) && run.Attempt == 1 && q.now.Sub(q.clock.Adjust(run.StartedAt)) < limit
	})
}

// graceOf collects the input of a firing's grace period from the job and its recent runs.
func (q *search) graceOf(firing time.Time) health.GraceInput {
	g := health.GraceInput{Limit: max(q.job.ExecutionTimeout, q.job.SLA.MaxRuntime), RetryDelays: q.job.Retry.TotalDelay()}
	g.Retries = max(0, q.job.Retry.Maximum)
	if q.job.Sensor { // Each poll counts as a result, so only the delay before the next poll matters.
		g.Retries, g.RetryDelays = 1, 2*q.job.Retry.MaximumDelay
	}
	if next := q.next(firing); !next.IsZero() {
		g.Interval = next.Sub(firing)
	}
	for _, run := range slices.Backward(q.ended) {
		took, known := run.Duration()
		counts := !g.Measured || q.now.Sub(run.FinishedAt) <= health.RunTimeWindow // The newest success always counts.
		if succeeded(run) && known && counts {
			g.Longest = max(g.Longest, took)
			g.Measured = true
		}
	}
	return g
}

// cause says why a firing has not succeeded, or returns "" if that is not known.
func (q *search) cause(firing time.Time) string {
	switch {
	case q.status.Waiting != "":
		return q.status.Waiting
	case !q.lastSkip(scheduler.CodeReplaced).Before(firing):
		return "each run is replaced by the next firing before it finishes"
	case q.status.Retry != nil, len(q.running) > 0 && q.running[0].Attempt > 1:
		return "the job is still being retried"
	case len(q.running) > 0:
		return "a run has been in progress since " + q.running[0].StartedAt.UTC().Format("2006-01-02 15:04:05Z")
	case len(q.ended) > 0 && q.ended[len(q.ended)-1].Outcome == history.Cancelled:
		return "the last run was cancelled"
	}
	return ""
}
