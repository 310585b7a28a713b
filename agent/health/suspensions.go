package health

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// suspensions returns the periods in which the user did not want the job to run, because the job was paused or its nodes
// were drained. They are sorted by their beginning, and may overlap.
func (e *evaluator) suspensions() []history.Span {
	suspensions := append(e.drainsOfAllNodes(), e.Details.Pauses...)
	sortPeriods(suspensions)
	return suspensions
}

// drainsOfAllNodes returns the periods in which all nodes that could run the followed firings were drained.
func (e *evaluator) drainsOfAllNodes() []history.Span {
	nodes := []string{e.Placement.Self}
	if !e.PerHost {
		nodes = e.Placement.PlaceNames()
	}
	if len(nodes) == 0 {
		return nil
	}
	common := []history.Span{{Last: e.now}}
	allAreDrained := !slices.ContainsFunc(nodes, func(node string) bool { return !e.Details.Drains[node].Active })
	if allAreDrained && len(e.Firings.Running) == 0 {
		return common // The job is exempt, however long it had waited before.
	}
	for _, node := range nodes {
		drains := e.Details.Drains[node]
		periods := slices.Clip(drains.Ended)
		if drains.Active {
			periods = append(periods, history.Span{First: drains.Since, Last: e.now})
		}
		common = intersect(common, periods)
	}
	return common
}

// skipSuspensions moves since to the end of the newest suspension in which the job had a firing. It ignores a suspension that began when
// the job was already overdue, or during a run that has still not ended.
func (e *evaluator) skipSuspensions(since time.Time, suspensions []history.Span) time.Time {
	// The history keeps only the last few pauses. A skipped firing is the evidence of an older one.
	skipped := e.lastSkip(scheduler.CodePaused)
	due := skipped.Add(e.Splay)
	if !contains(suspensions, due) {
		since = e.latest(since, skipped)
	}
	for _, b := range suspensions {
		end := timing.Earlier(b.Last, e.now)
		firing := e.previousFiring(end.Add(-e.Splay))
		if firing.IsZero() || firing.Add(e.Splay).Before(b.First) {
			continue
		}
		spansSuspension := func(run history.Run) bool { return run.StartedAt.After(since) && run.StartedAt.Before(b.First) }
		if !slices.ContainsFunc(e.Firings.Running, spansSuspension) && !e.wasOverdue(since, suspensions, b.First) {
			since = e.latest(since, end)
		}
	}
	return since
}
