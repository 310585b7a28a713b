package scheduler

import (
	"context"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/internal/clip"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// The condition, the command and the cleanup of a job are consecutive processes of one run. They share its grant, its record
// and its output. This file decides which of them run, and run_parts_stored.go lets a later agent continue them.

// runParts is the state of a run whose job has a condition or a cleanup. Only the run's own goroutine changes it, and holds mu
// while it changes Current.
type runParts struct {
	history.RunParts
	log *run.Log

	isInherited  bool // An earlier agent has started the current part.
	followsCrash bool // That agent has died, and has not handed the run over.
}

// newRunParts returns the state before a job's first part, or nil if the job has only a command.
func newRunParts(job *jobspec.Job) *runParts {
	if !job.HasCondition() && !job.HasCleanup() {
		return nil
	}
	parts := &runParts{log: run.NewLog()}
	if job.HasCondition() {
		parts.Current = history.ConditionPart
	}
	return parts
}

// part returns the part that is running, or that has run last.
func (active *activeRun) part() history.Part {
	if active.parts == nil {
		return history.CommandPart
	}
	return active.parts.Current
}

// partRunner starts and follows the processes of a run. mu is not held.
type partRunner interface {
	// startPart sets the run's part and process.
	startPart(active *activeRun, part history.Part)
	// awaitPart waits for the end of the run's process, if it has one. It returns false if the run was left to a later agent.
	awaitPart(active *activeRun) bool
	now() time.Time
}

// ending is how a run has ended.
type ending struct {
	record *history.Run // record is nil for a replaced run.
	result run.Result   // result is that of the command, or of the condition if the command has not started.
}

// complete runs a started run to its end. It returns false if the run was left to a later agent. mu is not held.
func (active *activeRun) complete(r partRunner) (end ending, ok bool) {
	if !r.awaitPart(active) {
		return end, false
	}
	if active.part() == history.ConditionPart && active.mayStartCommand() {
		r.startPart(active, history.CommandPart)
		if !r.awaitPart(active) {
			return end, false
		}
	}
	if active.part() == history.CleanupPart { // An earlier agent has seen the end of the command.
		end.result = resultOf(active.parts.Ended)
		active.collectValues(nil)
	} else {
		end = active.endOfCommand(r.now())
		if !active.needsCleanup(end.result) {
			return end, true
		}
		active.parts.Ended = active.recordBeforeCleanup(end.record, r.now())
	}
	if active.part() != history.CleanupPart || active.process.Result().ExitCode == run.ExitUnknown {
		r.startPart(active, history.CleanupPart)
		if !r.awaitPart(active) {
			return end, false
		}
	}
	end.record = active.recordAfterCleanup()
	return end, true
}

// mayStartCommand reports whether the command follows a condition that has ended. After a crash it does not, because nothing
// proves that the earlier agent has not started it.
func (active *activeRun) mayStartCommand() bool {
	holds := active.process.Result().ExitCode == 0
	return holds && active.ctx.Err() == nil && !active.parts.followsCrash
}

// endOfCommand judges a run whose command has ended or will never start.
func (active *activeRun) endOfCommand(now time.Time) (end ending) {
	if active.process != nil { // A run without a process was cancelled before it started.
		end.result = active.process.Result()
	}
	end.record = active.outcome(end.result, now)
	active.collectValues(end.record)
	return end
}

// judgeCondition sets the outcome of a run that has ended with its condition, and was not cancelled.
func (active *activeRun) judgeCondition(record *history.Run, result run.Result) {
	switch code := result.ExitCode; {
	case code == 0 || code == run.ExitUnknown:
		record.Outcome, record.Code, record.FailReason = history.Lost, history.Unobserved, "the agent ended while the condition (if) was running"
		record.ExitCode = nil // It would look like the result of the command.
	case code > 0 && code < run.ExitNotExecutable && !result.OutOfMemory:
		record.MarkSkipped(fmt.Sprint("the condition (if) exited with code ", code))
	default:
		record.Outcome, record.FailReason = history.Failure, "the condition (if) failed: "+failureOfPart(active.job, result)
	}
}

// failureOfPart says how a condition or a cleanup has failed. job is the result of ForPart.
func failureOfPart(job *jobspec.Job, result run.Result) string {
	switch cause := causeOf(job, result); {
	case result.TimedOut && result.StartError == "":
		return "timed out after " + run.DurationText(job.ExecutionTimeout)
	case cause != "":
		return cause
	case result.ExitCode == run.ExitUnknown:
		return "its exit code is not known"
	}
	return fmt.Sprint("exited with code ", result.ExitCode)
}

// needsCleanup reports whether the job has a cleanup, and the command has started.
func (active *activeRun) needsCleanup(result run.Result) bool {
	hasStarted := active.process != nil && active.part() == history.CommandPart && result.StartError == ""
	return hasStarted && active.parts != nil && active.job.HasCleanup()
}

// recordBeforeCleanup returns history.RunParts.Ended. A replaced run needs a record too, in case its cleanup fails.
func (active *activeRun) recordBeforeCleanup(record *history.Run, now time.Time) *history.Run {
	if record == nil {
		record = active.finalRecord()
		record.Outcome, record.Code, record.FailReason, record.FinishedAt = history.Cancelled, history.Replaced, history.ReplacedText, now
	}
	return record
}

// resultForCleanup returns the value of jobspec.ResultVariable.
func resultForCleanup(r *history.Run) string {
	switch {
	case r.Code == history.Shutdown:
		return "shutdown"
	case r.Outcome == history.Failure && r.ExitCode != nil && *r.ExitCode == run.ExitTimeout:
		return "timeout"
	}
	return string(r.Outcome)
}

// maxCleanupFailure is the length limit of history.CleanupResult.Failure, in bytes.
const maxCleanupFailure = 500

// recordAfterCleanup returns the record of a run whose cleanup has ended, or nil for a replaced run. The cleanup never changes
// the outcome, so a command that has succeeded is not repeated.
func (active *activeRun) recordAfterCleanup() *history.Run {
	record, result := active.parts.Ended, active.process.Result()
	record.Cleanup = new(history.CleanupResult)
	if result.ExitCode != 0 {
		record.Cleanup.Failure = clip.Text(cleanupFailure(active.job, result), maxCleanupFailure, "…")
		record.Notes = append(record.Notes, record.Cleanup.Failure)
	} else if record.Code == history.Replaced {
		return nil
	}
	if record.Outcome != history.Lost {
		record.FinishedAt = timing.Later(record.FinishedAt, result.FinishedAt.Round(0))
	}
	active.keepOutput(record)
	return record
}

func cleanupFailure(job *jobspec.Job, result run.Result) string {
	if result.StartError != "" {
		return "the cleanup (finally) has not run: " + result.StartError
	}
	text := "the cleanup (finally) failed: " + failureOfPart(job.ForPart(history.CleanupPart), result)
	var lines history.Run
	if lines.KeepErrorLine(result); lines.ErrorLine != "" {
		text += ": " + lines.ErrorLine
	}
	return text
}

// resultOf returns as much of the result of a process as its record shows.
func resultOf(r *history.Run) run.Result {
	result := run.Result{StartedAt: r.StartedAt, FinishedAt: r.FinishedAt, ExitCode: run.ExitUnknown}
	if r.ExitCode != nil {
		result.ExitCode = *r.ExitCode
	}
	return result
}

// adaptToPart completes the spec of a run that has several parts.
func (active *activeRun) adaptToPart(spec *run.Spec) {
	spec.Log = active.parts.log
	switch part := active.part(); {
	case part == history.CleanupPart:
		spec.Env = mergeVariables(append(spec.Env, jobspec.ResultVariable+"="+resultForCleanup(active.parts.Ended)))
	case part == history.CommandPart && active.process != nil && spec.ExecutionTimeout > 0: // The condition has used some of the time.
		spec.ExecutionTimeout = max(spec.ExecutionTimeout-active.process.Result().Duration(), time.Millisecond)
	}
}

// contextOfPart returns the context that cancels the current part. Nothing cancels a cleanup.
func (active *activeRun) contextOfPart() context.Context {
	if active.part() == history.CleanupPart {
		return context.WithoutCancel(active.ctx)
	}
	return active.ctx
}
