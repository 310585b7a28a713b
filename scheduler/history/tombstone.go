package history

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"
)

// A replaced run leaves no record that users see. The merge still needs a trace of the run, for two reasons: the run's
// start has removed other records on the nodes that saw it, and a node that has missed the run's end would consider the
// run lost. The trace is an annotation with the ID of the run, and is called a tombstone.

// TombstoneKind is the Annotation.Kind of a tombstone.
const TombstoneKind = "dropped-run"

// Tombstone identifies the firing and the attempt of a run that has ended without a record, for example because a
// newer run replaced it. It is stored as the Data of an Annotation whose kind is TombstoneKind.
type Tombstone struct {
	Firing     time.Time `json:"firing,omitzero"`
	RepeatedAt time.Time `json:"repeat,omitzero"`
	Attempt    int       `json:"attempt"`
}

// addTombstone adds an annotation which says that a run of this node has ended without a record; mu is held.
func (h *DB) addTombstone(run *Run) {
	data, _ := json.Marshal(Tombstone{run.Firing, run.RepeatedAt, run.Attempt}) // Encoding times and a number cannot fail.
	k := &record[Annotation]{number: h.nextNumber(), value: Annotation{
		ID: run.ID, Kind: TombstoneKind, Job: run.Job, Node: run.Node, HostJob: run.HostJob, At: cmp.Or(run.StartedAt, h.now()), Data: data,
	}}
	if h.annotations.add(k) {
		h.records.applyTombstone(&k.value)
		h.publish(Entry{Number: k.number, Annotation: &k.value})
	}
}

// disproves reports whether the annotation is the tombstone of a run that another record calls lost or missed.
func (n *Annotation) disproves(other Record) bool {
	isLoss := other.Run != nil && other.Run.Outcome == Lost
	if n.Kind != TombstoneKind || (!isLoss && other.Missed == nil) {
		return false
	}
	var t Tombstone
	if json.Unmarshal(n.Data, &t) != nil {
		return false
	}
	run := &Run{ID: n.ID, Node: n.Node, HostJob: n.HostJob, Firing: t.Firing, RepeatedAt: t.RepeatedAt, Attempt: t.Attempt}
	if isLoss {
		return run.Same(other.Run)
	}
	return other.Missed.isDisprovedBy(run)
}

// applyTombstone removes the records that a new annotation disproves.
func (b *recordSet) applyTombstone(n *Annotation) {
	if n.Kind != TombstoneKind {
		return
	}
	for _, r := range b.both() {
		for _, list := range runLists(n.Job, n.Node) {
			r.runs.remove(list, func(k *record[Run]) bool { return n.disproves(Record{Run: &k.value}) })
			r.missed.remove(list, func(k *record[Missed]) bool { return n.disproves(Record{Missed: &k.value}) })
		}
	}
}

// hasTombstoneFor reports whether a recent annotation disproves a new record.
func (b *recordSet) hasTombstoneFor(r Record) bool {
	kind := &Annotation{Kind: TombstoneKind, Job: r.Job()}
	index := b.annotations.indexOf(kind)
	disproves := func(k *record[Annotation]) bool { return k.value.disproves(r) }
	return slices.ContainsFunc(index.of(kind.list()), disproves) || slices.ContainsFunc(index.of(hostList(kind.list(), r.Node())), disproves)
}
