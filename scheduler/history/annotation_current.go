package history

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/internal/wallclock"
)

// Most annotations are events. The kinds in this file are current values instead: the history keeps only one annotation
// for each node and job, and a newer annotation replaces the previous annotation regardless of their timestamps.

// SelfReportKind is the Annotation.Kind with which a node tells the others about its own problems. It is not archived.
const SelfReportKind = "self-report"

func (n *Annotation) isCurrentValue() bool {
	return n.Kind == SelfReportKind || n.Kind == HostJobKind || n.Kind == NodePauseKind
}

// isNewerValue reports whether an annotation of a node replaces another annotation of that node.
func isNewerValue(k, known *record[Annotation], now time.Time) bool {
	switch {
	case k.replicaID == known.replicaID && k.number > known.number:
		return true
	case k.replicaID != known.replicaID && (k.replicaID == "" || known.replicaID == ""):
		return k.replicaID == "" // The other annotation is from a data directory that this node has lost.
	}
	// The node has a new or a restored data directory, so the numbers cannot be compared.
	ahead, knownAhead := wallclock.InFuture(k.value.At, now), wallclock.InFuture(known.value.At, now)
	if ahead != knownAhead {
		return knownAhead && k.replicaID != known.replicaID
	}
	return k.value.At.After(known.value.At)
}

// makeRoomFor removes the current value that an annotation replaces. It returns false if the stored value is newer; mu
// is held.
func (n annotations) makeRoomFor(k *record[Annotation]) bool {
	if !k.value.isCurrentValue() {
		return true
	}
	index := n.indexOf(&k.value)
	now := n.now()
	ofSameNode := func(known *record[Annotation]) bool { return known.value.Node == k.value.Node }
	for _, list := range []string{k.value.list(), hostList(k.value.list(), k.value.Node)} {
		if i := slices.IndexFunc(index.of(list), ofSameNode); i >= 0 && !isNewerValue(k, index.of(list)[i], now) {
			return false
		}
		index.remove(list, ofSameNode)
	}
	k.stored = new(time.Now())
	return true
}

// MaxHostJobs is how many descriptions and pauses of hosts' jobs a DB keeps.
const MaxHostJobs = 100_000

// refuses reports whether there is no room for a further current value of another node; mu is held.
func (n annotations) refuses(k *record[Annotation]) bool {
	return k.replicaID != "" && n.indexOf(&k.value) == n.indexes[jobValues] && n.isFull()
}

func (n annotations) isFull() bool { return n.indexes[jobValues].jobs.count >= MaxHostJobs }

// HostJobsAreFull reports whether MaxHostJobs is reached, so that further jobs of other hosts remain unknown.
func (h *DB) HostJobsAreFull() bool {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.annotations.isFull()
}

// SetAnnotation replaces a current value of this node, and sets the time of the annotation. See AddAnnotation for the
// errors.
func (h *DB) SetAnnotation(n Annotation) error {
	n.At = h.now()
	// The list of these annotations is ordered by time.
	if previous, _, ok := h.Host(n.Node).Current(n.Kind, n.Job); ok && !wallclock.InFuture(previous.At, n.At) {
		n.At = timing.Later(n.At, previous.At.Add(time.Millisecond))
	}
	return h.AddAnnotation(n)
}

// Current returns the node's current annotation of a kind about a job. age is the time since this process stored or
// loaded the annotation, so it does not depend on any wall clock.
func (h Host) Current(kind, job string) (annotation Annotation, age time.Duration, ok bool) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	sample := &Annotation{Kind: kind, Job: job}
	for _, list := range []string{sample.list(), hostList(sample.list(), h.node)} {
		for _, k := range h.annotations.indexOf(sample).of(list) {
			if k.value.Node == h.node && k.stored != nil {
				return k.value, time.Since(*k.stored), true
			}
		}
	}
	return Annotation{}, 0, false
}
