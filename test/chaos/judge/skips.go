package judge

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// Skip is a record that a firing was skipped on purpose.
type Skip struct {
	Firing time.Time
	Code   string
	// Node has shown the record. For an EveryNode job, it is also the node that has skipped the firing.
	Node string
	// At is when that node decided on the firing. If the node no longer remembers the time, At is the time of the firing.
	At time.Time
}

// The values of Skip.Code.
const (
	skipPaused           = "paused"
	skipRunning          = "running"
	skipRunningElsewhere = "running-elsewhere"
	skipReplaced         = "replaced"
	skipLastFailed       = "last-failed"
	skipUpstream         = "upstream-failed"
	skipMoved            = "removed"
)

// skipReasons has a function for each code, which reports whether that reason can have been true for a firing.
var skipReasons = map[string]func(*Evidence, Job, time.Time) bool{
	skipPaused:           (*Evidence).mayBePaused,
	skipRunning:          (*Evidence).mayOverlap,
	skipRunningElsewhere: (*Evidence).mayOverlap,
	skipReplaced:         (*Evidence).mayBeReplaced,
	skipLastFailed:       (*Evidence).mayFollowFailure,
	skipUpstream:         (*Evidence).mayBeBlocked,
	skipMoved:            (*Evidence).skippedByMove,
}

// IsSkip reports whether a decision is the record of a skip. A node also calls a firing skipped if it leaves the firing to
// the other nodes or has no quorum, but such a decision does not say what has become of the firing.
func IsSkip(d api.Decision) bool { return d.Outcome == "skipped" && skipReasons[d.Code] != nil }

// SkipsToAskFor returns the firings of a job in a period for which a node may have a skip that it has not shown yet.
func (e *Evidence) SkipsToAskFor(j Job, node string, from, to time.Time) []time.Time {
	if j.Policy == EveryNode && !slices.Contains(e.nodesOf(j), node) {
		return nil
	}
	return filter(j.firingsBetween(from, to), func(firing time.Time) bool {
		hasShown := slices.ContainsFunc(e.Skips[j.Name], func(s Skip) bool { return s.Node == node && s.Firing.Equal(firing) })
		return !hasShown && !e.recorded(j, firing, node, api.OutcomeSuccess, api.OutcomeFailure)
	})
}

// skipCodes returns the reasons for which a firing is recorded as skipped.
func (e *Evidence) skipCodes(j Job, firing time.Time, node string) (codes []string) {
	for _, s := range e.Skips[j.Name] {
		if s.Firing.Equal(firing) && j.countsFor(s.Node, node) && !slices.Contains(codes, s.Code) {
			codes = append(codes, s.Code)
		}
	}
	return codes
}

// skipped reports whether a firing is recorded as skipped, or can lack that record. The rule wrong-skip judges the records.
func (e *Evidence) skipped(j Job, firing time.Time, node string) bool {
	return len(e.skipCodes(j, firing, node)) > 0 || e.mayLackRound(j, firing) || e.skipMayBeLost(j, firing, node)
}

// mayLackRound reports whether a job may have been a step of a chain that did not run. The step then had no firing.
func (e *Evidence) mayLackRound(j Job, firing time.Time) bool {
	return j.Joins != "" && !e.ran(e.job(j.Joins), firing, anyNode)
}

// skipMayBeLost reports whether a firing may have been skipped by a node whose disk then lost the only record.
func (e *Evidence) skipMayBeLost(j Job, firing time.Time, node string) bool {
	decided := e.decided(j, firing)
	mayHaveLost := func(decider string) bool {
		deleted := e.deletedBeforeSharing(decider, firing) || e.deletedBeforeSharing(decider, decided)
		return j.countsFor(decider, node) && (deleted || e.unstored(decider, firing, decided))
	}
	if !slices.ContainsFunc(e.Setup.Nodes, mayHaveLost) {
		return false
	}
	for _, mayBeTrue := range skipReasons {
		if mayBeTrue(e, j, firing) {
			return true
		}
	}
	return false
}

// wrongSkip checks that a firing is skipped only for a reason that was true, as far as its node could know. A firing that
// has run can have a skip too, because Replace has ended its process. The rule wrong-replace judges that.
func wrongSkip(e *Evidence) Verdict {
	var v Verdict
	for _, j := range e.Jobs {
		for firing, node := range e.due(j) {
			if e.ran(j, firing, node) {
				continue
			}
			for _, code := range e.skipCodes(j, firing, node) {
				v.Cases++
				if mayBeTrue := skipReasons[code]; !mayBeTrue(e, j, firing) {
					v.add(j.Name, firing, node, firing, "is recorded as skipped (%s), but that reason did not apply", code)
				}
			}
		}
	}
	return v
}

// mayOverlap reports whether a job's concurrencyPolicy allowed skipping a firing because of a different run.
func (e *Evidence) mayOverlap(j Job, firing time.Time) bool {
	return e.mayBeForbidden(j, firing) || e.mayBeReplaced(j, firing)
}

// mayBeBlocked reports whether a job may have been a step in a round whose first job did not succeed.
func (e *Evidence) mayBeBlocked(j Job, firing time.Time) bool {
	return j.Joins != "" && !e.recorded(e.job(j.Joins), firing, anyNode, api.OutcomeSuccess)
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
