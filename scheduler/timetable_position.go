package scheduler

import (
	"slices"
	"time"
)

// position is the state of one job in the timetable.
type position struct {
	queueItem // the coming firing; zero: none

	job   *Job
	index int       // in the configuration
	held  time.Time // since when
	last  time.Time // the newest firing returned; zero: none

	// For a schedule with fixed times, the firings already returned. Normally this is a single
	// growing span; a clock that jumps ahead begins another.
	returned firingSet
}

// take returns the firings due at now and advances; p.due is not after now.
func (p *position) take(now time.Time) Due {
	f := Due{Job: p.job, At: p.due, First: p.due, index: p.index}
	if p.due = p.following(f.At); !p.due.IsZero() && !p.due.After(now) {
		f.At = p.preceding(now)
		older := p.preceding(f.At.Add(-time.Second))
		for !older.Before(f.First) && len(f.Missed) < maxMissed {
			f.Missed = append(f.Missed, older)
			older = p.preceding(older.Add(-time.Second))
		}
		slices.Reverse(f.Missed)
		f.Unlisted = p.countNew(f.First, f.Missed[0].Add(-time.Second))
		p.due = p.following(f.At)
	}
	p.last = f.At
	if p.job.Schedule.FixedTime() {
		p.returned = p.returned.with(p.job, f.At, f.At)
		p.returned = p.returned[max(0, len(p.returned)-spansKept):]
	}
	return f
}

// following returns the first firing after t that was not returned yet.
func (p *position) following(t time.Time) time.Time {
	if p.job.step() {
		return time.Time{} // time does not make it due
	}
	at := p.job.following(t)
	for _, s := range p.returned {
		if within(s, at) {
			at = p.job.following(s.Last)
		}
	}
	return at
}

// preceding returns the last firing at or before t that was not returned yet.
func (p *position) preceding(t time.Time) time.Time {
	at := p.job.Schedule.Prev(t, p.job.Location)
	for _, s := range slices.Backward(p.returned) {
		if within(s, at) {
			at = p.job.preceding(s.First)
		}
	}
	return at
}

// countNew counts the firings in [from, to] that were not returned yet.
func (p *position) countNew(from, to time.Time) int64 {
	s, loc := p.job.Schedule, p.job.Location
	n := s.Count(from.Add(-time.Second), to, loc)
	for _, h := range p.returned {
		n -= s.Count(later(h.First, from).Add(-time.Second), earlier(h.Last, to), loc)
	}
	return n
}

// setBack recomputes the position after the clock was set back to now.
func (p *position) setBack(now time.Time) {
	s, loc := p.job.Schedule, p.job.Location
	if !s.FixedTime() && p.last.After(now) && p.last.Sub(now) < smallStep {
		if period := s.Next(p.last, loc).Sub(p.last); p.last.Sub(now) < period {
			now = p.last
		}
	}
	p.due = p.following(now)
}
