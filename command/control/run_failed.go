package control

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/shell"
)

// undoneFirings returns the Unix times of the firings in a period whose work is not done. Of the firings that a repair would
// leave alone, it knows only the first and the last of each kind.
func (c *jobRun) undoneFirings(ctx context.Context, first, last time.Time) (map[int64]bool, error) {
	job, err := c.Client.AllNodes().Job(ctx, c.Job)
	if err != nil {
		return nil, err
	}
	plan, err := c.Client.RepairPlan(ctx, api.RepairQuery{
		Jobs: []string{c.Job}, Node: c.nodeOfRepeat(ctx, &job), From: first.Format(time.RFC3339), To: last.Format(time.RFC3339), Lost: true,
	})
	undone := make(map[int64]bool)
	for _, w := range plan.Work {
		if !slices.Contains(w.Steps, c.Job) {
			continue
		}
		undone[w.First.Unix()], undone[w.Last.Unix()] = true, true
		for _, f := range w.Firings {
			undone[f.Firing.Unix()] = true
		}
	}
	return undone, err
}

// adviseRepair returns the error of a backfill that has passed over some failed firings.
func (c *jobRun) adviseRepair(failed []time.Time) error {
	return base.Failf("the command has passed over %s that had already run without success", render.Count(len(failed), "firing")).
		WithHint("%s repeats only what has failed", c.repairLine(failed[0], failed[len(failed)-1]))
}

// repairLine returns the command that repairs the job's firings in a period.
func (c *jobRun) repairLine(first, last time.Time) string {
	return shell.Command("repair", c.Job, "-from", first.UTC().Format(time.RFC3339), "-to", last.UTC().Format(time.RFC3339))
}
