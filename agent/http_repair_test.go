package agent

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

var newYear = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// awaitRepairable waits until a plan has the given number of entries, all of which are ready.
func (a *testAgent) awaitRepairable(entries int) (plan api.RepairPlan) {
	a.t.Helper()
	testutil.Await(a.t, "the failures are in the plan", func() bool {
		var err error
		plan, err = a.client.RepairPlan(a.t.Context(), api.RepairQuery{})
		require.NoError(a.t, err)
		ready := 0
		for _, w := range plan.Work {
			if w.State == api.RepairReady {
				ready++
			}
		}
		return ready == entries && len(plan.Work) == entries
	})
	return plan
}

// startNewYear starts the firing newYear of some jobs.
func (a *testAgent) startNewYear(jobs ...string) {
	a.t.Helper()
	for _, job := range jobs {
		resp, body := a.request("POST", "/jobs/"+job+"/firings/2026-01-01T00:00:00Z/start", http.Header{"Authorization": {"Bearer secret"}})
		require.Equal(a.t, 200, resp.StatusCode, "status of the start of %s, with the body %q", job, body)
	}
}

// repairs plans, repairs and dismisses failures.
func (x *contractRun) repairs() {
	t := x.t
	a := startAgent(t, `
jobs:
  - {name: fails, command: "false", schedule: "0 0 1 1 * 2026"}
  - {name: halted, command: "false", schedule: `+secondly+`, onlyIfLastSucceeded: true}
`, "")
	a.startNewYear("fails")
	const (
		repair    = "/jobs/fails/firings/2026-01-01T00:00:00Z/repair"
		dismiss   = "/jobs/fails/dismiss"
		dismissal = `{"first": "2026-01-01T00:00:00Z", "last": "2026-01-01T00:00:00Z", "up_to": "2026-01-02T00:00:00Z", "note": "obsolete"}`
	)
	ask := func(method, path, body string, status int, want string) {
		t.Helper()
		got := x.exchange(a.transport(), method, path, asJSON, body)
		assert.Equal(t, status, got.status, "status of %s %s", method, path)
		assert.Contains(t, got.body, want, "body of %s %s", method, path)
	}
	condition := "?if_unchanged=" + a.awaitRepairable(2).Work[0].Firings[0].Fingerprint

	ask("GET", "/repair?job=fails&from=2026-01-01&to=2026-01-01&lost=true&paused=true", "", 200, `"action":"run again"`)
	ask("GET", "/repair?from=2026-01-02&to=2026-01-03", "", 200, `"work":[]`)
	ask("GET", "/repair?to=2026-01-01", "", 400, "to needs from")
	ask("GET", "/repair?from=2026-01-02&to=2026-01-01", "", 400, "from must not be after to")
	ask("GET", "/repair?from=1969-01-01", "", 400, "1970 to 2200")
	ask("GET", "/repair?from=soon", "", 400, "from must be")
	ask("GET", "/repair?lost=maybe", "", 400, "lost must be true or false")
	ask("GET", "/repair?node=nowhere", "", 404, "nowhere")

	ask("POST", repair, "", 400, "if_unchanged must be the fingerprint")
	ask("POST", "/jobs/fails/firings/yesterday/repair"+condition, "", 400, "the firing must be a timestamp")
	ask("POST", repair+condition+"&with=halted", "", 400, "only jobs of the same chain")
	ask("POST", "/jobs/none/firings/2026-01-01T00:00:00Z/repair"+condition, "", 404, "Not Found")
	ask("POST", repair+condition+"&node=nowhere", "", 503, "nowhere is not reachable")
	ask("POST", repair+condition, "", 200, `"state":"started"`)
	testutil.Await(t, "the repair has ended", func() bool { return len(a.runs("fails")) == 2 })
	ask("POST", repair+condition, "", 409, `"code":"`+api.CodeChanged+`"`)

	for invalid, want := range map[string]string{
		"obsolete": "the body must be JSON",
		strings.Replace(dismissal, "obsolete", "", 1):                       "needs a note",
		strings.Replace(dismissal, "obsolete", `two\nlines`, 1):             "printable",
		strings.Replace(dismissal, "obsolete", strings.Repeat("x", 501), 1): "at most 500",
		strings.Replace(dismissal, "2026-01-01", "2026-01-02", 1):           "must be those of a dismissal",
		strings.Replace(dismissal, "2026-01-02", "2199-01-01", 1):           "in the future",
		`{"note": "obsolete"}`: "must be those of a dismissal",
	} {
		ask("POST", dismiss, invalid, 400, want)
	}
	ask("POST", "/jobs/none/dismiss", dismissal, 404, "Not Found")
	ask("POST", "/jobs/halted/dismiss", dismissal, 409, "onlyIfLastSucceeded")
	ask("POST", dismiss+"?node=nowhere", dismissal, 503, "nowhere is not reachable")
	ask("POST", dismiss, dismissal, 200, `"note":"obsolete"`)
	ask("GET", "/jobs/fails/firings", "", 200, `"remedy":{"action":"repair"`)
	ask("GET", "/jobs/fails/why", "", 200, `"dismissals":[{"job":"fails"`)
}

// As in limitedJobs, the names of the jobs that the token does not cover have the word "hidden" in them.
const partlyCoveredChains = `
jobs:
  - {name: hidden-job, schedule: "0 0 1 1 * 2026", command: "false"}
  - {name: mine-job, schedule: "0 0 1 1 * 2026", command: "false"}
  - {name: mine-first, schedule: "0 0 1 1 * 2026", command: "true"}
  - {name: hidden-step, after: [mine-first], command: "false"}
  - {name: hidden-first, schedule: "0 0 1 1 * 2026", command: "true"}
  - {name: mine-step, after: [hidden-first], command: "false"}
`

