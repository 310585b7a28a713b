package query

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/view"
)

// In the API, every attempt after the first has the trigger "retry". Text for people calls the attempts of a job with
// "poll" polls instead.

const (
	triggerRetry = "retry"
	triggerPoll  = "poll"
)

// pollTrigger renames the trigger "retry" if the attempt is a poll.
func pollTrigger(trigger string, isPoll bool) string {
	if isPoll && trigger == triggerRetry {
		return triggerPoll
	}
	return trigger
}

// pollNamer renames the triggers of polls. The record of a firing's last poll looks like that of a retry, so pollNamer
// asks the agent for the definition, once per job.
type pollNamer struct {
	client *api.Client
	jobs   map[string][]api.Job // by name; several hosts can have a job with the same name
}

func newPollNamer(c *base.Command) pollNamer {
	return pollNamer{client: c.Client.AllNodes(), jobs: make(map[string][]api.Job)}
}

// trigger returns the trigger to show for an attempt of a job on a node.
func (n pollNamer) trigger(ctx context.Context, job, node, trigger string) string {
	if trigger != triggerRetry {
		return trigger
	}
	jobs, isKnown := n.jobs[job]
	if !isKnown {
		jobs, _ = n.client.QueryJobs(ctx, api.JobQuery{Name: job}) // only for the wording
		n.jobs[job] = jobs
	}
	return pollTrigger(trigger, slices.ContainsFunc(jobs, func(j api.Job) bool { return j.Polls && (j.Host == "" || j.Host == node) }))
}

func (n pollNamer) renameRuns(ctx context.Context, job string, runs []api.Run) {
	for i := range runs {
		runs[i].Trigger = n.trigger(ctx, job, runs[i].Node, runs[i].Trigger)
	}
}

func (n pollNamer) renameRecords(ctx context.Context, records []api.RunRecord) {
	polled := make(map[string]bool) // A removed job has no definition, but the list may have its earlier polls.
	for _, r := range records {
		polled[r.Job] = polled[r.Job] || view.IsPoll(r.Run)
	}
	for _, r := range records {
		if r.Run != nil {
			wasDropped := polled[r.Job] && r.Run.StartedAt.IsZero()
			r.Run.Trigger = pollTrigger(n.trigger(ctx, r.Job, r.Run.Node, r.Run.Trigger), wasDropped)
		}
	}
}

func (n pollNamer) renameWhy(ctx context.Context, why *api.Why) {
	n.renameRuns(ctx, why.Name, why.Runs)
	for i, r := range why.Running {
		why.Running[i].Trigger = n.trigger(ctx, why.Name, r.Node, r.Trigger)
	}
	for i, d := range why.Decisions {
		why.Decisions[i].Trigger = n.trigger(ctx, why.Name, why.Host, d.Trigger)
	}
}
