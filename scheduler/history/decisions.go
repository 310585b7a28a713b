package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"time"
)

// Cluster pauses, silences and planned periods are decisions of users, which any node can make. All nodes arrive at the same
// decisions, in whatever order and however often they receive them.

// supersedable is a decision that a newer decision on the same subject replaces.
type supersedable[T any] interface {
	// compare orders the decisions in the same way on all nodes, the oldest first.
	compare(other T) int
	// replacing returns the decision, with any data that it must keep from the older decision that it replaces.
	replacing(older T) T
}

// newerOf merges two decisions on the same subject, and reports whether other is the newer one.
func newerOf[T supersedable[T]](known, other T) (merged T, otherIsNewer bool) {
	if other.compare(known) > 0 {
		return other.replacing(known), true
	}
	return known.replacing(other), false
}

// revisionAt returns the revision for a new decision, given the highest known revision. Revisions are a hybrid clock: the
// result is the time in Unix milliseconds, or known+1 if that is higher. The newer decision thus wins even if its node did not
// know the older decision.
func revisionAt(at time.Time, known uint64) uint64 {
	return max(known+1, uint64(max(0, at.UnixMilli())))
}

// listedDecision is an element of a decisionList.
type listedDecision[T any] interface {
	supersedable[T]
	isSame(other T) bool
	// rank is the priority of the decision when space is limited, and lower ranks are kept first. It returns the constant
	// forgotten once the decision is no longer needed.
	rank(now time.Time) int
}

const (
	forgotten = -1
	// decisionsKept is the maximum length of a decisionList.
	decisionsKept = 500
)

// decisionList keeps the newest decision on each subject, as one value of LocalKV. The caller of its methods holds the lock of
// that LocalKV.
type decisionList[T listedDecision[T]] struct {
	kv    *LocalKV
	name  string
	items []T // The slice is replaced as a whole, and never modified in place.
}

// load reads the stored list. A damaged list counts as empty, and the other nodes replace it.
func (l *decisionList[T]) load() {
	if json.Unmarshal(l.kv.byName[l.name], &l.items) != nil {
		l.items = nil
	}
}

// all returns the decisions that are not forgotten, sorted by rank. The newest of each rank comes first.
func (l *decisionList[T]) all() []T { return mostNeeded(l.items, l.kv.now()) }

// add merges some decisions into the list, and reports whether it has changed.
func (l *decisionList[T]) add(decisions ...T) (changed bool) {
	return l.replace(withDecisions(l.items, decisions[:min(len(decisions), decisionsKept)]))
}

// replace stores a different list, and reports whether anything has changed.
func (l *decisionList[T]) replace(items []T) (changed bool) {
	items = mostNeeded(items, l.kv.now())
	before, _ := json.Marshal(l.all())
	after, err := json.Marshal(items) // It fails only for a time beyond the year 9999.
	if err != nil || bytes.Equal(before, after) {
		return false
	}
	l.items = items
	l.kv.set(l.name, after)
	return true
}

// withDecisions returns a copy of a list into which some decisions have been merged.
func withDecisions[T listedDecision[T]](list, decisions []T) []T {
	list = slices.Clone(list)
	for _, d := range decisions {
		if i := slices.IndexFunc(list, d.isSame); i >= 0 {
			list[i], _ = newerOf(list[i], d)
		} else {
			list = append(list, d)
		}
	}
	return list
}

func mostNeeded[T listedDecision[T]](list []T, now time.Time) (needed []T) {
	for _, d := range list {
		if d.rank(now) != forgotten {
			needed = append(needed, d)
		}
	}
	slices.SortStableFunc(needed, func(a, b T) int { return cmp.Or(a.rank(now)-b.rank(now), b.compare(a)) })
	return needed[:min(len(needed), decisionsKept)]
}
