package ledger

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/outcome"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// Firings is one firing, or consecutive firings that have the same records.
type Firings struct {
	history.Span
	Count int64
	// IsUnlisted is set if the times of the firings are unknown, because the schedule has been edited since. The firings then
	// lie between First and Last, exclusive.
	IsUnlisted bool

	series series
}

func single(at time.Time) Firings { return Firings{First: at, Last: at, Count: 1} }

// All yields the firings, oldest first. It yields nothing if they are unlisted.
func (f Firings) All(yield func(time.Time) bool) {
	for at := f.First; !f.IsUnlisted && yield(at) && at.Before(f.Last); {
		at = f.series.next(at)
	}
}

// CutLast divides the firings into the last one and those before it.
func (f Firings) CutLast() (before, last Firings) {
	if f.Count == 1 || f.IsUnlisted {
		return Firings{}, f
	}
	return f.series.from(f.First, f.Last.Add(-time.Nanosecond)), single(f.Last)
}

// sample returns the instant at which the records of these firings are looked up. All of the firings have the same records.
func (f Firings) sample() time.Time {
	if f.IsUnlisted {
		return f.Last.Add(-time.Millisecond) // No firing is at this instant, so only a record of a range covers it.
	}
	return f.First
}

// series lists the firings of a range: those of the present schedule, or evenly spaced instants.
type series struct {
	schedule *schedule.Schedule
	location *time.Location
	// If step is set, the firings are that far apart, and origin is one of them.
	origin time.Time
	step   time.Duration
}

// next returns the first firing after an instant. If step is set, the instant must be at most one step before origin.
func (s series) next(after time.Time) time.Time {
	if s.step == 0 {
		return s.schedule.Next(after, s.location)
	}
	return s.origin.Add((after.Sub(s.origin) + s.step).Truncate(s.step))
}

// from returns the firings from first up to an instant. first must be a firing.
func (s series) from(first, upTo time.Time) Firings {
	if s.step == 0 {
		return Firings{First: first, Last: s.schedule.Prev(upTo, s.location), Count: 1 + s.schedule.Count(first, upTo, s.location), series: s}
	}
	length := upTo.Sub(first).Truncate(s.step)
	return Firings{First: first, Last: first.Add(length), Count: 1 + int64(length/s.step), series: s}
}

func (s series) has(at time.Time) bool { return s.next(at.Add(-time.Second)).Equal(at) }

func (s series) count(span history.Span) int64 {
	return s.schedule.Count(span.First.Add(-time.Second), span.Last, s.location)
}

func (c *Chain) schedule() series {
	return series{schedule: c.Jobs[0].Schedule, location: c.Jobs[0].Location}
}

// plainSchedule returns the series of the schedule without its exceptions, so that it includes the excepted dates.
func (c *Chain) plainSchedule() series {
	return series{schedule: c.Jobs[0].Schedule.Plain(), location: c.Jobs[0].Location}
}

// seriesOf reconstructs the firings of a record that contains only the first firing, the last firing and their number. ok is
// false if an edit of the schedule has made that impossible.
func (c *Chain) seriesOf(recorded history.Span, count int64) (s series, ok bool) {
	s, plain := c.schedule(), c.plainSchedule()
	if !plain.has(recorded.First) || !plain.has(recorded.Last) {
		return s, false
	}
	if present := s.count(recorded); present <= count {
		return s, count <= plain.count(recorded) // The record's remaining firings are on dates that are excepted now.
	}

	// The present schedule has more firings in this span than the record. The recorded firings can still be identified if they
	// were evenly spaced, and are all in the present schedule.
	const maxChecked = 1000
	if count < 2 {
		return s, false
	}
	even := series{origin: recorded.First, step: recorded.Last.Sub(recorded.First) / time.Duration(count-1)}
	for i := range min(count, maxChecked) {
		if !s.has(even.origin.Add(time.Duration(i) * even.step)) {
			return s, false
		}
	}
	return even, true
}

