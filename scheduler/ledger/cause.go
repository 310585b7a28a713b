package ledger

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// entryOf says what has happened to a job in a round, given the entries of the earlier jobs.
func (c *Chain) entryOf(j *Job, r *Round) Entry {
	firing := r.sample()
	e := Entry{Job: j, Span: r.Span, Count: r.Count, HasFiring: true, At: r.Last}
	for b := range r.before(j) {
		e.repeatedAt = timing.Later(e.repeatedAt, b.repeatedAt)
	}

	own, trials := j.splitTrials(j.runs[key(firing)], r.trialsSoFar())
	if c.ShowsTrials {
		own, trials = j.runs[key(firing)], nil
	}
	e.trials = trials
	if len(c.Jobs) == 1 {
		own = withoutCancelledRepeats(own, j.wasDue(firing) || c.Mark.lists(firing))
	}
	if n := len(own); n > 0 && j.stillCounts(own[n-1], e.repeatedAt) {
		c.readRuns(&e, own)
	} else {
		c.readOtherRecords(&e, r)
	}
	if n := len(trials); n > 0 && trials[n-1].Outcome == "" && e.Cause != Succeeded {
		e.Cause = Active
	}
	return e
}

// withoutCancelledRepeats drops the newest runs of a firing if a user has cancelled them, so that cancelling a run does not
// hide the failure or the miss before it. It keeps the firing's first run, unless the firing was undone before that run.
func withoutCancelledRepeats(runs []*history.Run, wasUndone bool) []*history.Run {
	for len(runs) > 0 && runs[len(runs)-1].CancelledByUser() && (len(runs) > 1 || wasUndone && runs[0].IsBackfill()) {
		runs = runs[:len(runs)-1]
	}
	return runs
}

// stillCounts reports whether a run remains the job's result after an earlier job of the round was repeated at repeatedAt. A
// plain repeat starts all later steps again, which makes their old runs obsolete. A repair does not start the steps that are
// done, so their successes still count.
func (j *Job) stillCounts(run *history.Run, repeatedAt time.Time) bool {
	if !run.RepeatedAt.Before(repeatedAt) {
		return true
	}
	wasStartedAgain := j.isOpen(run.Firing) || j.newestSkip(run.Firing, run.RepeatedAt.Add(time.Millisecond)) != nil
	return run.Outcome == history.Success && !wasStartedAgain
}

// readRuns completes an entry from the attempts that are not trials.
func (c *Chain) readRuns(e *Entry, own []*history.Run) {
	run := own[len(own)-1]
	e.Run, e.At = run, run.FinishedAt
	e.beginsRepeat, e.repeatedAt = run.RepeatedAt.After(e.repeatedAt), run.RepeatedAt
	e.Cause = c.causeOfRun(e.Job, run)
	if e.Cause == Skipped {
		e.Why = "a person has declined the approval"
	}
	for _, attempt := range own {
		switch {
		case attempt.Outcome == history.Success:
			e.Failure, e.Failures = nil, 0
		case attempt.Outcome != "" && !attempt.IsPoll():
			e.Failure, e.Failures = attempt, e.Failures+countFailures(attempt)
		}
	}
	if e.Cause == Failed {
		e.Failure = run
	}
}

// countFailures returns how much an unsuccessful run adds to Entry.Failures. A cancelled run does not count, unless it was
// killed at shutdown.
func countFailures(run *history.Run) int {
	if run.Outcome == history.Cancelled && !run.KilledAtShutdown() {
		return 0
	}
	return 1
}

// stateLag is how long this node's copy of a state may still show a run as in progress after the run has ended.
const stateLag = 15 * time.Second

func (c *Chain) causeOfRun(j *Job, run *history.Run) Cause {
	announcesAttempt := !run.RetryAt.IsZero() || !run.PollUntil.IsZero()
	attemptIsDue := timing.Later(run.RetryAt, run.PollUntil)
	switch {
	case run.Outcome == history.Success:
		return Succeeded
	case run.Outcome == "":
		return Active
	case slices.ContainsFunc(j.Awaiting, run.Firing.Equal):
		return Awaiting
	case j.Approval && run.Outcome == history.Cancelled: // The approval has onReject: skip.
		return Skipped
	case j.isOpen(run.Firing) && (announcesAttempt || run.Outcome == history.Lost || c.Now.Sub(run.FinishedAt) > stateLag):
		return Active
	case announcesAttempt && c.Now.Before(attemptIsDue.Add(RecordsSettle)) && j.mayStillRetry(run):
		return Active
	}
	return Failed
}

// mayStillRetry reports whether the retry that a run has announced may still be waiting, or may have run without its record
// having arrived. It returns false only if this node alone keeps the chain's state, and that state no longer contains the
// firing.
func (j *Job) mayStillRetry(run *history.Run) bool {
	return j.Progress == nil || j.Progress.Shared || anyContains(j.Progress.Pending, run.Firing)
}

