package notifier

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/report"
)

// jobHooks are the hooks of a job, in the order in which they are tested.
var jobHooks = []report.Hook{
	report.OnFailure, report.OnPermanentFailure, report.OnMiss, report.OnLate, report.OnApproval, report.OnSuccess, report.OnStart,
}

// receiversOf returns the receivers of one of jobHooks, or nil.
func receiversOf(job *scheduler.Job, hook report.Hook) *report.Hooks {
	if hook == report.OnStart && job.Healthchecks != nil {
		return &report.Hooks{Healthchecks: job.Healthchecks}
	}
	return map[report.Hook]*report.Hooks{
		report.OnFailure: job.OnFailure, report.OnPermanentFailure: job.OnPermanentFailure, report.OnMiss: job.OnMiss,
		report.OnLate: job.OnLate, report.OnApproval: job.OnApproval, report.OnSuccess: job.OnSuccess,
	}[hook]
}

// Sample sends a report that is marked as a test from this node to the receivers of a job's hook, or to those of
// onProblem if job is nil. It returns what they answered.
func (r Sender) Sample(ctx context.Context, job *scheduler.Job, hook report.Hook) (answers []api.ReportAnswer) {
	id := fmt.Sprintf("test-%08x", rand.Uint32()) //nolint:gosec // not a secret
	cfg := r.Config()
	var results []report.Answer
	if job != nil {
		results = r.Reporter.Try(ctx, receiversOf(job, hook), r.sampleOfJob(job, hook, id))
	} else if cfg.OnProblem != nil {
		results = r.Reporter.Try(ctx, cfg.OnProblem.Hooks, r.sampleProblem(id))
	}
	for _, a := range results {
		answer := api.ReportAnswer{Hook: string(hook), Reporter: a.Reporter, Delivered: a.Delivered, Answer: a.Text}
		if cfg.Cluster != nil {
			answer.Node = r.Node()
		}
		answers = append(answers, answer)
	}
	return answers
}

func (r Sender) sampleOfJob(job *scheduler.Job, hook report.Hook, id string) *report.Report {
	now := time.Now()
	out := r.about(hook, job)
	out.Sample = true
	out.Trigger = string(scheduler.TriggerManual)
	out.Firing = now
	out.FinishedAt = now
	out.Success = hook == report.OnSuccess
	if !out.Success {
		out.FailReason = "this is a test report: the job did not run"
	}
	switch hook {
	case report.OnMiss, report.OnApproval:
	case report.OnLate:
		out.Alarm = &report.Alarm{Check: "lateAfter", Problem: id, Limit: job.SLA.LateAfter}
	default:
		out.RunID = id
		out.Attempt = 1
		out.StartedAt = now
		out.Stdout = report.Output{Captured: true, Text: "example job output\n"}
	}
	return out
}

func (r Sender) sampleProblem(id string) *report.Report {
	const code = "test"
	return &report.Report{
		Hook: report.OnProblem, Sample: true, Node: r.Node(), RanOn: r.Node(), URL: r.link("nodes"), FinishedAt: time.Now(),
		FailReason: "this is a test report",
		Alarm:      &report.Alarm{Check: code, Problem: id},
		Problem:    &report.Problem{Title: "Problems are reported here", Kind: api.KindTrouble, Code: code},
	}
}
