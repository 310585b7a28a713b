package health

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Results holds what Evaluate has concluded from a timeline, such as which failures and missed firings are still a
// problem. If each host runs the job independently (Policy.PerHost), the fields Latest and Misses have an element for
// each affected host, the newest first.
type Results struct {
	// Latest lists the unsuccessful runs that no later run has replaced.
	Latest []api.Run
	// FailedAgain lists the IDs of the runs in Latest that follow a permanent failure, with no
	// success in between.
	FailedAgain []string
	// Killed lists the IDs of the runs in Latest that are a problem because the agent killed them at
	// shutdown.
	Killed []string
	// Overlapping lists the IDs of the failures in Latest that started during an earlier run.
	Overlapping []string
	// JustLost lists the lost runs and the runs in GaveUp that left Latest less than LossKept ago.
	JustLost []api.Run
	// GaveUp lists the IDs of the runs that have ended the polling of a firing without a result.
	GaveUp []string
	// Interrupted lists the runs on nodes that do not answer.
	Interrupted []api.RunningRun
	// Unrecorded lists the runs that are known only from their grants.
	Unrecorded []api.RunningRun
	// GivenUpAt holds, for each node, the time at which lostAfter ends the wait for its runs.
	GivenUpAt map[string]time.Time
	// GrantedTo lists the other nodes on which the state of the cluster shows a run.
	GrantedTo []string
	// Retrying lists the IDs of the runs in Latest and JustLost that retry.interrupted is repeating.
	Retrying []string
	// StillGranted lists the IDs of the runs in Latest whose end the cluster does not accept; see
	// isStillGranted.
	StillGranted []string
	// ServiceIsUp is set if no run has ended, but a run has stayed up for long enough to resolve any
	// earlier problem.
	ServiceIsUp bool
	Slow        []SlowRun
	Reassigned  bool // See mayBeReassigned.
	Misses      []Miss
	// Polls lists the newest poll of each firing that is still being polled, oldest first.
	Polls []*history.Run
	// Remainders holds the work that is left for each run in Latest whose job has since succeeded
	// outside of the round. Its keys are run IDs.
	Remainders map[string]*Remainder
	// Streaks holds the failures that end with each run in Latest. Its keys are run IDs.
	Streaks map[string]Streak
	// Dismissed lists the nodes whose latest failure or missed firing was dismissed.
	Dismissed []string
	// FailedFirings maps the ID of a failed manual run in Latest to the failed scheduled run that
	// came before it.
	FailedFirings map[string]api.Run
	IsService     bool // The job keeps a process alive, so its firings do not matter.
	// IsNewEntry is set for an entry of a crontab that has not run, and has taken the name of an entry that has.
	IsNewEntry bool
	Misdated   bool // The newest run is dated in the future, and was ignored.

	Shared      FiringReport // Shared describes the firings of a job that one node runs for the cluster.
	SwitchedOff bool         // The job is disabled by its configuration, and not because a machine cannot run it.
}

// PendingMiss returns the newest missed firing after which no run has started, or nil.
func (r *Results) PendingMiss() *api.Missed {
	if i := slices.IndexFunc(r.Misses, func(m Miss) bool { return !m.Rerun }); i >= 0 {
		return &r.Misses[i].Missed
	}
	return nil
}

const (
	// LossKept is how long a lost run stays in JustLost, which is long enough to send a notification.
	LossKept = 90 * time.Second
	// completeRuns is how many of a job's newest runs the history keeps without a gap.
	completeRuns = 50
)

// evaluateResults finds the unsuccessful runs and the missed firings that still count.
func (e *evaluator) evaluateResults() {
	e.ignoreFutureRuns()
	e.results.Reassigned = e.mayBeReassigned()
	e.results.IsNewEntry = e.NameHasRuns && len(e.Runs) == 0
	e.addRuns()
	if e.Chained {
		e.preferStoppedRounds()
	}
	e.addReportedFailures()
	e.addBlockedRound()
	e.addMisses()
	e.addReportedMisses()
	e.addInterrupted()
	e.addSlowRuns()
	e.addPolls()
	if hasProblem := len(e.results.Latest)+len(e.results.Misses) > 0; hasProblem && !e.Chained {
		e.results.IsService = e.recoversByStayingUp(outage{})
	}
	if running := e.Entry.RunningOn; len(e.Runs) == 0 && len(running) > 0 {
		e.results.ServiceIsUp = e.hasStayedUp(outage{node: running[0].Node})
	}
}

