package judge

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// UnusedGrantLimit is how long an unused grant may hold up a job, if the holder still reaches a voter.
const UnusedGrantLimit = 30 * time.Second

// unusedGrant checks the Forbid and Replace jobs of a node that is cut off from all but one voter. Each job must continue
// on a different node, and a firing whose grant the node could not use must be recorded as missed.
func unusedGrant(e *Evidence) Verdict {
	var v Verdict
	for _, cut := range e.cutsToOneVoter() {
		deadline := e.grantDeadline(cut)
		if cut.To.Before(deadline) || e.hasOtherFault(cut, deadline) {
			continue
		}
		holder := cut.Nodes[0]
		for _, j := range filter(e.Jobs, func(j Job) bool { return j.canLeave(holder) && (j.Forbid || j.Replace) }) {
			v.Cases++
			continues := func(r Run) bool { return r.Node != holder && r.Firing.After(cut.From) && !r.Start.After(deadline) }
			if !slices.ContainsFunc(e.runsOf(j.Name), continues) {
				v.add(j.Name, time.Time{}, holder, deadline, "did not run elsewhere by %s, although the node had had no majority since %s", deadline, cut.From)
			}
			if firing, found := e.strandedFiring(j, cut); found {
				v.Cases++
				if !slices.ContainsFunc(e.missed(j, firing, anyNode), func(m api.Missed) bool { return !m.At.After(deadline) }) {
					v.add(j.Name, firing, holder, deadline, "did not run, and was not recorded as missed by %s", deadline)
				}
			}
		}
	}
	return v
}

// canLeave reports whether a job selects a node, and also selects other nodes.
func (j Job) canLeave(node string) bool { return len(j.Nodes) > 1 && slices.Contains(j.Nodes, node) }

func (e *Evidence) cutsToOneVoter() []Fault {
	return filter(e.Faults, func(f Fault) bool { return f.Spares != "" })
}

// grantDeadline returns when the grants of a node that is cut off must have been given up. Stalls do not count.
func (e *Evidence) grantDeadline(cut Fault) time.Time {
	deadline := cut.From.Add(UnusedGrantLimit)
	for _, stall := range e.faults(anyNode, cut.From, deadline, Stall) {
		deadline = deadline.Add(stall.To.Sub(stall.From))
	}
	return deadline
}

// hasOtherFault reports whether the checker has injected anything but cuts to one voter between a cut and its deadline.
func (e *Evidence) hasOtherFault(cut Fault, deadline time.Time) bool {
	return slices.ContainsFunc(e.faults(anyNode, cut.From.Add(-e.Setup.Failover), deadline, allKinds...), func(f Fault) bool {
		return f.Kind != Stall && f.Spares == ""
	})
}

// strandedFiring returns the last firing before a cut, if it has not run although the node owned the job and the job was idle.
func (e *Evidence) strandedFiring(j Job, cut Fault) (firing time.Time, found bool) {
	firing = cut.From.Truncate(j.Period)
	previous := e.attempts(j, firing.Add(-j.Period), anyNode)
	const timeToStoreEnd = time.Second
	wasIdle := len(previous) == 1 && previous[0].succeeded() && previous[0].End.Add(timeToStoreEnd).Before(firing) &&
		!e.startAsked(j, firing.Add(-Hang), cut.From)
	return firing, wasIdle && previous[0].Node == cut.Nodes[0] && !e.ran(j, firing, anyNode)
}

// mayAwaitUnusedGrant reports whether a firing was due before an unused grant of its job had to be given up. A grant
// that was recorded as missed no longer holds up the job.
func (e *Evidence) mayAwaitUnusedGrant(j Job, firing time.Time) bool {
	return slices.ContainsFunc(e.cutsToOneVoter(), func(cut Fault) bool {
		isPending := func(m api.Missed) bool { return m.At.Add(slack).After(firing) }
		return within(firing, cut.From, e.grantDeadline(cut)) && slices.ContainsFunc(e.missed(j, cut.From.Truncate(j.Period), anyNode), isPending)
	})
}

// mayAwaitSlowGrant is like mayAwaitUnusedGrant for a node with slow links. Such a node can be granted a firing until its
// starting deadline, and learns of the grant too late to use it.
func (e *Evidence) mayAwaitSlowGrant(j Job, firing time.Time) bool {
	return slices.ContainsFunc(e.Shown[j.Name].Missed, func(m api.Missed) bool {
		if isPending := m.Firing.Before(firing) && m.At.Add(slack).After(firing); !isPending {
			return false
		}
		lastGrant := m.Firing.Add(j.Deadline)
		mayHoldGrant := func(cut Fault) bool { return cut.Delay > 0 && firing.Before(lastGrant.Add(cut.Delay+UnusedGrantLimit)) }
		return slices.ContainsFunc(e.runners(j, m.Firing.Time, lastGrant), func(node string) bool {
			return slices.ContainsFunc(e.faults(node, m.Firing.Time, lastGrant, Cut), mayHoldGrant)
		})
	})
}

// mayAwaitSlowRetry is like mayAwaitSlowGrant for a retry, which has no starting deadline. A node with slow links grants
// the retry again with each write, until a different node takes over.
func (e *Evidence) mayAwaitSlowRetry(j Job, firing time.Time) bool {
	earlier := filter(e.runsOf(j.Name), func(r Run) bool { return r.Start.Before(firing) && !e.manual(r) })
	if len(earlier) == 0 {
		return false
	}
	last := earlier[len(earlier)-1]
	due := last.End.Add(RetryDelay)
	if !j.retriesAfter(last) || !within(firing, due, due.Add(UnusedGrantLimit)) {
		return false
	}
	return slices.ContainsFunc(e.runners(j, due, firing), func(node string) bool { return e.hadSlowLinks(node, due, firing) })
}
