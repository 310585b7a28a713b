package schedule

import "time"

// Except returns the schedule without the firings whose local date is one of dates. @reboot
// is returned unchanged, as is any schedule if dates is nil.
func (s *Schedule) Except(dates *Dates) *Schedule {
	if dates == nil || s.reboot {
		return s
	}
	return &Schedule{text: s.text, fixed: s.fixed, canonical: s.canonical + " except " + dates.sum, except: &exception{s, dates}}
}

// Excludes reports whether the local date of an instant was given to Except. A nil location
// means UTC.
func (s *Schedule) Excludes(at time.Time, loc *time.Location) bool {
	return s.except != nil && s.except.dates.days.has(dayOf(at.Unix()+segmentAt(at.Unix(), loc).offset))
}

// exception is a schedule less some dates.
type exception struct {
	base  *Schedule
	dates *Dates
}

// skip returns the instant t if its date is not excluded. Otherwise it returns the nearest
// instant in a direction, 1 or -1, that is outside the excluded days or has another UTC offset.
func (e *exception) skip(t, direction int64, loc *time.Location) int64 {
	seg := segmentAt(t, loc)
	day := dayOf(t + seg.offset)
	if !e.dates.days.has(day) {
		return t
	}
	for ; e.dates.days.has(day); day += direction {
		if begin := day*secondsPerDay - seg.offset; begin > seg.end || begin+secondsPerDay < seg.start {
			break
		}
	}
	if direction > 0 {
		return min(day*secondsPerDay-seg.offset, seg.end)
	}
	return max((day+1)*secondsPerDay-seg.offset, seg.start) - 1
}

func (e *exception) next(after time.Time, loc *time.Location) time.Time {
	for {
		at := e.base.Next(after, loc)
		t := e.skip(at.Unix(), 1, loc)
		if t == at.Unix() { // also the zero time
			return at
		}
		after = time.Unix(t-1, 0)
	}
}

func (e *exception) prev(until time.Time, loc *time.Location) time.Time {
	for {
		at := e.base.Prev(until, loc)
		t := e.skip(at.Unix(), -1, loc)
		if t == at.Unix() { // also the zero time
			return at
		}
		until = time.Unix(t, 0)
	}
}

// count returns how many of the instants from to to, inclusive, are firings.
func (e *exception) count(from, to int64, loc *time.Location) int64 {
	n := e.base.Count(time.Unix(from-1, 0), time.Unix(to, 0), loc)
	for t := from; t <= to; {
		if end := e.skip(t, 1, loc); end > t {
			n -= e.base.Count(time.Unix(t-1, 0), time.Unix(min(end-1, to), 0), loc)
			t = end
		} else {
			seg := segmentAt(t, loc)
			t = min((dayOf(t+seg.offset)+1)*secondsPerDay-seg.offset, seg.end)
		}
	}
	return n
}

// note names the dates of the firings that are left out between an instant and the next
// firing; "" if there are none.
func (e *exception) note(after, next time.Time, loc *time.Location) string {
	first := e.base.Next(after, loc)
	if first.Equal(next) {
		return ""
	}
	dates := first.In(loc).Format(time.DateOnly)
	if last := e.base.Prev(next.Add(-time.Second), loc).In(loc).Format(time.DateOnly); last != dates {
		dates += " to " + last
	}
	return "except leaves out " + dates
}
