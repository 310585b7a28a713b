package judge

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// absent calls found for each firing that did not run, unless a pause, another run or a chain may have skipped it. Skips
// are not among the records that nodes show. For an EveryNode job it is called for each node, and otherwise with anyNode.
func (e *Evidence) absent(found func(j Job, firing time.Time, node string)) {
	for _, j := range e.Jobs {
		for _, firing := range e.firings(j) {
			if j.Joins != "" && !e.recorded(e.job(j.Joins), firing, anyNode, api.OutcomeSuccess) {
				continue
			}
			for _, node := range e.placesOf(j) {
				if len(e.attempts(j, firing, node)) == 0 && !e.mayBeSkipped(j, firing) {
					found(j, firing, node)
				}
			}
		}
	}
}

func (e *Evidence) mayBeSkipped(j Job, firing time.Time) bool {
	return e.mayBePaused(j, firing) || e.mayBeForbidden(j, firing) ||
		e.mayBeReplaced(j, firing) || e.mayFollowFailure(j, firing) || e.skippedByMove(j, firing)
}

// decided returns the latest time at which a firing can have been started or skipped.
func (e *Evidence) decided(j Job, firing time.Time) time.Time {
	if soon := firing.Add(slack); e.steady(firing, soon) {
		return soon
	}
	return e.noticed(anyNode, firing.Add(j.Deadline), Freeze, Stall)
}

// mayBeForbidden reports whether an agent may have taken a Forbid job for running when it decided on a firing.
func (e *Evidence) mayBeForbidden(j Job, firing time.Time) bool {
	if !j.Forbid {
		return false
	}
	decided := e.decided(j, firing)
	runs := slices.Concat(e.runsOf(j.Name), e.unusedGrants(j, firing))
	return slices.ContainsFunc(runs, func(r Run) bool {
		known := e.noticed(r.Node, e.aliveUntil(r), outages...)
		if !e.steady(r.Start, known) {
			known = e.undisturbedFor(e.Setup.Failover, r.Node, known, downs...) // The node needs a majority to store the end.
		}
		return r.Start.Before(decided) && known.After(firing)
	})
}

// unusedGrants returns a Run for each firing before the given one that may have been granted without getting a process.
// The other nodes cannot tell such a grant from a run.
func (e *Evidence) unusedGrants(j Job, before time.Time) (grants []Run) {
	add := func(node string, firing time.Time) {
		if firing.Before(before) && len(e.attempts(j, firing, node)) == 0 {
			grants = append(grants, Run{Job: j.Name, Node: node, Start: firing, End: e.decided(j, firing)})
		}
	}
	for _, s := range e.Shown[j.Name].Runs {
		if s.Outcome == api.OutcomeLost {
			add(s.Node, s.Firing.Time)
		}
	}
	// A node that is cut off while it writes a grant gives the grant back when it returns. The firing is missed only then.
	for _, m := range e.Shown[j.Name].Missed {
		for _, node := range e.Setup.Nodes {
			heldUntilReturn := func(cut Fault) bool { return !cut.From.Before(m.Firing.Time) && m.At.After(cut.Undoing) }
			if slices.ContainsFunc(e.faults(node, m.Firing.Time, m.Firing.Add(slack), Cut), heldUntilReturn) {
				add(node, m.Firing.Time)
			}
		}
	}
	return grants
}

// covers reports whether a record of missed firings includes a firing.
func covers(m api.Missed, j Job, firing time.Time, node string) bool {
	return within(firing, cmp.Or(m.First.Time, m.Firing.Time), m.Firing.Time) && j.countsFor(m.Node, node)
}

// missed returns the records that say that a firing was missed. A record counts if a node still shows it, or
// if it may have been dropped from a full history or wiped with its node.
func (e *Evidence) missed(j Job, firing time.Time, node string) []api.Missed {
	coversFiring := func(m api.Missed) bool { return covers(m, j, firing, node) }
	showsOrDropped := func(n string) bool {
		final := e.Final[n][j.Name].Missed
		return len(final) >= Retained || slices.ContainsFunc(final, coversFiring)
	}
	records := filter(e.Shown[j.Name].Missed, coversFiring)
	if slices.ContainsFunc(e.Setup.Nodes, showsOrDropped) {
		return records
	}
	return filter(records, func(m api.Missed) bool { return e.wipedAfter(m.Node, m.At.Time) })
}

// unrecordedFiring checks that a firing that does not run is recorded with the reason.
func unrecordedFiring(e *Evidence) []Finding {
	var fs findings
	e.absent(func(j Job, firing time.Time, node string) {
		recorded := len(e.missed(j, firing, node)) > 0 || e.recorded(j, firing, node, api.OutcomeLost)
		if !recorded && !e.missMayBeWiped(j, firing, node) {
			fs.add(j.Name, firing, node, firing, "did not run, and no node has a record of it")
		}
	})
	return fs
}

