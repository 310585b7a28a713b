package history

import (
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
)

// Record is an ended run, a missed firing or an annotation. Exactly one of these is set, and its value must not be
// changed.
type Record struct {
	Run        *Run        `json:"run,omitempty"`
	Missed     *Missed     `json:"missed,omitempty"`
	Annotation *Annotation `json:"note,omitempty"`
	// Restored is set if the record was restored from a snapshot, on any node.
	Restored bool `json:"restored,omitempty"`
}

// StatusMissed is the status of a missed firing.
const StatusMissed = "missed"

// value returns the field that is set.
func (r Record) value() any {
	switch {
	case r.Run != nil:
		return r.Run
	case r.Missed != nil:
		return r.Missed
	}
	return r.Annotation
}

// Job returns the name of the job, or "" for an annotation without a job.
func (r Record) Job() string {
	switch {
	case r.Run != nil:
		return r.Run.Job
	case r.Missed != nil:
		return r.Missed.Job
	}
	return r.Annotation.Job
}

// Node returns the node that executed a run, or the node that recorded a missed firing or an annotation.
func (r Record) Node() string {
	switch {
	case r.Run != nil:
		return r.Run.Node
	case r.Missed != nil:
		return r.Missed.Node
	}
	return r.Annotation.Node
}

// IsOfHostJob reports whether the record belongs to the own job of a host.
func (r Record) IsOfHostJob() bool {
	switch {
	case r.Run != nil:
		return r.Run.HostJob
	case r.Missed != nil:
		return r.Missed.HostJob
	}
	return r.Annotation.HostJob
}

// Status returns Run.ShownOutcome, StatusMissed, or "" for an annotation.
func (r Record) Status() string {
	switch {
	case r.Run != nil:
		return string(r.Run.ShownOutcome())
	case r.Missed != nil:
		return StatusMissed
	}
	return ""
}

// Time returns the time under which the record is filed. For a run this is the start, or the end if the run never
// started. For a missed firing it is the scheduled time. The scheduled time is also used for a run whose node's clock
// was far behind, because the record would otherwise be pruned early or fall outside an audit.
func (r Record) Time() time.Time {
	switch {
	case r.Annotation != nil:
		return r.Annotation.At
	case r.Missed != nil && r.Missed.Firing.IsZero():
		return r.Missed.At
	case r.Missed != nil:
		return r.Missed.Firing
	case r.Run.StartedAt.IsZero():
		return r.Run.FinishedAt
	case r.Run.Firing.After(r.Run.StartedAt.Add(aheadLimit)):
		return r.Run.Firing
	}
	return r.Run.StartedAt
}

// Valid reports whether a record from another node or a file is complete, and has names that can be indexed.
func (r Record) Valid() bool {
	var complete bool
	var names []string
	switch {
	case r.Run != nil && r.Missed == nil && r.Annotation == nil:
		complete = r.Run.ID != "" && r.Run.Job != "" && r.Run.Outcome != ""
		names = []string{r.Run.ID, r.Run.Trigger}
	case r.Run == nil && r.Missed != nil && r.Annotation == nil:
		complete = r.Missed.Job != ""
		names = []string{r.Missed.Code}
	case r.Run == nil && r.Missed == nil && r.Annotation != nil:
		complete = r.Annotation.ID != "" && r.Annotation.Kind != "" && r.Annotation.validData()
		names = []string{r.Annotation.ID, r.Annotation.Kind}
	}
	isInvalid := func(name string) bool { return len(name) > 4*MaxName || strings.Contains(name, "\x00") }
	return complete && !slices.ContainsFunc(names, isInvalid) && !slices.ContainsFunc([]string{r.Job(), r.Node(), r.Status()}, isInvalid)
}

// IsOfFiring reports whether the record is a run or a miss of a firing.
func (r Record) IsOfFiring(at time.Time) bool {
	return r.Run != nil && r.Run.Firing.Equal(at) || r.Missed != nil && r.Missed.Covers(at)
}

// Shortened returns a copy of the record with texts of at most MaxText bytes.
func (r Record) Shortened() Record {
	e := Entry{Run: r.Run, Missed: r.Missed}.shortened(MaxText)
	return Record{Run: e.Run, Missed: e.Missed, Annotation: r.Annotation, Restored: r.Restored}
}

// Sink receives each record that a DB stores, to keep it for longer. Its methods must not block or call the DB.
type Sink interface {
	Keep(Record)
	// Evicted says that the DB no longer has a record.
	Evicted(Record)
	// SetGap replaces the gap with the same ID. A gap that does not end after its beginning is removed.
	SetGap(Gap)
}

