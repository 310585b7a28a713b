package report

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

func lateReport(over bool) *Report {
	r := &Report{Hook: OnLate, Job: "j", Node: "a", FailReason: "no run has succeeded", Alarm: &Alarm{
		Check: "maxTimeSinceSuccess", Problem: "x", Resolved: over, Limit: time.Hour, Observed: 90 * time.Minute, LastSuccess: time.Date(2031, 3, 1, 3, 0, 0, 0, time.UTC),
	}}
	if r.Success = over; over {
		r.Alarm.Observed = 0
	}
	return r
}

func TestLateJob(t *testing.T) {
	s := webhooktest.New(t, nil)
	b := newFixture(t, Config{})
	custom := hookTo(s.URL)
	custom.Body = new("{{ sla_check }} {{ recovered }} {{ threshold_seconds }} {{ observed_seconds }} {{ last_success_at }}")
	for _, over := range []bool{false, true} {
		b.send(&Hooks{Webhook: hookTo(s.URL)}, lateReport(over))
		b.send(&Hooks{Webhook: custom}, lateReport(over))
	}
	b.send(&Hooks{Webhook: custom}, failed("j"))
	b.wantNoFailure(t)
	var got []string
	for _, r := range s.Requests() {
		var chat struct{ Text string }
		if json.Unmarshal([]byte(r.Body), &chat) == nil {
			r.Body = chat.Text
		}
		got = append(got, r.Body)
	}
	for i, want := range []string{
		"Job j is overdue\nno run has succeeded\nReported by node a.\n", "maxTimeSinceSuccess False 3600 5400 2031-03-01T03:00:00Z",
		"Job j is no longer overdue\nno run has succeeded\nReported by node a.\n", "maxTimeSinceSuccess True 3600 None 2031-03-01T03:00:00Z",
		"None False None None None",
	} {
		if got[i] != want {
			t.Errorf("message %d is %q, want %q", i, got[i], want)
		}
	}
}

// A problem has the same report ID on every node. Its recovery has another.
func TestIDOfLateJob(t *testing.T) {
	began, again, over := lateReport(false), lateReport(false), lateReport(true)
	again.Node, again.FailReason, again.Alarm.Observed = "b", "other", time.Minute
	if began.ID() != again.ID() || began.ID() == over.ID() {
		t.Errorf("IDs %s, %s and %s", began.ID(), again.ID(), over.ID())
	}
}

func TestIDSurvivesARename(t *testing.T) {
	before, after, other := failed("dump"), failed("backup"), failed("backup")
	after.FirstJob = "dump"
	if before.ID() != after.ID() || before.ID() == other.ID() {
		t.Errorf("IDs %s, %s and %s", before.ID(), after.ID(), other.ID())
	}
	listID := func(r *Report) string { return combine([]*Report{r, failed("mirror")}).ID() }
	if listID(before) != listID(after) {
		t.Errorf("the IDs of lists are %s and %s", listID(before), listID(after))
	}
}

func TestShellIsToldOfLateJob(t *testing.T) {
	find := func(r *Report) string {
		var found []string
		for _, v := range shellEnviron(nil, r) {
			if strings.HasPrefix(v, "YACRON2_SLA_") || strings.HasPrefix(v, "YACRON2_RECOVERED") || strings.HasPrefix(v, "YACRON2_FAILED") {
				found = append(found, strings.TrimPrefix(v, "YACRON2_"))
			}
		}
		return strings.Join(found, " ")
	}
	for r, want := range map[*Report]string{
		lateReport(false): "FAILED=1 SLA_CHECK=maxTimeSinceSuccess RECOVERED=0 SLA_THRESHOLD_SECONDS=3600 SLA_OBSERVED_SECONDS=5400",
		lateReport(true):  "FAILED=0 SLA_CHECK=maxTimeSinceSuccess RECOVERED=1 SLA_THRESHOLD_SECONDS=3600 SLA_OBSERVED_SECONDS=",
		failed("j"):       "FAILED=1 SLA_CHECK= RECOVERED=0 SLA_THRESHOLD_SECONDS= SLA_OBSERVED_SECONDS=",
	} {
		if got := find(r); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
