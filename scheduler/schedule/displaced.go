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
// the instant, but were decided on their former days. The firings in passed are at or before it, but were not decided.
// A firing with several origins is displaced only if that applies to all of them.
//
// If s does not move its firings, the results include those on excepted dates, because a later edit may restore them.
func (s *Schedule) Displaced(old Position, instant time.Time, loc *time.Location) (repeated, passed []Period) {
	if s.move == nil {
		s = s.Plain()
	}
	isDecided := old.decidedOrigins(loc)
	forward := func(p *Schedule, at time.Time) time.Time { return p.Next(at, loc) }
	backward := func(p *Schedule, at time.Time) time.Time { return p.Prev(at.Add(-time.Second), loc) }
	repeated = s.periodsWhile(instant, forward, isDecided, loc)
	passed = s.periodsWhile(instant.Add(time.Second), backward, func(origin, t int64) bool { return !isDecided(origin, t) }, loc)
	return repeated, passed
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

// periodsWhile steps through the firings of each part of s, as long as all their origins pass a test.
func (s *Schedule) periodsWhile(from time.Time, step func(*Schedule, time.Time) time.Time, test originTest, loc *time.Location) (periods []Period) {
	specs := s.specs()
	fails := func(p *spec, t int64) bool {
		for origin := range p.origins(t, loc) {
			if !test(origin, t) {
				return true
			}
		}
		return false
	}
	var found []time.Time
	for _, p := range specs {
		part := &Schedule{firings: p}
		for at := step(part, from); !at.IsZero() && !fails(p, at.Unix()) && len(found) < maxDisplaced; at = step(part, at) {
			failsInOtherPart := func(other *spec) bool { return other != p && firesAt(other, at.Unix(), loc) && fails(other, at.Unix()) }
			if !slices.ContainsFunc(specs, failsInOtherPart) {
				found = append(found, at)
			}
		}
	}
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
