package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// RecordDelay is how long a firing may lack a record after its deadline. It allows for a failover
// and for replication.
const RecordDelay = 45 * time.Second

// recordDeadline returns how long after its scheduled time a firing must have a record.
func (e *evaluator) recordDeadline() time.Duration {
	return e.Splay + e.Firings.StartingDeadline + RecordDelay
}

// unaccountedFiring returns the newest firing that is past its deadline, if there is no evidence of what happened to it.
// Otherwise it returns the zero time.
func (e *evaluator) unaccountedFiring() time.Time {
	isStep := len(e.Definition.After) > 0 // A step is due only when the jobs before it have ended.
	if e.Firings.JustStarted || isStep || e.hasReasonToWait() {
		return time.Time{}
	}
	due := e.pendingFiring(e.now.Add(-e.recordDeadline()))
	isDismissed := e.dismissalsOn(e.Placement.Self).Find(due, due) != nil
	if due.IsZero() || isDismissed || e.isRunning() || e.hasRecordSince(due) {
		return time.Time{}
	}
	return due
}

// pendingFiring returns the newest firing up to a limit, or zero if the stored state has the outcome of that firing.
func (e *evaluator) pendingFiring(limit time.Time) time.Time {
	progress := e.Firings.Progress
	hasDueFiring := func(span history.Span) bool { return !e.nextFiring(span.First.Add(-1)).After(limit) }
	if !slices.ContainsFunc(progress.Pending, hasDueFiring) {
		return time.Time{} // This avoids the slow search for the previous firing.
	}
	scheduledSince := cmp.Or(progress.Since, e.Clock.Adjust(e.Firings.JobsLoaded))
	if e.IsConfiguredEntry { // An earlier firing may belong to the entry that had this line before.
		scheduledSince = e.latest(scheduledSince, e.Firings.JobsLoaded)
	}
	if due := e.previousFiring(limit); due.After(scheduledSince) && contains(progress.Pending, due) {
		return due
	}
	return time.Time{}
}

// hasReasonToWait reports whether a setting or a pause keeps the job from starting.
func (e *evaluator) hasReasonToWait() bool {
	s := e.Status
	backlogWaits := s.Owed != nil && (e.Chained || e.Firings.CatchupJitter > 0)
	isQueued := s.Waiting != "" || s.Retry != nil || backlogWaits
	needsUser := s.Pause != nil || s.Blocked || len(s.Awaiting) > 0
	isOwnersPause := func(p api.Pause) bool { return !e.PerHost && slices.Contains(e.Placement.Runners, p.Node) }
	return isQueued || needsUser || slices.ContainsFunc(e.Entry.PausedOn, isOwnersPause)
}

// isRunning reports whether one of the followed firings is running on a node that answers.
func (e *evaluator) isRunning() bool {
	if e.PerHost {
		return e.Status.Running || len(e.Firings.Running) > 0
	}
	return e.Entry.Running
}

// hasRecordSince reports whether the job has a run, a miss or a skip from the given time on.
func (e *evaluator) hasRecordSince(from time.Time) bool {
	counts := func(at time.Time) bool { return !at.Before(from) && !wallclock.InFuture(at, e.now) }
	if ended := e.Firings.Ended; len(ended) > 0 && counts(ended[len(ended)-1].FinishedAt) {
		return true
	}
	if !e.hasDetails() {
		return false
	}
	return slices.ContainsFunc(e.Details.Misses, func(m history.Missed) bool { return counts(m.Firing) }) ||
		slices.ContainsFunc(e.Details.Skips, func(s scheduler.Skip) bool { return counts(s.Firing) })
}

// unaccounted finds the firings that should have happened and have not, whatever the cause.
func (s subject) unaccounted() (found []condition) {
	add := func(node string, due time.Time, cause string) {
		if due.IsZero() {
			return
		}
		f := condition{since: api.At(due), inhibited: s.NoQuorum && !s.PerHost, Condition: api.Condition{
			Kind: api.ConditionOverdue, Code: api.CodeUnaccounted, Node: node,
			Detail: failureText(node, "the firing of "+instantText(api.At(due))+" has no record: "+cmp.Or(cause, "the cause is not known")),
			Advice: "To run it now",
		}}
		s.adviseWork(&f, new(workOf(due, due, true)))
		found = append(found, f)
	}
	add("", s.Shared.Unaccounted, s.Obstacle)
	for _, p := range s.Places {
		add(p.Name, p.Unaccounted, "")
	}
	return found
}