// ignoreFutureRuns removes the runs that are dated in the future. Such runs say nothing about the present, so they neither
// open nor resolve a problem.
func (e *evaluator) ignoreFutureRuns() {
	inFuture := func(run *history.Run) bool { return wallclock.InFuture(run.FinishedAt, e.now) }
	if !slices.ContainsFunc(e.Runs, inFuture) {
		return
	}
	newest := e.Runs[len(e.Runs)-1]
	e.results.Misdated = inFuture(newest) && !succeeded(newest)
	e.Runs = slices.DeleteFunc(slices.Clone(e.Runs), inFuture)
}

// newestRuns returns the newest runs, which the history keeps without a gap.
func newestRuns(runs []*history.Run) []*history.Run { return runs[max(0, len(runs)-completeRuns):] }

// counts reports whether the records of a node still matter. Nothing is due on a host that the job has left.
func (e *evaluator) counts(node string) bool {
	return !slices.Contains(e.Left, node)
}

// replaces reports whether a later run takes the place of a result on a node.
func (e *evaluator) replaces(node string, later *history.Run) bool {
	if !e.PerHost || node == later.Node {
		return true
	}
	return slices.Contains(e.Placement.Departed, node) || slices.Contains(e.OwnRuns, later)
}

// repairs reports whether a later run takes the place of the result of a firing on a node. A backfill of an older firing
// does not, and neither does a cancelled run that is not a problem itself.
func (e *evaluator) repairs(node string, firing time.Time, later *history.Run) bool {
	if later.IsBackfill() && later.Firing.Before(firing) {
		return false
	}
	// A firing that was dismissed or repaired must not hide an earlier firing that was not.
	isLaterFiring := !firing.IsZero() && later.Firing.After(firing) && !e.Definition.NewestOnly
	isCurrentSuccess := succeeded(later) && !later.IsForPastFiring(e.Chained)
	if e.dismissalsOn(later.Node).HasRun(later) || isLaterFiring && !isCurrentSuccess && e.wasRepaired(later.Node, later.Firing) {
		return false
	}
	endsRound := e.Chained && !later.Firing.IsZero()
	isProblem := later.IsDroppedRetry() || endsRound || e.wasKilled(later)
	hasResult := later.Outcome != history.Cancelled || isProblem
	return hasResult && e.replaces(node, later)
}

// actsFor reports whether a new run on runner will replace an earlier result on host. Both are node names.
func (s subject) actsFor(runner, host string) bool {
	isSuccessor := s.Alone || slices.Contains(s.Departed, host)
	return !s.PerHost || runner == host || isSuccessor
}

func isRegular(run *history.Run) bool { return !run.IsBackfill() }

// wasRepaired reports whether a backfill has succeeded for a firing of a node.
func (e *evaluator) wasRepaired(node string, firing time.Time) bool {
	return slices.ContainsFunc(e.Runs, func(run *history.Run) bool {
		return succeeded(run) && run.Firing.Equal(firing) && run.IsForPastFiring(e.Chained) && e.replaces(node, run)
	})
}

// addRuns finds the unsuccessful runs that are the job's latest result, or were until a moment ago.
func (e *evaluator) addRuns() {
	seen := 0
	for i, run := range slices.Backward(e.Runs) {
		if isRegular(run) {
			seen++
		}
		if seen > completeRuns { // The success after an older run may have been dropped.
			break
		}
		if !succeeded(run) && e.counts(run.Node) {
			e.addRun(e.Runs[:i], run, e.Runs[i+1:])
		}
	}
}

