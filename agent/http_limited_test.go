package agent

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Everything about the jobs of others has the word "hidden" in it.
const limitedJobs = `
jobs:
  - {name: hidden-job, labels: {team: other}, command: "echo hidden output >&2; exit 1", schedule: "@daily"}
  - {name: mine-job, labels: {team: mine}, command: "echo my output >&2", schedule: "@daily"}
  - {name: mine-first, command: "true", schedule: "@yearly"}
  - {name: hidden-step, command: "true", after: [mine-first]}
  - {name: hidden-never, command: "true", schedule: "0 0 30 2 *"}
dags:
  - {name: hidden-dag, schedule: "@yearly", tasks: [{id: gate, type: approval}]}
  - {name: etl, schedule: "@yearly", tasks: [{id: load, command: "true"}]}
`

const limitedTokens = `  tokens:
    - {name: all, scope: operate, value: secret}
    - {name: team, scope: operate, value: limited, jobs: [mine-*, etl.*]}
`

// limitedRequest returns the status and body of a request with the limited token; of a stream, its beginning.
func (a *testAgent) limitedRequest(method, path string, content ...string) (int, string) {
	a.t.Helper()
	ctx, cancel := context.WithCancel(a.t.Context())
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, "http://agent"+path, strings.NewReader(strings.Join(content, "")))
	if err != nil {
		a.t.Fatal(err)
	}
	req.Header = http.Header{"Authorization": {"Bearer limited"}, "Accept": {"application/json"}}
	resp, err := a.transport().RoundTrip(req)
	if err != nil {
		a.t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.Header.Get("Content-Type") == "text/event-stream" {
		defer time.AfterFunc(300*time.Millisecond, cancel).Stop() // TestLimitedTokenEvents does not depend on this
	}
	body, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(body)
}

