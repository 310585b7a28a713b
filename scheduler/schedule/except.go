package schedule

import (
	"strings"
	"time"
)

// Except returns the schedule without the firings whose local date is one of dates. @reboot
// is returned unchanged, as is any schedule if dates is nil. After OnWorkingDays, these firings move instead.
func (s *Schedule) Except(dates *Dates) *Schedule {
	if dates == nil || !s.Timed() {
		return s
	}
	if m := s.move; m != nil {
		return (&move{m.direction, dates, m.unmoved}).schedule()
	}
	return &Schedule{text: s.text, fixed: s.fixed, canonical: s.canonical + " except " + dates.sum, firings: &exception{s.firings, dates}}
}

// Plain returns the schedule as it was before Except.
func (s *Schedule) Plain() *Schedule {
	if s.move != nil {
		return s.OnWorkingDays(s.move.direction)
	}
	e, ok := s.firings.(*exception)
	if !ok {
		return s
	}
	canonical, _, _ := strings.Cut(s.canonical, " except ")
	return &Schedule{text: s.text, fixed: s.fixed, canonical: canonical, firings: e.firings}
}

// dates returns the argument of Except, or nil.
func (s *Schedule) dates() *Dates {
	if e, ok := s.firings.(*exception); ok {
		return e.dates
	}
	if s.move != nil {
		return s.move.holidays
	}
	return nil
}

// Excludes reports whether Except has removed the firings on the local date of an instant. A nil
// location means UTC.
func (s *Schedule) Excludes(at time.Time, loc *time.Location) bool {
	e, ok := s.firings.(*exception)
	return ok && e.excludes(at.Unix(), loc)
}

// exception removes some dates from a set of firings.
type exception struct {
	firings
	dates *Dates
}

func (e *exception) excludes(t int64, loc *time.Location) bool {
	return e.dates.days.has(dayOf(t + segmentAt(t, loc).offset))
}

// skip returns the instant t if its date is not excluded. Otherwise it returns the next instant that is
// outside the excluded days or has another UTC offset.
func (e *exception) skip(t int64, loc *time.Location) int64 {
	seg := segmentAt(t, loc)
	for day := dayOf(t + seg.offset); t < seg.end && e.dates.days.has(day); day++ {
		t = min((day+1)*secondsPerDay-seg.offset, seg.end)
	}
	return t
}

func (e *exception) next(t int64, loc *time.Location) (int64, bool) {
	for {
		at, ok := e.firings.next(t, loc)
		if t = e.skip(at, loc); !ok || t == at {
			return at, ok
		}
	}
}

func (e *exception) count(from, to int64, loc *time.Location) int64 {
	n := e.firings.count(from, to, loc)
	for t := from; t <= to; {
		if end := e.skip(t, loc); end > t {
			n -= e.firings.count(t, min(end-1, to), loc)
			t = end
		} else {
			seg := segmentAt(t, loc)
			t = min((dayOf(t+seg.offset)+1)*secondsPerDay-seg.offset, seg.end)
		}
	}
	return n
}

// skipped names the dates of the excluded firings between an instant and the next firing, or returns "".
func (e *exception) skipped(after, next time.Time, loc *time.Location) string {
	base := Schedule{firings: e.firings}
	first := base.Next(after, loc)
	if first.Equal(next) {
		return ""
	}
	dates := first.In(loc).Format(time.DateOnly)
	if last := base.Prev(next.Add(-time.Second), loc).In(loc).Format(time.DateOnly); last != dates {
		dates += " to " + last
	}
	return "except leaves out " + dates
}
