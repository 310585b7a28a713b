package archive

import (
	"bytes"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A record can be dated much later than its firing. The queries in this file find such records for a period without
// reading everything up to the present.

// linksPerStep bounds the memory of LateRuns, and the length of its transactions.
const linksPerStep = 50 * chunk

// LateRuns returns the runs whose firing is in a period, but whose history.Record.Time is not: retries and backfills,
// for example. to is exclusive. Without a file it returns nothing, because Following then returns these runs.
func (a *Archive) LateRuns(from, to time.Time) ([]history.Record, error) {
	return a.lateRunsInSteps(from, to, linksPerStep)
}

func (a *Archive) lateRunsInSteps(from, to time.Time, limit int) (runs []history.Record, err error) {
	if !a.hasFile() {
		return nil, nil
	}
	view := a.read // Only the first step needs to write the pending records.
	for next := encodeNumber(nanos(from)); next != nil && err == nil; view = a.file.view {
		err = view(func(t *txn) error {
			var step linkStep
			step, next = t.firingLinks(next, to, limit)
			runs = append(runs, t.lateAmong(step, from, to)...)
			return nil
		})
	}
	return runs, err
}

// RunsOfFiring returns the runs with some job names for one firing, whenever they are dated. Unlike LateRuns, it does not read
// the runs of other jobs. Without a file it returns nothing.
func (a *Archive) RunsOfFiring(jobs []string, firing time.Time) (runs []history.Record, err error) {
	if !a.hasFile() {
		return nil, nil
	}
	err = a.read(func(t *txn) error {
		for _, job := range jobs {
			for link := range t.from(bucketLinks, firingLink(job, firing), nil) {
				if r, ok := t.load(link[len(link)-8:]); ok && r.Job() == job {
					runs = append(runs, r.Record)
				}
			}
		}
		return nil
	})
	return runs, err
}

// DatedLater returns the runs and misses of a query that concern a firing in its period, but that are dated outside the period.
// q.To must not be zero. Without a file, it returns only misses.
func (a *Archive) DatedLater(q Query) ([]history.Record, error) {
	a.prepare(&q)
	records, err := a.LateRuns(q.From, q.To)
	records = slices.DeleteFunc(records, func(r history.Record) bool { return !q.selectsKind(seriesOf(r)) || !q.selectsRecord(r) })
	if err != nil || !q.selectsStatus(history.StatusMissed) {
		return records, err
	}
	later := q // A range of missed firings has the date of its last firing.
	later.From, later.To, later.Status = q.To, time.Time{}, []string{history.StatusMissed}
	for r, err := range a.All(later) {
		if err != nil {
			return nil, err
		}
		if !r.Missed.Firing.IsZero() && r.Missed.Oldest().Before(q.To) {
			records = append(records, r)
		}
	}
	return records, nil
}

// linkStep is the runs of some consecutive firings.
type linkStep struct {
	numbers     map[uint64]bool
	first, last time.Time // the firings
}

// firingLinks returns up to limit runs whose firing is before a time. start and next are keys of firingLink without their
// prefix. next is nil after the last step.
func (t *txn) firingLinks(start []byte, to time.Time, limit int) (step linkStep, next []byte) {
	step.numbers = make(map[uint64]bool)
	for link := range t.from(bucketLinks, []byte{'f'}, start) {
		firing := position(link[1:]).time() // The firing is encoded as in a position.
		switch {
		case !firing.Before(to):
			return step, nil
		case len(step.numbers) == limit:
			return step, bytes.Clone(link[1:])
		case len(step.numbers) == 0:
			step.first = firing
		}
		step.last = firing
		step.numbers[decodeNumber(link[len(link)-8:])] = true
	}
	return step, nil
}

// lateAmong returns the runs of a step that are dated outside a period. Most runs are dated just after their firing. The
// index shows these runs, so they need not be decoded.
func (t *txn) lateAmong(step linkStep, from, to time.Time) (runs []history.Record) {
	if len(step.numbers) == 0 {
		return nil
	}
	for h := range t.scan(&Query{From: step.first}, startOf(timing.Earlier(to, step.last.Add(time.Minute)))) {
		delete(step.numbers, decodeNumber(h.number()))
	}
	for number := range step.numbers {
		r, ok := t.load(encodeNumber(number))
		if ok && (r.Time().Before(from) || !r.Time().Before(to)) {
			runs = append(runs, r.Record)
		}
	}
	return runs
}

// Following returns the first records of a subset at or after a time. For each job, node, status and trigger, it reads up
// to and including the first record for which isLast returns true. Without a file, it returns all later records.
func (a *Archive) Following(s Subset, from time.Time, isLast func(history.Record) bool) (records []history.Record, err error) {
	if len(s.series) == 0 {
		return s.within(from, time.Time{}), nil
	}
	first := startOf(from)
	err = a.file.view(func(t *txn) error {
		for _, id := range s.series {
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
