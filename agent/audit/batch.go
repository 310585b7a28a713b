package audit

import (
	"iter"
	"slices"
	"time"
)

// LookBack is how much earlier than its firing a record may be filed. An audit needs the records and the schedules from
// this long before its period.
const LookBack = time.Hour

// batchSize is about how many records an audit keeps in memory.
const batchSize = 20_000

// batch has all records about the firings of a span, and the nearest scheduled record on each side if there is one.
type batch struct {
	span
	records []Record
}

// batches divides the records of a part into batches of about the given size, newest first. Their spans cover all time.
// A batch is valid only until the next one is yielded.
func (t *Timeline) batches(p Part, records iter.Seq[Record], size int) iter.Seq[batch] {
	return func(yield func(batch) bool) {
		held := t.held[:0]
		defer func() { t.held = held }()
		last, limit := forever, size
		for r := range records {
			if p.scope.excludes(r) {
				continue
			}
			held = append(held, r)
			if len(held) < limit || r.Filed.IsZero() {
				continue
			}
			if cut := p.firstScheduledAfter(held, r.Filed.Add(LookBack)); cut <= last {
				if !yield(batch{span{cut, last}, held}) {
					return
				}
				last = cut - 1
				held = slices.DeleteFunc(held, func(r Record) bool { return r.beginsAfter(cut) })
			}
			limit = max(size, 2*len(held))
		}
		yield(batch{span{always, last}, held})
	}
}

// firstScheduledAfter returns the first firing after a time that has a scheduled record of the part's job, or a time after
// forever if there is none. A batch begins at such a firing, so that no period without records is divided.
func (p Part) firstScheduledAfter(records []Record, after time.Time) int64 {
	first := forever + 1
	for i := range records {
		if r := &records[i]; r.Job == p.Job && r.scheduled() && r.Last.After(after) {
			first = min(first, r.Last.Unix())
		}
	}
	return first
}

// beginsAfter reports whether a record says nothing about the firings up to an instant.
func (r *Record) beginsAfter(at int64) bool {
	wasAlone := !r.AloneSince.IsZero() && r.AloneSince.Unix() <= at
	return r.Last.IsZero() || r.First.Unix() > at && !wasAlone
}

// appendRecords appends the records of one job to a list.
func (b batch) appendRecords(list []Record, job string) []Record {
	for i := range b.records {
		if b.records[i].Job == job {
			list = append(list, b.records[i])
		}
	}
	return list
}
