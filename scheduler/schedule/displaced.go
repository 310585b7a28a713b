package schedule

import (
	"slices"
	"time"
)

// Position says how far the firings of a schedule had been decided when its direction or its dates were edited.
type Position struct {
	// Schedule is the schedule before the edit. It may lack its dates, because Decided and Next show most of their effect.
	Schedule *Schedule
	// All firings up to Decided have been decided. Next is the first firing that has not, or zero if there is none.
	Decided, Next time.Time
	// No firing from IdleSince to Decided has started. It is zero if the last firing may have started.
	IdleSince time.Time
}

// Period is a run of consecutive firings.
type Period struct {
	First, Last time.Time
	Count       int64
}

const (
	// maxDisplaced bounds the time that Displaced takes. It is more than a day of firings at every second.
	maxDisplaced = 100_000
	// Up to maxSingle firings each get their own Period, so that the time between them is not affected.
	maxSingle = 48
)

// Displaced returns the firings of s that an edit has moved across the given instant. The firings in repeated are after
// the instant, but have run on their former days. The firings in passed are at or before it, but were not decided.
// A firing with several origins is repeated if all were decided and one has run, and passed if none was decided.
//
// If s does not move its firings, the results include those on excepted dates, because a later edit may restore them.
func (s *Schedule) Displaced(old Position, instant time.Time, loc *time.Location) (repeated, passed []Period) {
	if s.move == nil {
		s = s.Plain()
	}
	isDecided := old.decidedOrigins(loc)
	forward := func(p *Schedule, at time.Time) time.Time { return p.Next(at, loc) }
	backward := func(p *Schedule, at time.Time) time.Time { return p.Prev(at.Add(-time.Second), loc) }
	decided := s.firingsWhile(instant, forward, isDecided, loc)
	hasRun := func(origin, _ int64) bool { return old.hasRun(origin, loc) }
	ran := slices.DeleteFunc(decided, func(at time.Time) bool { return !s.hasOrigin(at, hasRun, loc) })
	undecided := s.firingsWhile(instant.Add(time.Second), backward, func(origin, t int64) bool { return !isDecided(origin, t) }, loc)
	return s.periodsOf(ran, loc), s.periodsOf(undecided, loc)
}

// hasRun reports whether a run may have been started for a decided origin. If several origins have coincided on an earlier
// day, their run counts only for the first, so that a daily job resumes when its holidays are removed.
func (p Position) hasRun(origin int64, loc *time.Location) bool {
	earliestFiring := origin
	if m := p.Schedule.move; m != nil && m.direction == PreviousWorkingDay {
		earliestFiring = civilAt(0, loc)
		if lastDay := dayOf(civilAt(p.Decided.Unix(), loc)); dayOf(origin) >= lastDay {
			earliestFiring = lastDay*secondsPerDay + timeOfDay(origin)
			if m.hasOriginOnDaysBetween(earliestFiring, origin) {
				return false
			}
		}
	}
	return p.IdleSince.IsZero() || earliestFiring < civilAt(p.IdleSince.Unix(), loc)
}

// hasOriginOnDaysBetween reports whether a civil time, or the same time on a later day before end, is an origin.
func (m *move) hasOriginOnDaysBetween(first, end int64) bool {
	for at := first; at < end; at += secondsPerDay {
		if m.unmoved.Next(time.Unix(at-1, 0), time.UTC).Unix() == at {
			return true
		}
	}
	return false
}

// hasOrigin reports whether an origin of a firing passes a test.
func (s *Schedule) hasOrigin(at time.Time, test originTest, loc *time.Location) bool {
	return slices.ContainsFunc(s.specs(), func(p *spec) bool {
		return firesAt(p, at.Unix(), loc) && p.hasOrigin(at.Unix(), test, loc)
	})
}

func (p *spec) hasOrigin(t int64, test originTest, loc *time.Location) bool {
	for origin := range p.origins(t, loc) {
		if test(origin, t) {
			return true
		}
	}
	return false
}

// originTest is a condition for the civil time that is an origin of the firing at the instant t.
type originTest func(origin, t int64) bool

// decidedOrigins returns the test of whether an origin has had its firing under the old schedule. A move keeps the order of
// days, so the origins of the next firing separate the decided origins from the others.
func (p Position) decidedOrigins(loc *time.Location) originTest {
	decided, m := p.Decided.Unix(), p.Schedule.move
	isUpToDecided := func(origin, t int64) bool {
		if origin == civilAt(t, loc) {
			return t <= decided // A civil time can occur twice.
		}
		return origin <= civilAt(decided, loc)
	}
	if m == nil {
		return isUpToDecided
	}
	if p.Next.IsZero() {
		return func(_, _ int64) bool { return true }
	}
	next := earliestCivilAt(p.Next.Unix(), loc)
	first, last := m.originDays(dayOf(next))
	return func(origin, t int64) bool {
		switch day := dayOf(origin); {
		case day > last:
			return false
		case day >= first:
			return timeOfDay(origin) < timeOfDay(next)
		default:
			// With unknown holidays, an earlier origin may still wait for the next working day.
			return m.direction == PreviousWorkingDay || isUpToDecided(origin, t)
		}
	}
}

// originDays returns the range of days that move to a day with a firing. The range reaches at least the nearest origin, even
// if m lacks the holidays in between.
func (m *move) originDays(day int64) (first, last int64) {
	midnight := time.Unix(day*secondsPerDay, 0)
	nearest := m.unmoved.Next(midnight.Add(-time.Second), time.UTC)
	if m.direction == NextWorkingDay {
		nearest = m.unmoved.Prev(midnight.Add(24*time.Hour-time.Second), time.UTC)
	}
	days := slices.AppendSeq([]int64{dayOf(nearest.Unix())}, m.gathered(day))
	return slices.Min(days), slices.Max(days)
}

// firingsWhile steps through the firings of each part of s, as long as all their origins pass a test.
func (s *Schedule) firingsWhile(from time.Time, step func(*Schedule, time.Time) time.Time, test originTest, loc *time.Location) (found []time.Time) {
	specs := s.specs()
	fails := func(p *spec, t int64) bool {
		return p.hasOrigin(t, func(origin, t int64) bool { return !test(origin, t) }, loc)
	}
	for _, p := range specs {
		part := &Schedule{firings: p}
		for at := step(part, from); !at.IsZero() && !fails(p, at.Unix()) && len(found) < maxDisplaced; at = step(part, at) {
			failsInOtherPart := func(other *spec) bool { return other != p && firesAt(other, at.Unix(), loc) && fails(other, at.Unix()) }
			if !slices.ContainsFunc(specs, failsInOtherPart) {
				found = append(found, at)
			}
		}
	}
	return found
}

// periodsOf sorts some firings of s, and joins neighbours if there are many.
func (s *Schedule) periodsOf(found []time.Time, loc *time.Location) (periods []Period) {
	slices.SortFunc(found, time.Time.Compare)
	for _, at := range slices.CompactFunc(found, time.Time.Equal) {
		if n := len(periods) - 1; n >= 0 && len(found) > maxSingle && s.Next(periods[n].Last, loc).Equal(at) {
			periods[n].Last = at
			periods[n].Count++
		} else {
			periods = append(periods, Period{at, at, 1})
		}
	}
	return periods
}
