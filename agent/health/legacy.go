package health

import (
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// VerdictOfEntry derives a verdict from the entry of a job alone. An agent before 0.4 sends nothing else.
func VerdictOfEntry(job *api.Job, chained bool) Verdict {
	results := &Results{SwitchedOff: !job.Enabled}
	if job.LastRun != nil {
		results.Latest = []api.Run{*job.LastRun}
	}
	for _, node := range job.FailingOn {
		if job.LastRun == nil || job.LastRun.Node != node {
			results.Latest = append(results.Latest, api.Run{Node: node, Outcome: api.OutcomeFailure, Cause: job.LastError})
		}
	}
	if job.Missed != nil {
		results.Misses = []Miss{{Missed: *job.Missed}}
		results.SwitchedOff = results.SwitchedOff && job.Missed.Code != scheduler.CodeDisabled
	}
	policy := &Policy{Chained: chained, PerHost: len(job.FailingOn) > 0}
	return explain(subject{Job: job, Policy: policy, Placement: &Placement{Pause: job.Paused}, Results: results})
}
