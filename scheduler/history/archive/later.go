package archive

import (
	"bytes"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// A record can be dated much later than its firing. The queries in this file find such records for a period without
// reading everything up to the present. They may return ErrNoFile.

// LateRuns returns the runs whose firing is in a period, but whose history.Record.Time is not: retries and backfills,
// for example. to is exclusive.
func (a *Archive) LateRuns(from, to time.Time) (runs []history.Record, err error) {
	if !a.hasFile() {
		return nil, ErrNoFile
	}
	err = a.read(func(t *txn) error {
		var within []uint64
		for h := range t.scan(&Query{From: from}, startOf(to)) {
			within = append(within, decodeNumber(h.number()))
		}
		slices.Sort(within)

		prefix := []byte{'f'} // see firingLink
		end := join(prefix, encodeNumber(nanos(to)))
		for link := range t.from(bucketLinks, prefix, encodeNumber(nanos(from))) {
			if bytes.Compare(link, end) >= 0 {
				break
			}
			number := link[len(link)-8:]
			if _, found := slices.BinarySearch(within, decodeNumber(number)); found {
				continue
			}
			if r, ok := t.load(number); ok {
				runs = append(runs, r.Record)
			}
		}
		return nil
	})
	return runs, err
}

// Following returns the first records at or after q.To that match the other fields of the query. For each job, node,
// status and trigger, it reads up to and including the first record for which isLast returns true.
func (a *Archive) Following(q Query, isLast func(history.Record) bool) (records []history.Record, err error) {
	if !a.hasFile() {
		return nil, ErrNoFile
	}
	first := q.end()
	err = a.read(func(t *txn) error {
		for id := range t.selected(&q, ofJob) {
			for _, value := range t.from(bucketIndex, id[:], first[:]) {
				r, ok := t.load(entry(value).number())
				if !ok {
					return nil // the transaction has failed
				}
				records = append(records, r.Record)
				if isLast(r.Record) {
					break
				}
			}
		}
		return nil
	})
	return records, err
}
