package schedule

import (
	"cmp"
	"fmt"
	"math/bits"
	"strconv"
	"strings"
)

// Canonical returns a text that is equal for equivalent schedules. It normalises macros, names, 0
// and 7 for Sunday, white space, order and duplicates in lists, steps, and a day rule without
// effect. Schedules with the same text have the same firings in every zone. The text is for
// comparing and hashing, not for parsing.
func (s *Schedule) Canonical() string { return s.canonical }

// canonical is part of job-set IDs, so its format must not change.
func (s *spec) canonical() string {
	c := &s.calendar
	values := func(set uint64, i int) []string {
		return fields[i].ranges(func(n int) bool { return set&(1<<n) != 0 })
	}
	days, weekdays := values(c.values.Dom, fieldDayOfMonth), values(c.values.Dow, fieldDayOfWeek)
	for rest := c.fromEnd; rest != 0; rest &= rest - 1 {
		days = append(days, strings.TrimSuffix("L-"+strconv.Itoa(bits.TrailingZeros32(rest)), "-0"))
	}
	for rest := c.nearWeekday; rest != 0; rest &= rest - 1 {
		days = append(days, strconv.Itoa(bits.TrailingZeros32(rest))+"W")
	}
	if c.lastWeekday {
		days = append(days, "LW")
	}
	for d := range 7 {
		for n, set := range c.nth {
			if set&(1<<d) != 0 {
				weekdays = append(weekdays, fmt.Sprintf("%d#%d", d, n))
			}
		}
		if c.lastDow&(1<<d) != 0 {
			weekdays = append(weekdays, "L"+strconv.Itoa(d))
		}
	}
	words := make([]string, 0, len(fields))
	for _, list := range [][]string{
		values(c.values.Second, fieldSecond), values(c.values.Minute, fieldMinute), values(c.values.Hour, fieldHour),
		days, values(c.values.Month, fieldMonth), weekdays, fields[fieldYear].ranges(c.years.has),
	} {
		words = append(words, cmp.Or(strings.Join(list, ","), "none"))
	}
	if c.either {
		words = append(words, "either-day")
	}
	if !s.fixed && c.values.Minute != allSixty && c.values.Hour != allHours {
		words = append(words, "follows-clock")
	}
	return strings.Join(words, " ")
}

// ranges lists a set of the field's values as numbers and ranges, ascending, or as "*".
func (f *field) ranges(has func(int) bool) (list []string) {
	for n := f.min; n <= f.top(); n++ {
		first := n
		for has(n) {
			n++
		}
		switch {
		case first == f.min && n > f.top():
			return []string{"*"}
		case n == first+1:
			list = append(list, strconv.Itoa(first))
		case n > first:
			list = append(list, strconv.Itoa(first)+"-"+strconv.Itoa(n-1))
		}
	}
	return list
}

// Key is equal for schedules with the same firings.
type Key struct{ canonical, zone string }

// Key returns the key of the schedule in a time zone.
func (s *Schedule) Key(zone string) Key {
	if _, every := s.firings.(interval); every || s.Reboot() {
		zone = "" // independent of the zone
	}
	return Key{s.canonical, zone}
}
