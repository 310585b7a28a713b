package health

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// addInterrupted finds the runs whose nodes do not answer. A node that has replaced a killed pod may have no record of
// the pod's run, and knows only the grant in the cluster's state.
func (e *evaluator) addInterrupted() {
	for _, grant := range e.Status.Grants {
		e.results.GrantedTo = append(e.results.GrantedTo, cmp.Or(grant.Node, "unknown"))
		if !grant.LostAt.IsZero() {
			if e.results.GivenUpAt == nil {
				e.results.GivenUpAt = make(map[string]time.Time)
			}
			e.results.GivenUpAt[grant.Node] = grant.LostAt
		}
	}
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
			StartedAt: api.At(cmp.Or(grant.RequestedAt, grant.Firing)), Unreachable: grant.Silent,
		}
		e.results.Unrecorded = append(e.results.Unrecorded, run)
		if grant.Silent {
			e.results.Interrupted = append(e.results.Interrupted, run)
		}
	}
}

// storeWait is how long the cluster may need to store the end of a run.
const storeWait = 15 * time.Second

// isStillGranted reports whether the cluster still counts an ended run as running. Its node cannot store the end, and
// has not seen all the run's processes end, so no other node may continue the work.
func (e *evaluator) isStillGranted(run *history.Run) bool {
	isOfRun := func(g scheduler.Grant) bool {
		return g.Firing.Equal(run.Firing) && g.Attempt == run.Attempt && g.Node == run.Node && !run.FinishedAt.Before(g.RequestedAt)
	}
	if run.SeenToEnd || run.Inferred || !slices.ContainsFunc(e.Status.Grants, isOfRun) {
		return false
	}
	if waited := e.since(run.FinishedAt); waited < storeWait {
		e.wakeAt(e.now.Add(storeWait - waited))
		return false
	}
	return true
}

// waitForNode changes a failure whose run is still granted, because no retry can start.
func (s subject) waitForNode(f *condition, run *api.Run) {
	f.Detail += "; the job waits for " + run.Node + ", which has no majority and cannot confirm that all processes of the run have ended"
	advice, command := s.Membership.ifGone(run.Node)
	f.Advice = "Repair the connections of " + run.Node + ", and the job continues. " + advice
	f.Command, f.Remedy, f.Rerun = command, nil, nil
}

// hasRecordOf reports whether the start or the end of a granted run is on record.
func (e *evaluator) hasRecordOf(grant scheduler.Grant) bool {
	isRunning := func(run api.RunningRun) bool {
		return run.Firing.Equal(grant.Firing) && run.Attempt == grant.Attempt && run.Node == grant.Node
	}
	hasEnded := func(run *history.Run) bool {
		isSameAttempt := run.Firing.Equal(grant.Firing) && run.Attempt == grant.Attempt
		return isSameAttempt && run.Node == grant.Node && !run.FinishedAt.Before(grant.RequestedAt)
	}
	return slices.ContainsFunc(e.Entry.RunningOn, isRunning) || slices.ContainsFunc(e.Runs, hasEnded)
}

// lossIDOf is lossID for a run in progress, whose ID may be unknown.
func lossIDOf(run *api.RunningRun) string {
	return lossID(cmp.Or(run.ID, strconv.FormatInt(run.StartedAt.UnixMilli(), 10)), run.Firing, run.Attempt)
}

// interrupted finds the runs whose node does not answer. Later runs do not resolve this problem.
func (s subject) interrupted() (found []condition) {
	for _, run := range s.Interrupted {
		f := condition{since: run.StartedAt, loss: lossIDOf(&run), Condition: api.Condition{
			Kind: api.ConditionFailing, Code: api.CodeInterrupted, Node: run.Node, RunID: run.ID,
			Detail: failureText(run.Node, "the node stopped answering during the run that began at "+instantText(run.StartedAt)),
		}}
		f.Advice, f.Command = s.Membership.ifGone(run.Node)
		at, willBeGivenUp := s.GivenUpAt[run.Node]
		if willBeGivenUp {
			f.Until = api.At(at)
			f.Detail += "; the run will be given up at " + instantText(f.Until)
			f.Advice, f.Command = "To check the node", members
		}
		// lostAfter may have been added to the job during the run. A node without a majority cannot
		// tell whether it applies. A run that is no longer granted has been given up, and the record of
		// its loss follows within seconds.
		wasGivenUp := !slices.Contains(s.GrantedTo, run.Node)
		if willBeGivenUp || s.hasLostAfter() && (s.NoQuorum || wasGivenUp) {
			f.retryAhead = scheduler.RetryFollowsInterruption(s.Definition.Retry, run.Trigger, run.Attempt)
		}
		if s.Definition.WaitsForSilentRun && !s.PerHost && !wasGivenUp {
			f.Detail += "; Forbid skips the job's firings meanwhile"
		}
		if blocksWork := s.Chained || s.Definition.HoldsSlots || s.Definition.WaitsForSilentRun; blocksWork && !s.hasLostAfter() {
			s.adviseOnSilentRun(&f)
		}
		found = append(found, f)
	}
	return found
}

