package judge

import (
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// The rules in this file demand that work gets done, so a record is not enough. While the cluster is steady, every firing
// and every retry must start, unless the job's own settings or a user's request prevent it.

// noFault is the usual reason why a firing had to start.
const noFault = "no fault prevented it"

// demand judges those firings of a job that had to start, unless the job has skipped them.
func (e *Evidence) demand(v *Verdict, j Job, mustStart func(firing time.Time, node string) bool, because string) {
	for firing, node := range e.due(j) {
		if !mustStart(firing, node) || e.skipped(j, firing, node) {
			continue
		}
		v.Cases++
		if !e.ran(j, firing, node) {
			v.add(j.Name, firing, node, firing, "did not run, although %s%s", because, reasonOf(e.missed(j, firing, node)))
		}
	}
}

func reasonOf(missed []api.Missed) string {
	if len(missed) == 0 {
		return ""
	}
	return "; " + missed[0].Node + " recorded " + missed[0].Code + ": " + missed[0].Reason
}

// notRun checks the firings of Leader jobs, and of PreferLeader jobs that need a majority.
func notRun(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, e.needsMajority) {
		e.demand(&v, j, func(firing time.Time, _ string) bool {
			return e.clusterCouldStart(j, firing, firing.Add(slack)) && !e.mayWaitInQueue(j, firing)
		}, noFault)
	}
	return v
}

// clusterCouldStart reports whether the cluster was steady during a period, and had a node to which it had to give a job.
func (e *Evidence) clusterCouldStart(j Job, from, to time.Time) bool {
	runners := e.runners(j, from, to)
	owners := e.healthy(runners, from, to)
	if slices.ContainsFunc(runners, func(node string) bool { return e.mayBeImpaired(node, from, to) }) {
		// An impaired node keeps the job if the other nodes are drained or not ready.
		owners = filter(e.inService(owners, from, to), func(node string) bool { return node != j.Unready })
	}
	return len(owners) > 0 && e.steady(from, to)
}

// mayBeImpaired reports whether a node had slow links or a failing disk in a period.
func (e *Evidence) mayBeImpaired(node string, from, to time.Time) bool {
	return e.hit(node, from, to, DiskHang, DiskFull) || e.hadSlowLinks(node, from, to)
}

func (e *Evidence) hadSlowLinks(node string, from, to time.Time) bool {
	return slices.ContainsFunc(e.faults(node, from, to, Cut), func(cut Fault) bool { return cut.Delay > 0 })
}

// catchUpTime is the time in which a job is expected to work off a backlog.
const catchUpTime = 10 * time.Second

// mayWaitInQueue reports whether a firing may have waited for a backlog or a slot until a newer firing took its place.
func (e *Evidence) mayWaitInQueue(j Job, firing time.Time) bool {
	from, to := firing.Add(-catchUpTime), firing.Add(j.Deadline)
	if j.Uses != "" && len(e.healthy(e.Setup.Nodes, firing, to)) < len(e.Setup.Nodes) {
		return true // A node keeps its slots until it returns.
	}
	return (j.OnMissed == RunOnce || j.Uses != "") && !e.clusterCouldStart(j, from, to)
}

// notRunAnywhere checks the firings of PreferLeader jobs that need only one healthy node.
func notRunAnywhere(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, func(j Job) bool { return j.Policy == PreferLeader && !e.needsMajority(j) }) {
		e.demand(&v, j, func(firing time.Time, _ string) bool { return e.anyNodeCouldRun(j, firing) }, noFault)
	}
	return v
}

// anyNodeCouldRun reports whether no fault excuses a missed firing of a PreferLeader job.
func (e *Evidence) anyNodeCouldRun(j Job, firing time.Time) bool {
	deadline := firing.Add(j.Deadline)
	healthy := e.healthy(e.runners(j, firing, deadline), firing, deadline)
	if len(e.inService(healthy, firing, deadline)) == 0 {
		return false
	}

	lost := e.recorded(j, firing, anyNode, api.OutcomeLost)
	killedAtStart := e.hit(anyNode, firing, firing.Add(slack), PowerOff, Wipe)
	ownerWokeBeforeFailover := slices.ContainsFunc(e.missed(j, firing, anyNode), func(m api.Missed) bool {
		return m.Code == "superseded" && e.hit(m.Node, firing, m.At.Time, Freeze)
	})
	frozeWithGrant := slices.ContainsFunc(e.missed(j, firing, anyNode), func(m api.Missed) bool {
		return m.Code == "late" && e.mayHaveHeldGrant(m.Node, m, Freeze)
	})
	releasedGrant := slices.ContainsFunc(e.missed(j, firing, anyNode), e.isReleasedGrant)
	endedWithNode := lost || killedAtStart
	leftUnused := ownerWokeBeforeFailover || frozeWithGrant || releasedGrant
	return !endedWithNode && !leftUnused
}

