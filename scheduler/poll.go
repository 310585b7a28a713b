package scheduler

import (
	"fmt"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// For package core, a poll that says "not yet" is a failed attempt that is retried. This file makes the records differ.

// isNotReady reports whether the command itself has exited with one of poll.codes.
func isNotReady(j *jobspec.Job, result run.Result) bool {
	return result.StartError == "" && !result.OutOfMemory && j.Poll.MeansNotYet(result.ExitCode)
}

// notReadyText is the reason of a poll that has found nothing.
func notReadyText(attempt, exitCode int) string {
	if attempt == 1 {
		return fmt.Sprintf("not ready (exit code %d)", exitCode)
	}
	return fmt.Sprintf("not ready after %d attempts (exit code %d)", attempt, exitCode)
}

// markAsPoll sets PollUntil for a granted instance that may be followed by another poll. The record of the start thus
// shows that a loss of the run is no problem.
func (s *supervisor) markAsPoll(inst *instance) {
	poll, now := inst.job.Poll, s.now()
	if poll != nil && s.loop.NextAttempt(inst.run, core.Failed, millis(now)) != 0 {
		inst.record.PollUntil = poll.Deadline(inst.record.Attempt, now)
	}
}

// concludePoll turns the record of a failed attempt into that of a poll, if the job polls and another attempt follows.
func concludePoll(j *jobspec.Job, r *history.Run) {
	r.PollUntil = time.Time{}
	if j.Poll == nil || r.RetryAt.IsZero() {
		return
	}
	r.PollUntil = j.Poll.Deadline(r.Attempt, r.FinishedAt)
	if r.Outcome == history.Failure {
		r.Outcome = history.NotYet
	}
}

// endsPolling is isFinalAttempt for a job that polls.
func endsPolling(r *history.Run) bool {
	if r.Outcome == history.Failure {
		return r.Ending() != history.NotReady && r.Ending() != history.Shutdown
	}
	return r.CancelledByUser()
}
