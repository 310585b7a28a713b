package trail

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/schedule"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func hour(n int) time.Time { return time.Date(2026, 3, 1, n, 0, 0, 0, time.UTC) }

func ran(firing, started int) history.Record {
	return history.Record{Run: &history.Run{
		ID: fmt.Sprint(firing, "-", started), Job: "sync", Node: "a", Trigger: string(scheduler.TriggerSchedule), Attempt: 1,
		Outcome: history.Success, Firing: hour(firing), StartedAt: hour(started), FinishedAt: hour(started).Add(time.Second),
	}}
}

func missed(first, last int) history.Record {
	return history.Record{Missed: &history.Missed{Job: "sync", Node: "a", Code: "down", First: hour(first), Firing: hour(last), At: hour(last)}}
}

// oldPeriod prepares the audit of the hours 10 to 19 of an hourly job, at the hour 500. All firings but 19 to 29 have run.
func oldPeriod(t *testing.T, more ...history.Record) *inquiry {
	recent := history.NewMemory()
	records := archive.Open(archive.Config{Dir: t.TempDir(), Recent: recent, Now: func() time.Time { return hour(0) }})
	t.Cleanup(func() { testutil.Must(t, records.Close()) })
	for n := 1; n <= 500; n++ {
		if n < 19 || n > 29 {
			records.Keep(ran(n, n))
		}
	}
	for _, r := range more {
		records.Keep(r)
	}
	hourly := audit.Definition{Schedule: schedule.Saved{Text: "@every 1h"}, Zone: "UTC", Leader: true, Deadline: time.Minute}
	setOf := func(string) (audit.ScheduleSet, bool) {
		return audit.ScheduleSet{{Definition: hourly, Jobs: []string{"sync"}}}, true
	}
	loads := []audit.ConfigLoad{{Node: "a", At: hour(0), SetID: "set"}, {Node: "a", At: hour(500), SetID: "set"}}
	annotator := Annotator{Node: func() string { return "a" }, History: recent, Archive: records}
	in := &inquiry{
		Auditor:  &Auditor{Schedules: &Schedules{Annotator: annotator}, View: func() *election.View { return nil }},
		timeline: audit.NewTimeline(loads, setOf, hour(20), hour(500)),
		meter:    new(Meter),
		period:   audit.Period{From: hour(10), To: hour(20)},
		now:      hour(500),
	}
	in.prepare()
	return in
}

func TestAuditOfAnOldPeriodFindsLaterRecords(t *testing.T) {
	type counts struct{ ran, missed, unaccounted, twice int64 }
	for _, c := range []struct {
		name  string
		later []history.Record
		want  counts
	}{
		{"none", nil, counts{ran: 9, unaccounted: 1}},
		{"a run just after the period", []history.Record{ran(19, 20)}, counts{ran: 10}},
		{"a run days later", []history.Record{ran(19, 400)}, counts{ran: 10}},
		{"a second run days later", []history.Record{ran(19, 19), ran(10, 400)}, counts{ran: 10, twice: 1}},
		{"a range that ends after the period", []history.Record{missed(19, 29)}, counts{ran: 9, missed: 1}},
		{"a range behind another miss", []history.Record{missed(22, 22), missed(19, 29)}, counts{ran: 9, missed: 1}},
	} {
		t.Run(c.name, func(t *testing.T) {
			in := oldPeriod(t, c.later...)
			out := in.audit(t.Context(), in.timeline.Parts("sync", in.period)[0], nil)
			testutil.Must(t, in.err)
			if got := (counts{out.Ran, out.Missed["down"], out.Unaccounted, out.Twice}); got != c.want {
				t.Errorf("got %+v, want %+v", out, c.want)
			}
		})
	}
}

func TestAuditOfAnOldPeriodSkipsLaterRuns(t *testing.T) {
	in := oldPeriod(t)
	for _, d := range []depth{nextRecords, allRanges} {
		if n := len(slices.Collect(in.records(t.Context(), in.timeline.Parts("sync", in.period)[0], d))); n != 11 {
			t.Errorf("depth %d: read %d records, want the period's nine and one on each side", d, n)
		}
	}
}
