package schedule

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// daySpan is a number of whole days, from a day that is counted from 1970.
type daySpan struct{ day, length int64 }

func (s *DateSet) addSpan(span daySpan) {
	s.addDays(span.day*secondsPerDay, (span.day+span.length)*secondsPerDay-1)
}

// maxZones bounds the names that one file makes us look up in the time zone database.
const maxZones = 100

// icalZones holds what an iCalendar file says about time zones. They only matter for times in
// UTC: Outlook and others write the local midnight of an all-day event that way.
type icalZones struct {
	calendar string         // X-WR-TIMEZONE
	offsets  map[int64]bool // of all VTIMEZONE components, in seconds east of UTC
	loaded   map[string]*time.Location
}

// read takes what it needs from a property outside of events.
func (z *icalZones) read(p property) {
	switch p.name {
	case "X-WR-TIMEZONE":
		z.calendar = p.value
	case "TZOFFSETTO":
		if t, err := time.Parse("-0700", p.value); err == nil {
			_, offset := t.Zone()
			z.offsets[int64(offset)] = true
		}
	}
}

// of returns the time zone of an event, or nil if it is unknown. Many files name UTC without
// meaning it, so that counts as unknown.
func (z *icalZones) of(e event) *time.Location {
	name := cmp.Or(e.get("DTSTART").param("TZID"), z.calendar)
	zone, known := z.loaded[name]
	if !known && len(z.loaded) < maxZones && strings.Contains(name, "/") && !strings.HasPrefix(name, "Etc/") {
		zone, _ = time.LoadLocation(name) // nil for a name of Windows
		z.loaded[name] = zone
	}
	return zone
}

// certainty tells how a time was converted to the calendar's wall clock.
type certainty uint8

const (
	stated    certainty = iota // by what the file says
	inferred                   // by assuming that it is a midnight, which only one offset allows
	ambiguous                  // not at all: it is midnight on both sides of the date line, or nowhere
)

var icalTimeSeparators = strings.NewReplacer("-", "", ":", "")

// civil reads a date or a time, and returns it on the calendar's wall clock.
func (z *icalZones) civil(p property, zone *time.Location) (int64, certainty, *DateError) {
	text, utc := strings.CutSuffix(icalTimeSeparators.Replace(strings.ToUpper(p.value)), "Z")
	const layout = "20060102T150405"
	t, err := time.Parse(layout[:min(max(len(text), len("20060102")), len(layout))], text)
	if err != nil {
		return 0, stated, p.fail("is not a date", "write a date such as 20301225")
	}
	w := t.Unix()
	clock := w - dayOf(w)*secondsPerDay
	if t.Minute()%15 == 14 && (t.Second() == 59 || t.Second() == 0) { // the end of a day, 23:59
		clock = (clock + 60 - int64(t.Second())) % secondsPerDay
	}
	const hour = 3600
	switch west, east := -clock, secondsPerDay-clock; {
	case !utc || clock == 0:
		return w, stated, nil
	case zone != nil:
		_, offset := t.In(zone).Zone()
		return w + int64(offset), stated, nil
	case z.offsets[east] && !z.offsets[west]:
		return w + east, stated, nil
	case z.offsets[west] && !z.offsets[east]:
		return w + west, stated, nil
	case clock%(hour/4) != 0: // no zone has such an offset
		return w, inferred, nil
	case east < 12*hour:
		return w + east, inferred, nil
	case west > -10*hour:
		return w + west, inferred, nil
	}
	return w, ambiguous, nil
}

var icalDuration = lazyregexp.New(`(?i)^\+?P(?:(\d{1,5})W)?(?:(\d{1,5})D)?(?:T(?:(\d{1,7})H)?(?:(\d{1,9})M)?(?:(\d{1,9})S)?)?$`)

// span returns the days of an event. end is a time or a duration; its line is 0 if there is none.
// Unless the event is marked as allDay, it must last from midnight to midnight, or to 23:59.
func (z *icalZones) span(start, end property, zone *time.Location, allDay bool) (daySpan, *DateError) {
	from, sure, err := z.civil(start, zone)
	if err != nil {
		return daySpan{}, err
	}
	to := from
	if parts := icalDuration().FindStringSubmatch(end.value); parts != nil {
		for i, unit := range []int64{7 * secondsPerDay, secondsPerDay, 3600, 60, 1} {
			n, _ := strconv.ParseInt(parts[i+1], 10, 64) // 0 if it is left out
			to += n * unit
		}
	} else if end.name == "DURATION" {
		return daySpan{}, end.fail("is not a duration", "write for example P1D")
	} else if end.line > 0 {
		var endSure certainty
		if to, endSure, err = z.civil(end, zone); err != nil {
			return daySpan{}, err
		}
		sure = max(sure, endSure)
	}
	const hint = "make it an all-day event, or remove the event"
	day := dayOf(from)
	switch {
	case to < from:
		return daySpan{}, end.fail("is before DTSTART", "set the end to the day after the event's last day")
	case sure == ambiguous && allDay:
		return daySpan{}, start.fail("is on a day that depends on the time zone", "write a date such as 20301225")
	case allDay:
	case sure != stated || from != day*secondsPerDay:
		return daySpan{}, start.fail("is not a whole day such as 20301225", hint)
	case dayOf(to+60) == dayOf(to-1) && to != from:
		return daySpan{}, end.fail("is not the end of a day", hint)
	}
	return daySpan{day, max(dayOf(to-1)-day+1, 1)}, nil
}
