package judge

import (
	"slices"
	"time"
)

// BackfilledJobs are the Leader jobs whose runs are in Evidence.Backfilled.
var BackfilledJobs = []struct{ Name, ConcurrencyPolicy string }{{"refill-forbid", "Forbid"}, {"refill-replace", "Replace"}}

// BackfilledPeriod is the interval at which the BackfilledJobs are due.
const BackfilledPeriod = 6 * time.Second

// EndOfPast is later than the firings that the checker starts by request, and earlier than all current firings.
var EndOfPast = time.Date(2021, 1, 1, 0, 0, 0, 0, time.UTC)

func (r Run) isPast() bool { return r.Firing.Before(EndOfPast) }

// displacedFiring checks that a past firing neither terminates the run of a current firing, nor causes a current firing
// to be skipped. The two must not overlap either.
func displacedFiring(e *Evidence) Verdict {
	var v Verdict
	for _, job := range BackfilledJobs {
		runs := filter(e.Backfilled, func(r Run) bool { return r.Job == job.Name })
		current := filter(runs, func(r Run) bool { return !r.isPast() })
		for _, r := range current {
			v.Cases++
			next := r.Firing.Add(BackfilledPeriod)
			if r.Exit == Terminated && r.End.Before(next) {
				v.run(r, "was terminated at %s, before the next firing was due", r.End)
			}
			if e.onlyPastFiringsPrecede(r, next) {
				v.Cases++
				checkFiringAmongPastRuns(&v, next, runs)
			}
		}
	}
	return v
}

// onlyPastFiringsPrecede reports whether nothing but past firings on healthy nodes can have held up the firing after a run.
func (e *Evidence) onlyPastFiringsPrecede(previous Run, firing time.Time) bool {
	from, to := previous.Firing, firing.Add(BackfilledPeriod)
	endedInTime := previous.succeeded() && previous.End.Add(slack).Before(firing)
	if !endedInTime || from.Before(e.From) || to.After(e.To) || !e.steady(from, to) {
		return false
	}
	involved := []string{previous.Node}
	for _, q := range e.requests(Backfill, previous.Job) {
		if q.Sent.Before(to) && q.Done.After(from) {
			involved = append(involved, q.Node)
		}
	}
	return len(e.healthy(involved, from, to)) == len(involved)
}

// checkFiringAmongPastRuns checks that a firing has started, and has not overlapped a past firing. The runs belong to one job.
func checkFiringAmongPastRuns(v *Verdict, firing time.Time, runs []Run) {
	i := slices.IndexFunc(runs, func(r Run) bool { return r.Firing.Equal(firing) })
	for _, past := range filter(runs, Run.isPast) {
		// A firing that waits until the next one is due may be superseded.
		wasInTheWay := past.Start.Before(firing.Add(slack)) && within(past.End, firing, firing.Add(BackfilledPeriod-slack))
		switch {
		case i < 0 && wasInTheWay:
			v.add(past.Job, firing, "", firing, "did not run, because a past firing ran on %s from %s to %s", past.Node, past.Start, past.End)
		case i >= 0 && past.Start.Before(runs[i].End) && runs[i].Start.Before(past.End):
			v.run(runs[i], "overlaps the past firing that started on %s at %s", past.Node, past.Start)
		}
	}
}
