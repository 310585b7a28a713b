package report

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

func problemOf(job string, over bool) *Report {
	return &Report{
		Hook: OnProblem, Job: job, Node: "a", RanOn: "web1", Success: over, FailReason: "exited with code 3",
		Stderr:  Output{Captured: true, Text: "disk full\n{{ node }}"},
		Alarm:   &Alarm{Check: "failing\t" + job, Problem: "1", Resolved: over},
		Problem: &Problem{Title: "Job " + job + " failed on web1", Kind: "failing", Jobs: []string{"load"}, Repair: "yacron2 run " + job, Tracker: new(tracker)},
	}
}

func TestTextOfAProblem(t *testing.T) {
	subject, body, err := problemOf("x", false).variables().message(nil, nil)
	want := "Cause: exited with code 3\nJobs affected: load\n| disk full\n| {{ node }}\nyacron2 run x\nReported by node a.\n"
	require.NoError(t, err)
	assert.Equal(t, "Job x failed on web1", subject, "subject")
	assert.Equal(t, want, body, "body")
}

func TestProblemsAreOneListExceptForPagerDuty(t *testing.T) {
	chat, pager := webhooktest.New(t, nil), webhooktest.New(t, nil)
	done := 0
	var reports []*Report
	receipt := NewReceipt(func() { done++ })
	for i := range maxDetailed + 2 {
		reports = append(reports, problemOf(fmt.Sprint("job-", i), false))
		reports[i].Receipt = receipt
	}
	b := newFixture(t, Config{})
	b.ReportProblems(&Hooks{Webhook: hookTo(chat.URL), PagerDuty: &PagerDuty{IntegrationKey: Secret{Value: "key"}, URL: pager.URL}}, reports)
	receipt.Release()
	b.queues.wait()
	require.Len(t, chat.Requests(), 1, "chat messages")
	require.Len(t, pager.Requests(), len(reports), "PagerDuty events")
	require.Equal(t, 1, done, "completed receipts")
	for i, one := range reports {
		if list := chat.Requests()[0].Body; !strings.Contains(list, "7 problems") || !strings.Contains(list, one.Problem.Title) {
			t.Errorf("the list lacks its title or %s: %s", one.Job, list)
		}
		if event := pager.Requests()[i].Body; !strings.Contains(event, `"yacron2 problem failing `+one.Job+`"`) {
			t.Errorf("event %s", event)
		}
	}
}

func TestProblemsOutlastAnOutageOfTheirReceiver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got []string
		back := time.Now().Add(20 * time.Minute)
		b := newPipedFixture(t, func(body string) string {
			if time.Now().Before(back) {
				return "503 Service Unavailable"
			}
			got = append(got, body)
			return "200 OK"
		})
		hooks := &Hooks{Webhook: hookTo("http://127.0.0.1")}
		hooks.Webhook.Body = new("{% for p in problems %}{{ p.job }}@{{ p.node }}{{ p.jobs|tojson }} {% endfor %}{{ recovered }}")
		b.ReportProblems(hooks, []*Report{problemOf("x", false), problemOf("y", false)})
		b.ReportProblems(hooks, []*Report{problemOf("x", true)})
		<-time.After(time.Minute)
		if len(b.Undelivered()) != 1 {
			t.Errorf("undelivered during the outage: %v", b.Undelivered())
		}
		b.queues.wait()
		want := []string{`x@web1["load"] y@web1["load"] False`, `x@web1["load"] True`}
		if !slices.Equal(got, want) || len(b.Undelivered()) > 0 {
			t.Errorf("got %q, undelivered %v", got, b.Undelivered())
		}
	})
}

// sentTo returns what each HTTP receiver gets for some problems.
func sentTo(t *testing.T, reports ...*Report) map[string]string {
	got := make(map[string]string)
	url := Secret{Value: "http://key@127.0.0.1/1"}
	for kind, hooks := range map[string]*Hooks{
		"slack": {Slack: &Chat{url}}, "teams": {Teams: &Chat{url}}, "discord": {Discord: &Chat{url}}, "ntfy": {Ntfy: &Ntfy{URL: url}},
		"webhook": {Webhook: hookTo(url.Value)}, "sentry": {Sentry: &Sentry{DSN: url, Level: "error"}},
		"sentry with a level": {Sentry: &Sentry{DSN: url, Level: "error", OwnLevel: true}},
		"pagerduty":           {PagerDuty: &PagerDuty{IntegrationKey: url, URL: url.Value}},
	} {
		if len(reports) > 1 && hooks.deliveries("")[0].group == "" {
			continue
		}
		b := newPipedFixture(t, func(body string) string {
			got[kind] = body
			return "200 OK"
		})
		b.ReportProblems(hooks, reports)
		b.queues.wait()
	}
	return got
}

func TestListsNameEveryJobThatFitsAndEveryHost(t *testing.T) {
	limits := map[string]int{"slack": maxSlackText + 800, "discord": maxDiscord + 200, "ntfy": maxNtfy + 400, "teams": maxChatMessage, "webhook": maxChatMessage}
	for _, count := range []int{5, 60, 1000} {
		var reports []*Report
		for i := range count {
			one := problemOf(fmt.Sprintf("export-%03d-nightly", i), false)
			one.Stderr.Text = strings.Repeat("a line of a traceback\n", 20)
			reports = append(reports, one)
		}
		last := reports[count-1]
		last.RanOn = "db1"
		for kind, body := range sentTo(t, reports...) {
			namesAll := !slices.ContainsFunc(reports, func(one *Report) bool { return !strings.Contains(body, one.Job) })
			countsRest := count == 1000 && strings.Contains(body, "more: run yacron2 status")
			list := fmt.Sprintf("list of %d problems for %s", count, kind)
			assert.LessOrEqual(t, len(body), limits[kind], "size of the %s", list)
			assert.True(t, namesAll || countsRest, "the %s should name every job or count the rest: %s", list, body)
			assert.Contains(t, body, "On db1: "+last.Job, list)
			assert.NotContains(t, body, "Node: ", list)
		}
	}
}

func TestReceiversShowTheHostWithTheProblem(t *testing.T) {
	open, over := sentTo(t, problemOf("{{ x", false)), sentTo(t, problemOf("{{ x", true))
	for _, c := range []struct{ body, want string }{
		{open["slack"], `"Node: web1"`},
		{open["teams"], `"Node: web1"`},
		{open["pagerduty"], `"source":"web1"`},
		{open["sentry"], `"server_name":"web1"`},
		{open["sentry"], `"fingerprint":["yacron2","problem failing {{ x"],"level":"error"`},
		{over["sentry"], `"fingerprint":["yacron2","problem failing {{ x","recovered"],"level":"info"`},
		{over["sentry with a level"], `"level":"error"`},
	} {
		if !strings.Contains(c.body, c.want) {
			t.Errorf("%s is missing in %s", c.want, c.body)
		}
	}
}

func TestLabelsOfAProblem(t *testing.T) {
	r := problemOf("x", false)
	r.Labels = map[string]string{"team": "{{ node }}", "site": "a"}
	subject, body, err := r.variables().message(new("{{ labels.site }} {{ problems[0].labels.team }}"), nil)
	require.NoError(t, err)
	assert.Equal(t, "a {{ node }}", subject, "subject")
	assert.Contains(t, body, "\nLabels: site=a, team={{ node }}\n", "body")
}