// The test walks the API's description, which has every route. None may show or change another job.
func TestLimitedTokenOnEveryRoute(t *testing.T) {
	t.Parallel()
	a := startAgent(t, limitedJobs, limitedTokens)
	ctx := t.Context()
	hidden, err := a.client.StartRun(ctx, "hidden-job")
	if err == nil {
		err = a.client.Start(ctx, "mine-job")
	}
	if err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "both have run", func() bool {
		return len(a.history.Runs("hidden-job")) == 1 && len(a.history.Runs("mine-job")) == 1
	})
	resp, body := a.request("POST", "/pause?match=hidden-*", http.Header{"Authorization": {"Bearer secret"}})
	require.Equal(t, 200, resp.StatusCode, "status of the pause, with the body %q", body)
	for _, pattern := range []string{"hidden-*", "*"} {
		_, err := a.client.Silence(ctx, api.SilenceRequest{Match: pattern, Note: "hidden-job is known to fail"})
		testutil.Must(t, err)
		_, err = a.client.PlanPeriod(ctx, api.PlannedPeriod{
			Kind: api.PlannedPause, Match: pattern, From: api.At(nextWeek), Until: api.At(nextWeek.Add(time.Hour)), Note: "hidden-job is moving",
		})
		testutil.Must(t, err)
	}
	a.write("broken.yaml", "jobs: [{name: hidden-broken}]")
	reload, err := a.client.Reload(ctx)
	require.NoError(t, err)
	require.Equal(t, api.ConfigFailed, reload.State, "state with a broken file")

	queries := map[string]string{
		"/output": "text=output", "/schedule/next": "schedule=@daily", "/events": "last=100", "/pause": "match=*", "/resume": "match=hidden-*",
	}
	backfill := func(job string) string {
		return `{"kind": "backfill", "again": true, "work": [{"job": "` + job + `", "firings": [{"firing": "2026-01-01T00:00:00Z"}]}]}`
	}
	bodies := map[string]string{"POST /orders": backfill("hidden-job")}
	_, err = a.client.CreateOrder(ctx, api.OrderRequest{ // The routes below get the ID of this order.
		ID: hidden.RunID, Kind: api.OrderBackfill, Work: []api.OrderWork{{Job: "hidden-never", Firings: []api.OrderFiring{{Firing: api.At(time.Unix(60, 0))}}}},
	})
	require.NoError(t, err)
	status, text := a.limitedRequest("POST", "/orders", backfill("mine-first"))
	assert.Equal(t, 403, status, "status of an order for a part of a chain, with the body %q", text)
	for _, op := range description(t).Operations() {
		for _, name := range []string{"hidden-job", "hidden-dag", "hidden-step", "mine-job", "mine-first"} {
			own, named := strings.HasPrefix(name, "mine"), strings.Contains(op.Path, "{name}")
			if op.Public() || op.Path == "/openapi.yaml" || own && op.Method != "GET" || !named && name != "hidden-job" {
				continue
			}
			path := strings.NewReplacer("{name}", name, "tasks/{id}", "tasks/gate", "{id}", hidden.RunID,
				"{at}", "2026-01-01T00:00:00Z", "{key}", "2026-01-01T00:00:00Z").Replace(op.Path) + "?" + queries[op.Path]
			if strings.Contains(op.Path, "{id}") {
				path += "&node=node-a"
			}
			status, body := a.limitedRequest(op.Method, path, bodies[op.Method+" "+op.Path])
			if strings.Contains(body, "hidden") {
				t.Errorf("%s %s shows another job: %s", op.Method, path, body)
			}
			needsAccess := named || op.Method != "GET"
			if needsAccess && !own {
				assert.Contains(t, []int{403, 404}, status, "status of %s %s, with the body %q", op.Method, path, body)
			}
		}
	}

	for _, c := range []struct {
		method, path string
		status       int
		has          string
	}{
		{"GET", "/jobs", 200, "mine-job"},
		{"GET", "/jobs?scope=cluster", 200, "etl.load"},
		{"GET", "/job-groups", 200, "etl.load"},
		{"GET", "/status", 200, "mine-job"},
		{"GET", "/silences", 200, `"match":"*"`},
		{"GET", "/planned", 200, `"match":"*"`},
		{"GET", "/calendar.ics", 200, "mine-job"},
		{"GET", "/output?text=output", 200, "my output"},
		{"GET", "/config/status", 200, api.ConfigFailed},
		{"GET", "/cluster", 200, "enabled"},
		{"GET", "/jobs/mine-first/chain", 200, "mine-first"},
		{"GET", "/jobs/etl/chain", 200, "etl.load"},
		{"GET", "/jobs/-/runs?name=hidden-job", 404, ""},
		{"GET", "/token", 200, `"limited":true,"jobs":["mine-`},
		{"POST", "/reload", 403, "limited to some jobs"},
		{"GET", "/metrics", 403, "limited to some jobs"},
		{"POST", "/jobs/mine-job/start", 200, "started"},
		{"POST", "/dags/etl/trigger", 200, "started"},
		{"POST", "/jobs/mine-first/chain/start", 403, "all jobs of the chain"},
		{"POST", "/jobs/mine-first/firings/2026-01-01T00:00:00Z/start", 403, "all jobs of the chain"},
		{"POST", "/pause?match=mine-j*", 200, "mine-j*"},
		{"GET", "/pause/progress?match=mine-j*", 200, "idle"},
		{"GET", "/pause/progress?match=*", 409, "no such pause"},
		{"GET", "/pause/progress?name=hidden-job", 409, "no such pause"},
		{"POST", "/resume?match=mine-j*", 200, ""},
		{"POST", "/pause?match=mi*", 403, "limited to some jobs"},
		{"POST", "/pause?label=team=mine", 403, "labels need a pattern"},
		{"POST", "/resume?match=*&label=team=mine", 403, "labels need a pattern"},
		{"POST", "/pause?match=mine-*&label=team=mine", 200, `"labels":{"team":"mine"}`},
		{"POST", "/resume?match=mine-*&label=team=mine", 200, ""},
		{"POST", "/pause?match=mine-*&label=team=other", 404, "no job has the label"},
		{"GET", "/jobs?label=team=mine", 200, "mine-job"},
	} {
		status, body := a.limitedRequest(c.method, c.path)
		assert.Equal(t, c.status, status, "status of %s %s, with the body %q", c.method, c.path, body)
		assert.Contains(t, body, c.has, "body of %s %s", c.method, c.path)
	}
	jobs, err := a.client.Jobs(ctx)
	require.NoError(t, err)
	require.Len(t, jobs, 8, "jobs that the unlimited token sees")
	assert.NotNil(t, jobs[0].Paused, "%s should still be paused", jobs[0].Name)
	assert.Len(t, jobs[0].History, 1, "runs of %s", jobs[0].Name)
}

