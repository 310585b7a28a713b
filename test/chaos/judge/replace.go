package judge

import (
	"slices"
	"time"
)

// mayLiveUntil is like aliveUntil, but assumes that a killed run of a Replace job was a long one.
func (e *Evidence) mayLiveUntil(r Run) time.Time {
	if r.End.IsZero() && e.job(r.Job).Replace {
		return r.Start.Add(Hang)
	}
	return e.aliveUntil(r)
}

// startAsked reports whether a manual start of a job may have taken effect in a period.
func (e *Evidence) startAsked(j Job, from, to time.Time) bool {
	return slices.ContainsFunc(e.requests(Start, j.Name), func(q Request) bool {
		done := q.Done
		if q.RunID == "" { // it may still wait
			done = done.Add(time.Minute)
		}
		return !q.Sent.After(to) && !done.Before(from)
	})
}

// replaceable reports whether Replace had a reason to end a run by some time: a newer firing or another manual start.
func (e *Evidence) replaceable(r Run, by time.Time) bool {
	j := e.job(r.Job)
	if !j.Replace {
		return false
	}
	hasNoFiring := r.Firing.IsZero() // A manual run can also be replaced by a firing that is late.
	newerIsDue := !r.Firing.Add(j.Period).After(by)
	return hasNoFiring || newerIsDue || e.startAsked(j, r.Firing, by)
}

// replacesAfterFault reports whether a fault may have come between the decision to replace an older run and the start
// of r. The new run then starts regardless of its deadline.
func (e *Evidence) replacesAfterFault(r Run) bool {
	j := e.job(r.Job)
	if !j.Replace || !e.unsettled(anyNode, r.Start, r.Start, outages...) {
		return false
	}
	return slices.ContainsFunc(e.runsOf(j.Name), func(old Run) bool {
		endNoticed := e.noticed(old.Node, e.mayLiveUntil(old), halts...)
		return old.Start.Before(r.Start) && endNoticed.After(r.Firing)
	})
}

// mayBeReplaced reports whether Replace may have skipped a firing, or ended its process before that wrote anything.
func (e *Evidence) mayBeReplaced(j Job, firing time.Time) bool {
	if !j.Replace {
		return false
	}
	decided := firing.Add(slack)
	mayAwaitGrant := e.mayAwaitUnusedGrant(j, firing) || e.mayAwaitSlowGrant(j, firing)
	if !e.steady(firing.Add(-Hang), decided) || e.startAsked(j, firing, decided) || mayAwaitGrant {
		return true
	}
	owner := e.ownerAround(j, firing)
	return slices.ContainsFunc(e.runsOf(j.Name), func(old Run) bool {
		isOnOwner := old.Node == owner && len(e.inService([]string{owner}, firing, decided)) > 0 && !e.undrained(old.Start, decided)
		mayBeRunning := old.Start.Before(decided) && e.mayLiveUntil(old).Add(slack).After(firing)
		return mayBeRunning && !isOnOwner
	})
}

// ownerAround returns the node that had the scheduled runs both before and after a firing, or "" if there is none.
func (e *Evidence) ownerAround(j Job, firing time.Time) string {
	scheduled := filter(e.runsOf(j.Name), func(r Run) bool { return !e.manual(r) })
	next := slices.IndexFunc(scheduled, func(r Run) bool { return r.Firing.After(firing) })
	if next < 1 || scheduled[next-1].Node != scheduled[next].Node {
		return ""
	}
	return scheduled[next].Node
}

// replaceOverlap checks that a run starts only after the one that it replaces has ended, and that a firing is skipped
// while the job runs on another node.
func replaceOverlap(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, func(j Job) bool { return j.Replace }) {
		v.Cases += len(e.runsOf(j.Name))
		e.overlaps(j, func(old, r Run) {
			// Processes on two nodes need not start in the order of their grants.
			mayBeGrantedLater := e.manual(old) && old.Start.Add(slack).After(r.Start)
			beside := e.manual(r) || mayBeGrantedLater
			if old.Node == r.Node || !beside {
				v.run(r, "overlaps the run that started on %s at %s", old.Node, old.Start)
			}
		})
	}
	return v
}

// wrongReplace checks that Replace terminates a run when a newer one is due on its node, and not before. That leaves
// no record or report, unless the agent crashes meanwhile.
func wrongReplace(e *Evidence) Verdict {
	var v Verdict
	for _, r := range filter(e.Runs, func(r Run) bool { return e.job(r.Job).Replace }) {
		v.Cases++
		switch {
		case r.Exit != Terminated:
			for _, next := range filter(e.runsOf(r.Job), func(next Run) bool { return next.Node == r.Node }) {
				if within(next.Firing, r.Start, r.End.Add(-slack)) && e.steady(r.Start, r.End) {
					v.run(r, "was not terminated for the firing of %s", next.Firing)
				}
			}
		case !e.replaceable(r, r.End):
			v.run(r, "was terminated at %s, before a newer run was due", r.End)
		case e.hit(r.Node, r.Start, e.noticed(r.Node, r.End, partitions...), crashes...):
			// The agent has crashed meanwhile, so the run may have a record.
		case e.hasRecord(r), slices.ContainsFunc(e.Reports, func(m Report) bool { return m.RunID == r.ID }):
			v.run(r, "was replaced, but has a record or report")
		}
	}
	return v
}
