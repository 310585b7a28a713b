package scheduler

import (
	"cmp"
	"slices"
	"time"
)

const (
	// maxMissed bounds the missed firings that a Due lists.
	maxMissed = 20
	// maxPast bounds what Past lists. It covers a job that fires every second over
	// the longest startingDeadline.
	maxPast = 1000
	// A clock set back by less than this repeats nothing of a job that fires less
	// often than that.
	smallStep = time.Minute
)

// Due is the newest due firing of a job, with the older ones that it supersedes. Times are in UTC.
type Due struct {
	Job      *Job
	At       time.Time
	First    time.Time   // the oldest due firing
	Missed   []time.Time // the newest of those before At, ascending
	Unlisted int64       // how many more there were before Missed[0]
	index    int         // of the job in the configuration
}

// Timetable tracks when each job is due. It reads no clock: the time is passed in. It is not safe for
// concurrent use.
//
// Instants are compared by the wall clock. A Due or Replace with an earlier instant than the one before
// means that the clock was set back: a job whose schedule has fixed hour and minute then waits for its
// first instant that was not returned yet, any other job continues from the new time at once. Steps back
// of less than a minute, and of less than the job's own period, repeat nothing either.
type Timetable struct {
	now       time.Time
	positions map[identity]*position // all enabled jobs but @reboot
	queue     timeQueue[*position]   // those that have a coming one
}

// identity is the key by which the timetable matches jobs across reloads.
type identity struct{ name, schedule, zone string }

func identityOf(job *Job) identity {
	if job.step() { // its rounds do not depend on the schedule
		return identity{job.Name, "after", ""}
	}
	zone := job.Timezone
	if zone == "" && job.Location != nil {
		zone = job.Location.String()
	}
	return identity{job.Name, job.Schedule.Canonical(), zone}
}

// NewTimetable makes a timetable whose first firings are those after now. @reboot jobs
// never appear in it, and disabled ones only with a DisabledReason: their firings are missed.
func NewTimetable(jobs []*Job, now time.Time) *Timetable {
	t := &Timetable{now: wallClock(now)}
	t.Replace(jobs, now)
	return t
}

// Next returns the earliest upcoming firing, or the zero time if there is none. It may lie before the
// instant of the last Replace: then Due has firings to return.
func (t *Timetable) Next() time.Time {
	if len(t.queue) == 0 {
		return time.Time{}
	}
	return t.queue[0].due
}

// NextOf returns the coming firing of a job, or the zero time if there is none.
func (t *Timetable) NextOf(job *Job) time.Time {
	if p := t.positions[identityOf(job)]; p != nil {
		return p.due
	}
	return time.Time{}
}

// Due returns the firings that became due since the previous call: the oldest first, then in configuration
// order. Each job is listed at most once, however much time has passed.
func (t *Timetable) Due(now time.Time) (due []Due) {
	now = wallClock(now)
	t.observe(now)
	for t.queue.hasDue(now) {
		p := t.queue[0]
		due = append(due, p.take(now))
		t.requeue(p)
	}
	slices.SortFunc(due, func(a, b Due) int { return cmp.Or(a.At.Compare(b.At), a.index-b.index) })
	return due
}

// Replace swaps the jobs. A job whose name, schedule and zone stay the same keeps its position, so that
// a reload neither loses nor doubles a firing; any other begins after now. Due firings of removed or
// changed jobs are lost unless Due was called first.
func (t *Timetable) Replace(jobs []*Job, now time.Time) {
	now = wallClock(now)
	t.observe(now)
	old := t.positions
	t.positions = make(map[identity]*position, len(jobs))
	t.queue = make(timeQueue[*position], 0, len(jobs))
	for i, job := range jobs {
		if job.switchedOff() || job.Schedule.Reboot() {
			continue
		}
		id := identityOf(job)
		p := old[id]
		if p == nil {
			p = &position{job: job, held: now}
			p.due = p.following(now)
		}
		p.job, p.index, p.place = job, i, 0
		t.positions[id] = p
		t.requeue(p)
	}
}

// HeldSince returns since when the timetable has held this very (name, schedule,
// zone), across any number of calls of Replace, or the zero time if it does not: the
// job is unknown, disabled or @reboot.
func (t *Timetable) HeldSince(job *Job) time.Time {
	if p := t.positions[identityOf(job)]; p != nil {
		return p.held
	}
	return time.Time{}
}

// Past lists the firings of a job in (from, to], ascending, none from before the
// timetable held the job. Of more than 1,000 it lists the newest.
func (t *Timetable) Past(job *Job, from, to time.Time) []time.Time {
	p := t.positions[identityOf(job)]
	if p == nil {
		return nil
	}
	at, _ := job.Schedule.Newest(later(wallClock(from), p.held), wallClock(to), job.Location, maxPast)
	return at
}

// observe notes the time and whether the clock was set back.
func (t *Timetable) observe(now time.Time) {
	if now.Before(t.now) {
		for _, p := range t.positions {
			p.setBack(now)
			t.requeue(p)
		}
	}
	t.now = now
}

// requeue moves a position to its next firing in the queue.
func (t *Timetable) requeue(p *position) {
	if p.due.IsZero() {
		t.queue.remove(p)
	} else {
		t.queue.set(p, p.due)
	}
}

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
