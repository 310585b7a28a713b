package command

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/timetext"
)

// A day begins at the first instant with its date, also where a clock change skips or repeats midnight.
func TestDayBounds(t *testing.T) {
	for _, name := range []string{"UTC", "Europe/Berlin", "America/Havana", "America/Santiago", "Asia/Beirut", "Atlantic/Azores", "Asia/Amman", "Pacific/Kiritimati"} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		for day := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC); day.Year() < 2022; day = day.AddDate(0, 0, 1) {
			b := timetext.Bound{Time: day, IsDate: true}
			within := func(at time.Time) bool { return at.In(zone).Day() == day.Day() }
			if first := b.First(zone); !within(first) || within(first.Add(-1)) {
				t.Errorf("got %s, want the first instant of %s in %s", first, day.Format(time.DateOnly), name)
			}
			if last := b.Last(zone); !within(last) || within(last.Add(1)) {
				t.Errorf("got %s, want the last instant of %s in %s", last, day.Format(time.DateOnly), name)
			}
		}
	}
}

func TestDatesInRanges(t *testing.T) {
	run(t, nil, "next", "-schedule=@daily", "-timezone=Asia/Tokyo", "-from=2026-03-01", "-n=1").expect(t, base.ExitOK, []string{"Sun 2026-03-01 00:00:00 +09:00"}, nil)
	run(t, nil, "job", "run", "j", "-from=2026-02-02T00:00:00Z", "-to=2026-02-01T00:00:00Z", "-address", nobody).
		expect(t, base.ExitMisuse, nil, []string{"-from is after -to"})
}
