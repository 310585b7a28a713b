// Package notifier decides which notifications to send for scheduler events and alarms. Package report
// delivers them. Start with [Sender]. [LossReporter] reports runs that were lost with another node, and
// [Tester] sends test notifications.
package notifier

import (
	"fmt"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/output"
	"github.com/yacron2/yacron2/scheduler/report"
)

// Sender sends the reports of one node. Its fields are required unless they say otherwise.
type Sender struct {
	Reporter *report.Reporter
	Backlog  *Backlog
	History  *history.DB           // nil in a preview
	Output   *output.Store         // may be nil
	Config   func() *config.Config // in effect
	Node     func() string
	Durable  bool // History survives a restart
	// NextAttempt is scheduler.Chains.NextAttempt.
	NextAttempt func(*history.Run) time.Time

	// preview, unless it is nil, gets the reports of runs in place of their receivers.
	preview func(*report.Hooks, *report.Report)
}

// Observe sends the reports that the job configures for an event.
func (r Sender) Observe(e scheduler.Event) {
	switch e.Kind {
	case scheduler.RunStarted:
		if e.Job.Poll != nil { // A monitor would take a start without an end for a failure.
			return
		}
		r.Reporter.RunStarted(e.Job.Statsd, e.Job.Name)
		if e.Job.Healthchecks != nil && !e.IsTrial {
			out := r.about(report.OnStart, e.Job)
			out.RunID = e.RunID
			r.Reporter.Report(&report.Hooks{Healthchecks: e.Job.Healthchecks}, out)
		}
	case scheduler.RunReplaced:
		r.statsd(e)
	case scheduler.RunFinished:
		r.statsd(e)
		r.finished(e)
	case scheduler.RunAbandoned:
		r.abandoned(e)
	case scheduler.FiringMissed:
		r.missed(e)
	}
}

// receipt returns a receipt that marks the stored record as reported; nil if none is pending.
func (r Sender) receipt(unreported bool, key string) *report.Receipt {
	if !unreported {
		return nil
	}
	return report.NewReceipt(func() { r.History.Reported(key) })
}

// statsd sends the end of a process to statsd. Success means the same as in the history:
// a run that was replaced did not succeed.
func (r Sender) statsd(e scheduler.Event) {
	if e.Result == nil || !e.Result.Started() || e.Run != nil && e.Run.IsAside() {
		return
	}
	success := e.Run != nil && e.Run.Outcome == history.Success
	r.Reporter.RunEnded(e.Job.Statsd, e.Job.Name, success, e.Result.FinishedAt.Sub(e.Result.StartedAt))
}

// finished reports a finished run, unless it was cancelled. Healthchecks receives only the last attempt.
func (r Sender) finished(e scheduler.Event) {
	if e.Job.OnFailure == scheduler.UnknownHooks && e.Run.Unreported {
		r.flush(pending{e.Job.Name, e.Run.ID, e.Run.FinishedAt, e.Run.Outcome == history.Success, func(job *jobspec.Job) {
			known := r.storedEvent(job, e.Run)
			known.Result = e.Result
			r.finished(known)
		}})
		return
	}
	receipt := r.receipt(e.Run.Unreported, e.Run.ID)
	defer receipt.Release()
	if e.Run.IsAside() || e.Run.IsCheck() {
		return
	}
	switch e.Run.Outcome {
	case history.Success:
		if r.isFailingAfter(e) {
			r.send(report.OnSuccess, withoutPagerDuty(e.Job.OnSuccess), e, receipt)
			return
		}
		r.sendFinal(report.OnSuccess, e.Job.OnSuccess, e, receipt)
	case history.Failure, history.Lost:
		r.send(report.OnFailure, e.Job.OnFailure, e, receipt)
		if e.RetryAt.IsZero() {
			r.sendFinal(report.OnPermanentFailure, e.Job.OnPermanentFailure, e, receipt)
		}
	}
}

func withoutPagerDuty(hooks *report.Hooks) *report.Hooks {
	if hooks == nil {
		return nil
	}
	others := *hooks
	others.PagerDuty = nil
	return &others
}

// sendFinal sends the result of the last attempt, which also goes to Healthchecks.
func (r Sender) sendFinal(hook report.Hook, hooks *report.Hooks, e scheduler.Event, receipt *report.Receipt) {
	r.send(hook, hooks, e, receipt)
	switch monitor := (&report.Hooks{Healthchecks: e.Job.Healthchecks}); {
	case e.Job.Healthchecks == nil, e.Run.Trial:
	case hook == report.OnSuccess || r.isFailingAfter(e):
		r.send(hook, monitor, e, receipt)
	default: // The monitor would take a start without an end for a failure.
		out := r.about(report.OnSuccess, e.Job)
		out.Success, out.RunID = true, e.RunID
		r.Reporter.Report(monitor, out)
	}
}

// abandoned reports a permanent failure after a pending retry was dropped.
func (r Sender) abandoned(e scheduler.Event) {
	receipt := r.receipt(e.Run.Unreported, e.Run.ID)
	defer receipt.Release()
	if last := e.Failed; last != nil {
		e.Attempt = last.Attempt
	}
	if e.Job.Poll != nil { // No attempt has been reported yet.
		r.send(report.OnFailure, e.Job.OnFailure, e, receipt)
	}
	r.sendFinal(report.OnPermanentFailure, e.Job.OnPermanentFailure, e, receipt)
}

