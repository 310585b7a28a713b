package history

import (
	"cmp"
	"maps"
	"slices"

	"github.com/yacron2/yacron2/internal/timing"
)

// Merge adds the records of another replica, and returns the entries that were new. missing is true if changes before
// the batch have not arrived and must be requested. Merging is idempotent, and the order of batches does not matter.
func (r *Replica) Merge(b Batch) (news []Entry, missing bool) {
	_ = r.change(func() { // a closed DB ignores the batch
		known := r.marks[b.ReplicaID]
		relayIsAhead := b.Relay != "" && b.Upto > known.Upto
		if b.ReplicaID == r.replicaID || b.ReplicaID == "" || relayIsAhead {
			return
		}
		next := known
		current := b.Upto >= known.Upto
		if b.Upto > known.Upto {
			next = watermark{Node: b.Node, Upto: b.Upto, At: r.now(), Received: cmp.Or(b.Received, r.now()), Paged: b.Paged}
		}
		if b.Relay != "" {
			next, current = known.afterRelay(&b)
		} else if b.Paged {
			next.At = known.At
			next.Holes = r.holesAfter(&b, known)
		}
		for _, e := range b.Entries {
			settled := known.Settled && e.Number <= known.Upto
			if settled && e.Run != nil && e.Run.endUnknown() {
				continue // This relay does not know that the run was dropped.
			}
			lacking := e.Number > known.Upto || slices.ContainsFunc(known.Holes, func(h hole) bool { return h.has(e.Number) })
			if lacking && r.mergeEntry(b.ReplicaID, e) {
				news = append(news, e)
			} else if lacking {
				r.records.correct(e.Run)
				r.records.replaceCorrection(&b, e)
			}
			if b.Paged && e.Number > known.Upto {
				next.At = timing.Earlier(timing.Later(next.At, e.recorded()), r.now())
			}
		}
		if b.Whole && current {
			for _, k := range r.records.activeRuns(b.ReplicaID) {
				if _, on := slices.BinarySearch(b.Running, k.value.ID); !on && k.number <= b.Upto {
					r.records.endRemote(k.value.ID)
					news = append(news, Entry{Run: &Run{ID: k.value.ID, Job: k.value.Job}, Dropped: true})
				}
			}
		}
		missing = !b.Paged && known.Upto < b.After
		mayFillHoles := b.Paged && len(known.Holes) > 0
		if !missing && (b.Upto > known.Upto || mayFillHoles) {
			r.marks[b.ReplicaID] = next
			r.writer.put(clusterKey(kindWatermark, b.ReplicaID), next)
		}
		r.sweep()
	})
	return news, missing
}

// mergeEntry merges one entry of another replica, and reports whether it was new; mu is held.
func (r *Replica) mergeEntry(replicaID string, e Entry) bool {
	Record{Run: e.Run, Missed: e.Missed}.Redate(LatestTime, r.now())         // The archive cannot index later dates.
	Record{Run: e.Run, Missed: e.Missed, Annotation: e.Annotation}.Migrate() // A lease store keeps the records of earlier versions.
	switch {
	case e.Missed != nil:
		return r.records.mergeMissed(&record[Missed]{replicaID: replicaID, number: e.Number, value: *e.Missed})
	case e.Alarm != nil:
		return r.alarms.merge(&storedAlarm{ReplicaID: replicaID, Number: e.Number, Alarm: *e.Alarm})
	case e.Annotation != nil:
		added := Record{Annotation: e.Annotation}.Valid() && r.annotations.add(&record[Annotation]{replicaID: replicaID, number: e.Number, value: *e.Annotation})
		if added {
			r.records.applyTombstone(e.Annotation)
		}
		return added
	case e.Run == nil:
		return false
	case e.Dropped:
		return r.records.endRemote(e.Run.ID)
	}
	return r.records.mergeRun(&record[Run]{replicaID: replicaID, number: e.Number, value: *e.Run}, e.Output)
}

// LoseRuns marks the active runs of other nodes as lost if isLost returns true. It returns those runs.
func (r *Replica) LoseRuns(isLost func(run *Run, replicaID string) bool) (lost []Run) {
	_ = r.change(func() { lost = r.loseAmong(r.records.others.started.byID, isLost) })
	return lost
}

// LoseRunsOn is like LoseRuns, but looks only at the runs on one node.
func (r *Replica) LoseRunsOn(node string, isLost func(run *Run, replicaID string) bool) (lost []Run) {
	_ = r.change(func() { lost = r.loseAmong(r.records.others.started.byNode[node], isLost) })
	return lost
}

// loseAmong implements LoseRuns; mu is held.
func (r *Replica) loseAmong(started map[string]*record[Run], isLost func(run *Run, replicaID string) bool) (lost []Run) {
	for _, k := range slices.Collect(maps.Values(started)) {
		if !isLost(&k.value, k.replicaID) {
			continue
		}
		run := k.value
		run.markLost()
		r.records.endRemote(run.ID)
		if r.records.mergeRun(&record[Run]{replicaID: k.replicaID, number: k.number, value: run}, nil) {
			lost = append(lost, run)
		}
	}
	return lost
}