func TestLimitedTokenGetsNoValuesOfReports(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `
defaults: {onFailure: {report: {shell: {command: notify --key hidden}}}}
jobs: [{name: mine-job, command: echo mine, schedule: manual}]
`, limitedTokens)
	const path = "/jobs/mine-job/definition"
	_, body := a.limitedRequest("GET", path)
	hasKeys := strings.Contains(body, "echo mine") && strings.Contains(body, "onFailure.report.shell.command")
	if !hasKeys || strings.Contains(body, "hidden") {
		t.Errorf("the limited token gets %s", body)
	}
	if _, body := a.request("GET", path, http.Header{"Authorization": {"Bearer secret"}}); !strings.Contains(body, "hidden") {
		t.Errorf("the token for all jobs gets %s", body)
	}
}

// Events and the fleet come from other nodes too.
func TestLimitedTokenEvents(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, limitedJobs, "")
	awaitLeader(t, agents)
	ctx, here, there := t.Context(), agents[0], agents[1]
	here.write("web.yaml", "web:\n  listen: [unix://"+here.socket+"]\n"+limitedTokens)
	if err := here.Reload(ctx); err != nil {
		t.Fatal(err)
	}
	resp, body := here.request("POST", "/pause?match=hidden-*", http.Header{"Authorization": {"Bearer secret"}})
	require.Equal(t, 200, resp.StatusCode, "status of the pause, with the body %q", body)
	for _, job := range []string{"hidden-job", "mine-job"} {
		if err := there.client.Start(ctx, job); err != nil {
			t.Fatal(err)
		}
		testutil.Await(t, "the record arrives", func() bool { return len(here.history.ClusterRuns(job, 1)) == 1 })
	}
	team, err := api.NewClient(api.ClientConfig{Address: "unix://" + here.socket, Token: "limited"})
	if err != nil {
		t.Fatal(err)
	}
	defer team.Close()
	seen := errors.New("seen")
	err = team.AllNodes().Events(ctx, api.EventFilter{Last: 4096}, func(e api.Event) error {
		switch {
		case e.Pause != nil, e.Job != "" && e.Job != "mine-job":
			t.Errorf("an event of another job: %+v", e)
		case e.Kind == api.EventRunFinished:
			return seen
		}
		return nil
	})
	assert.ErrorIs(t, err, seen, "the stream should report the run of the token's own job")
	there.write("more.yaml", `jobs: [{name: hidden-new, command: "true", schedule: "@daily"}, {name: mine-new, command: "true", schedule: "@daily"}]`)
	for _, path := range []string{"/fleet", "/cluster/differences"} {
		testutil.Await(t, path+" has the new job", func() bool {
			_, body := here.limitedRequest("GET", path)
			if strings.Contains(body, "hidden") {
				t.Fatalf("%s shows another job: %s", path, body)
			}
			return strings.Contains(body, "mine-new")
		})
	}
}

// The node that has checked the token may have an older chain.
func TestOrderOfALimitedTokenStartsNoOtherStep(t *testing.T) {
	t.Parallel()
	a := startAgent(t, limitedJobs, "")
	for only, want := range map[peer.JobPatterns]string{"mine-*": api.StartFailed, "mine-*\nhidden-step": api.StartStarted} {
		order := peer.RunRequest{Job: "mine-first", Firing: time.Now().Truncate(time.Second), NewRound: true, Only: only}
		got := order.Execute(t.Context(), a.dispatcher)
		assert.Equal(t, want, got.State, "state of a start that is limited to %q: %+v", only, got)
	}
}
