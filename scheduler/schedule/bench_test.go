package schedule

import (
	"fmt"
	"testing"

	"github.com/yacron2/yacron2/test/testutil"
)

func mustParse(t testing.TB, text string, rule DayMatch) *Schedule {
	t.Helper()
	s, err := Parse(text, rule)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func BenchmarkParseSchedule(b *testing.B) {
	for _, text := range []string{"*/5 * * * *", "0 30 6 1,15,L * mon-fri 2026-2030", "@daily"} {
		b.Run(text, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := Parse(text, DayMatchAnd); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func BenchmarkCanonical(b *testing.B) {
	s := mustParse(b, "*/5 1-20/3 * * mon-fri", DayMatchAnd)
	b.ReportAllocs()
	for b.Loop() {
		_ = s.Canonical()
	}
}

func BenchmarkNext(b *testing.B) {
	for _, text := range []string{
		"* * * * * * *", // the next second
		"*/5 * * * *",
		"30 2 * * *",
		"0 9 LW * *",
		"0 0 29 2 1 *", // years away
		"0 0 30 2 *",   // never
	} {
		for _, zone := range []string{"UTC", "Europe/Berlin"} {
			b.Run(fmt.Sprintf("%s/%s", text, zone), func(b *testing.B) {
				s, loc := mustParse(b, text, DayMatchAnd), testutil.Zone(b, zone)
				from := testutil.Time(b, "2026-05-01T00:00:00Z")
				at := from
				b.ReportAllocs()
				for b.Loop() {
					if at = s.Next(at, loc); at.IsZero() || at.Year() > 2090 {
						at = from
					}
				}
			})
		}
	}
}
