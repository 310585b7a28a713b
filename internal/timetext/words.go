package timetext

import (
	"strings"
	"time"
)

// Words is a day that is named by a word, with or without a time of day, such as "yesterday" or "sat 22:00".
type Words struct {
	IsWholeDay bool // there is no time of day

	isWeekday bool
	weekday   time.Weekday
	daysAhead int       // unless isWeekday is set
	clock     time.Time // Only its time of day counts.
}

var daysAhead = map[string]int{"yesterday": -1, "today": 0, "tomorrow": 1}

// ParseWords reads yesterday, today, tomorrow or a weekday, which a space and a time of day may follow. A weekday can be
// shortened to three letters. Case is ignored.
func ParseWords(text string) (w Words, ok bool) {
	word, clock, hasClock := strings.Cut(strings.ToLower(text), " ")
	w.IsWholeDay = !hasClock
	if hasClock {
		if w.clock, ok = parseClock(clock); !ok {
			return Words{}, false
		}
	}
	for weekday := range time.Saturday + 1 {
		if name := strings.ToLower(weekday.String()); word == name || word == name[:3] {
			w.isWeekday, w.weekday = true, weekday
			return w, true
		}
	}
	w.daysAhead, ok = daysAhead[word]
	return w, ok
}

func parseClock(text string) (time.Time, bool) {
	for _, layout := range []string{"15:04", time.TimeOnly} {
		if clock, err := time.Parse(layout, text); err == nil {
			return clock, true
		}
	}
	return time.Time{}, false
}

// Last returns the instant in the zone of now. A weekday means the newest such instant that is not after now. A whole day
// stands for its first instant.
func (w Words) Last(now time.Time) time.Time {
	if !w.isWeekday {
		return w.on(now, w.daysAhead)
	}
	days := -daysBetween(w.weekday, now.Weekday())
	if w.on(now, days).After(now) {
		days -= 7
	}
	return w.on(now, days)
}

// Next is like Last, but a weekday means the first such instant after start.
func (w Words) Next(now, start time.Time) time.Time {
	if !w.isWeekday {
		return w.on(now, w.daysAhead)
	}
	start = start.In(now.Location())
	days := daysBetween(start.Weekday(), w.weekday)
	if !w.on(start, days).After(start) {
		days += 7
	}
	return w.on(start, days)
}

// on returns the time of day on the date that is some days after the date of origin.
func (w Words) on(origin time.Time, days int) time.Time {
	date := time.Date(origin.Year(), origin.Month(), origin.Day()+days, 0, 0, 0, 0, time.UTC)
	if w.IsWholeDay {
		return Bound{date, true}.First(origin.Location())
	}
	return time.Date(date.Year(), date.Month(), date.Day(), w.clock.Hour(), w.clock.Minute(), w.clock.Second(), 0, origin.Location())
}

func daysBetween(from, to time.Weekday) int { return int(to-from+7) % 7 }