func TestLimitedTokenRepairsOnlyWholeChains(t *testing.T) {
	t.Parallel()
	a := startAgent(t, partlyCoveredChains, limitedTokens)
	ctx := t.Context()
	a.startNewYear("hidden-job", "mine-job", "mine-first", "hidden-first")
	whole := a.awaitRepairable(4)
	team, err := api.NewClient(api.ClientConfig{Address: "unix://" + a.socket, Token: "limited"})
	require.NoError(t, err)
	defer team.Close()

	for _, query := range []string{"", "from=2026-01-01", "job=hidden-*", "job=mine-step&lost=true"} {
		status, body := a.limitedRequest("GET", "/repair?"+query)
		assert.Equal(t, 200, status, "status for %q", query)
		assert.NotContains(t, body, "hidden", "plan for %q", query)
	}
	plan, err := team.RepairPlan(ctx, api.RepairQuery{Selection: api.Selection{Jobs: []string{"hidden-*"}}})
	require.NoError(t, err)
	assert.Empty(t, plan.Work, "a hidden name should not select its chain")
	plan, err = team.RepairPlan(ctx, api.RepairQuery{})
	require.NoError(t, err)
	states := make(map[string]string)
	for _, w := range plan.Work {
		states[w.Job] = w.State
	}
	require.Equal(t, map[string]string{"mine-first": api.RepairNeedsAccess, "mine-job": api.RepairReady, "mine-step": api.RepairNeedsAccess}, states)
	require.Len(t, plan.Dismissals, 1, "dismissals")

	dismissal := plan.Dismissals[0]
	dismissal.Note = "obsolete"
	for job, status := range map[string]int{"mine-first": 403, "mine-step": 403, "hidden-step": 404, "hidden-job": 404} {
		_, err := team.Repair(ctx, &api.RepairWork{Steps: []string{job}}, whole.Work[0].Firings[0])
		assert.Equal(t, status, api.StatusOf(err), "status of the repair of %s: %v", job, err)
		refused := dismissal
		refused.Job = job
		assert.Equal(t, status, api.StatusOf(team.Dismiss(ctx, refused)), "status of the dismissal of %s", job)
	}
	// The node that has checked the token may have an older chain.
	order := peer.RunRequest{Job: "mine-first", Only: "mine-*", Dismiss: &history.Dismissal{First: newYear, Last: newYear, UpTo: time.Now()}}
	assert.Equal(t, api.StartFailed, order.Execute(ctx, a.dispatcher).State, "state of a forwarded dismissal")
	a.awaitRepairable(4)

	own := &plan.Work[1]
	start, err := team.Repair(ctx, own, own.Firings[0])
	require.NoError(t, err)
	assert.Equal(t, api.StartStarted, start.State, "state of the repair of %s", own.Job)
	assert.NoError(t, team.Dismiss(ctx, dismissal), "dismissing the failure of %s", dismissal.Job)
}

// orders exchanges the requests about orders.
func (x *contractRun) orders() {
	a := startAgent(x.t, `jobs: [{name: j, command: "true", schedule: "0 0 1 1 * 2026"}]`, "")
	ask := func(method, path, body string, status int, want string) {
		x.t.Helper()
		got := x.exchange(a.transport(), method, path, asJSON, body)
		assert.Equal(x.t, status, got.status, "status of %s %s with %s", method, path, body)
		assert.Contains(x.t, got.body, want, "body of %s %s", method, path)
	}
	const order = `{"id": "one", "kind": "backfill", "work": [{"job": "j", "firings": [{"firing": "2026-01-01T00:00:00Z"}]}]}`
	for edit, want := range map[[2]string]string{
		{"backfill", "rerun"}:                    "kind must be",
		{`"one"`, `"o n e"`}:                     "letters, digits and hyphens",
		{"00:00Z", "00:00.5Z"}:                   "needs firings",
		{`"kind"`, `"lost": true, "kind"`}:       "only a repair has lost",
		{`"job"`, `"steps": ["j"], "job"`}:       "only a repair has steps",
		{`"kind"`, `"dismissals": [{}], "kind"`}: "needs a note",
	} {
		ask("POST", "/orders", strings.Replace(order, edit[0], edit[1], 1), 400, want)
	}
	ask("POST", "/orders", `{"kind": "repair", "work": []}`, 400, "from 1 to 100,000 firings")
	ask("POST", "/orders", strings.Replace(order, `"j"`, `"none"`, 1), 409, "no job 'none'")
	ask("POST", "/orders", order, 200, `"total":1`)
	ask("POST", "/orders", order, 409, "an order with this ID exists")
	testutil.Await(x.t, "the order has ended", func() bool {
		return strings.Contains(x.exchange(a.transport(), "GET", "/orders/one?wait_ms=1000", asJSON, "").body, `"result":"succeeded"`)
	})
	ask("GET", "/orders?scope=cluster&job=j", "", 200, `"state":"finished"`)
	ask("GET", "/orders?job=other", "", 200, `"orders":[]`)
	ask("GET", "/orders?scope=world", "", 400, "scope must be")
	for method, action := range map[string]string{"GET": "", "POST": "/stop"} {
		ask(method, "/orders/one"+action+"?after=1", "", 200, `"next":1`)
		ask(method, "/orders/one"+action+"?after=-1", "", 400, "must be numbers")
		ask(method, "/orders/two"+action, "", 404, "no order 'two'")
		ask(method, "/orders/one"+action+"?node=nowhere", "", 503, "nowhere")
	}
}
