package httpapi

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestCalendar(t *testing.T) {
	job := func(name, schedule, zone string) *jobspec.Job {
		t.Helper()
		j, diags := config.Try([]config.Given{{Key: "schedule", Text: schedule}, {Key: "timezone", Text: zone}}, nil)
		require.False(t, diags.HasErrors(), "job %s should be valid: %v", name, diags)
		j.Name, j.Enabled = name, true
		return j
	}
	off := job("off", "@daily", "UTC")
	off.Enabled = false
	next := job("next", "@daily", "UTC")
	next.After = []string{"berlin"}
	from := time.Date(2026, 3, 27, 12, 0, 0, 0, time.UTC)
	jobs := []*jobspec.Job{job("berlin", "30 4 * * *", "Europe/Berlin"), job("hourly", "0 * * * *", "UTC"), job("often", "*/5 * * * *", "UTC"), job("boot", "@reboot", "UTC"), off, next}
	c := calendarOf(jobs, "*", from, from.AddDate(0, 0, 7))
	var berlin []string
	hourly := 0
	for _, f := range c.Firings {
		switch f.Job {
		case "berlin":
			berlin = append(berlin, f.At.UTC().Format("02T15:04"))
		case "hourly":
			hourly++
		default:
			t.Errorf("%s is listed", f.Job)
		}
	}
	// The clock changes on the 29th.
	if want := []string{"28T03:30", "29T02:30", "30T02:30", "31T02:30", "01T02:30", "02T02:30", "03T02:30"}; !slices.Equal(berlin, want) {
		t.Errorf("got %q, want %q", berlin, want)
	}
	assert.Equal(t, 7*24, hourly, "firings of the hourly job")
	assert.Equal(t, []string{"often"}, c.Frequent, "jobs that are too frequent to list")
	assert.False(t, c.Truncated, "the calendar should be complete")
	if c := calendarOf(jobs, "ber*", from, from.AddDate(0, 0, 1)); len(c.Firings) != 1 || len(c.Frequent) != 0 {
		t.Errorf("a pattern gives %+v", c)
	}

	long := job(`backup; "all", `+strings.Repeat("ü", 60)+`\`, "@daily", "UTC")
	c = calendarOf([]*jobspec.Job{long}, "*", from, from.AddDate(0, 0, 1))
	text := string(calendarText(&c, from))
	for line := range strings.SplitSeq(strings.TrimSuffix(text, "\r\n"), "\r\n") {
		if len(line) > 75 || strings.ContainsAny(line, "\r\n") {
			t.Errorf("a line of %d bytes: %q", len(line), line)
		}
	}
	whole := strings.ReplaceAll(text, "\r\n ", "")
	assert.Regexp(t, `^BEGIN:VCALENDAR\r\nVERSION:2\.0\r\n`, whole, "start of the calendar")
	assert.Regexp(t, `END:VEVENT\r\nEND:VCALENDAR\r\n$`, whole, "end of the calendar")
	event := "\r\nDTSTART:20260328T000000Z\r\nSUMMARY:backup\\; \"all\"\\, " + strings.Repeat("ü", 60) + "\\\\\r\n"
	assert.Contains(t, whole, event, "event with an escaped summary")
}

// hourlyJobs returns n jobs, spread over the minutes of an hour.
func hourlyJobs(n int) (jobs []*jobspec.Job) {
	for i := range n {
		j, _ := config.Try([]config.Given{{Key: "schedule", Text: fmt.Sprint(59-i%60, " * * * *")}}, nil)
		j.Name, j.Enabled = fmt.Sprint(i), true
		jobs = append(jobs, j)
	}
	return jobs
}

// RFC 5545 requires a component in a calendar, and these properties in a time zone.
func TestCalendarWithoutFirings(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	c := calendarOf(nil, "*", now, now.AddDate(0, 0, 1))
	text := strings.ReplaceAll(string(calendarText(&c, now)), "\r\n", " ")
	const want = " BEGIN:VTIMEZONE TZID:UTC BEGIN:STANDARD DTSTART:19700101T000000 TZOFFSETFROM:+0000 TZOFFSETTO:+0000 END:STANDARD END:VTIMEZONE END:VCALENDAR "
	if !strings.HasSuffix(text, want) || strings.Contains(text, "VEVENT") {
		t.Errorf("got %q", text)
	}
}

func TestCalendarKeepsEarliestFirings(t *testing.T) {
	jobs, from := hourlyJobs(100), time.Date(2026, 3, 27, 12, 0, 0, 0, time.UTC)
	want := calendarOf(jobs, "*", from, from.Add(maxCalendar/100*time.Hour))
	got := calendarOf(jobs, "*", from, from.AddDate(0, 0, maxDays))
	assert.False(t, want.Truncated, "a calendar at the limit should be complete")
	assert.True(t, got.Truncated, "a calendar beyond the limit should be truncated")
	assert.Equal(t, want.Firings, got.Firings, "firings of the truncated calendar")
}
