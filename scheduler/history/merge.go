package history

import (
	"cmp"
	"slices"
)

// This file has the one rule by which records merge. The recent history, the archive, a restore and the audit use it.
//
// Several nodes can write a record of the same event: the node that ran the job, an owner that infers the run from the
// agreed state, or two successive owners. These records are ranked only by their content, and the best record is kept.
// All nodes therefore end up with the same records, regardless of the order and route of their arrival.

// Replaces reports whether r makes another record of the same job obsolete. Equal records do not replace each other.
// Either record may be a run in progress.
func (r Record) Replaces(other Record) bool {
	switch {
	case r.Restored && !other.Restored:
		return false // A snapshot is a file that anybody may have edited.
	case r.Run != nil && other.Missed != nil:
		return other.Missed.isDisprovedBy(r.Run)
	case r.Annotation != nil && other.Annotation == nil:
		return r.Annotation.disproves(other)
	case !r.IsAboutSameEvent(other):
		return false
	case other.Restored && !r.Restored:
		return true
	case r.Run != nil:
		return compareRunRecords(r.Run, other.Run) > 0
	case r.Missed != nil:
		return compareMissed(r.Missed, other.Missed) < 0
	}
	return cmp.Or(r.Annotation.At.Compare(other.Annotation.At), cmp.Compare(r.Annotation.Node, other.Annotation.Node)) < 0
}

// IsAboutSameEvent reports whether two records of a job describe the same run, missed firing or annotation.
func (r Record) IsAboutSameEvent(other Record) bool {
	switch {
	case r.Run != nil && other.Run != nil:
		return r.Run.Same(other.Run)
	case r.Missed != nil && other.Missed != nil:
		return r.Missed.same(other.Missed)
	}
	return r.Annotation != nil && other.Annotation != nil && r.Annotation.ID == other.Annotation.ID
}

func (r *Run) replaces(other *Run) bool { return Record{Run: r}.Replaces(Record{Run: other}) }

func (x *Missed) replaces(other *Missed) bool {
	return Record{Missed: x}.Replaces(Record{Missed: other})
}

// Same reports whether two records of a job describe the same run. Two known starts with different IDs count as two
// runs even for the same attempt on the same node, so that the audit finds the duplicate.
func (r *Run) Same(other *Run) bool {
	if r.ID == other.ID {
		return true
	}
	if !r.isPlaceholder() && !other.isPlaceholder() {
		return false
	}
	sameAttempt := r.Firing.Equal(other.Firing) && r.RepeatedAt.Equal(other.RepeatedAt) && r.Attempt == other.Attempt
	nodeIsUnknown := (r.Node == "" || other.Node == "") && r.HostJob == other.HostJob
	return sameAttempt && (r.Node == other.Node || nodeIsUnknown)
}

// isPlaceholder reports whether the author of the record knew only the agreed state, and therefore had to generate the ID.
func (r *Run) isPlaceholder() bool { return r.Inferred && r.StartedAt.IsZero() }

// compareRunRecords orders the records of one run, the best last.
func compareRunRecords(a, b *Run) int {
	return cmp.Or(cmp.Compare(a.Certainty(), b.Certainty()), compareRuns(a, b), cmp.Compare(a.Outcome, b.Outcome))
}

// Certainty says how much a record tells about its run.
type Certainty int

const (
	// LostAfterGrant is the guess of an owner that did not know whether the run had started.
	LostAfterGrant Certainty = iota
	// InProgress is the record of a start. If the run's node is gone, the other nodes turn the record into
	// LostAfterStart.
	InProgress
	// LostAfterStart is the guess of a node that saw the start but not the end; see Replica.LoseRuns.
	LostAfterStart
	// LostAndReported is the guess of an owner that had the record of the start.
	LostAndReported
	// LostOnOwnNode is from the node of the run, which knows that the process is gone.
	LostOnOwnNode
	// ResultAgreed has the result that the node of the run wrote to the agreed state, without an exit code or output.
	ResultAgreed
	// ResultSeen is from the node that saw the process end.
	ResultSeen
)

// Certainty ranks a record among those of the same run.
func (r *Run) Certainty() Certainty {
	switch {
	case r.Outcome == "":
		return InProgress
	case r.Outcome != Lost && r.Inferred:
		return ResultAgreed
	case r.Outcome != Lost:
		return ResultSeen
	case r.isPlaceholder():
		return LostAfterGrant
	case r.Inferred:
		return LostAndReported
	case r.endUnknown():
		return LostAfterStart
	}
	return LostOnOwnNode
}

// same reports whether two records of a job end with the same missed firing. Records with different ends are both kept,
// even if they overlap.
func (x *Missed) same(y *Missed) bool {
	forWholeCluster := x.Once && y.Once
	return x.Firing.Equal(y.Firing) && (forWholeCluster || x.Node == y.Node)
}

// compareMissed orders the missed firings of a job. Among records with the same end, the best record comes first. The
// record that reaches back furthest is best, so that no firing loses its record. Ties go to the earlier write.
func compareMissed(a, b *Missed) int {
	return cmp.Or(a.Firing.Compare(b.Firing), a.Oldest().Compare(b.Oldest()), a.At.Compare(b.At), cmp.Compare(a.Node, b.Node))
}

// BestMisses sorts the records of a job's missed firings, oldest first, and keeps only the best record of each event. It
// changes its argument.
func BestMisses(misses []*Missed) []*Missed {
	slices.SortFunc(misses, compareMissed)
	return slices.CompactFunc(misses, (*Missed).same)
}

// isDisprovedBy reports whether a run of the same job shows that the firing was not missed. A record of several firings
// is never disproved, because it still accounts for its other firings.
func (x *Missed) isDisprovedBy(run *Run) bool { return x.Count == 0 && x.has(run) }
