package schedule

import (
	"bytes"
	"fmt"
	"math/bits"
	"strconv"
)

// Canonical returns a text that is equal for equivalent schedules. It normalises macros, names, 0
// and 7 for Sunday, white space, order and duplicates in lists, steps, and a day rule without
// effect. Schedules with the same text have the same firings in every zone. The text is for
// comparing and hashing, not for parsing.
func (s *Schedule) Canonical() string { return s.canonical }

// canonical is part of job-set IDs, so its format must not change.
func (s *spec) canonical() string {
	c := &s.calendar
	b := make([]byte, 0, 128) // each list item is followed by a comma until endField
	b = endField(appendSet(b, c.values.Second, allSixty))
	b = endField(appendSet(b, c.values.Minute, allSixty))
	b = endField(appendSet(b, c.values.Hour, allHours))
	b = endField(c.appendMonthDays(b))
	b = endField(appendSet(b, c.values.Month, allMonths))
	b = endField(c.appendWeekdays(b))
	b = endField(c.appendYears(b))
	if c.either {
		b = append(b, "either-day "...)
	}
	if !s.fixed && c.values.Minute != allSixty && c.values.Hour != allHours {
		b = append(b, "follows-clock "...)
	}
	return string(b[:len(b)-1])
}

// endField replaces the last comma with a space. A field without items is written as "none".
func endField(b []byte) []byte {
	b, found := bytes.CutSuffix(b, []byte(","))
	if !found {
		b = append(b, "none"...)
	}
	return append(b, ' ')
}

func appendRange(b []byte, first, last int) []byte {
	if first < last {
		b = append(strconv.AppendInt(b, int64(first), 10), '-')
	}
	return append(strconv.AppendInt(b, int64(last), 10), ',')
}

// appendSet appends a bit set as ascending numbers and ranges, or as "*".
func appendSet(b []byte, set, all uint64) []byte {
	if set == all {
		return append(b, "*,"...)
	}
	for set != 0 {
		first := bits.TrailingZeros64(set)
		n := bits.TrailingZeros64(^(set >> first))
		b = appendRange(b, first, first+n-1)
		set &^= (1<<n - 1) << first
	}
	return b
}

func (c *calendar) appendMonthDays(b []byte) []byte {
	b = appendSet(b, c.values.Dom, allDays)
	if c.fromEnd&1 != 0 {
		b = append(b, "L,"...)
	}
	for rest := c.fromEnd &^ 1; rest != 0; rest &= rest - 1 {
		b = fmt.Appendf(b, "L-%d,", bits.TrailingZeros32(rest))
	}
	for rest := c.nearWeekday; rest != 0; rest &= rest - 1 {
		b = fmt.Appendf(b, "%dW,", bits.TrailingZeros32(rest))
	}
	if c.lastWeekday {
		b = append(b, "LW,"...)
	}
	return b
}

func (c *calendar) appendWeekdays(b []byte) []byte {
	b = appendSet(b, c.values.Dow, allWeekday)
	for d := range 7 {
		for n, set := range c.nth {
			if set&(1<<d) != 0 {
				b = fmt.Appendf(b, "%d#%d,", d, n)
			}
		}
		if c.lastDow&(1<<d) != 0 {
			b = fmt.Appendf(b, "L%d,", d)
		}
	}
	return b
}

func (c *calendar) appendYears(b []byte) []byte {
	for year := firstYear; year <= lastYear; year++ {
		first := year
		for c.years.has(year) {
			year++
		}
		if first == firstYear && year > lastYear {
			return append(b, "*,"...)
		}
		if year > first {
			b = appendRange(b, first, year-1)
		}
	}
	return b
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