// readOtherRecords completes the entry of a job that has no run in the round, or whose run a repeat has made obsolete.
func (c *Chain) readOtherRecords(e *Entry, r *Round) {
	j, firing := e.Job, r.sample()
	miss, skip := j.missOf(firing), j.newestSkip(firing, e.repeatedAt)
	isDue := r.isDue(j)
	switch {
	case slices.ContainsFunc(j.Awaiting, firing.Equal):
		e.Cause = Awaiting
	case isDue && miss == nil && skip == nil && anyContains(j.Unaccounted, firing):
		e.Cause = Unaccounted
	case j.isOpen(firing):
		e.Cause = Active
	case miss != nil && !miss.At.Before(e.repeatedAt):
		c.readMiss(e, miss)
	case skip != nil:
		c.readSkip(e, r, skip)
	case j.SwitchedOff():
	case isDue && !e.repeatedAt.IsZero() && c.recordMayFollow(j, r):
		e.Cause = Active
	case isDue && anyContains(j.Unjudged, firing):
		e.Cause = Unjudged
	}
}

func (c *Chain) readMiss(e *Entry, miss *history.Missed) {
	first := c.Jobs[0]
	e.Miss, e.At = miss, timing.Later(miss.At, e.Last)
	switch {
	case e.Job.wasWaitingWhenMoved(miss):
		e.Cause, e.Miss = Blocked, new(*miss)
		e.Miss.Code = outcome.CodeUpstream
	case outcome.LosesNoWork(miss.Code):
		e.Cause, e.Why = Skipped, miss.Reason
	case e.Count == 1 && first.Schedule.Excludes(e.First, first.Location) && c.plainSchedule().has(e.First):
		e.Cause, e.Why = Skipped, "its date is excepted now"
	default:
		e.Cause = Missed
	}
}

// wasWaitingWhenMoved reports whether a step was waiting in a round that ended because its first job was replaced.
func (j *Job) wasWaitingWhenMoved(m *history.Missed) bool {
	return j.IsStep() && m.Doubt == history.Moved
}

// readSkip decides whether a skip was intended, or has left the work undone.
func (c *Chain) readSkip(e *Entry, r *Round, skip *outcome.Skip) {
	j := e.Job
	leftUndone := func(cause Cause, code, reason string) {
		e.Cause = cause
		e.Miss = &history.Missed{Job: j.Name, Node: skip.Node, Firing: e.Last, At: e.Last, Code: code, Reason: reason}
	}
	switch {
	case skip.Code == outcome.CodePaused:
		e.Cause = Paused
	case skip.Blocked, j.waitsForAddedJob(r, skip), j.hasRejoined(skip) && r.follows(j, func(b *Entry) bool { return b.Cause.LeavesUndone() }):
		leftUndone(Blocked, outcome.CodeUpstream, outcome.BlockedText)
	case j.hasRejoined(skip) && r.isDue(j):
		leftUndone(Missed, outcome.CodeRemoved, "the step was removed or in another chain when the round was due")
		e.Miss.Doubt = history.Moved
	case c.wasHalted(skip):
		leftUndone(Missed, outcome.CodeLastFailed, outcome.LastFailedText)
	case j.wasBehindLostRun(skip):
		leftUndone(Missed, outcome.CodeRunningElsewhere, "it was skipped for a run that turned out to be lost")
	default:
		e.Cause, e.Why = Skipped, skip.Reason()
	}
}

// wasHalted reports whether onlyIfLastSucceeded has skipped a firing of a chain with onMissed: run-all. Such a firing is
// undone.
func (c *Chain) wasHalted(s *outcome.Skip) bool {
	return s.Code == outcome.CodeLastFailed && c.Jobs[0].OnMissed == jobspec.MissedRunAll
}

// waitsForAddedJob reports whether a step is still blocked although a repair has recorded it as skipped. That happens if the
// step now also follows a job that was added after the round began.
func (j *Job) waitsForAddedJob(r *Round, skip *outcome.Skip) bool {
	wasBlocked := false
	for s := range j.skipsOf(r.sample()) {
		wasBlocked = wasBlocked || s.Blocked
	}
	isMissing := func(b *Entry) bool { return b.Cause == Absent && !b.Job.SwitchedOff() || b.Cause == Blocked }
	return skip.Code == outcome.CodeUpstream && wasBlocked && r.follows(j, isMissing)
}

// hasRejoined reports whether a step was skipped because it, or a step before it, was out of the chain at the time. The step
// is in the chain again, or the ledger would not include it.
func (j *Job) hasRejoined(s *outcome.Skip) bool { return j.IsStep() && s.Code == outcome.CodeRemoved }

// wasBehindLostRun reports whether a firing was skipped because of a run on a different node that was later recorded as lost.
// Such a firing counts as missed.
func (j *Job) wasBehindLostRun(s *outcome.Skip) bool {
	if s.Code != outcome.CodeRunningElsewhere {
		return false
	}
	i, _ := slices.BinarySearchFunc(j.byStart, cmp.Or(s.First, s.Firing), func(run *history.Run, at time.Time) int { return Began(run).Compare(at) })
	return i > 0 && j.byStart[i-1].Outcome == history.Lost
}

// longestWait is how long a step is presumed to wait if the node does not follow the state of its chain.
const longestWait = 24 * time.Hour

// recordMayFollow reports whether a step that has no record in a repeated round may still get a record. The answer depends on
// a time limit, because a step that was added to the chain after the round never gets a record.
func (c *Chain) recordMayFollow(j *Job, r *Round) bool {
	var dueAt time.Time
	for b := range r.before(j) {
		dueAt = timing.Later(dueAt, b.At)
	}
	if j.Progress == nil {
		return c.Now.Sub(dueAt) < longestWait
	}
	return c.Now.Sub(dueAt) < RecordsSettle || anyContains(j.Progress.Pending, r.sample())
}
