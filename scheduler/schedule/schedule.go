// Package schedule parses schedules and finds their firings in any time zone. It reads no clock. The parser of
// robfig/cron expands the classic fields. This package adds what that library lacks: L, W and #, years, errors
// with a position, and one firing for each wall time when the clocks change. Start with [Parse] and
// [Schedule.Next].
package schedule

import (
	"slices"
	"time"
)

// DayMatch determines how the two day fields of a schedule combine.
type DayMatch string

// The day rules. The empty value counts as DayMatchAnd.
const (
	// DayMatchAnd: a day must match both fields.
	DayMatchAnd DayMatch = "and"
	// DayMatchOr is cron's rule: if both fields are restricted (neither holds a
	// "*"), a day that matches one of them is enough.
	DayMatchOr DayMatch = "or"
)

// Schedule determines when a job fires. The time zone is an argument of its methods. A Schedule is
// immutable and safe for concurrent use; make one with Parse.
//
// Firings lie on whole seconds of the years 1970 to 2099, local time. When the clock
// of a zone changes, a schedule with fixed hour and minute (see FixedTime) still
// fires exactly once for each of its wall times: one that falls into a gap fires at
// the first instant after it, one that comes twice fires the first time. All other
// schedules follow the clock: what a gap leaves out does not fire, what is repeated
// fires again.
type Schedule struct {
	text      string
	canonical string
	fixed     bool
	bothDays  bool // see DependsOnDayMatch
	warnings  []string
	firings   firings
	move      *move // nil without OnWorkingDays
}

// firings is a set of instants in Unix seconds: a *spec, an interval, a union or an *exception.
type firings interface {
	// next returns the first firing at or after t, which is at least earliest.
	next(t int64, loc *time.Location) (int64, bool)
	// count returns the number of firings in [from, to], which is not empty.
	count(from, to int64, loc *time.Location) int64
	// note describes how a clock change affects the firing at t, or returns "".
	note(t int64, loc *time.Location) string
}

// firesAt reports whether the instant t is one of the firings.
func firesAt(f firings, t int64, loc *time.Location) bool {
	at, ok := f.next(max(t, earliest), loc)
	return ok && at == t
}

// interval is the period of @every, in seconds.
type interval int64

// before returns the number of firings before the instant t. The first one is at 0.
func (i interval) before(t int64) int64 { return (max(t, 0) + int64(i) - 1) / int64(i) }

func (i interval) next(t int64, _ *time.Location) (int64, bool) {
	at := i.before(t) * int64(i)
	return at, at < latest
}

func (i interval) count(from, to int64, _ *time.Location) int64 {
	return i.before(to+1) - i.before(from)
}

func (interval) note(int64, *time.Location) string { return "" }

// String returns the text that the schedule was parsed from.
func (s *Schedule) String() string { return s.text }

// Reboot reports whether the schedule is @reboot, which has no firings in time.
func (s *Schedule) Reboot() bool { return s.canonical == "@reboot" }

// manual is the text of the schedule without firings.
const manual = "manual"

// Manual reports whether the schedule is that of a job that runs only on request.
func (s *Schedule) Manual() bool { return s.canonical == manual }

// Timed reports whether the schedule is neither @reboot nor manual.
func (s *Schedule) Timed() bool { return !s.Reboot() && !s.Manual() }

// FixedTime reports whether both hour and minute are fixed. A field is not fixed if
// it holds "*" or an open step (*/5, 3/5), or if it lists every value. A union is fixed
// if one of its schedules is.
func (s *Schedule) FixedTime() bool { return s.fixed }

// Next returns the first firing strictly after the instant, in UTC, or the zero time
// if there is none. A nil location means UTC.
func (s *Schedule) Next(after time.Time, loc *time.Location) time.Time {
	if at, ok := s.firings.next(max(after.Unix()+1, earliest), loc); ok {
		return time.Unix(at, 0).UTC()
	}
	return time.Time{}
}

// Prev returns the last firing at or before the instant, in UTC, or the zero time if
// there is none. A nil location means UTC.
func (s *Schedule) Prev(until time.Time, loc *time.Location) time.Time {
	// No firing lies in (end, until]. Search backwards in growing steps until one is found, then bisect.
	end, last := min(until.Unix(), latest-1), int64(earliest-1)
	for step := int64(0); last < end; step = min(8*step+7, latest) {
		from := end - min(step, (end-last-1)/2)
		at, ok := s.firings.next(from, loc)
		if !ok || at > end {
			end = from - 1
			continue
		}
		last = at
		if at, ok = s.firings.next(last+1, loc); !ok || at > end {
			break
		}
	}
	if last < earliest {
		return time.Time{}
	}
	return time.Unix(last, 0).UTC()
}

// Count returns how many firings there are in (after, until], without visiting each.
func (s *Schedule) Count(after, until time.Time, loc *time.Location) int64 {
	from, to := max(after.Unix()+1, earliest), min(until.Unix(), latest-1)
	if from > to || !s.Timed() {
		return 0
	}
	return s.firings.count(from, to, loc)
}

// NeverFires reports whether the schedule has no firing after the instant. It is
// false unless the schedule is Timed.
func (s *Schedule) NeverFires(from time.Time, loc *time.Location) bool {
	return s.Timed() && s.Next(from, loc).IsZero()
}

// DependsOnDayMatch reports whether the schedule restricts both day fields and requires both to match, so that
// DayMatchOr would add firings. It is false for a Union.
func (s *Schedule) DependsOnDayMatch() bool { return s.bothDays }

// FiredOnce reports whether exactly one firing is at or before the given time.
func (s *Schedule) FiredOnce(until time.Time, loc *time.Location) bool {
	last := s.Prev(until, loc)
	return !last.IsZero() && s.Prev(last.Add(-time.Nanosecond), loc).IsZero()
}

// Warnings returns human-readable descriptions of likely mistakes in the schedule.
func (s *Schedule) Warnings() []string { return slices.Clone(s.warnings) }

// Moment checks many schedules against one instant. It caches zone offsets, because looking them up
// takes longer than the check.
type Moment struct {
	t        int64
	segments map[*time.Location]segment
}

// At returns the moment of an instant.
func At(instant time.Time) *Moment {
	return &Moment{t: instant.Unix(), segments: map[*time.Location]segment{}}
}

// Fires reports whether the moment is a firing of the schedule in a zone, which must not be
// nil.
func (m *Moment) Fires(s *Schedule, loc *time.Location) bool { return m.in(s.firings, loc) }

func (m *Moment) in(f firings, loc *time.Location) bool {
	switch f := f.(type) {
	case *exception:
		return m.in(f.firings, loc) && !f.excludes(m.t, loc)
	case union:
		return slices.ContainsFunc(f, func(p *spec) bool { return m.in(p, loc) })
	case *spec:
		seg, known := m.segments[loc]
		if !known {
			seg = segmentAt(m.t, loc)
			m.segments[loc] = seg
		}
		if seg.start < m.t-slack { // near a clock change, firings may be moved or skipped
			return f.calendar.matches(m.t + seg.offset)
		}
	}
	return firesAt(f, m.t, loc)
}
