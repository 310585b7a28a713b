package history

import (
	"cmp"
	"container/list"
	"iter"
	"slices"
	"time"
)

// recordSet holds the runs and missed firings of all nodes, and keeps the best record of each event. Callers of its
// methods must hold mu.
type recordSet struct {
	*changes
	own, others recordIndexes
	outputs     outputs
	annotations annotations // for the tombstones
	orphans     []*Run      // see rememberOrphan
}

// recordIndexes indexes the runs and missed firings of this node, or those of all other nodes.
type recordIndexes struct {
	runs    *jobIndex[Run]
	missed  *jobIndex[Missed]
	started startedRuns
}

func newRecordSet(c *changes, n annotations, limits Limits) *recordSet {
	b := &recordSet{changes: c, annotations: n, outputs: outputs{limit: limits.Output, byID: make(map[string]*list.Element)}}
	for _, r := range b.both() {
		r.runs = newJobIndex(limits.RunsPerJob, limits.Runs, b.evictRun)
		r.runs.supersedes, r.runs.queryOrder = supersedesRun, compareEnds
		r.missed = newJobIndex(limits.MissedPerJob, limits.Missed, func(k *record[Missed]) { c.evict(missedKey(k), Record{Missed: &k.value}) })
		r.started = startedRuns{
			byID: make(map[string]*record[Run]), byJob: make(map[string][]*record[Run]), byNode: make(map[string]map[string]*record[Run]),
			present: c.presentList,
		}
		r.runs.present, r.runs.timeOf = c.presentList, (*Run).began
		r.missed.present, r.missed.timeOf = c.presentList, func(m *Missed) time.Time { return m.Firing }
	}
	b.others.runs.compare = compareEnds
	b.others.runs.isHostList, b.others.missed.isHostList = isHostList, isHostList
	b.others.runs.moveTo = listOfLastFailure
	b.others.missed.compare = byValue(compareMissed)
	// Only inferred runs are sorted by time. Other runs keep their order even if the clock is set back.
	b.own.runs.compare = func(earlier, added *record[Run]) int {
		if added.value.Inferred {
			return compareEnds(earlier, added)
		}
		return 0
	}
	return b
}

// supersedesRun reports whether a job's health no longer depends on an earlier run. Only a success supersedes a success,
// and a backfill of an older firing supersedes nothing.
func supersedesRun(later, earlier *Run) bool {
	if later.IsBackfill() && later.Firing.Before(cmp.Or(earlier.Firing, earlier.StartedAt)) {
		return false
	}
	return later.Outcome == Success || earlier.Outcome != Success
}

func (b *recordSet) both() [2]*recordIndexes { return [2]*recordIndexes{&b.own, &b.others} }

// recordsOf returns the indexes for a value of record.replicaID.
func (b *recordSet) recordsOf(replicaID string) *recordIndexes {
	if replicaID == "" {
		return &b.own
	}
	return &b.others
}

// keepRun stores an ended run of any node.
func (b *recordSet) keepRun(k *record[Run], output []Line) {
	k.arrival = b.nextArrival()
	b.setOrder(k, true)
	b.keep(runKey(k), Record{Run: &k.value})
	if len(output) > 0 {
		k.hasOutput = true
		b.outputs.add(k.value.ID, output)
		b.writer.put(key{bucketOutput, k.value.ID}, output)
	}
	b.indexRun(k) // This comes last, because the record may be evicted immediately.
}

// indexRun adds an ended run to its list. The run replaces an earlier failure that listOfLastFailure has kept.
func (b *recordSet) indexRun(k *record[Run]) {
	if k.replicaID != "" && !k.value.HostJob {
		b.others.runs.remove(hostList(k.value.Job, k.value.Node), func(kept *record[Run]) bool {
			return !kept.value.HostJob && compareEnds(kept, k) < 0 && replacesFailure(&k.value, &kept.value)
		})
	}
	b.rememberOrphan(&k.value)
	b.recordsOf(k.replicaID).runs.add(runList(k), k)
}

