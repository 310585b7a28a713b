package notifier

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// jobHooks are the hooks of a job, in the order in which they are tested.
var jobHooks = []report.Hook{
	report.OnFailure, report.OnPermanentFailure, report.OnMiss, report.OnLate, report.OnApproval, report.OnSuccess, report.OnStart,
}

// receiversOf returns the receivers of one of jobHooks, or nil.
func receiversOf(job *jobspec.Job, hook report.Hook) *report.Hooks {
	if hook == report.OnStart && job.Healthchecks != nil {
		return &report.Hooks{Healthchecks: job.Healthchecks}
	}
	return map[report.Hook]*report.Hooks{
		report.OnFailure: job.OnFailure, report.OnPermanentFailure: job.OnPermanentFailure, report.OnMiss: job.OnMiss,
		report.OnLate: job.OnLate, report.OnApproval: job.OnApproval, report.OnSuccess: job.OnSuccess,
	}[hook]
}

// Sample sends a report that is marked as a test from this node to the receivers of a job's hook, or to the receivers
// of onProblem and all its routes if job is nil. For a job, the hook onProblem stands for the job's route. It returns
// what the receivers answered.
func (r Sender) Sample(ctx context.Context, job *jobspec.Job, hook report.Hook) []api.ReportAnswer {
	id := fmt.Sprintf("test-%08x", rand.Uint32()) //nolint:gosec // not a secret
	if job != nil && hook == report.OnProblem {
		cfg := r.Config()
		route, isSent := cfg.Alerts.Effective("onProblem").RouteOf(job)
		if !isSent || !cfg.OnProblem.IsConfigured() {
			return nil
		}
		return r.try(ctx, cfg.OnProblem.Receivers(route), r.sampleProblem(route, id))
	}
	if job != nil {
		return r.try(ctx, receiversOf(job, hook), r.sampleOfJob(job, hook, id))
	}
	section := r.Config().OnProblem
	if section == nil {
		return nil
	}
	routes := append([]config.Route{{Hooks: section.Hooks}}, section.Routes...)
	answers := make([][]api.ReportAnswer, len(routes))
	lists.Parallel(routes, func(i int, route config.Route) {
		answers[i] = r.try(ctx, route.Hooks, r.sampleProblem(route.Name, id))
	})
	return slices.Concat(answers...)
}

// try sends a sample once to each receiver.
func (r Sender) try(ctx context.Context, hooks *report.Hooks, sample *report.Report) (answers []api.ReportAnswer) {
	for _, a := range r.Reporter.Try(ctx, hooks, sample) {
		answer := api.ReportAnswer{Hook: string(sample.Hook), Reporter: a.Reporter, Delivered: a.Delivered, Answer: a.Text}
		if sample.Problem != nil {
			answer.Route = sample.Problem.Route
		}
		if r.Config().Cluster != nil {
			answer.Node = r.Node()
		}
		answers = append(answers, answer)
	}
	return answers
}

func (r Sender) sampleOfJob(job *jobspec.Job, hook report.Hook, id string) *report.Report {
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

func (r Sender) sampleProblem(route, id string) *report.Report {
	const code = "test"
	title := "Problems are reported here"
	if route != "" {
		title = "Problems of the route " + route + " are reported here"
	}
	return &report.Report{
		Hook: report.OnProblem, Sample: true, Node: r.Node(), RanOn: r.Node(), URL: r.link("nodes"), FinishedAt: time.Now(),
		FailReason: "this is a test report",
		Alarm:      &report.Alarm{Check: code, Problem: id},
		Problem:    &report.Problem{Title: title, Route: route, Kind: api.KindTrouble, Code: code},
	}
}