// missMayBeWiped reports whether the only record of a firing that did not run may have been lost with a dataDir.
func (e *Evidence) missMayBeWiped(j Job, firing time.Time, node string) bool {
	if j.Policy == EveryNode && e.mayLackState(node, firing) || e.coverMayBeDeleted(j, firing) {
		return true
	}
	return slices.ContainsFunc(e.Reports, func(r Report) bool {
		reportsMiss := r.Hook == onMiss && within(firing, r.firstMissed(), r.Firing)
		reportsLoss := r.Lost && r.Firing.Equal(firing)
		deleted := reportsMiss && e.wipedAfter(r.Sender, r.At) || reportsLoss && e.deletedBeforeSharing(r.Sender, r.At)
		return r.Job == j.Name && deleted
	})
}

// mayLackState reports whether a node may never know that one of its own firings was due. Either the node has lost its
// dataDir since, or its agent ended so soon after such a loss that the next start counts as the first load.
func (e *Evidence) mayLackState(node string, firing time.Time) bool {
	followsWipe := func(down Fault) bool { return e.hit(node, down.From.Add(-pausesWait-slack), down.From, wipes...) }
	return e.wipedAfter(node, firing.Add(-slack)) || slices.ContainsFunc(e.faults(node, firing, firing, downs...), followsWipe)
}

// notRun checks that firings run unless a fault prevents it. A record is not enough.
func notRun(e *Evidence) []Finding {
	var fs findings
	e.absent(func(j Job, firing time.Time, node string) {
		var possible bool
		switch j.Policy {
		case EveryNode:
			possible = e.nodeCouldRun(j, firing, node)
		case PreferLeader:
			possible = e.anyNodeCouldRun(j, firing)
		default:
			possible = e.majorityCouldRun(j, firing)
		}
		if possible {
			reason := reasonOf(e.missed(j, firing, node))
			fs.add(j.Name, firing, node, firing, "did not run, although no fault prevented it%s", reason)
		}
	})
	return fs
}

// nodeCouldRun reports whether no fault excuses a missed firing of an EveryNode job.
func (e *Evidence) nodeCouldRun(j Job, firing time.Time, node string) bool {
	halted := e.hit(node, firing.Add(-slack), firing.Add(j.Deadline), halts...)
	restarting := e.unsettled(node, firing, firing, downs...)
	return !halted && !restarting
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
	return !lost && !killedAtStart && !ownerWokeBeforeFailover
}

// majorityCouldRun reports whether no fault excuses a missed firing of a Leader job.
func (e *Evidence) majorityCouldRun(j Job, firing time.Time) bool {
	deadline := firing.Add(j.Deadline)
	healthy := e.healthy(e.runners(j, firing, deadline), firing, deadline)
	if len(healthy) == 0 || !e.steady(firing, firing.Add(slack)) {
		return false
	}
	mayWaitForBacklog := j.OnMissed == RunOnce || j.Uses != ""
	return !mayWaitForBacklog || e.steady(firing.Add(-catchUpTime), deadline)
}

// catchUpTime is the time in which a job is expected to work off a backlog.
const catchUpTime = 10 * time.Second

func reasonOf(missed []api.Missed) string {
	if len(missed) == 0 {
		return ""
	}
	return "; " + missed[0].Node + " recorded " + missed[0].Code + ": " + missed[0].Reason
}

// noCatchUp checks onMissed: run-all runs every firing that certainly has not run, and run-once a later one.
func noCatchUp(e *Evidence) []Finding {
	var fs findings
	e.absent(func(j Job, firing time.Time, node string) {
		missed := e.missed(j, firing, node)
		switch {
		case len(missed) == 0 || slices.ContainsFunc(missed, uncertain):
		case j.OnMissed == RunOnce && slices.ContainsFunc(e.runsOf(j.Name), func(r Run) bool { return r.Firing.After(firing) }):
		case e.wipedAfter(node, firing.Add(-e.Setup.Failover)): // too few nodes may know that it has not run
		case j.OnMissed != "":
			fs.add(j.Name, firing, node, firing, "was not caught up%s", reasonOf(missed))
		}
	})
	return fs
}

// noRetry checks that a failed attempt is retried. Outside chains, a later start or a fault may end the retries.
func noRetry(e *Evidence) []Finding {
	var fs findings
	for _, r := range e.Runs {
		if r.Exit == 0 || !within(r.Firing, e.From, e.To) || e.manual(r) {
			continue
		}
		j := e.job(r.Job)
		due := r.End.Add(RetryDelay + slack)
		final := r.Attempt > j.Retries || r.Exit == j.FinalCode || e.cancelled(r, r.Attempt+1)
		disturbed := e.unsettled(anyNode, r.Start, due, outages...) || !e.steady(r.Start, due)
		if final || disturbed || e.inChain(j) {
			continue
		}
		if !e.hasSuccessor(j, r, due) {
			fs.run(r, "failed and was not retried")
		}
	}
	return fs
}

// hasSuccessor reports whether a failed run was retried, or another run ended the retries before they were due.
func (e *Evidence) hasSuccessor(j Job, failed Run, due time.Time) bool {
	return slices.ContainsFunc(e.runsOf(j.Name), func(next Run) bool {
		overlapsManually := next.End.After(failed.Start) && e.manual(next)
		follows := next.Start.After(failed.Start) || overlapsManually
		isRetry := next.Firing.Equal(failed.Firing)
		return follows && (isRetry || next.Start.Before(due))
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
