package core

import (
	"cmp"
	"time"
)

// Time is an instant in Unix milliseconds, or a duration in milliseconds. An instant of 0 means "not set".
type Time int64

// TimeOf converts an instant. The zero time is 0.
func TimeOf(t time.Time) Time {
	if t.IsZero() {
		return 0
	}
	return Time(t.UnixMilli())
}

// UTC is the inverse of TimeOf.
func (t Time) UTC() time.Time {
	if t == 0 {
		return time.Time{}
	}
	return time.UnixMilli(int64(t)).UTC()
}

// sooner returns the lower of two times. A time of 0 is not set, and is ignored.
func sooner(a, b Time) Time {
	return min(cmp.Or(a, b), cmp.Or(b, a))
}

// Schedule enumerates firings. Its methods are pure functions.
type Schedule interface {
	// Next returns the first firing after the given time, or 0.
	Next(after Time) Time
	// Prev returns the last firing at or before the given time, or 0.
	Prev(upTo Time) Time
	// Count returns the number of firings between two instants.
	Count(after, upTo Time) int64
}

// Portable is a Schedule that can be stored as text. The text is stored with a chain's backlog, so that a node can take
// over the backlog even if it has never loaded the schedule, as happens in a rolling update.
type Portable interface {
	Schedule
	// Plain returns the same schedule without the "except" setting, so that no dates are excluded. A schedule
	// whose firings move instead returns itself, because the result must have all of its firings.
	Plain() Schedule
	// Text returns the Plain schedule and its time zone as text. It returns "" if the text is too long to
	// store, or cannot describe the schedule.
	Text() string
	// Parse is the inverse of Text, for any schedule. It returns nil if this node can't compute that schedule.
	Parse(text string) Schedule
}

// Timetable is the schedule of a chain, with a checksum by which the nodes recognise it.
type Timetable struct {
	Schedule
	// The low 32 bits of Sum are a non-zero checksum of the schedule and time zone. The high 32 bits are a
	// checksum of the excluded dates.
	Sum uint64
}

// Never is a timetable without firings. It is used for a chain that is disabled, removed, started only on
// request, or scheduled in a different lane.
var Never = Timetable{never{}, 1}

// isNever reports whether t is Never, which produces no firings.
func (t Timetable) isNever() bool { return t.Sum == Never.Sum }

// SameExceptForDates reports whether t and the timetable with the given checksum are equal apart from their
// excluded dates.
func (t Timetable) SameExceptForDates(sum uint64) bool {
	const scheduleBits = 1<<32 - 1
	return t.Sum&scheduleBits == sum&scheduleBits
}

type never struct{}

func (never) Next(Time) Time        { return 0 }
func (never) Prev(Time) Time        { return 0 }
func (never) Count(_, _ Time) int64 { return 0 }

// instants is the schedule that fires every millisecond. With this schedule, the methods of Spans operate on
// continuous periods of time.
type instants struct{}

func (instants) Next(after Time) Time         { return after + 1 }
func (instants) Prev(upTo Time) Time          { return upTo }
func (instants) Count(after, upTo Time) int64 { return int64(upTo - after) }
