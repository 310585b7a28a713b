package scheduler

import (
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
	"github.com/yacron2/yacron2/scheduler/run"
)

// finish waits for the end of an instance, records it, and tells the loop. mu is not held.
func (s *supervisor) finish(inst *instance) {
	if s.handedOver(inst) {
		return
	}
	var result run.Result
	if inst.process != nil { // else it was cancelled before it started
		<-inst.process.Done()
		result = inst.process.Result()
	}
	record := inst.outcome(result, s.now())
	inst.collectValues(record)
	inst.output.Finish(record == nil || record.Outcome == history.Success || record.Code == history.NotReady && record.IsPoll())
	environ := inst.reportedEnvironment(s.runHost())
	if s.cfg.BeforeEnd != nil {
		s.cfg.BeforeEnd(inst.job.Name)
	}

	s.mu.Lock()
	event, ending := inst.event(RunReplaced, s.now()), core.Cancelled
	event.Run, event.Result, event.Environ, event.Chained = record, &result, environ, inst.tracked.chained()
	if record == nil {
		s.outcomes.logHistoryError(inst.job, s.history.DropStarted(inst.record.ID))
		s.outcomes.replacedHere(inst.run, millis(inst.record.RepeatedAt))
	} else {
		event.Kind, ending = RunFinished, outcome.ResultOf(record.Outcome)
		if inst.noRetry.Load() || inst.pollWasReplaced(result) || isFinalAttempt(inst.job, record, event.Chained) {
			s.preventRetry(inst)
		} else {
			record.RetryAt = timeOf(s.loop.NextAttempt(inst.run, ending, millis(event.At)))
		}
		concludePoll(inst.job, record)
		record.Outlived = s.outlived(inst)
		record.Unreported = notifiesOutcome(inst.job, record)
		event.RetryAt, event.Permanent = record.RetryAt, record.Outcome == history.Failure && record.RetryAt.IsZero()
		s.outcomes.logHistoryError(inst.job, s.history.AddRun(*record))
		if inst.job.IsSource {
			s.plan.keep(inst.tracked)
		}
	}
	if inst.process != nil && inst.tracked.job != nil {
		s.logs.keep(inst.tracked, inst.record.ID, inst.process.Log())
	}
	s.ended(inst, ending, event.At)
	s.remove(inst)
	s.events.add(event)
	s.mu.Unlock()
	inst.logEnd(s.log, record)
}

// ended tells the journal and the loop how a run has ended.
func (s *supervisor) ended(inst *instance, result core.Result, at time.Time) {
	if inst.run.Chain != "" {
		s.rewrite(inst, result, millis(at))
		s.loop.Ended(inst.run, result, millis(at))
	}
}

// outcome builds the history record of a finished instance. It returns nil for a replaced run, which gets no
// record. mu is not held.
func (inst *instance) outcome(result run.Result, now time.Time) *history.Run {
	cancelled := inst.cancelled()
	if cancelled.Code == history.Replaced {
		if !result.TimedOut && !inst.pollWasReplaced(result) {
			return nil
		}
		cancelled = history.Cancellation{} // A run that had already timed out is still recorded.
	}
	reason := failReason(inst.job.FailsWhen, inst.job.WithoutKeptOutput(result))
	record := new(inst.record)
	record.Token, record.Uses, record.Process, record.Local = 0, nil, nil, false
	record.OutputFile = ""
	if inst.process == nil {
		record.FinishedAt = now
	} else {
		if code := result.ExitCode; code != run.ExitUnknown {
			record.ExitCode = &code
		}
		// The duration comes from the monotonic clock, so that it stays right if the wall
		// clock is set meanwhile.
		record.StartedAt = result.StartedAt.Round(0)
		record.FinishedAt = record.StartedAt.Add(result.Duration())
		record.Notes = slices.Concat(result.Notes, record.Notes) // an adopted run already has notes from its start
		record.UserCPU, record.SystemCPU, record.MaxRSS = result.UserCPU, result.SystemCPU, result.MaxRSS
		record.Output, record.Lines = history.LastLines(inst.process.Log()), new(inst.process.Log().Lines())
		if cause := causeOf(inst.job, result); cause != "" && cause != reason {
			record.Notes = append([]string{cause}, record.Notes...)
		}
	}
	record.Notes = append(record.Notes, inst.parameterNotes()...)
	record.Code = cancelled.Code
	record.SeenToEnd = record.Holder != 0 && inst.sawEnd(result)
	switch {
	case cancelled.Code == history.OutOfContact:
		record.Outcome, record.FailReason = history.Lost, cancelled.Text
	case cancelled.Code == history.Shutdown && inst.failsAtShutdown():
		record.Outcome, record.FailReason = history.Failure, history.InterruptedText
	case cancelled.Code != "":
		record.Outcome, record.FailReason = history.Cancelled, cancelled.Text
	case inst.pollWasReplaced(result):
		record.Outcome, record.Code, record.FailReason = history.Failure, history.NotReady, outcome.PollReplacedText
	case isNotReady(inst.job, result):
		record.Outcome, record.Code = history.Failure, history.NotReady
		record.FailReason = notReadyText(record.Attempt, result.ExitCode)
	case reason != "" && result.OutOfMemory:
		record.Outcome, record.FailReason = history.Failure, reason+history.OutOfMemorySuffix
		record.OutOfMemory = true
	case reason != "":
		record.Outcome, record.FailReason = history.Failure, reason
	case result.ExitCode == run.ExitUnknown:
		// The run may have succeeded, so it is retried only in a chain.
		record.Outcome, record.FailReason = history.Lost, history.ExitUnknownText
		record.Code = history.ExitUnknown
	default:
		record.Outcome, record.Holder = history.Success, 0
	}
	if record.Outcome == history.Failure {
		record.KeepFirstErrors(result)
		record.KeepErrorLine(result)
	}
	return record
}

