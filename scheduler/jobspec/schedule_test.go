package jobspec

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/schedule"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// jobOf is a job that has nothing but a schedule.
func jobOf(t testing.TB, name, text, zone string) *Job {
	t.Helper()
	return &Job{Name: name, Enabled: true, Schedule: mustParse(t, text, schedule.DayMatchAnd), Timezone: zone, Location: testutil.Zone(t, zone)}
}

func TestSharedBy(t *testing.T) {
	jobs := []*Job{
		jobOf(t, "macro", "@daily", "UTC"),
		jobOf(t, "fields", "0 0 * * *", "UTC"),
		jobOf(t, "elsewhere", "@daily", "Europe/Berlin"),
		jobOf(t, "hourly", "@hourly", "UTC"),
		jobOf(t, "every", "@every 60s", "UTC"),
		jobOf(t, "boot", "@reboot", "UTC"),
		jobOf(t, "off", "00 00 * * *", "UTC"),
	}
	jobs[6].Enabled = false
	for _, c := range []struct {
		text, zone string
		want       []string
	}{
		{"@midnight", "UTC", []string{"macro", "fields", "off"}},
		{"0 0 * * *", "Europe/Berlin", []string{"elsewhere"}},
		{"0 0 * * *", "Asia/Tokyo", nil},
		{"5 * * * *", "UTC", nil},
		{"@every 1m", "Asia/Tokyo", []string{"every"}},
		{"@reboot", "Asia/Tokyo", []string{"boot"}},
	} {
		if got := SharedBy(jobs, mustParse(t, c.text, schedule.DayMatchAnd), c.zone); !slices.Equal(got, c.want) {
			t.Errorf("%q in %s: %q, want %q", c.text, c.zone, got, c.want)
		}
	}
}

func TestBusiest(t *testing.T) {
	var jobs []*Job
	for i := range 5 {
		jobs = append(jobs, jobOf(t, fmt.Sprint("night-", i), "0 2 * * *", "UTC"))
	}
	jobs = append(jobs,
		jobOf(t, "berlin", "0 3 * * *", "Europe/Berlin"), // 02:00 UTC in winter
		jobOf(t, "quarter", "*/15 * * * *", "UTC"),
		jobOf(t, "seconds", "*/10 * * * * * *", "UTC"),
		jobOf(t, "boot", "@reboot", "UTC"),
		jobOf(t, "off", "0 2 * * *", "UTC"))
	jobs[len(jobs)-1].Enabled = false
	at := func(text string) time.Time { return testutil.Time(t, text) }
	for _, c := range []struct {
		instants []time.Time
		at       time.Time
		firing   int
	}{
		{[]time.Time{at("2026-01-10T01:00:00Z"), at("2026-01-10T02:00:00Z"), at("2026-01-11T02:00:00Z")}, at("2026-01-10T02:00:00Z"), 8},
		{[]time.Time{at("2026-07-10T02:00:00Z")}, at("2026-07-10T02:00:00Z"), 7},
		{[]time.Time{at("2026-01-10T00:15:00Z")}, at("2026-01-10T00:15:00Z"), 2},
		{[]time.Time{at("2026-01-10T00:15:10Z")}, at("2026-01-10T00:15:10Z"), 1},
		{[]time.Time{at("2026-01-10T00:15:05Z")}, time.Time{}, 0},
		{nil, time.Time{}, 0},
	} {
		if when, firing := Busiest(jobs, c.instants); !when.Equal(c.at) || firing != c.firing {
			t.Errorf("%v: %d at %v, want %d at %v", c.instants, firing, when, c.firing, c.at)
		}
	}
}

func mustParse(t testing.TB, text string, rule schedule.DayMatch) *schedule.Schedule {
	t.Helper()
	s, err := schedule.Parse(text, rule)
	require.NoError(t, err, "schedule %q", text)
	return s
}
