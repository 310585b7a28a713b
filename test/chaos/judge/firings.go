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
			if e.ran(j, firing, node) {
				continue
			}
			v.Cases++
			failedToStart := e.recorded(j, firing, node, api.OutcomeFailure) // The rule false-record judges whether that is true.
			recorded := failedToStart || len(e.missed(j, firing, node)) > 0 || e.recorded(j, firing, node, api.OutcomeLost)
			if !recorded && !e.skipped(j, firing, node) && !e.missMayBeWiped(j, firing, node) {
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