// addRun classifies an unsuccessful run, given the runs before and after it.
func (e *evaluator) addRun(before []*history.Run, run *history.Run, later []*history.Run) {
	found := &e.results
	if e.retryFollows(run, later) {
		found.Retrying = append(found.Retrying, run.ID)
	}
	if e.gaveUpPolling(run) {
		found.GaveUp = append(found.GaveUp, run.ID)
	}
	isDismissed := e.dismissalsOn(run.Node).HasRun(run)
	addIfJustLost := func(resolvedAt time.Time) {
		isUndone := run.Outcome == history.Lost && !e.wasRetried(run, later) || e.gaveUpPolling(run)
		if isUndone && !isDismissed && e.now.Sub(resolvedAt) < LossKept {
			found.JustLost = append(found.JustLost, apirecord.Run(*run))
		}
	}
	resolvedBy, rest := e.resolution(stop{run.Node, run.Firing, run.FinishedAt, run.Values, run.RetryAt.IsZero()}, later)
	if resolvedBy != nil {
		addIfJustLost(resolvedBy.FinishedAt)
		return
	}
	if isDismissed {
		if !slices.Contains(found.Dismissed, run.Node) {
			found.Dismissed = append(found.Dismissed, run.Node)
		}
		return
	}
	if rest != nil {
		put(&found.Remainders, run.ID, rest)
	}
	if e.hasStayedUp(outageOf(run)) {
		addIfJustLost(run.FinishedAt)
		return
	}
	put(&found.Streaks, run.ID, e.streakOf(run, before))
	found.Latest = append(found.Latest, apirecord.Run(*run))
	if retryIsLate := run.RetryAt.Add(DefaultGrace); retryIsLate.After(e.now) {
		e.wakeAt(retryIsLate)
	}
	if run.Outcome == history.Failure && e.overlapsEarlierRun(run) {
		found.Overlapping = append(found.Overlapping, run.ID)
	}
	if e.isStillGranted(run) {
		found.StillGranted = append(found.StillGranted, run.ID)
	}
	if e.wasKilled(run) {
		found.Killed = append(found.Killed, run.ID)
	}
	if e.followsPermanentFailure(run, before) {
		found.FailedAgain = append(found.FailedAgain, run.ID)
	}
	if earlier := e.failedFiringBefore(run, before); earlier != nil {
		put(&found.FailedFirings, run.ID, apirecord.Run(*earlier))
	}
}

func put[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = make(map[string]V)
	}
	(*m)[key] = value
}

// failedFiringBefore returns the unsuccessful run of a firing that came before a manual run, with
// no success in between. It returns nil if there is no such run.
func (e *evaluator) failedFiringBefore(manual *history.Run, before []*history.Run) *history.Run {
	if !manual.Firing.IsZero() || e.Chained {
		return nil
	}
	for _, earlier := range slices.Backward(before) {
		switch {
		case !e.replaces(earlier.Node, manual), earlier.CancelledByUser():
		case succeeded(earlier), e.dismissalsOn(earlier.Node).HasRun(earlier):
			return nil
		case !earlier.Firing.IsZero():
			return earlier
		}
	}
	return nil
}

// preferStoppedRounds removes a failed manual run from Latest if a round has stopped at the job, because the round needs
// the repair.
func (e *evaluator) preferStoppedRounds() {
	latest := e.results.Latest
	e.results.Latest = slices.DeleteFunc(slices.Clone(latest), func(manual api.Run) bool {
		stopsRound := func(run api.Run) bool {
			return !run.Firing.IsZero() && run.RetryAt.IsZero() && (!e.PerHost || run.Node == manual.Node)
		}
		return manual.Firing.IsZero() && slices.ContainsFunc(latest, stopsRound)
	})
}

// followsPermanentFailure reports whether one of the runs before a run has failed for good, with no success since.
func (e *evaluator) followsPermanentFailure(run *history.Run, before []*history.Run) bool {
	for _, earlier := range slices.Backward(before) {
		if !e.replaces(earlier.Node, run) {
			continue
		}
		if succeeded(earlier) || e.dismissalsOn(earlier.Node).HasRun(earlier) {
			return false
		}
		// A newer firing drops the retries of an older firing, except in a chain.
		retryWasDropped := !e.Chained && earlier.Firing.Before(run.Firing)
		if earlier.Outcome == history.Failure && (earlier.RetryAt.IsZero() || retryWasDropped) {
			return !e.hasStayedUp(outageOf(earlier))
		}
	}
	return false
}

// addReportedFailures adds the failures that hosts have reported themselves, if those hosts have no
// run among the recent runs.
func (e *evaluator) addReportedFailures() {
	for _, p := range e.Placement.Places {
		if p.Failed != nil && e.dismissalsOn(p.Name).Find(p.Failed.Firing.Time, p.Failed.FinishedAt.Time) != nil {
			e.results.Dismissed = append(e.results.Dismissed, p.Name)
			continue
		}
		if p.Failed != nil && !slices.ContainsFunc(newestRuns(e.Runs), func(run *history.Run) bool { return run.Node == p.Name || run.ID == p.Failed.ID }) {
			e.results.Latest = append(e.results.Latest, *p.Failed)
			if p.Failed.Outcome == api.OutcomeCancelled {
				e.results.Killed = append(e.results.Killed, p.Failed.ID)
			}
		}
		if p.Failed != nil && p.FailedAgain {
			e.results.FailedAgain = append(e.results.FailedAgain, p.Failed.ID)
		}
	}
}
