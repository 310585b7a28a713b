package health

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// isService reports whether a job looks like a process that cron keeps alive. Such a job either starts with the agent,
// or never overlaps and never succeeds.
func isService(job *scheduler.Job, ended []*history.Run) bool {
	neverOverlaps := job.ConcurrencyPolicy == scheduler.Forbid || job.ConcurrencyPolicy == scheduler.Replace
	return job.Schedule.Reboot() || neverOverlaps && !slices.ContainsFunc(ended, succeeded)
}

func succeeded(run *history.Run) bool { return run.Outcome == history.Success }

// serviceLastSeen returns when a service was last known to run. A run that was replaced leaves only a skip.
func (e *evaluator) serviceLastSeen() (seen time.Time) {
	if e.Status.Waiting == "" {
		seen = e.lastSkip(scheduler.CodeReplaced)
	}
	for _, run := range e.Firings.Ended {
		if run.RetryAt.IsZero() {
			seen = e.latest(seen, run.FinishedAt)
		}
	}
	return seen
}

func (e *evaluator) isService() bool {
	return isService(e.Definition, e.Runs) || e.Exempt
}

// wasKilled reports whether the agent's shutdown has kept a run from finishing its work.
func (e *evaluator) wasKilled(run *history.Run) bool { return run.KilledAtShutdown() && !e.isService() }

// hasServed reports whether a service stayed up for health.minGrace before it was cancelled. That counts as its success.
func (e *evaluator) hasServed(run *history.Run) bool {
	took, _ := run.Duration()
	return run.Outcome == history.Cancelled && took >= e.MinGrace && e.isService()
}

// isUpAgain reports whether a job has stayed up for health.minGrace since a run of it was killed. That counts only for a
// job without any success, because the job may be a service that will never have one.
func (e *evaluator) isUpAgain(killed *history.Run, later []*history.Run) bool {
	if slices.ContainsFunc(e.Runs, succeeded) {
		return false
	}
	minGrace := e.MinGrace
	isUp := func(run api.RunningRun) bool {
		isRestart := run.StartedAt.After(killed.FinishedAt) && e.runsForHost(killed.Node, &run)
		return isRestart && e.now.Sub(e.Clock.Adjust(run.StartedAt.Time)) >= minGrace
	}
	wasUp := func(run *history.Run) bool {
		took, _ := run.Duration()
		return took >= minGrace && e.replaces(killed.Node, run)
	}
	return slices.ContainsFunc(e.Entry.RunningOn, isUp) || slices.ContainsFunc(later, wasUp)
}
