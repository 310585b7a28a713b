package schedule

import (
	"slices"
	"time"
)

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
func (m *Moment) Fires(s *Schedule, loc *time.Location) bool {
	if s.reboot {
		return false
	}
	if s.except != nil {
		return m.Fires(s.except.base, loc) && !s.Excludes(time.Unix(m.t, 0), loc)
	}
	if s.parts != nil {
		return slices.ContainsFunc(s.parts, func(p *Schedule) bool { return m.Fires(p, loc) })
	}
	if s.every > 0 {
		return m.t >= 0 && m.t%s.every == 0
	}
	seg, known := m.segments[loc]
	if !known {
		seg = segmentAt(m.t, loc)
		m.segments[loc] = seg
	}
	if m.t-seg.start > slack {
		return s.calendar.matches(m.t + seg.offset)
	}
	// Near a clock change, firings may be moved or skipped.
	at, ok := s.prev(m.t, loc)
	return ok && at == m.t
}
