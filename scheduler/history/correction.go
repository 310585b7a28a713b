package history

import "slices"

// A node never requests its own records. If it has lost the record of a run, with its data or because its disk hung before
// a crash, it records the run as lost or infers the result from the state. Only other nodes then have the original.

// correct republishes the original of a run whose worse record has arrived, if this replica has received the original from
// another node. The original is sent as an ordinary change of this replica, and replaces the worse record on each node; mu
// is held.
func (b *recordSet) correct(worse *Run) {
	if worse == nil || worse.Outcome == "" {
		return
	}
	for k := range b.allRuns(worse.Job, worse.Node) {
		if k.replicaID != "" && k.value.Outcome != "" && !k.value.Inferred && !k.value.endUnknown() && k.value.replaces(worse) {
			k.resent, k.arrival = b.nextNumber(), b.nextArrival()
			b.publish(Entry{Number: k.resent, Run: &k.value})
		}
	}
}

// replaceCorrection stores a record under the replica of the run's own node, if a copy has arrived earlier as a correction.
// Otherwise this replica would omit the record when it forwards the changes of that node; mu is held.
func (b *recordSet) replaceCorrection(from *Batch, e Entry) {
	if e.Run == nil || e.Run.Outcome == "" || e.Run.Node != from.Node {
		return
	}
	for k := range b.allRuns(e.Run.Job, e.Run.Node) {
		isCopy := k.value.ID == e.Run.ID && compareRunRecords(&k.value, e.Run) == 0
		if isCopy && k.replicaID != "" && k.replicaID != from.ReplicaID {
			b.dropOthers(e.Run)
			b.keepRun(&record[Run]{replicaID: from.ReplicaID, number: e.Number, value: *e.Run}, LastOutput(e.Output))
			return
		}
	}
}

// isCorrection reports whether a run, which may be nil, replaces a record that this replica has written; mu is held.
func (b *recordSet) isCorrection(run *Run) bool {
	return run != nil && slices.ContainsFunc(b.own.runs.of(run.Job), func(own *record[Run]) bool { return run.replaces(&own.value) })
}

// corrections returns the changes that correct has made since the DB was opened; mu is held.
func (b *recordSet) corrections() (entries []Entry) {
	for k := range b.others.runs.all {
		if k.resent != 0 {
			entries = append(entries, Entry{Number: k.resent, Run: &k.value})
		}
	}
	return entries
}
