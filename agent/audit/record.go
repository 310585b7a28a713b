package audit

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Kind is what a record says about a firing. Of several records, that with the lowest kind counts.
type Kind uint8

// The kinds.
const (
	Ran  Kind = iota
	Lost      // it was granted, and its end is not known
	Skipped
	Missed
	Fenced // it may have run
)

// Record is what the audit needs of a run, or of some firings that were missed or skipped.
type Record struct {
	Job         string
	Filed       time.Time // see history.Record.Time; may be zero
	Kind        Kind
	First, Last time.Time // the oldest and the newest firing
	Written     time.Time // when the run started, or the firings were missed; zero: on time
	Node        string
	HostJob     bool      // as in history.Run
	Cause       string    // of Skipped and Missed
	RepeatedAt  time.Time // as in history.Run

	// The rest is set for runs.
	ID         string
	Attempt    int
	AloneSince time.Time // this and the next two as in history.Run
	Inferred   bool
	Backfill   bool
	Manual     bool
	Poll       bool
}

// RunRecord returns the record of a run, which may be in progress.
func RunRecord(r *history.Run) Record {
	out := Record{
		Job: r.Job, First: r.Firing, Last: r.Firing, Written: r.StartedAt, Node: r.Node, ID: r.ID, Attempt: r.Attempt, RepeatedAt: r.RepeatedAt, AloneSince: r.AloneSince,
		HostJob: r.HostJob, Inferred: r.Inferred, Backfill: r.Backfill, Manual: r.Trigger == string(scheduler.TriggerManual), Poll: r.IsPoll(),
	}
	switch {
	case r.IsPoll() && !r.StartedAt.IsZero(): // Its result does not matter, because it is repeated.
	case r.Outcome == history.Lost:
		out.Kind = Lost
	case r.Outcome == history.Cancelled && r.StartedAt.IsZero() && !r.Inferred:
		out.Kind, out.Cause = Missed, string(history.Cancelled)
	}
	return out
}

// MissedRecord returns the record of missed firings. That of a refused manual start has no firing.
func MissedRecord(m *history.Missed) Record {
	if m.Manual {
		return Record{Kind: Missed, Manual: true}
	}
	out := Record{Job: m.Job, Kind: Missed, First: cmp.Or(m.First, m.Firing), Last: m.Firing, Written: m.At, Node: m.Node, HostJob: m.HostJob, Cause: m.Code}
	if m.Code == scheduler.CodeFenced {
		out.Kind = Fenced
	}
	return out
}

// scheduled reports whether the schedule has caused a record, and not a request.
func (r *Record) scheduled() bool { return r.RepeatedAt.IsZero() && !r.Manual && !r.Last.IsZero() }

// firingIndex has the records of a job by firing.
type firingIndex struct {
	entries   []entry         // in order, without overlaps
	scheduled instants        // the ends of the records that the schedule has caused
	late      map[int64]int64 // when those were written, if that was later
	alone     []span          // see history.Run.AloneSince
	doubles   []double
	polls     bool // the job polls, so not all of its attempts keep a record
}

// entry says what became of the firings in a span.
type entry struct {
	span
	kind       Kind
	cause      string
	incomplete bool // a retry has a record, and an attempt before it has none
}

// double is an attempt with several runs.
type double struct {
	at   int64
	runs []string
}

// newFiringIndex uses records as scratch space. If perNode is set, runs on different nodes do not count as duplicates.
func newFiringIndex(records []Record, perNode bool) *firingIndex {
	records = slices.DeleteFunc(records, func(r Record) bool { return r.Last.IsZero() })
	for i, r := range records {
		if r.Backfill {
			records[i].RepeatedAt = time.Time{} // it repeats nothing, but takes the place of the scheduled run
		}
	}
	slices.SortFunc(records, func(a, b Record) int {
		return cmp.Or(a.First.Compare(b.First), a.RepeatedAt.Compare(b.RepeatedAt), cmp.Compare(a.Attempt, b.Attempt), cmp.Compare(a.ID, b.ID), cmp.Compare(a.Kind, b.Kind))
	})
	b := &firingIndex{late: make(map[int64]int64), scheduled: make(instants, 0, 2*len(records))}
	runs := records[:0]
	var ranges, absences []entry
	for _, r := range records {
		b.polls = b.polls || r.Poll
		if r.scheduled() {
			b.scheduled = append(b.scheduled, r.First.Unix(), r.Last.Unix())
			if first := r.First.Unix(); r.Attempt <= 1 && r.Written.Unix() > first {
				b.late[first] = max(b.late[first], r.Written.Unix())
			}
		}
		if !r.AloneSince.IsZero() {
			b.alone = append(b.alone, between(r.AloneSince, r.Last))
		}
		switch {
		case r.ID != "":
			runs = append(runs, r)
		case r.Kind == Skipped && r.Cause == scheduler.CodeRemoved: // The job's other chain may have a more exact record.
			absences = appendRange(absences, &r)
		default:
			ranges = appendRange(ranges, &r)
		}
	}
	points := make([]entry, 0, len(runs))
	for len(runs) > 0 {
		n := 1
		for n < len(runs) && runs[n].Last.Equal(runs[0].Last) {
			n++
		}
		points, runs = append(points, b.firing(runs[:n], perNode)), runs[n:]
	}
	b.scheduled, b.entries = sorted(b.scheduled), overlay(overlay(absences, ranges), points)
	return b
}

