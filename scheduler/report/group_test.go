package report

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/smtptest"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

func chatText(t *testing.T, r webhooktest.Request) string {
	t.Helper()
	var body struct{ Text string }
	if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
		t.Fatal(err)
	}
	return body.Text
}

// The first report is sent at once, those that follow it closely come as one list, and their receipts
// are released with it.
func TestGroup(t *testing.T) {
	s := webhooktest.New(t, nil)
	synctest.Test(t, func(t *testing.T) {
		b := newFixture(t, Config{})
		b.http.RegisterProtocol("http", s)
		var done atomic.Int32
		report := func(job string) {
			r := failed(job)
			r.Receipt = NewReceipt(func() { done.Add(1) })
			b.Report(&Hooks{Webhook: hookTo(s.URL), Group: 300 * time.Millisecond}, r)
			r.Receipt.Release()
		}
		report("a")
		if synctest.Wait(); s.Count() != 1 || done.Load() != 1 {
			t.Fatal("the first report waits")
		}
		for _, job := range []string{"b", "c", "d"} {
			report(job)
		}
		b.queues.wait()
		b.wantNoFailure(t)
		got := s.Requests()
		require.Len(t, got, 2, "requests")
		require.Regexp(t, `^Job a failed\n`, chatText(t, got[0]), "first message")
		require.Contains(t, chatText(t, got[0]), "out 1", "first message")
		const reason = " failed: exited with code 3. Node node-a, scheduled for 2031-03-01T03:00:00Z, attempt 1, took 2 s.\n"
		if text := chatText(t, got[1]); text != "3 more reports\nJob b"+reason+"Job c"+reason+"Job d"+reason {
			t.Errorf("the list is %q", text)
		}
		if done.Load() != 4 {
			t.Errorf("%d of 4 receipts are done", done.Load())
		}
		report("e") // the group is over
		b.queues.wait()
		if s.Count() != 3 {
			t.Errorf("%d requests", s.Count())
		}
	})
}

// Three reports go to one URL, each with its own settings. They differ between jobs, and after a reload.
func TestGroupUsesTheSettingsOfItsReports(t *testing.T) {
	for name, c := range map[string]struct {
		set      func(w *Webhook, job string)
		get      func(webhooktest.Request) string
		requests []string
	}{
		"the body selects the receiver": {
			func(w *Webhook, job string) { w.Body = new("channel " + job + ": {{ name }}") },
			func(r webhooktest.Request) string { return r.Body }, []string{"channel a: a", "channel b: b", "channel c: c"},
		},
		"a header selects the receiver": {
			func(w *Webhook, job string) { w.Headers = []Header{{"X-Tenant", job}} },
			func(r webhooktest.Request) string { return r.Header.Get("X-Tenant") }, []string{"a", "b", "c"},
		},
		"the newest settings apply": {
			func(w *Webhook, job string) { w.ContentType = "text/" + job },
			func(r webhooktest.Request) string { return r.Header.Get("Content-Type") }, []string{"text/a", "text/c"},
		},
	} {
		s := webhooktest.New(t, nil)
		synctest.Test(t, func(t *testing.T) {
			b := newFixture(t, Config{})
			b.http.RegisterProtocol("http", s)
			for _, job := range []string{"a", "b", "c"} {
				w := hookTo(s.URL)
				c.set(w, job)
				b.Report(&Hooks{Webhook: w, Group: time.Minute}, failed(job))
				synctest.Wait()
			}
			b.queues.wait()
		})
		var got []string
		for _, r := range s.Requests() {
			got = append(got, c.get(r))
		}
		if !slices.Equal(got, c.requests) {
			t.Errorf("%s: got %q, want %q", name, got, c.requests)
		}
	}
}

// Grouped reports are sent when the agent stops. A single report keeps its output.
func TestStopEndsGroups(t *testing.T) {
	s := webhooktest.New(t, nil)
	b := newFixture(t, Config{})
	hooks := &Hooks{Webhook: hookTo(s.URL), Slack: &Chat{URL: Secret{Value: s.URL}}, PagerDuty: &PagerDuty{IntegrationKey: Secret{Value: "key-visible"}, URL: s.URL + "/pagerduty"}, Group: time.Hour}
	for i := range 2 {
		b.Report(hooks, failed(fmt.Sprint("j", i)))
	}
	if err := b.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	b.wantNoFailure(t)
	alerts, outputs := 0, 0
	for _, r := range s.Requests() {
		if r.Path == "/pagerduty" {
			alerts++
		} else if strings.Contains(r.Body, "out 2") {
			outputs++
		}
	}
	assert.Equal(t, 2, alerts, "alerts to PagerDuty")
	assert.Equal(t, 4, outputs, "messages with output")
	assert.Len(t, s.Requests(), 6, "requests")
}

func TestLongGroup(t *testing.T) {
	var list []*Report
	for i := range maxGroup + 5 {
		list = append(list, failed(fmt.Sprint("j", i)))
	}
	r := combine(list)
	if lines := strings.Split(r.FailReason, "\n"); len(lines) != maxGroup+1 || lines[maxGroup] != "and 5 more" {
		t.Errorf("%d lines, the last one %q", len(lines), lines[len(lines)-1])
	}
	if other := combine(list[1:]); other.ID() == r.ID() {
		t.Error("two lists have one ID")
	}
}

func TestListHasRecoveredIfAllOfItsReportsHave(t *testing.T) {
	late := func(over bool) *Report {
		return &Report{Hook: OnLate, Job: "j", Alarm: &Alarm{Check: "lateAfter", Resolved: over}}
	}
	for _, over := range []bool{false, true} {
		list := combine([]*Report{late(true), late(over)})
		got, err := list.variables().text(new("{{ recovered|tojson }}"), "")
		require.NoError(t, err)
		assert.Equal(t, fmt.Sprint(over), got, "the variable recovered")
		assert.Contains(t, shellEnviron(nil, list), "YACRON2_RECOVERED="+flag(over), "environment of a shell reporter")
	}
}

func TestGroupsLoseNoMail(t *testing.T) {
	for name, c := range map[string]struct {
		set   func(h *Hooks, i int)
		mails int // for three reports
	}{
		"subjects differ":         {func(h *Hooks, i int) { h.Mail.Subject = new(fmt.Sprint(i)) }, 3},
		"windows differ":          {func(h *Hooks, i int) { h.Group += time.Duration(i) }, 3},
		"only the output is sent": {func(h *Hooks, _ int) { h.Mail.Body = new("{{ stdout or '' }}") }, 2},
		"nothing is sent":         {func(h *Hooks, _ int) { h.Mail.Body = new(" ") }, 0},
	} {
		s := &smtptest.Server{}
		port, b := s.Start(t), newFixture(t, Config{})
		for i := range 3 {
			hooks := &Hooks{Mail: mailTo(port), Group: time.Hour}
			c.set(hooks, i)
			b.Report(hooks, succeeded("j"))
		}
		if err := b.Stop(t.Context()); err != nil || len(s.Mails()) != c.mails {
			t.Errorf("%s: %d mails, %v", name, len(s.Mails()), err)
		}
	}
}
