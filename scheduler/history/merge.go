package history

import (
	"maps"
	"slices"
)

// Merge adds the records of another store, and returns the entries that were new. missing: changes
// before the batch have not arrived, and must be requested. Merging a batch again, or batches in another
// order, gives the same records.
func (h *DB) Merge(b Batch) (news []Entry, missing bool) {
	_ = h.change(func() { // a closed store takes nothing
		if b.Origin == h.origin || b.Origin == "" {
			return
		}
		known := h.others.marks[b.Origin]
		if b.Paged {
			h.noteGap(&b, known)
		}
		for _, e := range b.Entries {
			if e.Number > known.Upto && h.mergeEntry(b.Origin, e) {
				news = append(news, e)
			}
		}
		if b.Whole && b.Upto >= known.Upto {
			for _, k := range h.activeRuns(b.Origin) {
				if _, on := slices.BinarySearch(b.Running, k.value.ID); !on && k.number <= b.Upto {
					h.endRemote(k.value.ID)
				}
			}
		}
		if missing = known.Upto < b.After; !missing && b.Upto > known.Upto {
			known = watermark{b.Node, b.Upto, h.now()}
			h.others.marks[b.Origin] = known
			h.writer.put(clusterKey(kindWatermark, b.Origin), known)
		}
		h.sweep()
	})
	return news, missing
}

// mergeEntry merges one entry of another store, and reports whether it was new; mu is held.
func (h *DB) mergeEntry(origin string, e Entry) bool {
	switch {
	case e.Missed != nil:
		return h.mergeMissed(&record[Missed]{origin: origin, number: e.Number, value: *e.Missed})
	case e.Alarm != nil:
		return h.mergeAlarm(&record[Alarm]{origin: origin, number: e.Number, value: *e.Alarm})
	case e.Note != nil:
		return Record{Note: e.Note}.Valid() && h.keepNote(&record[Note]{origin: origin, number: e.Number, value: *e.Note})
	case e.Run == nil:
		return false
	case e.Dropped:
		return h.endRemote(e.Run.ID)
	}
	run := *e.Run
	k := &record[Run]{origin: origin, number: e.Number, value: run}
	if h.outdated(k) {
		return false
	}
	h.dropOthers(&run)
	if run.Outcome == "" {
		h.writer.put(runKey(k), &k.value)
		h.others.started.add(k)
	} else {
		h.keepRun(k, LastOutput(e.Output))
	}
	h.dropMissed(&k.value)
	return true
}

// outdated reports whether a record of the same run is known that k does not supersede; mu is held.
func (h *DB) outdated(k *record[Run]) bool {
	for other := range h.allRuns(k.value.Job) {
		// A store that began as a copy of this one has its runs too.
		if k.value.Same(&other.value) && (other.origin == "" && !other.value.Inferred || !replaces(k, other)) {
			return true
		}
	}
	return false
}

// dropOthers removes what a record supersedes, apart from this node's own runs; mu is held.
func (h *DB) dropOthers(run *Run) {
	same := func(other *record[Run]) bool { return run.Same(&other.value) }
	if i := slices.IndexFunc(h.others.started.byJob[run.Job], same); i >= 0 {
		h.endRemote(h.others.started.byJob[run.Job][i].value.ID)
	}
	h.others.runs.remove(run.Job, same)
	h.own.runs.remove(run.Job, func(other *record[Run]) bool { return other.value.Inferred && same(other) })
}

// replaces reports whether k supersedes another record of the same run. A known outcome supersedes Lost.
func replaces(k, other *record[Run]) bool {
	ended, lost := k.value.Outcome != "", k.value.Outcome == Lost
	switch {
	case ended && other.value.Outcome == "":
		return true
	case ended && lost != (other.value.Outcome == Lost):
		return !lost
	case other.value.Inferred:
		return ended && !lost && !k.value.Inferred
	case k.value.Inferred:
		return lost // it shows that the loss was reported
	}
	return k.number > other.number
}

// mergeMissed merges a missed firing of another store. All nodes keep the same one of several records of a
// firing; mu is held.
func (h *DB) mergeMissed(k *record[Missed]) bool {
	x := &k.value
	earlier := func(other *record[Missed]) bool { return other.value.Same(x) && compareMissed(&other.value, x) <= 0 }
	if h.ran(x) || slices.ContainsFunc(h.others.missed.of(x.Job), earlier) {
		return false
	}
	h.others.missed.remove(x.Job, func(other *record[Missed]) bool { return other.value.Same(x) })
	h.keepMissed(k)
	return true
}

// endRemote removes a run of another node from the active runs; mu is held.
func (h *DB) endRemote(id string) bool {
	k := h.others.started.end(id)
	if k == nil {
		return false
	}
	h.writer.delete(runKey(k))
	return true
}

// Lose marks the active runs of other nodes as lost if over reports that their store is gone. It returns
// those runs.
func (h *DB) Lose(over func(node, origin string) bool) (lost []Run) {
	_ = h.change(func() {
		for _, k := range slices.Collect(maps.Values(h.others.started.byID)) {
			if !over(k.value.Node, k.origin) {
				continue
			}
			run := k.value
			run.markLost()
			h.mergeEntry(k.origin, Entry{Number: k.number, Run: &run})
			lost = append(lost, run)
		}
	})
	return lost
}

// dropMissed removes the records that say a firing was missed, since it ran; mu is held.
func (h *DB) dropMissed(run *Run) {
	wrong := func(k *record[Missed]) bool { return k.value.Disproved(run) }
	h.own.missed.remove(run.Job, wrong)
	h.others.missed.remove(run.Job, wrong)
}
