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

// sampleLimit bounds how long the receivers of a job may take to answer its samples.
const sampleLimit = 50 * time.Second

// Sample sends a report that is marked as a test to every receiver of a job, and returns what they
// answered.
func (r Sender) Sample(ctx context.Context, job *scheduler.Job) []api.ReportAnswer {
	ctx, cancel := context.WithTimeout(ctx, sampleLimit)
	defer cancel()
	id, now := fmt.Sprintf("test-%08x", rand.Uint32()), time.Now() //nolint:gosec // not a secret
	answers := []api.ReportAnswer{}
	for _, h := range []struct {
		hook  report.Hook
		hooks *report.Hooks
	}{
		{report.OnFailure, job.OnFailure}, {report.OnPermanentFailure, job.OnPermanentFailure},
		{report.OnMiss, job.OnMiss}, {report.OnLate, job.OnLate}, {report.OnApproval, job.OnApproval}, {report.OnSuccess, job.OnSuccess},
		{report.OnStart, &report.Hooks{Healthchecks: job.Healthchecks}},
	} {
		out := r.about(h.hook, job)
		out.Sample, out.Trigger, out.Firing, out.FinishedAt = true, string(scheduler.TriggerManual), now, now
		const text = "this is a test report: the job did not run"
		out.Success = h.hook == report.OnSuccess
		if !out.Success {
			out.FailReason = text
		}
		switch h.hook {
		case report.OnMiss, report.OnApproval:
		case report.OnLate:
			out.Alarm = &report.Alarm{Check: "lateAfter", Problem: id, Limit: job.SLA.LateAfter}
		default:
			out.RunID, out.Attempt, out.StartedAt = id, 1, now
			out.Stdout = report.Output{Captured: true, Text: "example job output\n"}
		}
		for _, a := range r.Reporter.Try(ctx, h.hooks, out) {
			answers = append(answers, api.ReportAnswer{Hook: string(h.hook), Reporter: a.Reporter, Delivered: a.Delivered, Answer: a.Text})
		}
	}
	return answers
}
