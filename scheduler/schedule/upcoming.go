package schedule

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// Occurrence is an upcoming firing, for display.
type Occurrence struct {
	At    time.Time // UTC
	Local time.Time // the same instant in the job's zone
	Note  string    // what a clock change does to this firing, dates left out before it, and the date it moved from; mostly ""
}

// Upcoming lists the next n firings after an instant, fewer if there are no more.
// Its notes point out the wall times that a clock change left out, moved or repeated.
// A nil location means UTC.
func Upcoming(s *Schedule, loc *time.Location, from time.Time, n int) []Occurrence {
	if loc == nil {
		loc = time.UTC
	}
	var list []Occurrence
	inZone := s.In(loc)
	for at := inZone.Next(from); !at.IsZero() && len(list) < n; at = inZone.Next(at) {
		note := s.firings.note(at.Unix(), loc)
		if e, ok := s.firings.(*exception); ok {
			note = strings.Trim(e.skipped(from, at, loc)+"; "+note, "; ")
		} else if s.move != nil {
			note = strings.Trim(s.moveNote(at.Unix(), loc)+"; "+note, "; ")
		}
		list = append(list, Occurrence{At: at, Local: at.In(loc), Note: note})
		from = at
	}
	return list
}

func (s *spec) note(t int64, loc *time.Location) string {
	seg := segmentAt(t, loc)
	w := t + seg.offset
	if seg.end != math.MaxInt64 {
		if again := seg.end + segmentAt(seg.end, loc).offset; w >= again {
			which := "the first time"
			if s.fixed {
				which = "runs only now, the first time"
			}
			return fmt.Sprintf("%s occurs twice, as the clock goes back from %s to %s: %s", wall(w, w), wall(seg.end+seg.offset, w), wall(again, w), which)
		}
	}
	if seg.start == math.MinInt64 {
		return ""
	}
	first, shown := seg.start+seg.offset, seg.shown(seg.start, loc)
	if w < shown {
		return fmt.Sprintf("%s occurs twice, as the clock went back from %s to %s: the second time",
			wall(w, w), wall(shown, w), wall(first, w))
	}
	left := s.calendar.count(shown, first)
	if shown >= first || left == 0 {
		return ""
	}
	missing, _ := s.calendar.next(shown) // there is one: left > 0
	what := wall(missing, w)
	change := fmt.Sprintf("as the clock goes from %s to %s", wall(shown, first), wall(first, shown))
	switch {
	case s.fixed && t != seg.start:
		return ""
	case s.fixed && left == 1:
		return fmt.Sprintf("%s does not exist, %s: runs right after the clock change", what, change)
	case s.fixed:
		return fmt.Sprintf("%d times starting at %s do not exist, %s: runs once, right after the clock change", left, what, change)
	}
	if at, _ := s.next(seg.start, loc); at < t {
		return "" // only the first firing after the change has the note
	}
	if left == 1 {
		return fmt.Sprintf("%s was skipped, %s", what, change)
	}
	return fmt.Sprintf("%d times starting at %s were skipped, %s", left, what, change)
}

// wall formats a civil time, with its date if that differs from the date of near.
func wall(w, near int64) string {
	at := time.Unix(w, 0).UTC()
	layout := "15:04"
	if w%60 != 0 {
		layout = "15:04:05"
	}
	if w/secondsPerDay != near/secondsPerDay {
		layout = "2006-01-02 " + layout
	}
	return at.Format(layout)
}

// ClockChange is a change of the clock that leaves out, moves or repeats firings.
type ClockChange struct {
	At    time.Time  // of the change, in the zone that it happens in
	First Occurrence // the first affected firing, with a note
}

// Changes lists the clock changes in (from, until] that affect a schedule. It returns none for a
// schedule that fires in every hour, or if loc is nil.
func Changes(s *Schedule, loc *time.Location, from, until time.Time) []ClockChange {
	if p, ok := s.firings.(*spec); ok && p.calendar.values.Hour == allHours {
		return nil
	}
	var list []ClockChange
	for seg := segmentAt(max(from.Unix(), earliest), loc); seg.end != math.MaxInt64 && seg.end <= min(until.Unix(), latest-1); {
		after := segmentAt(seg.end, loc)
		// If the clock is set back, start at the first wall time that is repeated.
		back := max(0, seg.offset-after.offset)
		at := s.Next(time.Unix(seg.end-back-1, 0), loc)
		beforeNext := !at.IsZero() && at.Unix() < after.end-slack // a later note is about another change
		if note := s.firings.note(at.Unix(), loc); beforeNext && after.offset != seg.offset && note != "" {
			list = append(list, ClockChange{time.Unix(seg.end, 0).In(loc), Occurrence{At: at, Local: at.In(loc), Note: note}})
		}
		seg = after
	}
	return list
}
