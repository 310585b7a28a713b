package command

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// This file shows the runs that continue after their jobs were renamed or removed.

// removedRuns returns the runs of removed jobs that match a query. An older agent or a proxy may refuse the route, and the
// result is then empty.
func removedRuns(ctx context.Context, client *api.Client, q api.JobQuery) []api.RemovedRun {
	runs, _ := client.RemovedRuns(ctx)
	return slices.DeleteFunc(runs, func(r api.RemovedRun) bool {
		return q.Match != "" && !history.Match(q.Match, r.Job) || q.Host != "" && r.Node != q.Host
	})
}

// printRemovedRuns prints up to limit runs, each with the command that ends it.
func printRemovedRuns(e Env, runs []api.RemovedRun, limit int) {
	rows := each(runs[:min(len(runs), limit)], func(r api.RemovedRun) []string {
		return []string{r.Job, removedRunText(r, e.Now()), shellJoin("yacron2", "job", "cancel", r.Job, "-node", r.Node)}
	})
	if left := len(runs) - len(rows); left > 0 {
		rows = append(rows, []string{count(left, "more run"), "yacron2 job list shows all runs", ""})
	}
	e.printSection([]string{"REMOVED JOB", "STATE", "TO END IT"}, rows)
}

func removedRunText(r api.RemovedRun, now time.Time) string {
	state := "still running on " + r.Node
	if r.Unreachable {
		state = "may be running on " + r.Node + ", which does not answer"
	}
	return state + "; started " + ago(r.StartedAt.Time, now)
}
