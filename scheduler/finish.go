package scheduler

import (
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/valuefile"
)

// finish waits for the end of a run, records it, and tells the loop. mu is not held.
func (s *supervisor) finish(active *activeRun) {
	end, ok := active.complete(s)
	if !ok {
		return
	}
	record, result := end.record, end.result
	if record != nil && record.Outcome == history.Success {
		s.awaitBurst(active)
	}
	active.releaseFiles()
	active.output.Finish(record == nil || isRoutine(record))
	environ := active.reportedEnvironment(s.runHost())
	if s.cfg.BeforeEnd != nil {
		s.cfg.BeforeEnd(active.job.Name)
	}

	s.mu.Lock()
	event, ending := active.event(RunReplaced, s.now()), core.Cancelled
	event.Run, event.Result, event.Environ, event.Chained = record, &result, environ, active.tracked.chained()
	switch {
	case record == nil:
		s.outcomes.logHistoryError(active.job, s.history.DropStarted(active.record.ID))
		s.outcomes.replacedHere(active.run, millis(active.record.RepeatedAt))
	case record.Outcome == history.Skipped: // The owner records what this means for the firing.
		event.Kind, ending = RunFinished, core.Skipped
		s.outcomes.logHistoryError(active.job, s.history.AddRun(*record))
	default:
		event.Kind, ending = RunFinished, outcome.ResultOf(record.Outcome)
		if active.noRetry.Load() || active.pollWasReplaced(result) || isFinalAttempt(active.job, record, event.Chained) {
			s.preventRetry(active)
		} else {
			record.RetryAt = timeOf(s.loop.NextAttempt(active.run, ending, millis(event.At)))
		}
		concludePoll(active.job, record)
		record.Outlived = s.outlived(active)
		record.Unreported = notifiesOutcome(active.job, record)
		event.RetryAt, event.Permanent = record.RetryAt, record.Outcome == history.Failure && record.RetryAt.IsZero()
		s.outcomes.logHistoryError(active.job, s.history.AddRun(*record))
		if active.job.IsSource {
			s.plan.keep(active.tracked)
		}
	}
	s.forgetParts(active)
	if active.process != nil && active.tracked.job != nil {
		s.logs.keep(active.tracked, active.record.ID, active.process.Log())
	}
	s.ended(active, ending, event.At)
	s.remove(active)
	s.events.add(event)
	s.mu.Unlock()
	active.logEnd(s.log, record)
	s.releaseContainer(active)
}

// isRoutine reports whether nobody is likely to need the output of a run.
func isRoutine(r *history.Run) bool {
	hasNoFailure := r.Outcome == history.Success || r.Outcome == history.Skipped || r.Code == history.NotReady && r.IsPoll()
	return hasNoFailure && r.CleanupFailure() == ""
}

// ended tells the journal and the loop how a run has ended. The result is core.Skipped if its condition has skipped it.
func (s *supervisor) ended(active *activeRun, result core.Result, at time.Time) {
	if active.run.Chain == "" {
		return
	}
	s.rewrite(active, result, millis(at))
	if result == core.Skipped {
		s.loop.ConditionUnmet(active.run, millis(at))
	} else {
		s.loop.Ended(active.run, result, millis(at))
	}
}

// finalRecord returns a copy of the run's record without the fields that only a run in progress has.
func (active *activeRun) finalRecord() *history.Run {
	record := new(active.record)
	record.Token, record.Uses, record.Process, record.Local = 0, nil, nil, false
	record.OutputFile, record.InCondition = "", false
	return record
}

// keepOutput adds the end of the run's output to a record.
func (active *activeRun) keepOutput(record *history.Run) {
	record.Output, record.Lines = history.LastLines(active.process.Log()), new(active.process.Log().Lines())
}