func (b *recordSet) evictRun(k *record[Run]) {
	b.outputs.drop(k.value.ID)
	b.evict(runKey(k), Record{Run: &k.value})
	if wasLoaded := k.arrival == 0; k.hasOutput || wasLoaded {
		b.writer.delete(key{bucketOutput, k.value.ID})
	}
}

// keepMissed stores a missed firing of any node, and removes the records in the same list that it replaces.
func (b *recordSet) keepMissed(k *record[Missed]) {
	b.recordsOf(k.replicaID).missed.remove(missedList(k), func(known *record[Missed]) bool { return k.value.replaces(&known.value) })
	k.arrival = b.nextArrival()
	b.keep(missedKey(k), Record{Missed: &k.value})
	b.recordsOf(k.replicaID).missed.add(missedList(k), k)
}

// hasSuccess reports whether the job of a run of this node has a success on record.
func (b *recordSet) hasSuccess(run *Run) bool {
	isSuccess := func(k *record[Run]) bool {
		return k.value.Outcome == Success && (k.value.EntryID == "" || k.value.EntryID == run.EntryID)
	}
	if slices.ContainsFunc(b.own.runs.of(run.Job), isSuccess) {
		return true
	}
	return !run.HostJob && slices.ContainsFunc(b.others.runs.of(run.Job), isSuccess)
}

// hasMissed reports whether match returns true for a missed firing of a job, on any node.
func (b *recordSet) hasMissed(job string, match func(*Missed) bool) bool {
	found := func(k *record[Missed]) bool { return match(&k.value) }
	return slices.ContainsFunc(b.own.missed.of(job), found) || slices.ContainsFunc(b.others.missed.of(job), found)
}

// mergeRun merges an ended or running run of another replica, and reports whether it was kept.
func (b *recordSet) mergeRun(k *record[Run], output []Line) bool {
	if b.outdated(k) {
		return false
	}
	b.dropOthers(&k.value)
	if k.value.Outcome == "" {
		k.arrival = b.nextArrival()
		b.writer.put(runKey(k), &k.value)
		b.others.started.add(k)
		b.touch(k.value.Node, k.value.Job)
	} else {
		b.keepRun(k, LastOutput(output))
	}
	b.dropMissed(&k.value)
	return true
}

// outdated reports whether a record of the same run is known that k does not replace.
func (b *recordSet) outdated(k *record[Run]) bool {
	if k.value.Outcome == Lost && b.hasTombstoneFor(Record{Run: &k.value}) {
		return true
	}
	for known := range b.allRuns(k.value.Job, k.value.Node) {
		if !k.value.Same(&known.value) {
			continue
		}
		// This node will record the end of its own run, and that record is better than any guess.
		runsHere := known.replicaID == "" && known.value.Outcome == ""
		// An agent that adopts a run shares its start under a new number.
		renumbered := k.replicaID == known.replicaID && k.number > known.number && !known.value.replaces(&k.value)
		isBetter := k.value.replaces(&known.value) || renumbered
		if runsHere || !isBetter {
			return true
		}
	}
	return false
}

// dropOthers removes the other records of a run, except for the record of its start on this node.
func (b *recordSet) dropOthers(run *Run) {
	same := func(other *record[Run]) bool { return run.Same(&other.value) }
	if i := slices.IndexFunc(b.others.started.of(run.Job), same); i >= 0 {
		b.endRemote(b.others.started.of(run.Job)[i].value.ID)
	}
	for _, list := range runLists(run.Job, run.Node) {
		b.others.runs.remove(list, same)
		b.own.runs.remove(list, func(other *record[Run]) bool { return run.replaces(&other.value) })
	}
}

// mergeMissed merges a missed firing of another replica, and reports whether it was kept. This node's own record of the
// firing remains for queries about this node. Queries about the cluster choose between the two records.
func (b *recordSet) mergeMissed(k *record[Missed]) bool {
	x := &k.value
	isAsGood := func(known *record[Missed]) bool { return known.value.same(x) && !x.replaces(&known.value) }
	if b.disproved(x) || slices.ContainsFunc(b.others.missed.of(missedList(k)), isAsGood) {
		return false
	}
	b.keepMissed(k)
	return true
}

