package scheduler

import (
	"cmp"
	"hash/fnv"
	"slices"
	"time"
)

const (
	// maxMissed bounds the missed firings that a Batch lists for one job.
	maxMissed = 20
	// maxPast bounds what Past lists. It covers a job that fires every second over
	// the longest startingDeadline.
	maxPast = 1000
	// A clock set back by less than this repeats nothing of a job that fires less
	// often than that.
	smallStep = time.Minute
)

// Batch is everything that is due at one instant.
type Batch struct {
	At   time.Time // the scheduled instant, UTC
	Jobs []*Job    // in configuration order
	// Missed has the older firings of Jobs that came due in the same call: of each
	// job only the newest firing is in a batch.
	Missed []Missed
}

// Missed are the firings of one job that a newer due firing supersedes.
type Missed struct {
	Job      *Job
	First    time.Time   // the oldest of all
	At       []time.Time // the newest ones, ascending, UTC
	Unlisted int64       // how many more there were before At[0]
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

// sum identifies the job in the history.
func (id identity) sum() uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(id.name + "\x00" + id.schedule + "\x00" + id.zone)) // never fails
	return h.Sum64()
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

// Due returns the firings that became due since the previous call, oldest first. Each job is in at most
// one batch, however much time has passed.
func (t *Timetable) Due(now time.Time) []Batch {
	now = wallClock(now)
	t.observe(now)
	var due []dueFiring
	for t.queue.hasDue(now) {
		p := t.queue[0]
		due = append(due, p.take(now))
		t.requeue(p)
	}
	slices.SortFunc(due, func(a, b dueFiring) int {
		return cmp.Or(a.at.Compare(b.at), a.index-b.index)
	})
	var batches []Batch
	for _, f := range due {
		if n := len(batches); n == 0 || !batches[n-1].At.Equal(f.at) {
			batches = append(batches, Batch{At: f.at})
		}
		b := &batches[len(batches)-1]
		b.Jobs = append(b.Jobs, f.missed.Job)
		if len(f.missed.At) > 0 {
			b.Missed = append(b.Missed, f.missed)
		}
	}
	return batches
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
