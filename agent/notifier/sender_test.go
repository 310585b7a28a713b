package notifier

import (
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Receivers drop a report whose ID they know.
func TestMissesShareAnIDOnlyIfOneNodeWasToRun(t *testing.T) {
	ids := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { ids <- r.Header.Get("Idempotency-Key") }))
	defer server.Close()
	job := &jobspec.Job{Name: "j", OnMiss: &report.Hooks{Webhook: &report.Webhook{URL: report.Secret{Value: server.URL}}}}
	firing := time.Now()
	id := func(node string, once bool) string {
		s := Sender{Reporter: report.New(report.Config{}), Config: func() *config.Config { return new(config.Config) }, Node: func() string { return node }}
		s.Observe(scheduler.Event{Kind: scheduler.FiringMissed, Job: job, Missed: &history.Missed{Job: job.Name, Firing: firing, Node: node, Once: once}})
		testutil.Must(t, s.Reporter.Stop(t.Context()))
		select {
		case id := <-ids:
			return id
		default:
			t.Fatal("no report has arrived")
			return ""
		}
	}
	if a, b := id("a", true), id("b", true); a != b {
		t.Errorf("two owners report one missed firing as %s and %s", a, b)
	}
	if a, again, b := id("a", false), id("a", false), id("b", false); a != again || a == b {
		t.Errorf("node a reports its missed firing as %s and %s, and node b its own as %s", a, again, b)
	}
}

func TestRecordsOfOneGrantShareAnID(t *testing.T) {
	ids := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { ids <- r.Header.Get("Idempotency-Key") }))
	defer server.Close()
	job := &jobspec.Job{Name: "j", OnFailure: &report.Hooks{Webhook: &report.Webhook{URL: report.Secret{Value: server.URL}}}}
	id := func(r history.Run) string {
		s := Sender{Reporter: report.New(report.Config{}), Config: func() *config.Config { return new(config.Config) }, Node: func() string { return "a" }}
		r.Outcome = history.Lost
		s.Observe(scheduler.Event{Kind: scheduler.RunFinished, Job: job, RunID: r.ID, Run: &r})
		testutil.Must(t, s.Reporter.Stop(t.Context()))
		return <-ids
	}
	at := time.Now()
	seen := map[string]bool{id(history.Run{ID: "inferred", Inferred: true, Holder: 1, Firing: at.UTC()}): true}
	for i, r := range []history.Run{
		{Holder: 1, Firing: at}, // the same run, unlike the others
		{Holder: 2, Firing: at}, {Holder: 1, Firing: at, Attempt: 2}, {Holder: 1, Firing: at, RepeatedAt: at}, {Holder: 1, Firing: at.Add(time.Second)},
		{Holder: 1}, {Holder: 1}, {Firing: at}, {Firing: at},
	} {
		r.ID = strconv.Itoa(i)
		got := id(r)
		if seen[got] != (i == 0) {
			t.Errorf("run %d has a known ID: %t", i, seen[got])
		}
		seen[got] = true
	}
}
