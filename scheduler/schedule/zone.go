package schedule

import (
	"math"
	"time"
)

// segment is a stretch of time over which a zone keeps one offset from UTC.
type segment struct {
	start, end int64 // instants, Unix seconds; math.MinInt64 and MaxInt64 if open
	offset     int64 // local minus UTC, seconds
}

// segmentAt returns the segment of the instant t.
func segmentAt(t int64, loc *time.Location) segment {
	if loc == nil || loc == time.UTC {
		return segment{math.MinInt64, math.MaxInt64, 0}
	}
	at := time.Unix(t, 0).In(loc)
	_, offset := at.Zone()
	start, end := at.ZoneBounds()
	s := segment{math.MinInt64, math.MaxInt64, int64(offset)}
	if !start.IsZero() {
		s.start = start.Unix()
	}
	if !end.IsZero() {
		s.end = end.Unix()
		if s.end <= t {
			// ZoneBounds assumes 365 days for years extrapolated from a rule, so the last day of a leap year is past
			// the end it reports. Extend the segment to the end of the year.
			s.end = t - t%secondsPerDay + secondsPerDay
		}
	}
	return s
}

// shown returns the civil time (exclusive) that the clock had reached when the segment began. It is
// after the segment's first civil time if the clock was set back, and before it if set forward. near is
// an instant in the segment; if it is far from the start, the result is irrelevant and the lookup is
// skipped.
func (s segment) shown(near int64, loc *time.Location) int64 {
	if s.start == math.MinInt64 {
		return math.MinInt64
	}
	if near-s.start > slack {
		return s.start + s.offset
	}
	return s.start + segmentAt(s.start-1, loc).offset
}

// spec is a schedule with fields. It maps the civil times of a calendar to instants.
type spec struct {
	calendar calendar
	fixed    bool // see FixedTime
}

func (s *spec) next(t int64, loc *time.Location) (int64, bool) {
	for t < latest {
		seg := segmentAt(t, loc)
		from := t + seg.offset
		if s.fixed {
			shown := seg.shown(t, loc)
			if t == seg.start && shown < from && s.calendar.any(shown, from) {
				return t, true // right after the gap
			}
			from = max(from, shown)
		}
		w, ok := s.calendar.next(from)
		if ok && w-seg.offset < seg.end {
			return w - seg.offset, true
		}
		if seg.end == math.MaxInt64 {
			return 0, false
		}
		switch {
		case seg.end+seg.offset-from <= slack:
			t = seg.end // there the clock may be set back to before from
		case ok:
			// No civil time before w matches: leave out whole segments.
			t = max(seg.end, w-seg.offset-slack)
		default:
			return 0, false
		}
	}
	return 0, false
}

func (s *spec) count(from, to int64, loc *time.Location) int64 {
	var n int64
	for t := from; t <= to; {
		seg := segmentAt(t, loc)
		lo := t + seg.offset
		hi := min(to, seg.end-1) + seg.offset
		if s.fixed {
			shown := seg.shown(t, loc)
			if t == seg.start && shown < lo && !s.calendar.matches(lo) && s.calendar.any(shown, lo) {
				n++
			}
			lo = max(lo, shown)
		}
		n += s.calendar.count(lo, hi+1)
		if seg.end == math.MaxInt64 {
			break
		}
		t = seg.end
	}
	return n
}