// sawEnd reports whether this agent has seen that the run is over; see history.Run.SeenToEnd. mu is not held.
func (inst *instance) sawEnd(result run.Result) bool {
	wasEndedByAgent := inst.ctx.Err() != nil || result.TimedOut
	if inst.process == nil || !wasEndedByAgent {
		return true
	}
	return result.AllEnded && !inst.inheritedCancel
}

// notStartedNote precedes the reason why a command was not started.
const notStartedNote = "not started: "

// causeOf explains a failed start, timeout, OOM kill or signal; "" for a normal exit. history.Run.Cause
// recognises these texts.
func causeOf(job *jobspec.Job, result run.Result) string {
	switch {
	case result.StartError != "":
		return notStartedNote + result.StartError
	case result.TimedOut:
		return history.TimeoutNote + job.ExecutionTimeout.String()
	case result.BelowMemoryLimit:
		return "out of memory: the kernel killed a process (the machine, container or service ran out of memory)"
	case result.OutOfMemory:
		return fmt.Sprintf("out of memory: the kernel killed a process (memoryLimit is %d MiB)", job.MemoryLimit>>20)
	case result.ExitCode < 0 && result.ExitCode != run.ExitUnknown:
		return fmt.Sprintf("ended by signal %d (%s)", -result.ExitCode, run.SignalName(-result.ExitCode))
	}
	return ""
}

// hasExceptedCode reports whether the command itself has exited with one of ExceptCodes. Exit codes caused by a failed
// start or an out-of-memory kill do not count.
func hasExceptedCode(f jobspec.FailsWhen, result run.Result) bool {
	return result.StartError == "" && !result.OutOfMemory && slices.Contains(f.ExceptCodes, result.ExitCode)
}

// failReason says why a run counts as failed, "" if it does not. The first reason that
// holds wins.
func failReason(fails jobspec.FailsWhen, result run.Result) string {
	switch {
	case fails.Always:
		return "failsWhen=always"
	case hasExceptedCode(fails, result):
		return ""
	case fails.NonzeroReturn && result.ExitCode != 0 && result.ExitCode != run.ExitUnknown:
		return fmt.Sprintf("failsWhen=nonzeroReturn and retcode=%d", result.ExitCode)
	case fails.NonzeroReturn && result.OutOfMemory: // A pipeline or a script can hide the killed process's exit code.
		return "failsWhen=nonzeroReturn and a process was killed"
	case result.Refused: // failsWhen is about the command, which the agent has not even tried to start.
		return notStartedNote + result.StartError
	case fails.ProducesStdout && result.Stdout.Captured && !result.Stdout.Empty():
		return "failsWhen=producesStdout and stdout is not empty"
	case fails.ProducesStderr && result.Stderr.Captured && !result.Stderr.Empty():
		return "failsWhen=producesStderr and stderr is not empty"
	}
	return ""
}

// logEnd logs an ended instance, without any of its output. mu is not held.
func (inst *instance) logEnd(log hclog.Logger, record *history.Run) {
	if record == nil {
		log.Info("job replaced", "job", inst.job.Name, "run", inst.record.ID)
		return
	}
	args := []any{"job", record.Job, "run", record.ID, "outcome", record.Outcome}
	if record.ExitCode != nil {
		args = append(args, "exit_code", *record.ExitCode, "duration", record.FinishedAt.Sub(record.StartedAt))
	}
	if record.Outcome == history.Success {
		log.Info("job succeeded", args...)
		return
	}
	if record.IsPoll() {
		log.Info("job is polled again", append(args, "at", record.RetryAt.UTC().Format(time.RFC3339))...)
		return
	}
	cause, notes := record.Explain()
	args = append(args, "reason", cause)
	if len(notes) > 0 {
		args = append(args, "notes", notes)
	}
	log.Warn("job "+map[history.Outcome]string{history.Failure: "failed", history.Cancelled: "cancelled", history.Lost: "ended"}[record.Outcome], args...)
}

// notifiesOutcome reports whether the job has a notification configured for the outcome of r.
func notifiesOutcome(j *jobspec.Job, r *history.Run) bool {
	if r.IsPoll() || r.IsCheck() {
		return false
	}
	switch r.Outcome {
	case history.Success:
		return j.OnSuccess != nil || j.Healthchecks != nil
	case history.Failure, history.Lost:
		return j.OnFailure != nil || (j.OnPermanentFailure != nil || j.Healthchecks != nil) && r.RetryAt.IsZero()
	}
	return false
}
