package notifier

import (
	"math"
	"slices"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// recentRecords is a history.DB, or a history.Host.
type recentRecords interface {
	ClusterRunRefs(job string, n int) []*history.Run
	ClusterMissed(job string, n int) []history.Missed
}

// recordsOn returns the records from which a job's latest result on a node follows.
func (r Sender) recordsOn(job *jobspec.Job, node string) recentRecords {
	if (alert{Sender: r, job: job}).perNode() {
		return r.History.Host(node)
	}
	return r.History
}

// Results returns the recent runs that have been a job's latest result on a node, oldest first.
func (r Sender) Results(job *jobspec.Job, node string) []*history.Run {
	return ledger.Results(job, r.recordsOn(job, node).ClusterRunRefs(job.Name, math.MaxInt))
}

// isFailingAfter reports whether a job's latest result is bad once a run has ended. PagerDuty and Healthchecks show a state, so
// they follow that result, and not a trial or a slow run of an older firing.
func (r Sender) isFailingAfter(e scheduler.Event) bool {
	if hasState := e.Job.Healthchecks != nil || pages(e.Job.OnSuccess); r.History == nil || !hasState {
		return e.Run.Outcome != history.Success
	}
	records := r.recordsOn(e.Job, e.Run.Node)
	runs := records.ClusterRunRefs(e.Job.Name, math.MaxInt)
	if i := slices.IndexFunc(runs, func(run *history.Run) bool { return run.ID == e.Run.ID }); i >= 0 {
		runs = runs[:i] // The later runs have their own events.
	}
	results := ledger.Results(e.Job, append(slices.Clip(runs), e.Run))
	if len(results) == 0 {
		return false
	}
	latest := results[len(results)-1]
	isMissedLater := func(m history.Missed) bool { return !m.Manual && m.Firing.After(latest.Firing) }
	isBehind := latest.IsBackfill() && slices.ContainsFunc(records.ClusterMissed(e.Job.Name, math.MaxInt), isMissedLater)
	return latest.Outcome != history.Success || isBehind
}
