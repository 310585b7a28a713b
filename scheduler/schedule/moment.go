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