// Feed registers sink to receive all future records. It also passes the known gaps and the records of the replayed log
// to sink again, because a crash or a full disk may have prevented sink from storing them.
func (h *DB) Feed(sink Sink) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sink = sink
	for _, r := range h.replayed {
		sink.Keep(r)
		sink.Evicted(r) // The log is about to be overwritten, so this may be the only copy.
	}
	h.replayed = nil
	for _, mark := range h.Replica.marks {
		for _, h := range mark.Holes {
			sink.SetGap(h.Gap)
		}
	}
}

// Records returns the retained records of all nodes, unordered.
func (h *DB) Records() []Record {
	h.mu.RLock()
	defer h.mu.RUnlock()
	var all []Record
	for _, r := range h.records.both() {
		for k := range r.runs.all {
			all = append(all, Record{Run: &k.value})
		}
		for k := range r.missed.all {
			all = append(all, Record{Missed: &k.value})
		}
	}
	for k := range h.annotations.all {
		all = append(all, Record{Annotation: &k.value})
	}
	return all
}

// AssuredPerJob returns how many records of each job are safe from eviction.
func (h *DB) AssuredPerJob() int {
	h.mu.RLock()
	defer h.mu.RUnlock()
	assured := min(h.annotations.indexes[withoutJob].assured(), h.annotations.indexes[withJob].assured())
	for _, r := range h.records.both() {
		assured = min(assured, r.runs.assured(), r.missed.assured())
	}
	return assured
}

// Crowded reports for each of some of the newest records whether it is close to its eviction. They are close once they fill
// three quarters of what their list is sure to keep.
func (h *DB) Crowded(newest []Record) []bool {
	h.mu.RLock()
	defer h.mu.RUnlock()
	counts := make(map[limitedList]int)
	for _, r := range newest {
		counts[h.limitedListOf(r)]++
	}
	return lists.Map(newest, func(r Record) bool {
		list := h.limitedListOf(r)
		return counts[list] >= list.assured*3/4
	})
}

// limitedList identifies the records that share a limit.
type limitedList struct {
	kind, job string
	host      string // It is set only for the own job of a different host.
	assured   int
}

// limitedListOf returns the list of a record. It treats some lists as one, such as the polls and the runs of a job, which
// only makes their records crowded earlier. mu is held.
func (h *DB) limitedListOf(r Record) limitedList {
	list, records := limitedList{job: r.Job()}, &h.records.own
	if r.Node() != h.self {
		records = &h.records.others
		if r.IsOfHostJob() {
			list.host = r.Node()
		}
	}
	switch isHostList := list.host != ""; {
	case r.Run != nil:
		list.assured = records.runs.assuredFor(isHostList)
	case r.Missed != nil:
		list.kind, list.assured = StatusMissed, records.missed.assuredFor(isHostList)
	default: // Annotations have no separate limit for hosts.
		list.kind, list.assured = r.Annotation.Kind, h.annotations.indexOf(r.Annotation).assuredFor(false)
	}
	return list
}

// Trimmed returns, for each job whose records may have been evicted, the time from which its records are complete.
func (h *DB) Trimmed() map[string]time.Time {
	h.mu.RLock()
	defer h.mu.RUnlock()
	since := make(map[string]time.Time)
	eachOldest(h.records, h.annotations, func(_ string, _ uint64, r Record) {
		at := r.Time()
		if r.Run != nil && r.Run.IsAside() { // The firing also has a final record.
			return
		}
		if r.Run != nil {
			at = timing.Later(at, r.Run.FinishedAt) // An evicted run ended earlier, but may have started later.
		}
		since[r.Job()] = timing.Later(since[r.Job()], at)
	})
	return since
}

// eachOldest visits the oldest record of each list from which records may have been evicted; mu is held.
func eachOldest(b *recordSet, n annotations, visit func(replicaID string, number uint64, r Record)) {
	for _, r := range b.both() {
		for k := range r.runs.oldestOfFull {
			visit(k.replicaID, k.number, Record{Run: &k.value})
		}
		for k := range r.missed.oldestOfFull {
			visit(k.replicaID, k.number, Record{Missed: &k.value})
		}
	}
	for _, index := range n.indexes {
		for k := range index.oldestOfFull {
			visit(k.replicaID, k.number, Record{Annotation: &k.value})
		}
	}
}