// appendRange adds the firings of a record that lie after the last of some ranges.
func appendRange(ranges []entry, r *Record) []entry {
	e := entry{span: between(r.First, r.Last), kind: r.Kind, cause: r.Cause}
	if last := len(ranges) - 1; last >= 0 {
		e.first = max(e.first, ranges[last].last+1)
	}
	if e.empty() {
		return ranges
	}
	return append(ranges, e)
}

// firing returns the entry for the sorted runs of one firing, and notes its doubles.
func (b *firingIndex) firing(runs []Record, perNode bool) entry {
	at := runs[0].Last.Unix()
	e, attempts := entry{span: span{at, at}, kind: Fenced}, 0
	for i, r := range runs {
		if r.Kind < e.kind {
			e.kind, e.cause = r.Kind, r.Cause
		}
		if r.scheduled() && !b.polls {
			e.incomplete, attempts = e.incomplete || r.Attempt > attempts+1, r.Attempt
		}
		ids := []string{r.ID}
		for _, other := range runs[i+1:] {
			if other.Attempt != r.Attempt || !other.RepeatedAt.Equal(r.RepeatedAt) {
				break
			}
			if r.doubles(&other) && (!perNode || r.Node == other.Node) && !slices.Contains(ids, other.ID) {
				ids = append(ids, other.ID)
			}
		}
		if last := len(b.doubles) - 1; len(ids) > 1 && (last < 0 || !slices.Contains(b.doubles[last].runs, r.ID)) {
			b.doubles = append(b.doubles, double{at, ids})
		}
	}
	return e
}

// doubles reports whether two records of one attempt stand for two starts that should have been one.
func (r *Record) doubles(other *Record) bool {
	oneRun := r.identity().Same(other.identity()) && r.Backfill == other.Backfill
	return !oneRun && r.isGrantedStart() && other.isGrantedStart()
}

// identity returns the fields by which the history recognises the records of one run.
func (r *Record) identity() *history.Run {
	return &history.Run{
		ID: r.ID, Node: r.Node, HostJob: r.HostJob, Firing: r.Last, RepeatedAt: r.RepeatedAt, Attempt: r.Attempt,
		StartedAt: r.Written, Inferred: r.Inferred,
	}
}

// isGrantedStart reports whether a process is known to have started, under the promise that it is the only one.
func (r *Record) isGrantedStart() bool {
	onlyGrantIsKnown := r.Inferred && r.Written.IsZero()
	hadProcess := r.Kind == Ran || (r.Kind == Lost && !onlyGrantIsKnown)
	return hadProcess && r.AloneSince.IsZero()
}

// overlay returns the top entries, and what they leave of the ranges. All are in order.
func overlay(ranges, top []entry) []entry {
	out := make([]entry, 0, len(ranges)+len(top))
	for _, p := range top {
		for len(ranges) > 0 && ranges[0].first <= p.last {
			before := ranges[0]
			if before.span, ranges[0].span = before.around(p.span); !before.empty() {
				out = append(out, before)
			}
			if ranges[0].empty() {
				ranges = ranges[1:]
			}
		}
		out = append(out, p)
	}
	return append(out, ranges...)
}

// reach extends a span up to the nearest records that the schedule has caused.
func (b *firingIndex) reach(s span) span {
	out := span{always, forever}
	if before := b.scheduled.within(span{always, s.first - 1}); len(before) > 0 {
		out.first = before[len(before)-1]
	}
	if after := b.scheduled.within(span{s.last + 1, forever}); len(after) > 0 {
		out.last = after[0]
	}
	return out
}
