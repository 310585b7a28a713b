package scheduler

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// firingSet is a set of firings of one job: all those of its schedule from the first to the last of each
// span. Spans are in order, and there are other firings between them. A firingSet is never changed.
type firingSet []history.Span

var everySecond, _ = schedule.Parse("* * * * * * *", schedule.DayMatchAnd) // a valid constant

// grid and gridZone return the schedule by which the spans of a set are read. A round of a chain can
// start at any second, manually or by a schedule from before a reload.
func (j *Job) grid() *schedule.Schedule {
	if j.step() {
		return everySecond
	}
	return j.Schedule
}

func (j *Job) gridZone() *time.Location {
	if j.step() {
		return time.UTC
	}
	return j.Location
}

// following and preceding return the firing after one, and the one before; zero: there is none.
func (j *Job) following(at time.Time) time.Time { return j.grid().Next(at, j.gridZone()) }
func (j *Job) preceding(at time.Time) time.Time {
	return j.grid().Prev(at.Add(-1).Truncate(time.Second), j.gridZone())
}

// firesAt reports whether a firing of the schedule is due at an instant.
func (j *Job) firesAt(at time.Time) bool {
	return j.Schedule.Next(at.Add(-time.Second), j.Location).Equal(at)
}

// with returns the set with the firings from first to last.
func (b firingSet) with(j *Job, first, last time.Time) firingSet {
	out := make(firingSet, 0, len(b)+1)
	for i, s := range b {
		if last.Before(s.First) && !j.following(last).Equal(s.First) {
			return append(append(out, history.Span{First: first, Last: last}), b[i:]...)
		}
		if s.Last.Before(first) && !j.following(s.Last).Equal(first) {
			out = append(out, s)
			continue
		}
		first, last = earlier(first, s.First), later(last, s.Last)
	}
	return append(out, history.Span{First: first, Last: last})
}

// without returns the set without its firings from first to last, which need not be in it.
func (b firingSet) without(j *Job, first, last time.Time) firingSet {
	var out firingSet
	for _, s := range b {
		if s.Last.Before(first) || s.First.After(last) {
			out = append(out, s)
			continue
		}
		if s.First.Before(first) {
			out = append(out, history.Span{First: s.First, Last: j.preceding(first)})
		}
		if s.Last.After(last) {
			out = append(out, history.Span{First: j.following(last), Last: s.Last})
		}
	}
	return out
}

// before returns the firings before an instant.
func (b firingSet) before(j *Job, at time.Time) firingSet {
	return b.without(j, at, at.AddDate(1000, 0, 0))
}

// has reports whether a firing of the job is in the set.
func (b firingSet) has(at time.Time) bool {
	return slices.ContainsFunc(b, func(s history.Span) bool { return within(s, at) })
}

func within(s history.Span, at time.Time) bool { return !at.Before(s.First) && !at.After(s.Last) }

// first returns the oldest firing, zero if there is none.
func (b firingSet) first() time.Time {
	if len(b) == 0 {
		return time.Time{}
	}
	return b[0].First
}

// last returns the newest firing. The set must not be empty.
func (b firingSet) last() time.Time { return b[len(b)-1].Last }

func (b firingSet) count(j *Job) (n int64) {
	for _, s := range b {
		n += j.grid().Count(s.First.Add(-time.Second), s.Last, j.gridZone())
	}
	return n
}

// newest returns the oldest of the newest n firings.
func (b firingSet) newest(j *Job, n int) (at time.Time) {
	for i := len(b) - 1; i >= 0 && n > 0; i-- {
		list, _ := j.grid().Newest(b[i].First.Add(-time.Second), b[i].Last, j.gridZone(), n)
		at = list[0]
		n -= len(list)
	}
	return at
}

const (
	// spansKept bounds each set of claimed or returned firings. Only late claims and clock steps leave gaps in
	// them, and voters and stores refuse old instants on their own.
	spansKept = 16
	// absentKept bounds how many removed jobs are remembered.
	absentKept = 10000
)

// claimedSet records the firings that this process has claimed or started, so that they are not repeated
// after a reload, a change of coordinator or a backward clock step. Voters would not prevent that: they
// grant a repeated claim from the same instance.
//
// Late firings are claimed after newer ones, so the gaps between claims are kept until the clock is set.
// Then all spans since the previous clock step become one. A clock that once jumped ahead by a year
// therefore blocks the firings that were claimed there, and not the year.
type claimedSet map[string]*claimedSpans

// claimedSpans are the claims of one job.
type claimedSpans struct {
	current firingSet // since the last clock step
	earlier firingSet // one span for each period between clock steps; they may overlap
	newest  time.Time // the firing added last
}

// clockSet ends the current period.
func (c claimedSet) clockSet() {
	for _, s := range c {
		if len(s.current) > 0 {
			s.earlier = append(s.earlier, history.Span{First: s.current.first(), Last: s.current.last()})
			s.earlier, s.current = s.earlier[max(0, len(s.earlier)-spansKept):], nil
		}
	}
}

// has reports whether the job's firing at the instant was claimed, or lies in a gap that is no longer kept.
func (c claimedSet) has(job string, at time.Time) bool {
	s := c[job]
	return s != nil && (s.current.has(at) || s.earlier.has(at))
}

// add records the job's firing at the instant.
func (c claimedSet) add(job *Job, at time.Time) {
	s := cmp.Or(c[job.Name], new(claimedSpans))
	c[job.Name], s.newest = s, at
	from := at
	if job.step() { // steps run their rounds in order, and a round can begin at any second
		from = earliest(at, s.current.first())
	}
	if s.current = s.current.with(job, from, at); len(s.current) > spansKept {
		s.current = s.current.with(job, s.current[0].First, s.current[1].Last)
	}
}

// forget drops removed jobs beyond the bound, those last fired longest ago first.
func (c claimedSet) forget(present map[string]*entry) {
	if len(c) <= len(present)+absentKept {
		return
	}
	gone := slices.DeleteFunc(slices.Collect(maps.Keys(c)), func(name string) bool { return present[name] != nil })
	slices.SortFunc(gone, func(a, b string) int { return c[a].newest.Compare(c[b].newest) })
	for _, name := range gone[:max(0, len(gone)-absentKept)] {
		delete(c, name)
	}
}
