package view

import (
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
)

// This file shows the runs that continue after their jobs were removed.

// PrintRemovedRuns prints up to limit runs, each with the command that ends it.
func PrintRemovedRuns(e base.Env, runs []api.RemovedRun, limit int) {
	rows := lists.Map(runs[:min(len(runs), limit)], func(r api.RemovedRun) []string {
		return []string{r.Job, removedRunText(r, e.Now()), e.Addressed(shell.Command("cancel", r.Job, "-node", r.Node))}
	})
	if left := len(runs) - len(rows); left > 0 {
		rows = append(rows, []string{render.Count(left, "more run"), e.Addressed("yacron2 jobs shows all runs"), ""})
	}
	e.PrintSection([]string{"REMOVED JOB", "STATE", "TO END IT"}, rows)
}

func removedRunText(r api.RemovedRun, now time.Time) string {
	state := "still running on " + r.Node
	if r.Unreachable {
		state = "may be running on " + r.Node + ", which does not answer"
	}
	return state + "; started " + render.Ago(r.StartedAt.Time, now)
}
