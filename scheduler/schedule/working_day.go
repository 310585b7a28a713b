package schedule

import (
	"iter"
	"time"
)

// Direction says to which working day a firing moves. The empty value leaves each firing on its day.
type Direction string

// The directions.
const (
	PreviousWorkingDay Direction = "previous"
	NextWorkingDay     Direction = "next"
)

// workingDayMark precedes the direction in a canonical text.
const workingDayMark = " workingDay "

// move takes the firings on Saturdays, Sundays and holidays to the nearest working day in one direction. The day that the
// fields of a schedule name is the origin of a firing.
type move struct {
	direction Direction
	holidays  *Dates    // may be nil
	unmoved   *Schedule // the origins
}

// OnWorkingDays returns a schedule in which each firing on a Saturday or a Sunday moves to the same local time on the nearest
// working day in a direction. Except then adds holidays. Firings that coincide are one firing, and the rules for clock changes
// apply to the day to which a firing has moved. The result has no excepted dates. Only a schedule with fields can move.
func (s *Schedule) OnWorkingDays(d Direction) *Schedule {
	if s.move != nil {
		s = s.move.unmoved
	}
	if s = s.Plain(); d == "" || !s.HasFields() {
		return s
	}
	return (&move{direction: d, unmoved: s}).schedule()
}

// HasFields reports whether the schedule is none of @every, @reboot and manual.
func (s *Schedule) HasFields() bool { return len(s.specs()) > 0 }

// Direction returns the argument of OnWorkingDays, or "" if no firing moves.
func (s *Schedule) Direction() Direction {
	if s.move == nil {
		return ""
	}
	return s.move.direction
}

// specs returns the schedules with fields that s consists of.
func (s *Schedule) specs() union {
	f := s.firings
	if e, ok := f.(*exception); ok {
		f = e.firings
	}
	if p, ok := f.(*spec); ok {
		return union{p}
	}
	u, _ := f.(union)
	return u
}

func (m *move) schedule() *Schedule {
	var specs union
	for _, p := range m.unmoved.specs() {
		moved := *p
		moved.calendar.move = m
		specs = append(specs, &moved)
	}
	s := &Schedule{text: m.unmoved.text, fixed: m.unmoved.fixed, canonical: m.unmoved.canonical + workingDayMark + string(m.direction), firings: specs, move: m}
	if len(specs) == 1 {
		s.firings = specs[0]
	}
	if m.holidays != nil {
		s.canonical += " except " + m.holidays.sum
	}
	return s
}

// isDayOff reports whether a day of the years 1970 to 2099 is not a working day.
func (m *move) isDayOff(day int64) bool {
	if day < 0 || day >= endDay {
		return false
	}
	weekday := time.Weekday((day + int64(time.Thursday)) % 7)
	return weekday == time.Saturday || weekday == time.Sunday || m.holidays != nil && m.holidays.days.has(day)
}

// gathered yields the days whose firings are due on a working day: that day, and then the days off that move to it. If m is
// nil, it yields only that day.
func (m *move) gathered(day int64) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		step := int64(1)
		if m != nil && m.direction == NextWorkingDay {
			step = -1
		}
		for from := day; yield(from) && m != nil && m.isDayOff(from+step); {
			from += step
		}
	}
}

// days returns the days of a month to which the days of a calendar move; bit d stands for day d.
func (m *move) days(c *calendar, y int, month time.Month) (days uint32) {
	if y < firstYear || y > lastYear {
		return 0
	}
	before, length, named := dayOf(civil(y, month, 1))-1, int64(daysIn(y, month)), c.namedDays(y, month)
	for d := int64(1); d <= length; d++ {
		if m.isDayOff(before + d) {
			continue
		}
		for origin := range m.gathered(before + d) {
			n := origin - before
			if inMonth := 1 <= n && n <= length; inMonth && named&(1<<n) != 0 || !inMonth && c.namesDay(origin) {
				days |= 1 << d
				break
			}
		}
	}
	return days
}

// namesDay reports whether the fields match a day.
func (c *calendar) namesDay(day int64) bool {
	y, m, d := date(day * secondsPerDay)
	return c.namedDays(y, m)&(1<<d) != 0
}

// origins yields the civil times that the fields name for the firing at the instant t.
func (s *spec) origins(t int64, loc *time.Location) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		w := civilAt(t, loc)
		if s.fixed {
			w, _ = s.calendar.next(earliestCivilAt(t, loc)) // there is one, because t is a firing
		}
		for day := range s.calendar.move.gathered(dayOf(w)) {
			if s.calendar.namesDay(day) && !yield(day*secondsPerDay+timeOfDay(w)) {
				return
			}
		}
	}
}

func civilAt(t int64, loc *time.Location) int64 { return t + segmentAt(t, loc).offset }

// earliestCivilAt is like civilAt. If the clock goes forward at t, it returns the first time that is skipped.
func earliestCivilAt(t int64, loc *time.Location) int64 {
	return min(civilAt(t, loc), civilAt(t-1, loc)+1)
}

func timeOfDay(w int64) int64 { return w - dayOf(w)*secondsPerDay }

// moveNote names the date from which the firing at t has moved. It returns "" if the firing is also due on its own day.
func (s *Schedule) moveNote(t int64, loc *time.Location) (note string) {
	for _, p := range s.specs() {
		if !firesAt(p, t, loc) {
			continue
		}
		for origin := range p.origins(t, loc) {
			if !s.move.isDayOff(dayOf(origin)) {
				return ""
			}
			note = "moved from " + time.Unix(origin, 0).UTC().Format(time.DateOnly)
			break
		}
	}
	return note
}