// adviseOnSilentRun changes the advice about a silent node whose run blocks other work, if no lostAfter will end that run.
func (s subject) adviseOnSilentRun(f *condition) {
	const suggestion = "With lostAfter, a Leader job gives up such a run automatically. "
	if s.NoQuorum || s.PerHost || !slices.Contains(s.GrantedTo, f.Node) {
		f.Advice = suggestion + f.Advice
		return
	}
	f.Advice = suggestion + "If you are sure that the run on " + f.Node + " has ended, give it up"
	f.advise(api.Remedy{Action: api.RemedyCancel, Job: s.Name, Lost: true})
}

func (p *Policy) hasLostAfter() bool {
	return p.Definition.HasLostAfter && !p.PerHost
}

// retryFollows reports whether retry.interrupted has started another attempt after a run, or is
// about to. If the run died together with its agent, its record does not contain this information.
func (e *evaluator) retryFollows(run *history.Run) bool {
	retry := e.Definition.Retry
	if !run.WasInterrupted() || !scheduler.RetryFollowsInterruption(retry, run.Trigger, run.Attempt) {
		return false
	}
	if e.subject().runningRetry(new(apirecord.Run(*run))) != nil {
		return true
	}
	ranElsewhere := !e.Placement.Alone && run.Node != e.Placement.Self
	if e.Entry.Remote || e.PerHost && ranElsewhere {
		return e.hostMayStillRetry(run)
	}
	isGranted := slices.ContainsFunc(e.Status.Grants, func(g scheduler.Grant) bool { return g.Firing.Equal(run.Firing) })
	isWaiting := e.Status.Retries > 0
	if !run.RetryAt.IsZero() && e.since(run.RetryAt) > DefaultGrace { // The retry is long overdue.
		isWaiting = isWaiting && (e.Status.Waiting != "" || e.Placement.Pause != nil)
	}
	cannotTell := e.Placement.NoQuorum && !e.PerHost
	return isGranted || isWaiting || cannotTell
}

// hostMayStillRetry estimates whether a retry is waiting on a different host that runs its own firings. Only that host
// knows for certain.
func (e *evaluator) hostMayStillRetry(run *history.Run) bool {
	supersedes := func(next *history.Run) bool {
		return next.StartedAt.After(ledger.Began(run)) && !next.IsBackfill() && e.replaces(run.Node, next)
	}
	if !e.Chained && slices.ContainsFunc(e.Runs, supersedes) { // The rounds of a chain keep their retries.
		return false
	}
	retry := e.Definition.Retry
	lateBy := e.since(run.FinishedAt) - min(retry.InitialDelay, retry.MaximumDelay)
	return lateBy < DefaultGrace
}

// wasRetried reports whether retry.interrupted has made up for a run with one of the later runs.
func (e *evaluator) wasRetried(run *history.Run, later []*history.Run) bool {
	isRetry := func(next *history.Run) bool {
		isLaterAttempt := next.Firing.Equal(run.Firing) && next.Attempt > run.Attempt
		return isLaterAttempt && !next.IsDroppedRetry() && e.replaces(run.Node, next)
	}
	return e.Definition.Retry.Interrupted && slices.ContainsFunc(later, isRetry)
}

// wasInterrupted reports whether the run for a cluster-wide firing is on a node that does not answer.
func (s subject) wasInterrupted(firing api.Instant) bool {
	return !s.PerHost && slices.ContainsFunc(s.Interrupted, func(run api.RunningRun) bool { return run.Firing.Equal(firing.Time) })
}
