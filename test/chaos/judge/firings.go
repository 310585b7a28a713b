package judge

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// due yields each judged firing of a job. It yields a firing of an EveryNode job for each node, and other firings with anyNode.
func (e *Evidence) due(j Job) iter.Seq2[time.Time, string] {
	return func(yield func(time.Time, string) bool) {
		for _, firing := range e.firings(j) {
			for _, node := range e.placesOf(j) {
				if !yield(firing, node) {
					return
				}
			}
		}
	}
}

// ran reports whether a firing has had a process.
func (e *Evidence) ran(j Job, firing time.Time, node string) bool {
	return len(e.attempts(j, firing, node)) > 0
}

// mayBeSkipped reports whether a pause, another run or a chain may have skipped a firing. Skips are not among the records
// that nodes show.
func (e *Evidence) mayBeSkipped(j Job, firing time.Time) bool {
	mayBeBlocked := j.Joins != "" && !e.recorded(e.job(j.Joins), firing, anyNode, api.OutcomeSuccess)
	return mayBeBlocked || e.mayBePaused(j, firing) || e.mayBeForbidden(j, firing) ||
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
	if e.mayAwaitSlowGrant(j, firing) || e.mayAwaitSlowRetry(j, firing) {
		return true
	}
	decided := e.decided(j, firing)
	runs := filter(slices.Concat(e.unusedGrants(j, firing), e.runsOf(j.Name)), func(r Run) bool { return r.Start.Before(decided) })
	slices.Reverse(runs) // The newest run usually has the answer.
	return slices.ContainsFunc(runs, func(r Run) bool {
		known := e.noticed(r.Node, e.aliveUntil(r), outages...)
		if !e.steady(r.Start, known) {
			known = e.undisturbedFor(e.Setup.Failover, r.Node, known, downs...) // The node needs a majority to store the end.
			known = e.afterLossOfMajority(r.Node, known)
		}
		return known.After(firing)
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
	// A node that is cut off or frozen while it writes a grant gives the grant back when it returns. The firing is missed
	// only then. If the clock jumps ahead, the node records the miss at once, but with a later date.
	for _, m := range e.Shown[j.Name].Missed {
		for _, node := range e.Setup.Nodes {
			if e.mayHaveHeldGrant(node, m, Cut, Freeze, WrongClock) {
				add(node, m.Firing.Time)
			}
		}
	}
	return grants
}

// mayHaveHeldGrant reports whether a fault hit a node just after a firing, and the miss was recorded only after that fault.
func (e *Evidence) mayHaveHeldGrant(node string, m api.Missed, kinds ...Kind) bool {
	heldUntilReturn := func(f Fault) bool { return !f.From.Before(m.Firing.Time) && m.At.After(f.Undoing) }
	return slices.ContainsFunc(e.faults(node, m.Firing.Time, m.Firing.Add(slack), kinds...), heldUntilReturn)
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
func unrecordedFiring(e *Evidence) Verdict {
	var v Verdict
	for _, j := range e.Jobs {
		for firing, node := range e.due(j) {
			if e.ran(j, firing, node) || e.mayBeSkipped(j, firing) {
				continue
			}
			v.Cases++
			failedToStart := e.recorded(j, firing, node, api.OutcomeFailure) // The rule false-record judges whether that is true.
			recorded := failedToStart || len(e.missed(j, firing, node)) > 0 || e.recorded(j, firing, node, api.OutcomeLost)
			if !recorded && !e.missMayBeWiped(j, firing, node) {
				v.add(j.Name, firing, node, firing, "did not run, and no node has a record of it")
			}
		}
	}
	return v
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
