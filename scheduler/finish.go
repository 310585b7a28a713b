package scheduler

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// finish waits for the end of an instance, records it, arms its next retry and wakes the waiters. mu is not held.
func (d *Dispatcher) finish(inst *instance) {
	defer d.runs.Done()
	if d.handedOver(inst) {
		return
	}
	var result run.Result
	if inst.process != nil { // else it was cancelled before it started
		<-inst.process.Done()
		result = inst.process.Result()
	}
	record := d.outcome(inst, result)
	if record != nil && record.Outcome == history.Failure {
		d.mu.Lock()
		record.RetryAt = d.planRetry(inst.retry, inst.job)
		d.mu.Unlock()
	}
	switch {
	case record != nil:
		record.Unreported = inst.job.notifies(record)
		// Written while the job still counts as running, so that the record exists once
		// the job is seen to have ended.
		d.logHistoryError(inst.job, d.cfg.History.AddRun(*record))
	default:
		d.logHistoryError(inst.job, d.cfg.History.DropStarted(inst.id))
	}

	var environ []string
	if inst.job.reported() && len(inst.job.Environment) > 0 {
		environ = d.environmentOf(inst)
	}

	d.mu.Lock()
	e := inst.entry
	if i := slices.Index(e.instances, inst); i >= 0 {
		e.instances = slices.Delete(e.instances, i, i+1)
	}
	d.live.add(e.name, -1)
	inst.ticket.Release()
	event := inst.event(RunReplaced, d.now())
	event.Run, event.Result, event.Environ = record, &result, environ
	switch {
	case record == nil:
		if inst.process == nil && !inst.adHoc {
			d.record(inst.firing, skip(CodeReplaced, "replaced by a newer run before it started"))
		}
	case record.Outcome == history.Failure:
		event.Kind = RunFinished
		if event.RetryAt = record.RetryAt; !event.RetryAt.IsZero() {
			d.armPlanned(inst.retry, record)
		}
		event.Permanent = event.RetryAt.IsZero()
	default:
		event.Kind = RunFinished
		if inst.retry != nil && inst.retry == e.retry {
			d.cancelRetry(e)
		}
		d.dropEndedRetry(e)
		if d.expectRetry(e, record) { // it was lost
			event.RetryAt = d.nextAttempt(e, record)
		}
	}
	if event.Chained = inst.inRound(); event.Chained && record != nil {
		d.evaluator().follow(record)
	}
	if inst.process != nil {
		d.logs.keep(e, inst.id, inst.process.Log())
	}
	d.touch(e) // the next one may start
	if len(e.instances) == 0 {
		if r := e.retry; r != nil && r.phase == retryWaiting {
			d.arm(r, 0)
		}
		if e.job == nil && d.entries[e.name] == e {
			delete(d.entries, e.name)
		}
	}
	d.emit(event)
	close(inst.done)
	d.release()
	d.mu.Unlock()
	d.logFinished(inst, record)
}

// outcome evaluates how an instance ended; nil if that leaves no record. mu is not held.
func (d *Dispatcher) outcome(inst *instance, result run.Result) *history.Run {
	cancelled := context.Cause(inst.ctx)
	if errors.Is(cancelled, errReplaced) {
		return nil
	}
	record := new(inst.record(d.node()))
	if inst.process == nil {
		record.FinishedAt = d.now()
	} else {
		if code := result.ExitCode; code != run.ExitUnknown {
			record.ExitCode = &code
		}
		// The duration comes from the monotonic clock, so that it stays right if the wall
		// clock is set meanwhile.
		record.StartedAt = result.StartedAt.Round(0)
		record.FinishedAt = record.StartedAt.Add(result.Duration())
		record.Notes = result.Notes
		record.UserCPU, record.SystemCPU, record.MaxRSS = result.UserCPU, result.SystemCPU, result.MaxRSS
		record.Output = history.LastLines(inst.process.Log())
		if cause := causeOf(inst.job, result); cause != "" {
			record.Notes = append([]string{cause}, record.Notes...)
		}
	}
	for _, v := range inst.parameters {
		record.Notes = append(record.Notes, "started with "+v.Key+"="+v.Value)
	}
	switch reason := failReason(inst.job.FailsWhen, result); {
	case cancelled != nil:
		record.Outcome, record.FailReason = history.Cancelled, cancelled.Error()
	case reason != "" && result.OutOfMemory:
		record.Outcome, record.FailReason = history.Failure, reason+" (out of memory)"
	case reason != "":
		record.Outcome, record.FailReason = history.Failure, reason
	case result.ExitCode == run.ExitUnknown:
		// Only chains repeat it, because it may have succeeded.
		record.Outcome, record.FailReason = history.Lost, "the exit code is not known, because the process outlived the agent that started it"
	default:
		record.Outcome = history.Success
	}
	return record
}

// causeOf explains a failed start, timeout, OOM kill or signal; "" for a normal exit.
func causeOf(job *Job, result run.Result) string {
	switch {
	case result.StartError != "":
		return "not started: " + result.StartError
	case result.TimedOut:
		return "ended by its executionTimeout of " + job.ExecutionTimeout.String()
	case result.OutOfMemory:
		return fmt.Sprintf("out of memory: the kernel killed a process (memoryLimit is %d MiB)", job.MemoryLimit>>20)
	case result.ExitCode < 0 && result.ExitCode != run.ExitUnknown:
		return fmt.Sprintf("ended by signal %d (%s)", -result.ExitCode, run.SignalName(-result.ExitCode))
	}
	return ""
}

// failReason says why a run counts as failed, "" if it does not. The first reason that
// holds wins.
func failReason(fails FailsWhen, result run.Result) string {
	switch {
	case fails.Always:
		return "failsWhen=always"
	case fails.NonzeroReturn && result.ExitCode != 0 && result.ExitCode != run.ExitUnknown:
		return fmt.Sprintf("failsWhen=nonzeroReturn and retcode=%d", result.ExitCode)
	case fails.ProducesStdout && result.Stdout.Captured && !result.Stdout.Empty():
		return "failsWhen=producesStdout and stdout is not empty"
	case fails.ProducesStderr && result.Stderr.Captured && !result.Stderr.Empty():
		return "failsWhen=producesStderr and stderr is not empty"
	}
	return ""
}

// logFinished logs an ended instance, without any of its output. mu is not held.
func (d *Dispatcher) logFinished(inst *instance, record *history.Run) {
	if record == nil {
		d.log.Info("job replaced", "job", inst.job.Name, "run", inst.id)
		return
	}
	args := []any{"job", record.Job, "run", record.ID, "outcome", record.Outcome}
	if record.ExitCode != nil {
		args = append(args, "exit_code", *record.ExitCode, "duration", record.FinishedAt.Sub(record.StartedAt))
	}
	if record.Outcome == history.Success {
		d.log.Info("job succeeded", args...)
		return
	}
	args = append(args, "reason", record.FailReason)
	if len(record.Notes) > 0 {
		args = append(args, "notes", record.Notes)
	}
	d.log.Warn("job "+map[history.Outcome]string{history.Failure: "failed", history.Cancelled: "cancelled", history.Lost: "ended"}[record.Outcome], args...)
}