// notRunOnNode checks the firings of EveryNode jobs on each node that is up.
func notRunOnNode(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, func(j Job) bool { return j.Policy == EveryNode }) {
		e.demand(&v, j, func(firing time.Time, node string) bool {
			halted := e.hit(node, firing.Add(-slack), firing.Add(j.Deadline), halts...)
			restarting := e.unsettled(node, firing, firing, downs...)
			return !halted && !restarting && !e.awaitsDiskTooLong(j, firing, node)
		}, noFault)
	}
	return v
}

const (
	// releasedText is part of the reason of work whose grant was given up.
	releasedText = "was about to start it"
	// releaseDelay is how long a node tries to write before it gives up a grant.
	releaseDelay = 5 * time.Second
)

// isReleasedGrant reports whether a node has given up the grant of a firing, and a fault explains that. No firing is granted
// twice, so such a firing is not caught up.
func (e *Evidence) isReleasedGrant(m api.Missed) bool {
	return strings.Contains(m.Reason, releasedText) && e.hit(anyNode, m.Firing.Time, m.Firing.Add(releaseDelay), silences...)
}

// isReleasedRetry is like isReleasedGrant for the record of a retry. No further attempt follows.
func (e *Evidence) isReleasedRetry(s api.Run) bool {
	isReleased := s.Outcome == api.OutcomeCancelled && strings.Contains(string(s.FailReason), releasedText)
	return isReleased && e.hit(anyNode, s.FinishedAt.Add(-releaseDelay), s.FinishedAt.Time, silences...)
}

// noCatchUp checks onMissed: run-all runs every firing that certainly has not run, and run-once a later one.
func noCatchUp(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, func(j Job) bool { return j.OnMissed != "" }) {
		for firing, node := range e.due(j) {
			missed := e.missed(j, firing, node)
			// After a wipe, too few nodes may know that the firing has not run.
			mayHaveRun := slices.ContainsFunc(missed, uncertain) || e.wipedAfter(node, firing.Add(-e.Setup.Failover))
			if mayHaveRun || e.skipped(j, firing, node) || slices.ContainsFunc(missed, e.isReleasedGrant) {
				continue
			}
			v.Cases++
			isLater := func(r Run) bool { return r.Firing.After(firing) }
			caughtUp := e.ran(j, firing, node) || j.OnMissed == RunOnce && slices.ContainsFunc(e.runsOf(j.Name), isLater)
			if len(missed) > 0 && !caughtUp {
				v.add(j.Name, firing, node, firing, "was not caught up%s", reasonOf(missed))
			}
		}
	}
	return v
}

// noRetry checks that a failed attempt of a scheduled job is retried. The rule chain-stalled demands the retries of steps.
func noRetry(e *Evidence) Verdict {
	var v Verdict
	for _, r := range e.Runs {
		if !e.mustBeRetried(r) {
			continue
		}
		v.Cases++
		isRetry := func(next Run) bool { return next.Attempt > r.Attempt }
		if !slices.ContainsFunc(e.attempts(e.job(r.Job), r.Firing, r.Node), isRetry) {
			v.run(r, "failed and was not retried")
		}
	}
	return v
}

// retriesAfter reports whether a run has failed, and the job's settings allow another attempt.
func (j Job) retriesAfter(r Run) bool {
	return r.Exit != 0 && r.Exit != j.FinalCode && r.Attempt <= j.Retries
}

// mustBeRetried reports whether a run has failed with a retry left, and nothing can have prevented that retry.
func (e *Evidence) mustBeRetried(r Run) bool {
	j := e.job(r.Job)
	if !j.retriesAfter(r) || !within(r.Firing, e.From, e.To) || e.manual(r) {
		return false
	}
	if j.After != nil || e.cancelled(r, r.Attempt+1) {
		return false
	}
	due := r.End.Add(RetryDelay + slack)
	endIsStored := !e.unsettled(r.Node, r.Start, due, outages...)
	return endIsStored && e.clusterCouldStart(j, r.Start, due) && !e.mayBeSuperseded(r, due)
}

// mayBeSuperseded reports whether a newer firing or a manual run may have ended the retries of a run before they were due.
func (e *Evidence) mayBeSuperseded(failed Run, due time.Time) bool {
	return slices.ContainsFunc(e.runsOf(failed.Job), func(other Run) bool {
		if other.Firing.Equal(failed.Firing) || !other.Start.Before(due) {
			return false
		}
		// An attempt that has its grant still starts after a manual success, but is not retried.
		overlapsManually := e.manual(other) && other.End.After(failed.Firing)
		return other.Start.After(failed.Start) || overlapsManually
	})
}

// cancelled reports whether a retry of the firing of a run is recorded as cancelled by a user, and one has asked for that.
func (e *Evidence) cancelled(r Run, attempt int) bool {
	return slices.ContainsFunc(e.Shown[r.Job].Runs, func(s api.Run) bool {
		asked := func(q Request) bool { return q.Sent.Before(s.FinishedAt.Add(slack)) && q.Done.After(r.Firing) }
		return s.Firing.Equal(r.Firing) && s.Attempt == attempt && strings.Contains(string(s.FailReason), "a user cancelled") &&
			slices.ContainsFunc(e.requests(CancelRetries, r.Job), asked)
	})
}