// endRemote removes a run of another node from the active runs.
func (b *recordSet) endRemote(id string) bool {
	k := b.others.started.end(id)
	if k == nil {
		return false
	}
	b.writer.delete(runKey(k))
	return true
}

// dropMissed removes the records which claim that the firing of a run was missed.
func (b *recordSet) dropMissed(run *Run) {
	wrong := func(k *record[Missed]) bool { return b.refutes(run, &k.value) }
	b.own.missed.remove(run.Job, wrong)
	b.others.missed.remove(run.Job, wrong)
	b.others.missed.remove(hostList(run.Job, run.Node), wrong)
}

// refutes is like Missed.isDisprovedBy. In addition, a run refutes a record of several firings that ends in the future,
// because such a record was written while the clocks were ahead. A run from that time does not, or the result would depend
// on when each node has received it.
func (b *recordSet) refutes(run *Run, x *Missed) bool {
	isAhead := b.now().Add(aheadLimit).Before
	return x.isDisprovedBy(run) || x.has(run) && isAhead(x.Firing) && !isAhead(run.StartedAt)
}

// disproved reports whether a run, or the tombstone of a run, shows that a firing was not missed.
func (b *recordSet) disproved(x *Missed) bool {
	return b.ran(x) || b.hasTombstoneFor(Record{Missed: x})
}

// ran reports whether a run is known that shows that a firing was not missed.
func (b *recordSet) ran(x *Missed) bool {
	for k := range b.allRuns(x.Job, x.Node) {
		run := k.value
		if b.ranOn(k, x.Node) {
			run.Node = x.Node
		}
		if b.refutes(&run, x) {
			return true
		}
	}
	return false
}

// allRuns yields the ended and the active runs of a job on all nodes. Runs of a host's own job are included only for
// the given host, which may be "".
func (b *recordSet) allRuns(job, host string) iter.Seq[*record[Run]] {
	return func(yield func(*record[Run]) bool) {
		lists := [][]*record[Run]{
			b.own.runs.of(job), b.others.runs.of(job), b.others.runs.of(hostList(job, host)),
			b.own.runs.of(pollList(job)), b.others.runs.of(pollList(job)), b.others.runs.of(hostList(pollList(job), host)),
			b.own.started.of(job), b.others.started.of(job),
		}
		for _, runs := range lists {
			for _, k := range runs {
				otherJob := k.value.HostJob && !b.ranOn(k, host)
				if !otherJob && !yield(k) {
					return
				}
			}
		}
	}
}

// activeRuns returns a replica's runs in progress, sorted by ID. replicaID is "" for this replica.
func (b *recordSet) activeRuns(replicaID string) (runs []*record[Run]) {
	for _, k := range b.recordsOf(replicaID).started.byID {
		if k.replicaID == replicaID {
			runs = append(runs, k)
		}
	}
	slices.SortFunc(runs, func(a, b *record[Run]) int { return cmp.Compare(a.value.ID, b.value.ID) })
	return runs
}

func (b *recordSet) loadRun(name string, data []byte) error {
	k := new(record[Run])
	if err := k.decode(name, data); err != nil {
		return err
	}
	switch {
	case k.replicaID == "":
		b.number = max(b.number, k.number)
	case k.value.Outcome == "":
		b.others.started.add(k)
		return nil
	}
	b.setOrder(k, false)
	b.indexRun(k)
	return nil
}

func (b *recordSet) loadMissed(name string, data []byte) error {
	k := new(record[Missed])
	if err := k.decode(name, data); err != nil {
		return err
	}
	if k.replicaID == "" {
		b.number = max(b.number, k.number)
	}
	b.recordsOf(k.replicaID).missed.add(missedList(k), k)
	return nil
}