// candidates returns the firings of the period that have a record other than a scheduled success, oldest first.
func (c *Chain) candidates() []Firings {
	found := make(map[int64]Firings)
	add := func(f Firings) {
		if contains(c.Period, f.sample()) {
			found[key(f.sample())] = f
		}
	}
	var ranges []Range
	visit := func(first, last time.Time, count int64) {
		if first.Equal(last) {
			add(single(last))
		} else {
			ranges = append(ranges, Range{history.Span{First: first, Last: last}, count})
		}
	}
	c.visitUnsuccessful(visit)
	recorded := len(ranges)
	for _, r := range c.Mark.Problems {
		visit(r.First, r.Last, r.Count)
	}

	var cuts []time.Time
	if len(ranges) > 0 {
		cuts = c.cuts(ranges)
	}
	for i, r := range ranges {
		within := history.Span{First: timing.Later(r.First, c.Period.First), Last: timing.Earlier(r.Last, cmp.Or(c.Period.Last, r.Last))}
		if s, ok := c.seriesOf(r.Span, r.Count); ok {
			s.divide(within, cuts, add)
			continue
		}
		// A range stores only its two ends and a count. The firings between the ends are taken from the records, if they still
		// exist.
		isExplained := i >= recorded && (!contains(within, r.First) || !contains(within, r.Last) || hasFiringsInside(found, r.Span))
		add(single(r.First))
		add(single(r.Last))
		if r.Count > 2 && within.First.Before(within.Last) && !isExplained {
			add(Firings{Span: within, Count: r.Count - 2, IsUnlisted: true})
		}
	}
	return lists.Map(slices.Sorted(maps.Keys(found)), func(at int64) Firings { return found[at] })
}

func hasFiringsInside(all map[int64]Firings, span history.Span) bool {
	for _, f := range all {
		if f.Last.After(span.First) && f.First.Before(span.Last) {
			return true
		}
	}
	return false
}

// visitUnsuccessful calls visit with the firings of each record that may leave work undone.
func (c *Chain) visitUnsuccessful(visit func(first, last time.Time, count int64)) {
	for _, j := range c.Jobs {
		for _, runs := range j.runs {
			newest := runs[len(runs)-1]
			isFirstAttempt := len(runs) == 1 && newest.Outcome == "" && newest.Attempt == 1
			if newest.IsBackfill() || newest.Outcome != history.Success && !isFirstAttempt {
				visit(newest.Firing, newest.Firing, 1)
			}
		}
		for _, m := range j.Misses {
			if !m.Manual && !m.Firing.IsZero() && (!outcome.LosesNoWork(m.Code) || j.wasWaitingWhenMoved(m)) {
				visit(m.Oldest(), m.Firing, m.Count)
			}
		}
		for _, s := range j.Skips {
			if s.Blocked || s.Code == outcome.CodePaused || c.wasHalted(&s) || j.hasRejoined(&s) || j.wasBehindLostRun(&s) {
				visit(cmp.Or(s.First, s.Firing), s.Firing, s.Count)
			}
		}
		for _, s := range slices.Concat(j.Unaccounted, j.Unjudged) {
			visit(s.First, s.Last, c.schedule().count(s))
		}
	}
}

// cuts returns the sorted instants at which the ranges must be split, because the firings on the two sides may have different
// results.
func (c *Chain) cuts(ranges []Range) []time.Time {
	cuts := []time.Time{c.Mark.From, c.CompleteAfter.Add(time.Millisecond)}
	around := func(first, last time.Time) { cuts = append(cuts, first, last.Add(time.Millisecond)) }
	for _, r := range ranges {
		around(r.First, r.Last)
	}
	for _, j := range c.Jobs {
		for _, run := range j.Runs {
			at := cmp.Or(run.Firing, run.StartedAt)
			around(at, at)
		}
		for _, m := range j.Misses {
			around(m.Oldest(), m.Firing)
		}
		for _, s := range j.Skips {
			around(cmp.Or(s.First, s.Firing), s.Firing)
		}
		for _, d := range j.Dismissals {
			around(d.First, d.Last)
		}
		if j.Progress != nil {
			for _, at := range j.Progress.Open {
				around(at, at)
			}
		}
	}
	slices.SortFunc(cuts, time.Time.Compare)
	return cuts
}

// divide splits the firings of a span at the cuts, and calls add for each part.
func (s series) divide(span history.Span, cuts []time.Time, add func(Firings)) {
	for at := s.next(span.First.Add(-time.Nanosecond)); !at.IsZero() && !at.After(span.Last); {
		end := span.Last
		if i, _ := slices.BinarySearchFunc(cuts, at.Add(time.Nanosecond), time.Time.Compare); i < len(cuts) {
			end = timing.Earlier(end, cuts[i].Add(-time.Nanosecond))
		}
		part := s.from(at, end)
		add(part)
		at = s.next(part.Last)
	}
}
