package report

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

func pagerDutyAt(s *webhooktest.Server) *Hooks {
	return &Hooks{PagerDuty: &PagerDuty{IntegrationKey: Secret{Value: "R0hunter2"}, Severity: "error", URL: s.URL}}
}

func wantEvents(t *testing.T, s *webhooktest.Server, want ...string) {
	t.Helper()
	var got []string
	for _, r := range s.Requests() {
		e := decode[pagerDutyEvent](t, r.Body)
		got = append(got, e.Action+" "+e.Key)
	}
	if !slices.Equal(got, want) {
		t.Errorf("events %q, want %q", got, want)
	}
}

// A success resolves the alert of its job, and a test resolves its own.
func TestPagerDutyResolves(t *testing.T) {
	s := serviceSink(t, pagerDutyRules(t))
	b := newFixture(t, Config{})
	sample := failed("j")
	sample.Sample = true
	b.send(pagerDutyAt(s), failed("j"))
	b.send(pagerDutyAt(s), succeeded("j"))
	if got := b.Try(t.Context(), pagerDutyAt(s), sample); !got[0].Delivered {
		t.Errorf("the test: %+v", got)
	}
	b.wantNoFailure(t)
	wantEvents(t, s, "trigger yacron2 j", "resolve yacron2 j", "trigger yacron2 test of j", "resolve yacron2 test of j")

	s = webhooktest.New(t, func(w http.ResponseWriter, n int) { w.WriteHeader([]int{202, 500}[n-1]) })
	if got := b.Try(t.Context(), pagerDutyAt(s), sample); got[0].Delivered || !strings.Contains(got[0].Text, "opened, but not resolved") {
		t.Errorf("a test that stays open: %+v", got)
	}
}

func TestPagerDutyResolvesTheAlertOfARenamedJob(t *testing.T) {
	s := serviceSink(t, pagerDutyRules(t))
	b := newFixture(t, Config{})
	success := succeeded("new")
	success.FirstJob = "old"
	b.send(pagerDutyAt(s), failed("old"))
	b.send(pagerDutyAt(s), success)
	b.wantNoFailure(t)
	wantEvents(t, s, "trigger yacron2 old", "resolve yacron2 old")
}

// A resolve waits for the retries of the trigger before it.
func TestPagerDutyEventsStayInOrder(t *testing.T) {
	s := webhooktest.New(t, func(w http.ResponseWriter, n int) { w.WriteHeader([]int{500, 429, 503, 502, 202, 202, 202}[n-1]) })
	b := newFixture(t, Config{})
	b.Report(pagerDutyAt(s), failed("j"))
	b.Report(pagerDutyAt(s), succeeded("j"))
	b.send(pagerDutyAt(s), failed("j"))
	wantEvents(t, s, append(slices.Repeat([]string{"trigger yacron2 j"}, 5), "resolve yacron2 j", "trigger yacron2 j")...)
	if b.Failed() != 0 || !strings.Contains(b.log.String(), "still trying") {
		t.Errorf("%d failed, log: %s", b.Failed(), b.log)
	}
}

// An event is retried for half an hour, and keeps its place in the queue during long pauses.
func TestPagerDutyOutage(t *testing.T) {
	for outage, want := range map[time.Duration][]string{29 * time.Minute: {"first", "second"}, 31 * time.Minute: {"second"}} {
		synctest.Test(t, func(t *testing.T) {
			r, end := New(Config{}), time.Now().Add(outage)
			var got []string
			d := new(PagerDuty).delivery("j")
			d.prepare = func(o *outgoing) (sender, error) {
				return func(context.Context) (string, error) {
					if time.Now().Before(end) {
						return "", &temporary{err: errors.New("down")}
					}
					got = append(got, o.report.RunID)
					return "", nil
				}, nil
			}
			r.queue(d, &Report{RunID: "first"})
			r.queue(d, &Report{RunID: "second"})
			r.queues.wait()
			if !slices.Equal(got, want) {
				t.Errorf("after an outage of %s: delivered %q, want %q", outage, got, want)
			}

			start := time.Now()
			end = start.Add(24 * time.Hour)
			for range 100 {
				r.queue(d, &Report{})
			}
			r.queues.wait()
			if took := time.Since(start); took > 2*maxDelivery {
				t.Errorf("in a long outage, the queue was blocked for %s", took)
			}
			if err := r.Stop(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}