func (r Sender) send(hook report.Hook, hooks *report.Hooks, e scheduler.Event, receipt *report.Receipt) {
	if hooks == nil {
		return
	}
	out, prefix := r.about(hook, e.Job), ""
	out.Grant = e.Run.Grant()
	if e.Failed != nil { // an abandoned retry is reported with the attempt before it
		prefix, e.Run = e.Run.FailReason+"; the last attempt: ", e.Failed
	}
	out.Success, out.Lost = e.Run.Outcome == history.Success, e.Run.Outcome == history.Lost
	out.Receipt = receipt
	if !out.Success { // the texts that the history shows
		cause, notes := e.Run.Explain()
		out.FailReason = prefix + strings.Join(append([]string{e.Run.FailReason}, e.Run.Notes...), "; ")
		out.Cause = prefix + strings.Join(append([]string{cause}, notes...), "; ")
	}
	out.ExitCode, out.RanOn = e.Run.ExitCode, e.Run.Node
	if e.Run.Inferred && e.Run.Node == "" {
		out.RanOn = "unknown"
	}
	out.Environ = e.Environ
	out.Values = e.Run.RecordedValues().All()
	if e.Result != nil {
		addOutput(out, e.Job, hooks, e.Result)
	}
	out.ErrorLine = e.Run.ErrorLine
	out.URL = r.link("job", e.Job.Name, "run", e.Run.ID)
	out.RunID, out.Trigger, out.Attempt = e.RunID, string(e.Trigger), e.Attempt
	out.Firing, out.StartedAt, out.FinishedAt = e.Firing, e.Run.StartedAt, e.Run.FinishedAt
	if r.preview != nil {
		r.preview(hooks, out)
		return
	}
	r.deliver(e.Job, e.Run.Node, hooks, out)
}

// missed reports a firing that was not run.
func (r Sender) missed(e scheduler.Event) {
	if e.Job == nil || e.Job.OnMiss == nil {
		return
	}
	out := r.about(report.OnMiss, e.Job)
	out.Receipt = r.receipt(e.Missed.Unreported, e.Missed.ReportKey())
	defer out.Receipt.Release()
	out.FailReason = e.Missed.Reason
	out.URL = r.whyLink(e.Job.Name, e.Missed.Node)
	out.Trigger = string(scheduler.TriggerSchedule)
	if n := e.Missed.Count; n > 1 {
		out.FailReason = fmt.Sprintf("%d firings from %s on: %s", n, e.Missed.First.Format(time.RFC3339), e.Missed.Reason)
	}
	out.Firing, out.FinishedAt = e.Missed.Firing, e.Missed.At
	if !e.Missed.Once {
		out.MissedOn = e.Missed.Node
	}
	r.deliver(e.Job, e.Missed.Node, e.Job.OnMiss, out)
}

// about returns a report with the fields that depend on the job only.
func (r Sender) about(hook report.Hook, j *jobspec.Job) *report.Report {
	command := j.Command.Masked()
	out := &report.Report{
		Hook: hook, Job: j.Name, Line: command.Line, Argv: command.Argv, Shell: j.Shell,
		Schedule: j.ScheduleText, Description: j.Description, Labels: j.Labels, Node: r.Node(), URL: r.link("job", j.Name),
	}
	if r.History != nil {
		out.FirstJob = r.History.Names().First(j.Name)
	}
	return out
}

// aboutApproval returns the report of a round that waits for an approval.
func (r Sender) aboutApproval(j *jobspec.Job, round time.Time) *report.Report {
	out, at := r.about(report.OnApproval, j), round.UTC().Format(time.RFC3339)
	out.Firing, out.URL = round, r.link("chain", j.Name, at)
	out.Cause = fmt.Sprintf("The round of %s is waiting for approval. To approve it: %s", at, shell.Command("chain approve", j.Name, "-at", at))
	return out
}

// Alarm reports a problem with a job, or with the cluster if job is nil, the end of the problem, or a waiting round.
func (r Sender) Alarm(job *jobspec.Job, what report.Alarm, reason string, done func()) {
	out, hooks := &report.Report{Hook: report.OnTrouble, Node: r.Node(), URL: r.link("nodes")}, r.Config().OnTrouble
	if what.Check == report.Approval {
		out, hooks = r.aboutApproval(job, what.Round), job.OnApproval
	} else if job != nil {
		out, hooks = r.about(report.OnLate, job), job.OnLate
	}
	out.Alarm = &what
	out.Success = what.Resolved
	out.FailReason = reason
	out.FinishedAt = time.Now()
	if what.Run != "" && !what.Resolved {
		r.addCausingRun(out, job, hooks, what.Run)
	}
	out.Receipt = report.NewReceipt(done)
	defer out.Receipt.Release()
	r.Reporter.Report(hooks, out)
}

// Heartbeat pings the URL of an external monitor.
func (r Sender) Heartbeat() {
	if heartbeat := r.Config().Heartbeat; heartbeat != nil { // a reload may have removed it
		hooks := &report.Hooks{Healthchecks: &report.Healthchecks{URL: heartbeat.URL}}
		r.Reporter.Report(hooks, &report.Report{Hook: report.OnHeartbeat, Node: r.Node(), Success: true})
	}
}
