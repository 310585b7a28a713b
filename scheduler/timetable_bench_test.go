package scheduler

import (
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/internal/testutil"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

func mustParse(t testing.TB, text string, rule schedule.DayMatch) *schedule.Schedule {
	t.Helper()
	s, err := schedule.Parse(text, rule)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func BenchmarkTimetable(b *testing.B) {
	const jobs = 10000
	loc := testutil.Zone(b, "Europe/Berlin")
	list := make([]*Job, jobs)
	for i := range list {
		text := fmt.Sprintf("%d %d * * *", i%60, i/60%24)
		if i%2 == 0 {
			text = "* * * * *" // due at every minute
		}
		list[i] = &Job{Name: fmt.Sprint("job-", i), Enabled: true, Schedule: mustParse(b, text, schedule.DayMatchAnd), Timezone: "Europe/Berlin", Location: loc}
	}
	now := testutil.Time(b, "2026-05-01T00:00:30Z")
	b.Run("New", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			NewTimetable(list, now)
		}
	})
	b.Run("Replace", func(b *testing.B) {
		t := NewTimetable(list, now)
		b.ReportAllocs()
		for b.Loop() {
			t.Replace(list, now)
		}
	})
	b.Run("Due", func(b *testing.B) { // a minute with about 5,000 due jobs
		t := NewTimetable(list, now)
		at := now
		b.ReportAllocs()
		for b.Loop() {
			at = at.Add(time.Minute)
			if due := t.Due(at); !due[0].At.Equal(due[len(due)-1].At) {
				b.Fatal("firings of several instants")
			}
		}
	})
	b.Run("Idle", func(b *testing.B) {
		t := NewTimetable(list, now)
		b.ReportAllocs()
		for b.Loop() {
			if t.Due(now) != nil || t.Next().IsZero() {
				b.Fatal("something is due")
			}
		}
	})
	b.Run("Suspended for a year", func(b *testing.B) {
		at := now
		t := NewTimetable(list, now)
		b.ReportAllocs()
		for b.Loop() {
			if at = at.AddDate(1, 0, 0); at.Year() > 2090 {
				at = now
				t = NewTimetable(list, now)
				at = at.AddDate(1, 0, 0)
			}
			if len(t.Due(at)) == 0 {
				b.Fatal("nothing is due")
			}
		}
	})
}
