package report

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// TestOneThatHangsDelaysNoOther reports to a server that hangs, many times, and then to
// one that does not.
func TestOneThatHangsDelaysNoOther(t *testing.T) {
	hang := make(chan struct{})
	var waiting atomic.Int32
	stuck := webhooktest.New(t, func(http.ResponseWriter, int) {
		waiting.Add(1)
		<-hang
	})
	good := webhooktest.New(t, nil)
	b := newFixture(t, Config{})
	for i := range 40 {
		b.Report(&Hooks{Webhook: hookTo(stuck.URL), Shell: &Shell{Argv: []string{"true"}}}, failed(fmt.Sprint("j", i)))
	}
	for i := range 40 {
		b.Report(&Hooks{Webhook: hookTo(good.URL)}, failed(fmt.Sprint("good", i)))
	}
	testutil.Await(t, "40 reports arrive", func() bool { return good.Count() >= 40 })
	if n := waiting.Load(); n > queueConcurrency {
		t.Errorf("%d requests at once to a server that hangs", n)
	}
	close(hang)
	b.queues.wait()
	b.wantNoFailure(t)
	if n := stuck.Count(); n != 40 {
		t.Errorf("%d reports arrived at last", n)
	}
	if len(b.queues.byKey) != 0 || b.queues.bytes != 0 {
		t.Errorf("%d lanes and %d bytes are left", len(b.queues.byKey), b.queues.bytes)
	}
}

func TestQueueIsBounded(t *testing.T) {
	hang := make(chan struct{})
	s := webhooktest.New(t, func(http.ResponseWriter, int) { <-hang })
	b := newFixture(t, Config{})
	b.queues.maxBytes = (queueLength + queueConcurrency + 50) * failed("j").size() // no room for a burst
	for range queueLength + queueConcurrency + 50 {
		b.Report(&Hooks{Webhook: hookTo(s.URL)}, failed("j"))
	}
	if n := b.Dropped(); n < 50 || n > 50+queueConcurrency {
		t.Errorf("%d dropped", n)
	}
	if n := b.Pending(); n != queueLength+queueConcurrency+50-int(b.Dropped()) {
		t.Errorf("%d wait or are under way", n)
	}
	if n := strings.Count(b.log.String(), "a report was dropped"); n != 1 {
		t.Errorf("told %d times", n)
	}
	close(hang)
	b.queues.wait()
	if b.Pending() != 0 || b.Failed() != 0 {
		t.Errorf("in the end %d wait, %d failed", b.Pending(), b.Failed())
	}

	big := failed("big")
	big.Stdout.Text = strings.Repeat("x", queueBytes)
	b.Report(&Hooks{Webhook: hookTo(s.URL)}, big)
	if n := b.Dropped(); n < 51 {
		t.Errorf("%d dropped, a report over all bounds was taken", n)
	}
}

// The timer of a group shares the queue of reports, but does not count as a dropped report.
func TestDroppedCountsOnlyReports(t *testing.T) {
	b := newFixture(t, Config{})
	b.queues.maxBytes = 0
	b.Report(&Hooks{Shell: &Shell{Argv: []string{"true"}}, Group: time.Minute}, failed("j"))
	if n := b.Dropped(); n != 1 {
		t.Errorf("%d dropped", n)
	}
}

func TestStopDeliversWhatIsQueued(t *testing.T) {
	s := webhooktest.New(t, nil)
	b := newFixture(t, Config{})
	for i := range 50 {
		b.Report(&Hooks{Webhook: hookTo(s.URL)}, failed(fmt.Sprint("j", i)))
	}
	if err := b.Stop(t.Context()); err != nil {
		t.Error(err)
	}
	if n := s.Count(); n != 50 {
		t.Errorf("%d reports arrived", n)
	}
	b.Report(&Hooks{Webhook: hookTo(s.URL)}, failed("late"))
	if b.Dropped() != 1 || s.Count() != 50 {
		t.Error("a report was taken after the end")
	}
}

func TestStopCutsPauses(t *testing.T) {
	s := webhooktest.New(t, func(w http.ResponseWriter, _ int) { w.WriteHeader(503) })
	b := newFixture(t, Config{})
	b.limits.pauses = [...]time.Duration{time.Hour, time.Hour}
	b.Report(&Hooks{Webhook: hookTo(s.URL)}, failed("j"))
	if err := b.Stop(t.Context()); err != nil {
		t.Error(err)
	}
	b.wantFailure(t, "503", "not retried because the agent is stopping")
}

func TestBrokenTemplateIsLoggedOnce(t *testing.T) {
	b := newFixture(t, Config{})
	w := hookTo("http://127.0.0.1:1")
	w.Body = new("{{ broken")
	b.send(&Hooks{Webhook: w}, failed("j"))
	b.wantFailure(t, "template")
}

func TestHooksThatAreNot(t *testing.T) {
	b := newFixture(t, Config{})
	b.send(nil, failed("j"))
	b.send(&Hooks{}, failed("j"))
	b.wantNoFailure(t)
}

func TestLongOutputIsShortened(t *testing.T) {
	o := Output{Captured: true, Text: strings.Repeat("€", maxText)}
	got := o.plain()
	assert.LessOrEqual(t, len(got), maxText+100, "size of the shortened output")
	assert.True(t, strings.HasPrefix(got, "€"), "the output should keep its beginning: %.20q", got)
	assert.True(t, strings.HasSuffix(got, "€"), "the output should keep its end")
	assert.False(t, strings.ContainsRune(got, '\uFFFD'), "no character should be split")
	assert.Contains(t, got, "bytes left out", "shortened output")
}

func TestRedactor(t *testing.T) {
	r := newRedactor("https://user:pass%20word@example.com:8443/services/T000SECRET/x?token=tok%20en&a=b", "hunter2", "hunter2-and-more", "ab", "")
	for in, want := range map[string]string{
		"hunter2 was refused":                           "(hidden) was refused",
		"GET /services/T000SECRET/x?token=tok%20en&a=b": "GET (hidden)",
		"T000SECRET not found":                          "(hidden) not found",
		"bad token tok en":                              "bad token (hidden)",
		"hunter2-and-more was refused":                  "(hidden) was refused",
		"about that":                                    "about that",
	} {
		if got := r.Replace(in); got != want {
			t.Errorf("%q: got %q, want %q", in, got, want)
		}
	}
}

// The queue holds a failure of each of 10,000 jobs, and a receiver that hangs leaves room for others.
func TestQueueHoldsBurst(t *testing.T) {
	l, hang := newQueueSet(queueBytes), make(chan struct{})
	w := work{size: failed("j").size(), do: func() { <-hang }}
	queued := 0
	for l.add("stuck", queueConcurrency, w) {
		queued++
	}
	if queued < 10_000 {
		t.Errorf("%d reports were queued", queued)
	}
	for i := range queueLength {
		if !l.add("other", queueConcurrency, w) {
			t.Errorf("report %d to another receiver was dropped", i)
		}
	}
	close(hang)
	l.wait()
}
