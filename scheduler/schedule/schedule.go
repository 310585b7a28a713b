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

// Schedule determines when a job fires. The time zone is an argument of
// its methods. A Schedule is immutable and safe for
// concurrent use; make one with Parse.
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
	warnings  []string
	firings   firings
}

// firings is a set of instants in Unix seconds: a *spec, an interval, a union or an *exception.
type firings interface {
	// next returns the first firing at or after t, which is at least earliest.
	next(t int64, loc *time.Location) (int64, bool)
	// prev returns the last firing at or before t, which is less than latest.
	prev(t int64, loc *time.Location) (int64, bool)
	// count returns the number of firings in [from, to], which is not empty.
	count(from, to int64, loc *time.Location) int64
	// note describes how a clock change affects the firing at t, or returns "".
	note(t int64, loc *time.Location) string
}

// interval is the period of @every, in seconds.
type interval int64

func (i interval) next(t int64, _ *time.Location) (int64, bool) {
	at := ceilDiv(max(t, 0), int64(i)) * int64(i)
	return at, at < latest
}

func (i interval) prev(t int64, _ *time.Location) (int64, bool) { return t - t%int64(i), t >= 0 }

func (i interval) count(from, to int64, _ *time.Location) int64 {
	return to/int64(i) - ceilDiv(max(from, 0), int64(i)) + 1
}

func (interval) note(int64, *time.Location) string { return "" }

// String returns the text that the schedule was parsed from.
func (s *Schedule) String() string { return s.text }

// Reboot reports whether the schedule is @reboot, which has no firings in time.
func (s *Schedule) Reboot() bool { return s.canonical == "@reboot" }

// FixedTime reports whether both hour and minute are fixed. A field is not fixed if
// it holds "*" or an open step (*/5, 3/5), or if it lists every value. A union is fixed
// if one of its schedules is.
func (s *Schedule) FixedTime() bool { return s.fixed }

// Next returns the first firing strictly after the instant, in UTC, or the zero time
// if there is none. A nil location means UTC.
func (s *Schedule) Next(after time.Time, loc *time.Location) time.Time {
	return timeOf(s.firings.next(max(after.Unix()+1, earliest), loc))
}

// Prev returns the last firing at or before the instant, in UTC, or the zero time if
// there is none. A nil location means UTC.
func (s *Schedule) Prev(until time.Time, loc *time.Location) time.Time {
	return timeOf(s.firings.prev(min(until.Unix(), latest-1), loc))
}

func timeOf(t int64, ok bool) time.Time {
	if !ok {
		return time.Time{}
	}
	return time.Unix(t, 0).UTC()
}

// Count returns how many firings there are in (after, until], without visiting each.
func (s *Schedule) Count(after, until time.Time, loc *time.Location) int64 {
	from, to := max(after.Unix()+1, earliest), min(until.Unix(), latest-1)
	if from > to || s.Reboot() {
		return 0
	}
	return s.firings.count(from, to, loc)
}

// Newest returns the firings in (after, until], ascending, but only the newest ones
// if there are more than limit, and how many older ones were left out.
func (s *Schedule) Newest(after, until time.Time, loc *time.Location, limit int) (at []time.Time, more int64) {
	for t := s.Prev(until, loc); t.After(after) && len(at) < limit; t = s.Prev(t.Add(-time.Second), loc) {
		at = append(at, t)
	}
	slices.Reverse(at)
	if len(at) == limit {
		if limit > 0 {
			until = at[0].Add(-time.Second)
		}
		more = s.Count(after, until, loc)
	}
	return at, more
}

// NeverFires reports whether the schedule has no firing after the instant. It is
// false for @reboot.
func (s *Schedule) NeverFires(from time.Time, loc *time.Location) bool {
	return !s.Reboot() && s.Next(from, loc).IsZero()
}

// Warnings returns human-readable descriptions of likely mistakes in the schedule.
func (s *Schedule) Warnings() []string { return append([]string(nil), s.warnings...) }

// ceilDiv divides rounding up; b > 0.
func ceilDiv(a, b int64) int64 {
	q := a / b
	if a%b > 0 {
		q++
	}
	return q
}
