package query

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
)

// This file finds the causes that are not in the records of the job. If a request fails, the answer lacks that cause.

// searchedReloads limits the requests of reloadBefore.
const searchedReloads = 20

// reloadBefore returns the last reload that has changed the job between a success and the first failure after it, or nil.
// failure is a later run that has failed.
func reloadBefore(ctx context.Context, c *base.Command, success, failure *api.Run) *api.Action {
	from, to := success.StartedAt.Time, failure.StartedAt.Time
	if !from.Before(to) {
		return nil
	}
	page, _ := c.Client.Actions(ctx, api.ActionQuery{Job: c.Job, Node: failure.Node, Action: "reload", From: from, To: to, Limit: searchedReloads})
	for _, reload := range page.Actions {
		if slices.Contains(reload.Changed, c.Job) && !mayHaveFailed(ctx, c, failure.Node, from, reload.At.Time) {
			return &reload
		}
	}
	return nil
}

func mayHaveFailed(ctx context.Context, c *base.Command, node string, from, to time.Time) bool {
	failures, err := recordsOf(ctx, c.Client, api.RunQuery{Job: c.Job, Node: node, Status: []string{api.OutcomeFailure}, From: from, To: to, Limit: 1}, 1)
	return err != nil || len(failures) > 0
}

// reloadRow names the reload since which the job has been failing.
func (x *explanation) reloadRow() [2]string {
	if x.reload == nil {
		return [2]string{}
	}
	who := render.Prefixed(" by ", x.reload.Who)
	return [2]string{"Changed", "the job has failed ever since a reload" + who + x.on(x.reload.Node) + " changed it at " + render.Instant(x.reload.At)}
}

// stuckRuns returns the problems of nodes that keep a run of the job from ending.
func stuckRuns(ctx context.Context, c *base.Command, running []api.RunningRun) []api.OpenProblem {
	if len(running) == 0 {
		return nil
	}
	problems, _ := c.Client.Problems(ctx, api.KindTrouble)
	return slices.DeleteFunc(problems, func(p api.OpenProblem) bool {
		preventsEnd := p.Code == health.CodeUnconfirmed || p.Code == health.CodeSignal
		runsThere := slices.ContainsFunc(running, func(r api.RunningRun) bool { return r.Node == p.Node })
		return !preventsEnd || !runsThere || !slices.Contains(p.Jobs, c.Job)
	})
}

func (x *explanation) stuckRow(p api.OpenProblem) [2]string {
	return [2]string{"Not ended", render.If(!x.isAlone, "On "+p.Node+": ") + p.Cause}
}
