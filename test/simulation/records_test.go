package simulation

import (
	"cmp"
	"slices"

	"github.com/yacron2/yacron2/core"
)

// This file models the history: which records of runs each node has. Package core derives all else from them.

// recordsKept is how many runs of a job the history has.
const recordsKept = 6

// arrival says since when a node has had the records of the start and of the end of a process. 0 means that it lacks one.
type arrival struct{ start, end Time }

// addRecord records a start on its own node.
func (w *world) addRecord(p *process) {
	if !w.records {
		return
	}
	p.arrived[p.node.index].start = w.time
	recent := append(w.recent[p.Job], p)
	if !w.jobs[p.Job].IsSource { // The scheduler keeps the records of a source, or finds them in the archive.
		recent = recent[max(0, len(recent)-recordsKept):]
	}
	w.recent[p.Job] = recent
}

// pullRecords copies the records of another node.
func (a *agent) pullRecords(from *node) {
	a.replicateFrom(from)
	a.pullReleases(from)
	for job, recent := range a.recent {
		for _, p := range recent {
			own, other := &p.arrived[a.index], p.arrived[from.index]
			before := *own
			if other.start != 0 {
				own.start = cmp.Or(own.start, a.time)
			}
			if other.end != 0 {
				own.end = cmp.Or(own.end, a.time)
			}
			if own.end != before.end && p.record.SeenToEnd {
				a.loop.RecordArrived(a.keyOf(a.chainOf[job]), a.clock())
			}
			if *own != before && (a.jobs[job].preferLeader || a.jobs[job].IsSource) {
				a.touchStatesOf(job)
			}
		}
	}
}

func (a *agent) pullReleases(from *node) {
	if from.disk == nil {
		return
	}
	for _, r := range from.disk.releases {
		if !slices.Contains(a.disk.releases, r) {
			a.disk.releases = append(a.disk.releases, r)
			a.loop.ClusterChanged()
		}
	}
}

func (a *agent) touchStatesOf(job core.JobID) {
	key := a.keyOf(a.chainOf[job])
	a.loop.Touch(key)
	a.loop.Touch(core.Alone.Key(core.JobID(key)))
}

// loseRecords is for a node that has lost its disk.
func (n *node) loseRecords() {
	for _, recent := range n.recent {
		for _, p := range recent {
			p.arrived[n.index] = arrival{}
		}
	}
}

func (a *agent) Facts(_ core.Lane, job core.JobID) (facts core.JobFacts) {
	for _, p := range a.pauses[job] {
		facts.Pauses = append(facts.Pauses, p.Span)
	}
	for _, r := range a.disk.releases {
		if r.Job == job {
			facts.Releases = append(facts.Releases, r)
		}
	}
	for _, p := range a.recent[job] {
		r, arrived := p.record, p.arrived[a.index]
		switch {
		case arrived.end != 0:
			facts.Ended = append(slices.Grow(facts.Ended, len(a.recent[job])-len(facts.Ended)), r)
		case arrived.start != 0 && p.result == 0:
			r.Result, r.Ended = 0, 0
			if p.node != a.node && a.hears(p.node) {
				r.Contact = core.DirectContact
			}
			facts.RunsHere = facts.RunsHere || p.holder == a.disk.holder
			facts.Running = append(facts.Running, r)
		case arrived.start != 0: // Only its end is missing.
			r.Result, r.Ended = 0, 0
			facts.Running = append(facts.Running, r)
		}
	}
	slices.SortStableFunc(facts.Ended, func(a, b core.Record) int { return cmp.Compare(a.Ended, b.Ended) })
	return facts
}

func (a *agent) OutvotedUntil() Time { return a.outvoted }

// trackOutvoted records whether nodes that may have other jobs decide: the holder of a lease, or a majority on gossip.
func (a *agent) trackOutvoted(heard []*node) {
	differing := slices.DeleteFunc(slices.Clone(heard), func(o *node) bool { return o.edition == a.edition })
	if !a.leads && a.quorate(differing) {
		a.outvoted = a.now()
	}
}
