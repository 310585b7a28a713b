package health

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// addInterrupted finds the runs whose nodes do not answer. A node that has replaced a killed pod may have no record of
// the pod's run, and knows only the grant in the cluster's state.
func (e *evaluator) addInterrupted() {
	for _, run := range e.Entry.RunningOn {
		if run.Unreachable && slices.Contains(e.Placement.Silent, run.Node) {
			e.results.Interrupted = append(e.results.Interrupted, run)
		}
	}
	for _, grant := range e.Grants {
		if e.hasRecordOf(grant) {
			continue
		}
		run := api.RunningRun{
			Node: cmp.Or(grant.Node, "unknown"), Firing: api.At(grant.Firing), Attempt: grant.Attempt,
			StartedAt: api.At(cmp.Or(grant.Asked, grant.Firing)), Unreachable: grant.Silent,
		}
		e.results.Unrecorded = append(e.results.Unrecorded, run)
		if grant.Silent {
			e.results.Interrupted = append(e.results.Interrupted, run)
		}
	}
}

// hasRecordOf reports whether the start or the end of a granted run is on record.
func (e *evaluator) hasRecordOf(grant scheduler.Grant) bool {
	isRunning := func(run api.RunningRun) bool {
		return run.Firing.Equal(grant.Firing) && run.Attempt == grant.Attempt && run.Node == grant.Node
	}
	hasEnded := func(run *history.Run) bool {
		isSameAttempt := run.Firing.Equal(grant.Firing) && run.Attempt == grant.Attempt
		return isSameAttempt && run.Node == grant.Node && !run.FinishedAt.Before(grant.Asked)
	}
	return slices.ContainsFunc(e.Entry.RunningOn, isRunning) || slices.ContainsFunc(e.Runs, hasEnded)
}

// lossIDOf is lossID for a run in progress, whose ID may be unknown.
func lossIDOf(run *api.RunningRun) string {
	return lossID(cmp.Or(run.ID, strconv.FormatInt(run.StartedAt.UnixMilli(), 10)), run.Firing, run.Attempt)
}

// interrupted finds the runs whose node does not answer. Later runs do not end that.
func (s subject) interrupted() (found []condition) {
	for _, run := range s.Interrupted {
		advice, command := s.Membership.ifGone(run.Node)
		found = append(found, condition{since: run.StartedAt, loss: lossIDOf(&run), Condition: api.Condition{
			Kind: api.ConditionFailing, Code: api.CodeInterrupted, Node: run.Node, RunID: run.ID,
			Detail: failureText(run.Node, "the node stopped answering during the run that began at "+instantText(run.StartedAt)),
			Advice: advice, Command: command,
		}})
	}
	return found
}

// wasInterrupted reports whether the run of a firing of the cluster is on a node that does not answer.
func (s subject) wasInterrupted(firing api.Instant) bool {
	return !s.PerHost && slices.ContainsFunc(s.Interrupted, func(run api.RunningRun) bool { return run.Firing.Equal(firing.Time) })
}
