package schedule

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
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
	c, v := &s.calendar, &s.calendar.values
	dom, dow := bitRanges(v.Dom, allDays), bitRanges(v.Dow, allWeekday)
	for rest := c.fromEnd; rest != 0; rest &= rest - 1 {
		dom = append(dom, lastMinus(bits.TrailingZeros32(rest)))
	}
	for rest := c.nearWeekday; rest != 0; rest &= rest - 1 {
		dom = append(dom, fmt.Sprintf("%dW", bits.TrailingZeros32(rest)))
	}
	if c.lastWeekday {
		dom = append(dom, "LW")
	}
	for d := range 7 {
		for n, set := range c.nth {
			if set&(1<<d) != 0 {
				dow = append(dow, fmt.Sprintf("%d#%d", d, n))
			}
		}
		if c.lastDow&(1<<d) != 0 {
			dow = append(dow, fmt.Sprintf("L%d", d))
		}
	}
	years := ranges(firstYear, lastYear, c.years.has)
	if slices.Equal(years, []string{"1970-2099"}) {
		years[0] = "*"
	}
	words := make([]string, 0, len(fields))
	for _, items := range [][]string{bitRanges(v.Second, allSixty), bitRanges(v.Minute, allSixty), bitRanges(v.Hour, allHours), dom, bitRanges(v.Month, allMonths), dow, years} {
		words = append(words, cmp.Or(strings.Join(items, ","), "none"))
	}
	if c.either {
		words = append(words, "either-day")
	}
	if !s.fixed && v.Minute != allSixty && v.Hour != allHours {
		words = append(words, "follows-clock")
	}
	return strings.Join(words, " ")
}

// bitRanges is ranges for a bit set. It returns "*" for all values.
func bitRanges(set, all uint64) []string {
	if set == all {
		return []string{"*"}
	}
	return ranges(bits.TrailingZeros64(set), bits.Len64(set), func(n int) bool { return set&(1<<n) != 0 })
}

// ranges lists a set of numbers between low and high as ascending numbers and ranges.
func ranges(low, high int, has func(int) bool) (items []string) {
	for n := low; n <= high; n++ {
		first := n
		for has(n) {
			n++
		}
		if n > first+1 {
			items = append(items, strconv.Itoa(first)+"-"+strconv.Itoa(n-1))
		} else if n > first {
			items = append(items, strconv.Itoa(first))
		}
	}
	return items
}

// lastMinus returns the item for n days before the last day of the month.
func lastMinus(n int) string { return strings.TrimSuffix("L-"+strconv.Itoa(n), "-0") }

// Key is equal for schedules with the same firings.
type Key struct{ canonical, zone string }

// Key returns the key of the schedule in a time zone.
func (s *Schedule) Key(zone string) Key {
	if _, every := s.firings.(interval); every || !s.Timed() {
		zone = "" // independent of the zone
	}
	return Key{s.canonical, zone}
}
