package schedule

import (
	"fmt"
	"testing"
)

// robfig/cron has no day 7, so these ranges are rewritten for it.
func TestRangesUntilSunday(t *testing.T) {
	for from := range lastSunday {
		for step := 1; from+step <= lastSunday; step++ {
			var want uint64
			for day := from; day <= lastSunday; day += step {
				want |= 1 << (day % 7)
			}
			for _, sunday := range []string{"7", "0", "SUN"} {
				s, err := Parse(fmt.Sprintf("0 0 * * %d-%s/%d", from, sunday, step), DayMatchAnd)
				if err != nil {
					t.Fatal(err)
				}
				if got := s.firings.(*spec).calendar.values.Dow; got != want {
					t.Errorf("%s: days %07b, want %07b", s, got, want)
				}
			}
		}
	}
}
