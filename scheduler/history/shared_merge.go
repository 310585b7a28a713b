package history

import (
	"maps"
	"slices"
)

// Merge adds the records of another store, and returns the entries that were new. missing: changes
// before the batch have not arrived, and must be requested. Merging a batch again, or batches in another
// order, gives the same records.
func (m *Memory) Merge(b Batch) (news []Entry, missing bool) {
	_ = m.change(func() { // a closed store takes nothing
		if b.Origin == m.origin || b.Origin == "" {
			return
		}
		known := m.others.marks[b.Origin]
		for _, e := range b.Entries {
			if e.Number > known.Upto && m.mergeEntry(b.Origin, e) {
				news = append(news, e)
			}
		}
		if b.Whole && b.Upto >= known.Upto {
			for _, k := range slices.Collect(m.activeRuns(b.Origin)) {
				if _, on := slices.BinarySearch(b.Running, k.value.ID); !on && k.number <= b.Upto {
					m.endShared(k.value.ID)
				}
			}
		}
		if missing = known.Upto < b.After; !missing && b.Upto > known.Upto {
			m.setMark(b.Origin, mark{b.Node, b.Upto})
		}
		m.sweep()
	})
	return news, missing
}

func (m *Memory) setMark(origin string, k mark) {
	m.others.marks[origin] = k
	m.journal.shared("h"+origin, &k)
}

// mergeEntry merges one entry of another store, and reports whether it was new; mu is held.
func (m *Memory) mergeEntry(origin string, e Entry) bool {
	switch {
	case e.Skipped != nil, e.Open != nil, e.Proposal != nil:
		return true
	case e.Missed != nil:
		return m.mergeMissed(&record[Missed]{origin: origin, number: e.Number, value: *e.Missed})
	case e.Alarm != nil:
		return m.mergeAlarm(&record[Alarm]{origin: origin, number: e.Number, value: *e.Alarm})
	case e.Run == nil:
		return false
	case e.Dropped:
		return m.endShared(e.Run.ID)
	}
	run := *e.Run
	k := &record[Run]{origin: origin, number: e.Number, value: run}
	same := func(other *record[Run]) bool { return other.value.ID == run.ID }
	if slices.ContainsFunc(m.runs.last(run.Job, m.limits.RunsPerJob), same) || m.started.byID[run.ID] != nil {
		return false // the other store began as a copy of this one
	}
	known := func(other *record[Run]) bool { return same(other) && !replaces(k, other) }
	if slices.ContainsFunc(m.others.started.byJob[run.Job], known) || slices.ContainsFunc(m.others.runs.last(run.Job, m.limits.RunsPerJob), known) {
		return false
	}
	m.endShared(run.ID)
	m.others.runs.remove(run.Job, same, m.forgetShared) // it had been taken for lost
	m.journal.shared(sharedKey("r", origin, e.Number), &k.value)
	if run.Outcome == "" {
		m.others.started.add(k)
	} else {
		if output := lastOutput(e.Output); len(output) > 0 {
			m.outputs.add(run.ID, output)
			m.journal.shared("o"+run.ID, output)
		}
		m.others.runs.add(run.Job, k, m.forgetShared) // last, because it can be too old to be kept
	}
	m.dropMissed(&k.value)
	return true
}

// replaces reports whether k supersedes another record of the same run. A known outcome supersedes Lost.
func replaces(k, other *record[Run]) bool {
	ended, lost := k.value.Outcome != "", k.value.Outcome == Lost
	switch {
	case ended && other.value.Outcome == "":
		return true
	case ended && lost != (other.value.Outcome == Lost):
		return !lost
	}
	return k.number > other.number
}

// mergeMissed merges a missed firing of another store. All nodes keep the same one of several records of a
// firing; mu is held.
func (m *Memory) mergeMissed(k *record[Missed]) bool {
	x := &k.value
	earlier := func(other *record[Missed]) bool { return other.value.same(x) && compareMissed(&other.value, x) <= 0 }
	if m.ran(x) || slices.ContainsFunc(m.others.missed.last(x.Job, m.limits.MissedPerJob), earlier) {
		return false
	}
	m.others.missed.remove(x.Job, func(other *record[Missed]) bool { return other.value.same(x) }, m.forgetSharedMissed)
	m.journal.shared(sharedKey("m", k.origin, k.number), x)
	m.others.missed.add(x.Job, k, m.forgetSharedMissed)
	return true
}

// endShared removes a run of another node from the active runs; mu is held.
func (m *Memory) endShared(id string) bool {
	k := m.others.started.end(id)
	if k == nil {
		return false
	}
	m.journal.shared(sharedKey("r", k.origin, k.number), nil)
	return true
}

func (m *Memory) forgetShared(k *record[Run]) {
	m.outputs.drop(k.value.ID)
	m.journal.shared(sharedKey("r", k.origin, k.number), nil)
	m.journal.shared("o"+k.value.ID, nil)
}

func (m *Memory) forgetSharedMissed(k *record[Missed]) {
	m.journal.shared(sharedKey("m", k.origin, k.number), nil)
}

// Lose marks the active runs of other nodes as lost if over reports that their store is gone. It returns
// those runs.
func (m *Memory) Lose(over func(node, origin string) bool) (lost []Run) {
	_ = m.change(func() {
		for _, k := range slices.Collect(maps.Values(m.others.started.byID)) {
			if !over(k.value.Node, k.origin) {
				continue
			}
			run := k.value
			run.Outcome, run.FinishedAt = Lost, run.StartedAt
			run.FailReason = "the agent ended while the job was running"
			m.mergeEntry(k.origin, Entry{Number: k.number, Run: &run})
			lost = append(lost, run)
		}
	})
	return lost
}

// dropMissed removes the records that say a firing was missed, since it ran; mu is held.
func (m *Memory) dropMissed(run *Run) {
	wrong := func(k *record[Missed]) bool { return k.value.disproved(run) }
	m.missed.remove(run.Job, wrong, m.journal.forgotMissed)
	m.others.missed.remove(run.Job, wrong, m.forgetSharedMissed)
}
