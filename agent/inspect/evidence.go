package inspect

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// evidence collects what accounts for the newest firing of one of this node's jobs that is past its deadline. If each
// host decides its own firings, it is about those of this node.
func (s *survey) evidence(status *scheduler.JobStatus, progress *scheduler.Progress) health.Evidence {
	job := status.Job
	limit := s.now.Add(-status.Delay - job.StartingDeadline - health.RecordDelay)
	if s.justStarted() || len(job.After) > 0 { // a step is due only when the jobs before it have ended
		return health.Evidence{}
	}
	hasDueFiring := func(span history.Span) bool {
		first := job.Schedule.Next(span.First.Add(-1), job.Location)
		return !first.After(limit) // also if the search has found none
	}
	if progress == nil || !slices.ContainsFunc(progress.Pending, hasDueFiring) {
		return health.Evidence{} // Nearly all jobs end here, without the slow search for the previous firing.
	}
	due := job.Schedule.Prev(limit, job.Location)
	if due.IsZero() || !due.After(s.scheduledSince(progress)) {
		return health.Evidence{}
	}
	isPending := func(span history.Span) bool { return !due.Before(span.First) && !due.After(span.Last) }
	if !slices.ContainsFunc(progress.Pending, isPending) {
		return health.Evidence{Due: due, Decided: true}
	}

	records := s.runs.History
	if s.perHost(job) {
		records = records.Host(s.runs.Node)
	}
	backlogMayWait := status.Chained || job.CatchupJitter > 0
	return health.Evidence{
		Due:      due,
		Recorded: hasRecordSince(records, job.Name, due, s.now),
		Running:  status.Running || slices.ContainsFunc(records.Running(job.Name), func(r history.Run) bool { return !s.runs.APIRunning(r).Unreachable }),
		Waits:    status.Waiting != "" || status.Retry != nil || len(status.Awaiting) > 0 || status.Owed != nil && backlogMayWait,
		Held:     status.Pause != nil || status.Blocked,
	}
}

// scheduledSince returns the instant after which a job is known to have had its present schedule.
func (s *survey) scheduledSince(progress *scheduler.Progress) time.Time {
	if progress.Since.IsZero() { // no node has stored a state for it
		return s.clock.Adjust(s.cfg.Loaded().LoadedAt)
	}
	return progress.Since
}

// hasRecordSince reports whether a job has a run, a miss or a skip from an instant on.
func hasRecordSince(records History, job string, from, now time.Time) bool {
	counts := func(at time.Time) bool { return !at.Before(from) && !wallclock.InFuture(at, now) }
	return slices.ContainsFunc(records.ClusterRuns(job, 1), func(r history.Run) bool { return counts(r.FinishedAt) }) ||
		slices.ContainsFunc(records.ClusterMissed(job, ShownMissed), func(m history.Missed) bool { return counts(m.Firing) }) ||
		slices.ContainsFunc(records.Notes(scheduler.SkipKind, job), func(n history.Note) bool { return counts(n.At) })
}

// justStarted reports whether the agent has had too little time to tell that a record or a heartbeat is missing.
func (s *survey) justStarted() bool { return time.Since(s.started) < health.RecordDelay }

// heldUntil returns Progress.HeldUntil if the clock keeps a job from starting for more than a moment, and otherwise zero.
func (s *survey) heldUntil(job *scheduler.Job, progress *scheduler.Progress) time.Time {
	if progress == nil || len(job.After) > 0 || !wallclock.InFuture(progress.HeldUntil, s.now) {
		return time.Time{}
	}
	if next := job.Schedule.Next(s.now, job.Location); next.IsZero() || next.After(progress.HeldUntil) {
		return time.Time{}
	}
	return progress.HeldUntil
}

// sharesClockWith reports whether this node can compare the timestamps of another node with its own clock.
func (s *survey) sharesClockWith(node string) bool {
	return !slices.ContainsFunc(s.clockOffsets, func(o election.ClockOffset) bool { return o.Node == node })
}

// hasSteppedAside reports whether a node leaves the cluster's jobs to the others because its clock is wrong.
func (s *survey) hasSteppedAside(node string) bool {
	if node == s.runs.Node {
		return s.view.WrongClock()
	}
	return slices.ContainsFunc(s.clockOffsets, func(o election.ClockOffset) bool { return o.Node == node && o.Wrong })
}
