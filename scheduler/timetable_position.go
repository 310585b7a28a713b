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
	last  time.Time // the newest firing handed out; zero: none

	// For a schedule with fixed times, the ranges of firings already returned. Normally this is a single
	// growing interval; a clock that jumps ahead begins another.
	returned []interval
}

// maxIntervals bounds a position's memory. Only a clock that jumped ahead and back as many
// times makes the oldest be forgotten.
const maxIntervals = 16

// interval includes both ends.
type interval struct{ from, to time.Time }

func (s interval) contains(t time.Time) bool { return !t.Before(s.from) && !t.After(s.to) }

// dueFiring is what a position hands out: its newest due firing and the older ones.
type dueFiring struct {
	at     time.Time
	index  int
	missed Missed
}

// take returns the firings due at now and advances; p.due is not after now.
func (p *position) take(now time.Time) dueFiring {
	s, loc := p.job.Schedule, p.job.Location
	f := dueFiring{at: p.due, index: p.index, missed: Missed{Job: p.job}}
	first := p.due
	p.due = p.following(first)
	if !p.due.IsZero() && !p.due.After(now) {
		f.at = p.preceding(s.Prev(now, loc))
		older := p.preceding(f.at.Add(-time.Second))
		for !older.Before(first) && len(f.missed.At) < maxMissed {
			f.missed.At = append(f.missed.At, older)
			older = p.preceding(older.Add(-time.Second))
		}
		slices.Reverse(f.missed.At)
		f.missed.First = first
		f.missed.Unlisted = p.countNew(first, f.missed.At[0].Add(-time.Second))
		p.due = p.following(f.at)
	}
	p.record(f.at)
	return f
}

// following returns the first firing after t that was not handed out.
func (p *position) following(t time.Time) time.Time {
	if p.job.step() {
		return time.Time{} // time does not make it due
	}
	at := p.job.Schedule.Next(t, p.job.Location)
	for i := 0; i < len(p.returned) && !at.IsZero(); i++ {
		if p.returned[i].contains(at) {
			at = p.job.Schedule.Next(p.returned[i].to, p.job.Location)
		}
	}
	return at
}

// preceding returns the last firing at or before the firing t that was not handed out.
func (p *position) preceding(t time.Time) time.Time {
	at := p.job.Schedule.Prev(t, p.job.Location)
	for i := len(p.returned) - 1; i >= 0 && !at.IsZero(); i-- {
		if p.returned[i].contains(at) {
			at = p.job.Schedule.Prev(p.returned[i].from.Add(-time.Second), p.job.Location)
		}
	}
	return at
}

// countNew counts the firings in [from, to] that were not handed out.
func (p *position) countNew(from, to time.Time) int64 {
	s, loc := p.job.Schedule, p.job.Location
	n := s.Count(from.Add(-time.Second), to, loc)
	for _, h := range p.returned {
		n -= s.Count(later(h.from, from).Add(-time.Second), earlier(h.to, to), loc)
	}
	return n
}

// record notes that at was handed out. The intervals are disjoint and ascending, and two
// have at least one other firing between them.
func (p *position) record(at time.Time) {
	p.last = at
	s, loc := p.job.Schedule, p.job.Location
	if !s.FixedTime() {
		return
	}
	i, _ := slices.BinarySearchFunc(p.returned, at, func(h interval, at time.Time) int { return h.to.Compare(at) })
	before := i > 0 && s.Next(p.returned[i-1].to, loc).Equal(at)
	after := i < len(p.returned) && s.Next(at, loc).Equal(p.returned[i].from)
	switch {
	case before && after:
		p.returned[i-1].to = p.returned[i].to
		p.returned = slices.Delete(p.returned, i, i+1)
	case before:
		p.returned[i-1].to = at
	case after:
		p.returned[i].from = at
	default:
		if len(p.returned) == maxIntervals {
			if i == 0 {
				return // older than all that is remembered
			}
			p.returned = slices.Delete(p.returned, 0, 1)
			i--
		}
		p.returned = slices.Insert(p.returned, i, interval{at, at})
	}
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
