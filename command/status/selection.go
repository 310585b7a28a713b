package status

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/view"
)

// narrowStatus removes what concerns only other jobs than the selected ones.
func narrowStatus(ctx context.Context, c *base.Command, s *Overall, overview *api.Overview) error {
	if c.Selection.IsAll() {
		return nil
	}
	jobs, err := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Labels: c.Labels(), Brief: true})
	if err != nil {
		return err
	}
	isOther := func(j api.Job) bool { return !c.Selects(j) }
	s.selected = slices.DeleteFunc(jobs, isOther)
	causes := blockingJobs(slices.DeleteFunc(slices.Clone(overview.Notable), isOther))
	overview.Notable = slices.DeleteFunc(overview.Notable, func(j api.Job) bool { return isOther(j) && !causes[j.Name] })
	overview.Jobs, overview.Running = len(s.selected), 0
	for _, job := range s.selected {
		if job.Running {
			overview.Running++
		}
	}

	coversNone := func(pattern string, labels api.Labels) bool { // Without a pattern, a silence is about a host.
		target := view.TargetOf(pattern, labels)
		return pattern != "" && !slices.ContainsFunc(s.selected, func(j api.Job) bool { return target.Matches(j.Name, j.Labels) })
	}
	s.Silences = slices.DeleteFunc(s.Silences, func(silence api.Silence) bool { return coversNone(silence.Match, silence.Labels) })
	s.Planned = slices.DeleteFunc(s.Planned, func(p api.PlannedPeriod) bool { return coversNone(p.Job+p.Match, p.Labels) })
	s.RemovedRuns = slices.DeleteFunc(s.RemovedRuns, func(r api.RemovedRun) bool { return !c.SelectsRemoved(r) })
	return nil
}

// blockingJobs returns the names of the jobs whose problems block some steps. A blocked step has no problem of its own.
func blockingJobs(steps []api.Job) map[string]bool {
	names := make(map[string]bool)
	for i := range steps {
		for _, condition := range view.HealthOf(&steps[i]).Conditions {
			if condition.Kind == api.ConditionBlocked {
				names[condition.BlockedBy] = true
			}
		}
	}
	return names
}
