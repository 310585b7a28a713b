package report

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/smtptest"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

const testLink = "https://cron.example/#job/j/run/1"

// The link arrives whole and within the limits of each receiver, however long the output is.
func TestEveryReceiverGetsTheLink(t *testing.T) {
	hooks, sinks := allServices(t)
	sinks["webhook"], sinks["sentry"] = webhooktest.New(t, nil), webhooktest.New(t, nil)
	check, pings := newCheck(t)
	sinks["healthchecks"], hooks.Healthchecks = check, pings.Healthchecks
	hooks.Webhook, hooks.Sentry = hookTo(sinks["webhook"].URL), &Sentry{DSN: dsn(sinks["sentry"].URL), MaxStringLength: 100}
	b := newFixture(t, Config{})
	for i, size := range []int{0, 100_000} {
		r := failed("j")
		r.URL, r.Stdout.Text = testLink, strings.Repeat("x", size)
		b.send(hooks, r)
		b.wantNoFailure(t)
		for name, s := range sinks {
			if body := s.Requests()[i].Body; !strings.Contains(body, testLink) {
				t.Errorf("%s got no link with %d bytes of output: %.300s", name, size, body)
			}
		}
	}
}

func TestLinkInMail(t *testing.T) {
	s := &smtptest.Server{}
	port := s.Start(t)
	b := newFixture(t, Config{})
	r := failed("j")
	r.URL = testLink
	for i, c := range []struct {
		html bool
		body *string
		end  string
	}{
		{false, nil, "\n\n" + testLink},
		{true, nil, `<a href="` + testLink + `">Open in the dashboard</a></p>`},
		{false, new("see {{ url }}."), "see " + testLink + "."},
	} {
		m := mailTo(port)
		m.HTML, m.Body = c.html, c.body
		b.send(&Hooks{Mail: m}, r)
		if _, _, body := readMail(t, s.Mails()[i].Data); !strings.HasSuffix(strings.TrimSpace(body), c.end) {
			t.Errorf("%q does not end with %q", body, c.end)
		}
	}
}

func TestGroupLinksToEachRun(t *testing.T) {
	a, b := failed("a"), failed("b")
	a.URL, b.URL = testLink, testLink+"2"
	if got := combine([]*Report{a, b}).FailReason; !strings.Contains(got, " "+a.URL+"\n") || !strings.HasSuffix(got, " "+b.URL) {
		t.Errorf("the list is %q", got)
	}
}