// outcome builds the history record of a finished run. It returns nil for a replaced run, which gets no
// record. mu is not held.
func (active *activeRun) outcome(result run.Result, now time.Time) *history.Run {
	cancelled := active.cancelled()
	if cancelled.Code == history.Replaced {
		if !result.TimedOut && !active.pollWasReplaced(result) {
			return nil
		}
		cancelled = history.Cancellation{} // A run that had already timed out is still recorded.
	}
	rule, reason := failReason(active.job.FailureRules(), active.job.WithoutKeptOutput(result))
	record := active.finalRecord()
	endsWithCondition := active.part() == history.ConditionPart && result.StartError == ""
	if active.process == nil {
		record.FinishedAt = now
	} else {
		if code := result.ExitCode; code != run.ExitUnknown {
			record.ExitCode = &code
		}
		// The duration comes from the monotonic clock, so that it stays right if the wall
		// clock is set meanwhile.
		record.StartedAt = result.StartedAt.Round(0)
		record.FinishedAt = record.StartedAt.Add(result.Duration())
		if active.parts != nil { // A condition may have preceded the process.
			record.StartedAt = timing.Earlier(record.StartedAt, active.record.StartedAt.Round(0))
		}
		// An adopted run already has notes from its start.
		record.Notes = slices.Concat(result.Notes, record.Notes)
		record.UserCPU, record.SystemCPU, record.MaxRSS = result.UserCPU, result.SystemCPU, result.MaxRSS
		active.keepOutput(record)
		if cause := causeOf(active.job, result); cause != "" && cause != reason && !endsWithCondition {
			record.Notes = append([]string{cause}, record.Notes...)
		}
	}
	record.Notes = append(record.Notes, active.parameterNotes()...)
	record.Code = cancelled.Code
	record.SeenToEnd = record.Holder != 0 && active.sawEnd(result)
	switch {
	case cancelled.Code == history.OutOfContact:
		record.Outcome, record.FailReason = history.Lost, cancelled.Text
	case cancelled.Code == history.Shutdown && active.failsAtShutdown():
		record.Outcome, record.FailReason = history.Failure, history.InterruptedText
	case cancelled.Code != "":
		record.Outcome, record.FailReason = history.Cancelled, cancelled.Text
	case endsWithCondition:
		active.judgeCondition(record, result)
	case active.pollWasReplaced(result):
		record.Outcome, record.Code, record.FailReason = history.Failure, history.NotReady, outcome.PollReplacedText
	case isNotReady(active.job, result):
		record.Outcome, record.Code = history.Failure, history.NotReady
		record.FailReason = notReadyText(record.Attempt, result.ExitCode)
	case reason != "" && result.OutOfMemory:
		record.Outcome, record.FailReason = history.Failure, reason+" (out of memory)"
		record.Failure, record.OutOfMemory = ruleFailure(active.job, rule, result), true
	case reason != "":
		record.Outcome, record.FailReason, record.Failure = history.Failure, reason, ruleFailure(active.job, rule, result)
		active.locateFailure(&record.Failure, result.ExitCode)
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
func (active *activeRun) sawEnd(result run.Result) bool {
	wasEndedByAgent := active.ctx.Err() != nil || result.TimedOut
	if active.process == nil || !wasEndedByAgent {
		return true
	}
	return result.AllEnded && !active.inheritedCancel
}

// notStartedNote precedes the reason why a command was not started.
const notStartedNote = "not started: "

// causeOf explains a failed start, timeout, OOM kill or signal; "" for a normal exit.
func causeOf(job *jobspec.Job, result run.Result) string {
	switch {
	case result.StartError != "":
		return notStartedNote + result.StartError
	case result.TimedOut:
		return "ended by its executionTimeout of " + job.ExecutionTimeout.String()
	case result.Cause != "":
		return result.Cause
	case result.BelowMemoryLimit:
		return "out of memory: the kernel killed a process (the machine, container or service ran out of memory)"
	case result.OutOfMemory:
		return fmt.Sprintf("out of memory: the kernel killed a process (memoryLimit is %d MiB)", job.MemoryLimit>>20)
	case result.ExitCode < 0 && result.ExitCode != run.ExitUnknown:
		return fmt.Sprintf("ended by signal %d (%s)", -result.ExitCode, run.SignalName(-result.ExitCode))
	}
	return ""
}

// ruleFailure returns history.Run.Failure for a run whose first note is the result of causeOf. rule
// may be "".
func ruleFailure(job *jobspec.Job, rule history.FailRule, result run.Result) (f history.RuleFailure) {
	if rule == "" {
		return f
	}
	f = history.RuleFailure{Rule: rule, NoteHasCause: causeOf(job, result) != ""}
	if result.TimedOut && result.StartError == "" {
		f.Timeout = job.ExecutionTimeout
	}
	return f
}

// locateFailure records whether and where the option -e has stopped the command. It reads a file, so mu is not held.
func (active *activeRun) locateFailure(f *history.RuleFailure, exitCode int) {
	options := &active.job.Command.Options
	failedByItsCode := f.Rule == history.FailsNonzeroReturn && !f.NoteHasCause
	if !failedByItsCode || !options.CanStop {
		return
	}
	f.Line = valuefile.FailedLine(active.valueFile())
	f.Stopped = f.Line > 0 || options.HasStopped(exitCode)
}

// hasExceptedCode reports whether the command itself has exited with one of ExceptCodes. Exit codes caused by a failed
// start or an out-of-memory kill do not count.
func hasExceptedCode(f jobspec.FailsWhen, result run.Result) bool {
	return result.StartError == "" && !result.OutOfMemory && slices.Contains(f.ExceptCodes, result.ExitCode)
}

// failReason says why a run counts as failed, and by which rule. The reason is "" if the run does not count as failed. The first
// reason that holds takes precedence.
func failReason(fails jobspec.FailsWhen, result run.Result) (_ history.FailRule, reason string) {
	switch {
	case fails.Always:
		return history.FailsAlways, "failsWhen=always"
	case hasExceptedCode(fails, result):
		return "", ""
	case fails.NonzeroReturn && result.ExitCode != 0 && result.ExitCode != run.ExitUnknown:
		return history.FailsNonzeroReturn, fmt.Sprintf("failsWhen=nonzeroReturn and retcode=%d", result.ExitCode)
	case fails.NonzeroReturn && result.OutOfMemory: // A pipeline or a script can hide the killed process's exit code.
		return history.FailsNonzeroReturn, "failsWhen=nonzeroReturn and a process was killed"
	case result.StartError != "": // failsWhen judges only a command that has run to its end.
		return "", notStartedNote + result.StartError
	case result.TimedOut:
		return history.FailsOnTimeout, "timed out"
	case fails.ProducesStdout && result.Stdout.Captured && !result.Stdout.Empty():
		return history.FailsOnStdout, "failsWhen=producesStdout and stdout is not empty"
	case fails.ProducesStderr && result.Stderr.Captured && !result.Stderr.Empty():
		return history.FailsOnStderr, "failsWhen=producesStderr and stderr is not empty"
	}
	return "", ""
}

// logEnd logs an ended run, without any of its output. mu is not held.
func (active *activeRun) logEnd(log hclog.Logger, record *history.Run) {
	if record == nil {
		log.Info("job replaced", "job", active.job.Name, "run", active.record.ID)
		return
	}
	args := []any{"job", record.Job, "run", record.ID, "outcome", record.Outcome}
	if record.ExitCode != nil {
		args = append(args, "exit_code", *record.ExitCode, "duration", record.FinishedAt.Sub(record.StartedAt))
	}
	if record.CleanupFailure() != "" {
		log.Warn("cleanup failed", "job", record.Job, "run", record.ID)
	}
	if record.Outcome == history.Skipped {
		log.Info("job skipped by its condition", args...)
		return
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
