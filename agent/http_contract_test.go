package agent

import (
	"bytes"
	"context"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/openapi"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// contractRun exchanges requests with agents, holds the answers to the description, and
// remembers which of its answers came up.
type contractRun struct {
	t    *testing.T
	c    *openapi.Description
	seen map[string]bool // operation and status
}

// answer is one answer, read whole.
type answer struct {
	status int
	header http.Header
	body   string
}

// exchange sends a request; the body of a stream is read up to its first event.
func (x *contractRun) exchange(transport *http.Transport, method, path string, header http.Header, content string) answer {
	x.t.Helper()
	ctx, cancel := context.WithTimeout(x.t.Context(), 30*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, "http://agent"+path, strings.NewReader(content))
	if err != nil {
		x.t.Fatal(err)
	}
	maps.Copy(req.Header, header)
	resp, err := transport.RoundTrip(req)
	require.NoError(x.t, err, "sending %s %s", method, path)
	defer func() { _ = resp.Body.Close() }()
	var body bytes.Buffer
	if resp.StatusCode != http.StatusOK || !strings.HasPrefix(resp.Header.Get("Content-Type"), "text/event-stream") || strings.Contains(path, "follow=false") {
		_, err := body.ReadFrom(resp.Body)
		require.NoError(x.t, err, "reading the response to %s %s", method, path)
	}
	escaped := req.URL.EscapedPath()
	err = x.c.Check(method, escaped, resp.StatusCode, resp.Header, body.Bytes())
	if method != http.MethodHead {
		assert.NoError(x.t, err, "the response to %s %s should match openapi.yaml", method, path)
	}
	if op := x.c.Find(method, escaped); op != nil {
		x.seen[op.String()+" "+strconv.Itoa(resp.StatusCode)] = true
	}
	return answer{resp.StatusCode, resp.Header, body.String()}
}

const contractJobs = `
jobs:
  - name: "a/b ü"
    command: echo one
    schedule: "@yearly"
    captureStdout: true
  - name: off
    command: "true"
    schedule: "@daily"
    enabled: false
  - name: long
    command: exec sleep 600
    schedule: "@yearly"
  - name: boot
    command: "false"
    schedule: "@reboot"
    onFailure: {retry: {maximumRetries: 1, initialDelay: 300}}
  - name: last
    command: "true"
    after: ["a/b ü"]
  - name: ask
    approval: true
    after: ["a/b ü"]
  - name: many
    command: "true"
    schedule: "@yearly"
    parameters: [{name: A, values: [b]}]
  - name: more
    command: "true"
    after: [many]
dags: [{name: etl, schedule: "@yearly", tasks: [{id: gate, type: approval}]}]
`

// mediaJSON is the content type of answers in JSON.
const mediaJSON = "application/json; charset=utf-8"

var asJSON = http.Header{"Accept": {"application/json"}}

// proxied keeps the account of the test from counting on the socket. It would have the scope admin.
var proxied = http.Header{"X-Forwarded-For": {"192.0.2.1"}}

// TestContract asks every route for every answer that is described.
func TestContract(t *testing.T) {
	t.Parallel()
	x := &contractRun{t: t, c: description(t), seen: map[string]bool{}}
	x.answers()
	x.withRecords()
	x.repairs()
	x.orders()
	x.withTokens()
	x.byAnotherName()
	x.withoutRoom()
	x.withTooManyPauses()
	x.whileStopping()
	x.drains()
	x.members()
	x.applies()
	for _, op := range x.c.Operations() {
		for _, status := range op.Statuses() {
			if !x.seen[op.String()+" "+status] {
				t.Errorf("%s never answers %s", op, status)
			}
		}
	}
}

// answers are those of an agent that works.
func (x *contractRun) answers() {
	t := x.t
	a := startAgent(t, contractJobs, "  headers: {X-Extra: yes}\n")
	transport := a.transport()
	testutil.Await(t, "the @reboot job ran", func() bool {
		runs, err := a.client.Runs(t.Context(), "boot")
		return err == nil && runs.Stats.Total == 1
	})
	a.history.Replica.Merge(history.Batch{ReplicaID: "there", Node: "node-b", Upto: 4, Entries: []history.Entry{
		{Number: 1, Run: &history.Run{ID: "failed", Job: "off", Node: "node-b", Trigger: "manual", Attempt: 1, Outcome: history.Failure, FinishedAt: time.Now().Add(-time.Minute)}, Output: []history.Line{{Stream: "stderr", Text: "no"}}},
		{Number: 2, Run: &history.Run{ID: "fine", Job: "off", Node: "node-b", Trigger: "manual", Attempt: 1, Outcome: history.Success, StartedAt: time.Now(), FinishedAt: time.Now()}},
		{Number: 3, Run: &history.Run{ID: "silent", Job: "boot", Node: "node-b", Trigger: "manual", Attempt: 1, Outcome: history.Failure, FinishedAt: time.Now()}},
		{Number: 4, Run: &history.Run{ID: "going", Job: "long", Node: "node-b", Trigger: "manual", Attempt: 1, StartedAt: time.Now()}},
	}})
	const slash = "/jobs/a%2Fb%20%C3%BC"
	const away = "the output is on node node-b, which is not reachable"
	notFound := "404: Not Found"
	for _, step := range []struct {
		method, path string
		header       http.Header
		content      string
		status       int
		media        string
		body         string // begins with
	}{
		{"GET", "/version", nil, "", 200, "text/plain; charset=utf-8", ""},
		{"GET", "/token", nil, "", 200, mediaJSON, `{"scope":"operate"}`},
		{"GET", "/health", nil, "", 200, "text/plain; charset=utf-8", "ok"},
		{"GET", "/ready", asJSON, "", 200, mediaJSON, `{"ok":true}`},
		{"GET", "/ready?store=true", asJSON, "", 200, mediaJSON, `{"ok":true}`},
		{"GET", "/ready?store=maybe", nil, "", 400, "text/plain; charset=utf-8", ""},
		{"GET", "/job-set-id", nil, "", 200, "text/plain; charset=utf-8", "v1:"},
		{"GET", "/job-set-id", asJSON, "", 200, mediaJSON, `{"job_set_id":"v1:`},
		{"GET", "/job-set-id", http.Header{"Accept": {"text/html, application/json;q=0.1"}}, "", 200, mediaJSON, `{`},
		{"GET", "/job-set-id", http.Header{"Accept": {"application/*, */*"}}, "", 200, "text/plain; charset=utf-8", "v1:"},
		{"GET", "/status", nil, "", 200, "text/plain; charset=utf-8", "a/b ü: scheduled (in "},
		{"GET", "/status", asJSON, "", 200, mediaJSON, `[{"job":"a/b \u00fc","status":"scheduled","scheduled_in":`},
		{"GET", "/jobs", nil, "", 200, mediaJSON, `[{"name":"a/b \u00fc","enabled":true,`},
		{"GET", slash, nil, "", 200, mediaJSON, `{"name":"a/b \u00fc",`},
		{"GET", "/jobs/%61%2Fb%20%c3%bc?x=y", nil, "", 200, mediaJSON, `{"name":"a/b \u00fc",`},
		{"GET", "/jobs/a/b%20%C3%BC", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", "/jobs/none", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", "/jobs/none", asJSON, "", 404, mediaJSON, `{"error":"Not Found"}`},
		{"GET", slash + "/next", nil, "", 200, mediaJSON, `{"name":"a/b \u00fc","enabled":true,"schedule":"@yearly","timezone":"UTC","firings":[{"at":"`},
		{"GET", slash + "/next?n=0", asJSON, "", 400, mediaJSON, `{"error":"n must be`},
		{"GET", "/jobs/none/next", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", slash + "/definition", nil, "", 200, mediaJSON, `{"name":"a/b \u00fc","file":"`},
		{"GET", slash + "/file?path=none", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", "/jobs/none/definition", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", "/schedule/next?schedule=@daily&timezone=Europe/Berlin&n=2", nil, "", 200, mediaJSON, `{"schedule":"@daily","canonical":"0 0 0 * * * *","timezone":"Europe/Berlin","firings":[{"at":"`},
		{"GET", "/schedule/next?schedule=@reboot", nil, "", 200, mediaJSON, `{"schedule":"@reboot","canonical":"@reboot","timezone":"UTC","firings":[],"warnings":[],"jobs":["boot"],"jobs_total":1}`},
		{"GET", "/schedule/next?schedule=61+*+*+*+*", nil, "", 400, "text/plain; charset=utf-8", `the schedule "61 * * * *" cannot be read: minute "61": `},
		{"GET", "/schedule/next?minute=61", asJSON, "", 400, mediaJSON, `{"error":"the schedule \"61 * * * *\" cannot be read: minute \"61\": `},
		{"GET", "/schedule/next?schedule=@daily&n=0", asJSON, "", 400, mediaJSON, `{"error":"n must be`},
		{"GET", "/schedule/next?schedule=%zz", nil, "", 400, "text/plain; charset=utf-8", "invalid query encoding"},
		{"GET", "/output?text=nowhere", nil, "", 200, mediaJSON, `[]`},
		{"GET", "/output?text=nowhere&coverage=true", nil, "", 200, mediaJSON, `{"found":[]`},
		{"GET", "/output?lines=5&grep=nowhere", nil, "", 200, mediaJSON, `{"found":[]`},
		{"GET", "/output?text=no", nil, "", 400, "text/plain; charset=utf-8", "text must have 3 to 200 characters"},
		{"GET", "/calendar.ics", nil, "", 200, "text/calendar; charset=utf-8", "BEGIN:VCALENDAR\r\nVERSION:2.0\r\n"},
		{"GET", "/calendar.ics?days=31&match=*", asJSON, "", 200, mediaJSON, `{"from":"`},
		{"GET", "/problems?kind=trouble", nil, "", 200, mediaJSON, `[]`},
		{"GET", "/job-groups", nil, "", 200, mediaJSON, `{"jobs":[{`},
		{"GET", "/overview", nil, "", 200, mediaJSON, `{"jobs":`},
		{"GET", "/removed-runs", nil, "", 200, mediaJSON, `[]`},
		{"GET", "/problems?kind=other", asJSON, "", 400, mediaJSON, `{`},
		{"GET", "/node", nil, "", 200, mediaJSON, `{"name":"node-a","no_alerts":"set onProblem, or install sendmail"}`},
		{"GET", "/actions", nil, "", 200, mediaJSON, `{"actions":[`},
		{"GET", "/actions?cursor=x", nil, "", 400, "text/plain; charset=utf-8", "cursor must be"},
		{"GET", "/audit?from=2h", nil, "", 200, mediaJSON, `{"node":"node-a"`},
		{"GET", "/audit?from=2099-01-01", nil, "", 400, "text/plain; charset=utf-8", "from must not be in the future"},
		{"GET", "/calendar.ics?days=32", nil, "", 400, "text/plain; charset=utf-8", "days must be a number from 1 to 31"},
		{"GET", "/calendar.ics?from=2030-01-01T00:00:00Z&to=2030-01-02T00:00:00Z", asJSON, "", 200, mediaJSON, `{"from":"2030-01-01T00:00:00`},
		{"GET", "/calendar.ics?from=2030-01-01T00:00:00Z&to=2030-02-02T00:00:00Z", nil, "", 400, "text/plain; charset=utf-8", "to must be at most 31 days after from"},
		{"GET", "/calendar.ics?match=", nil, "", 400, "text/plain; charset=utf-8", "match must be a job name pattern"},
		{"GET", slash + "/runs", nil, "", 200, mediaJSON, `{"name":"a/b \u00fc","runs":[],"stats":{"total":0,"success":0,"failure":0,"cancelled":0,"success_rate":null,`},
		{"GET", "/jobs/boot/runs", nil, "", 200, mediaJSON, `{"name":"boot","runs":[{"outcome":"failure","exit_code":1,`},
		{"GET", "/jobs/none/runs", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", "/jobs?scope=cluster", nil, "", 200, mediaJSON, `[{"name":"a/b \u00fc","enabled":true,`},
		{"GET", "/jobs?scope=all", nil, "", 400, "text/plain; charset=utf-8", "scope must be cluster, not 'all'"},
		{"GET", "/jobs/off?scope=cluster", nil, "", 200, mediaJSON, `{"name":"off",`},
		{"GET", "/jobs/off?scope=all", asJSON, "", 400, mediaJSON, `{"error":"scope must be cluster`},
		{"GET", "/jobs/off/runs", nil, "", 200, mediaJSON, `{"name":"off","runs":[],`},
		{"GET", "/jobs/off/runs?scope=cluster", nil, "", 200, mediaJSON, `{"name":"off","runs":[{"outcome":"failure",`},
		{"GET", "/jobs/off/runs?scope=all", nil, "", 400, "text/plain; charset=utf-8", "scope must be cluster"},
		{"GET", "/jobs/nobody/runs?scope=all", nil, "", 404, "text/plain; charset=utf-8", "404: Not Found"},
		{"GET", "/jobs/off/why?scope=all", nil, "", 400, "text/plain; charset=utf-8", "scope must be cluster"},
		{"GET", "/jobs/off/runs/failed/output", nil, "", 200, "text/plain; charset=utf-8", "no\n"},
		{"GET", "/jobs/off/runs/failed/output", asJSON, "", 200, mediaJSON, `{"run_id":"failed","node":"node-b","lines":[{"stream":"stderr","line":"no"}]}`},
		{"GET", "/jobs/off/runs/fine/output", asJSON, "", 503, mediaJSON, `{"error":"` + away},
		{"GET", "/jobs/boot/runs/silent/output", asJSON, "", 200, mediaJSON, `{"run_id":"silent","node":"node-b","lines":[]}`},
		{"GET", "/jobs/long/runs/going/output", nil, "", 503, "text/plain; charset=utf-8", away},
		{"GET", "/jobs/off/runs/none/output", nil, "", 404, "text/plain; charset=utf-8", "404: no run 'none' of this job is known"},
		{"GET", "/jobs/off/logs?follow=false&scope=cluster", nil, "", 503, "text/plain; charset=utf-8", away},
		{"GET", "/jobs/off/logs?scope=all", nil, "", 400, "text/plain; charset=utf-8", "scope must be cluster"},
		{"GET", slash + "/why", nil, "", 200, mediaJSON, `{"name":"a/b \u00fc","node":"node-a","now":{`},
		{"GET", slash + "/why?at=2026-01-01T00:00:00Z", nil, "", 200, mediaJSON, `{"name":"a/b \u00fc","node":"node-a","decisions":[],"missed":[],"runs":[]}`},
		{"GET", slash + "/why?at=x", nil, "", 400, "text/plain; charset=utf-8", "at must be a timestamp"},
		{"GET", slash + "/firings?from=2026-01-01T00:00:00Z&to=2026-01-02T00:00:00Z", nil, "", 200, mediaJSON, `{"name":"a/b \u00fc","results":[]}`},
		{"GET", slash + "/firings?to=2026-01-01T00:00:00Z", nil, "", 400, "text/plain; charset=utf-8", "to requires from"},
		{"GET", slash + "/firings?limit=5&cursor=none", nil, "", 400, "text/plain; charset=utf-8", "cursor must be the next_cursor of an earlier page"},
		{"GET", slash + "/undone", nil, "", 200, mediaJSON, `{"name":"a/b \u00fc","standings":[]}`},
		{"GET", slash + "/undone?from=never", nil, "", 400, "text/plain; charset=utf-8", "from must be a timestamp such as 2026-01-31T06:00:00Z"},
		{"GET", "/jobs/none/undone", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", "/jobs/none/firings", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", "/jobs/none/why", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", slash + "/logs?follow=false", nil, "", 200, "text/event-stream", "event: end\ndata: {\"reason\":\"no-output\"}\n\n"},
		{"GET", slash + "/logs?follow=maybe", nil, "", 400, "text/plain; charset=utf-8", "follow must be"},
		{"GET", "/jobs/none/logs", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", "/events", nil, "", 200, "text/event-stream", ""},
		{"GET", "/events?kind=x", nil, "", 400, "text/plain; charset=utf-8", "unknown event kind"},
		{"GET", "/monitor", nil, "", 200, "text/event-stream", ""},
		{"GET", "/monitor?level=Debug&last=5", asJSON, "", 200, "text/event-stream", ""},
		{"GET", "/monitor?level=high", asJSON, "", 400, mediaJSON, `{"error":"unknown log level 'high': must be one of trace,`},
		{"GET", "/monitor?level=off", nil, "", 400, "text/plain; charset=utf-8", "unknown log level 'off'"},
		{"GET", "/monitor?last=1025", nil, "", 400, "text/plain; charset=utf-8", "last must be a number from 0 to 1024, not '1025'"},
		{"GET", "/metrics", nil, "", 200, "text/plain; version=0.0.4; charset=utf-8", "# HELP "},
		{"GET", "/openapi.yaml", nil, "", 200, "application/yaml", "openapi: 3.1.0\n"},
		{"GET", "/cluster", nil, "", 200, mediaJSON, `{"enabled":false,"peers":[]}`},
		{"GET", "/cluster/differences", nil, "", 200, mediaJSON, `[]`},
		{"GET", "/fleet", nil, "", 200, mediaJSON, `{"enabled":false,"nodes":[]}`},
		{"GET", "/config/status", nil, "", 200, mediaJSON, `{"state":"loaded","trigger":"start",`},
		{"GET", "/config/status?scope=all", nil, "", 400, "text/plain; charset=utf-8", "scope must be cluster"},
		{"GET", "/config/jobs", nil, "", 200, mediaJSON, `{"node":"node-a",`},
		{"POST", slash + "/start", nil, "ignored", 200, "application/octet-stream", ""},
		{"POST", slash + "/firings/2026-01-01T00:00:00Z/start", nil, "", 200, "application/octet-stream", ""},
		{"POST", slash + "/firings/2026-01-01T00:00:00Z/start?again=true", nil, "", 200, "application/octet-stream", ""},
		{"POST", slash + "/firings/2026-01-01T00:00:00Z/start", nil, "", 409, "text/plain; charset=utf-8", "that firing of job 'a/b ü' has run, or another node is running it"},
		{"POST", slash + "/firings/2026-01-02T00:00:00Z/start", nil, "", 409, "text/plain; charset=utf-8", "job 'a/b ü' was not due at that time"},
		{"POST", slash + "/firings/yesterday/start", nil, "", 400, "text/plain; charset=utf-8", "the firing must be a timestamp such as 2026-01-31T06:00:00Z"},
		{"POST", slash + "/firings/2026-01-01T00:00:00Z/start?again=2", nil, "", 400, "text/plain; charset=utf-8", "again must be true or false, not '2'"},
		{"POST", "/jobs/none/firings/2026-01-01T00:00:00Z/start", asJSON, "", 404, mediaJSON, `{"error":"Not Found"}`},
		{"POST", slash + "/chain/start", nil, "", 200, "application/octet-stream", ""},
		{"POST", "/jobs/long/chain/start", nil, "", 409, "text/plain; charset=utf-8", "no chain begins with job 'long'"},
		{"POST", "/jobs/none/chain/start", asJSON, "", 404, mediaJSON, `{"error":"Not Found"}`},
		{"POST", "/jobs/many/start", asJSON, `{"parameters": {"A": "c"}}`, 400, mediaJSON, `{"error":"A must be one of b, not \"c\""`},
		{"POST", "/jobs/many/start", asJSON, `{"parameters": {"B": "c"}}`, 400, mediaJSON, `{"error":"the job has no parameter B: it has A"`},
		{"POST", "/jobs/many/start", asJSON, `A=b`, 400, mediaJSON, `{"error":"the body must be JSON`},
		{"POST", "/jobs/many/start", asJSON, `{"parameters": {"A": "b"}} and more`, 400, mediaJSON, `{"error":"the body must be JSON with parameters, or empty: unexpected data after the object`},
		{"POST", "/jobs/many/decision", asJSON, `{"decision": "approve"}]`, 400, mediaJSON, `{"error":"the body must be JSON with decision, reason, by, firing, again and if_unchanged: unexpected data after the object`},
		{"POST", "/jobs/many/chain/start", asJSON, `{"parameters": {"A": "c"}}`, 400, mediaJSON, `{"error":"A must be`},
		{"POST", "/jobs/many/start", asJSON, `{"parameters": {"A": "b"}}`, 200, mediaJSON, `{"state":"started"`},
		{"POST", "/jobs/many/start?node=owner", asJSON, "", 200, mediaJSON, `{"state":"started"`},
		{"POST", "/jobs/many/start?node=nowhere", asJSON, "", 503, mediaJSON, `{"error":"node nowhere is not reachable from this node`},
		{"POST", "/jobs/many/cancel?node=nowhere", nil, "", 503, "text/plain; charset=utf-8", "node nowhere is not reachable from this node"},
		{"POST", "/jobs/off/runs/none/cancel", nil, "", 200, mediaJSON, `{"state":"failed","reason":"that run is no longer in progress"`},
		{"POST", "/jobs/none/runs/none/cancel", nil, "", 404, mediaJSON, `{"error":"Not Found"}`},
		{"POST", "/jobs/off/runs/none/cancel?node=nowhere", nil, "", 503, mediaJSON, `{"error":"node nowhere is not reachable`},
		{"POST", slash + "/firings/2026-01-01T00:00:00Z/start?again=true&if_unchanged=old", asJSON, "", 409, mediaJSON, `{"error":"'a/b \u00fc': the round or its values have changed`},
		{"POST", "/jobs/off/cancel?node=node-a", asJSON, "", 200, mediaJSON, `{"state":"failed","reason":"the job is not running"`},
		{"POST", "/jobs/ask/decision", asJSON, `{"decision": "perhaps"}`, 400, mediaJSON, `{"error":"decision must be`},
		{"POST", "/jobs/last/decision", asJSON, `{"decision": "approve"}`, 409, mediaJSON, `{"error":"'last': the job is not an approval step`},
		{"POST", "/jobs/none/lost/cancel", asJSON, "", 404, mediaJSON, `{"error":"Not Found"}`},
		{"POST", "/jobs/many/lost/cancel", asJSON, "", 200, mediaJSON, `[]`},
		{"POST", "/jobs/none/retries/cancel", asJSON, "", 404, mediaJSON, `{"error":"Not Found"}`},
		{"POST", "/jobs/many/retries/cancel", asJSON, "", 409, mediaJSON, `{"error":"no retry of job 'many' is pending`},
		{"POST", "/jobs/last/firings/2026-01-01T00:00:00Z/start?again=true&with=many", asJSON, "", 400, mediaJSON, `{"error":"the parameter 'with' requires`},
		{"POST", "/jobs/none/decision", asJSON, `{"decision": "approve"}`, 404, mediaJSON, `{"error":"Not Found"}`},
		{"POST", "/jobs/etl._start/firings/2026-01-01T00:00:00Z/start", asJSON, "", 200, mediaJSON, `{"state":"started"`},
		{"POST", "/dags/etl/trigger", nil, "", 200, mediaJSON, `{"state":"started"`},
		{"POST", "/dags/many/trigger", nil, "A=b", 400, mediaJSON, `{"error":"the body must be JSON`},
		{"POST", "/dags/long/trigger", nil, "", 409, mediaJSON, `{"error":"no chain begins`},
		{"POST", "/dags/none/trigger", nil, "", 404, mediaJSON, `{"error":"Not Found"}`},
		{"POST", "/dags/etl/runs/7/tasks/gate/decision", asJSON, `{"decision": "approve"}`, 400, mediaJSON, `{"error":"the run key`},
		{"POST", "/dags/etl/runs/2026-01-01T00:00:00Z/tasks/none/decision", asJSON, `{"decision": "approve"}`, 404, mediaJSON, `{"error":"Not Found"}`},
		{"POST", "/dags/etl/runs/2026-01-02T00:00:00Z/tasks/gate/decision", asJSON, `{"decision": "approve"}`, 409, mediaJSON, `{"error":"'etl.gate': the job is not waiting`},
		{"GET", "/jobs/off/runs/old/logs?node=node-a", nil, "", 200, "text/event-stream", ""},
		{"GET", "/jobs/long/runs/going/logs?all=true&follow=false", nil, "", 200, "text/event-stream", "id: going-0\nevent: line\ndata: {\"stream\":\"agent\""},
		{"GET", "/jobs/off/runs/failed/logs?all=true&follow=1", nil, "", 400, "text/plain; charset=utf-8", "follow must be"},
		{"GET", "/jobs/long/runs/going/output.txt", nil, "", 200, "text/plain; charset=utf-8", "[... output may be missing: node node-b is not reachable from this node ...]\n"},
		{"GET", "/jobs/off/runs/none/output.txt", asJSON, "", 404, mediaJSON, `{"error":"no run 'none'`},
		{"GET", "/jobs/off/runs/none/logs", asJSON, "", 404, mediaJSON, `{"error":"no run 'none'`},
		{"GET", "/jobs/long/runs/going/logs", asJSON, "", 503, mediaJSON, `{"error":"node node-b is not reachable`},
		{"GET", "/jobs/last/chain", nil, "", 200, mediaJSON, `{"name":"a/b \u00fc","firing":"`},
		{"GET", "/jobs/last/chain?at=yesterday", nil, "", 400, "text/plain; charset=utf-8", "at must be a timestamp"},
		{"GET", "/jobs/none/chain", asJSON, "", 404, mediaJSON, `{"error":"Not Found"}`},
		{"POST", "/jobs/off/start", nil, "", 409, "text/plain; charset=utf-8", "job 'off' is disabled"},
		{"POST", "/jobs/none/start", asJSON, "", 404, mediaJSON, `{"error":"Not Found"}`},
		{"POST", "/jobs/long/cancel", asJSON, "", 409, mediaJSON, `{"error":"job 'long' is not running"}`},
		{"POST", "/jobs/long/start", nil, "", 200, "application/octet-stream", ""},
		{"POST", "/jobs/long/cancel", nil, "", 200, "application/octet-stream", ""},
		{"POST", "/jobs/none/cancel", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"POST", "/jobs/off/pause", nil, "", 200, mediaJSON, `{"since":"`},
		{"POST", "/jobs/off/pause", nil, `{"seconds":500,"note":"\u00fc","by":"x"}`, 200, mediaJSON, `{"since":"`},
		{"POST", "/jobs/off/pause", nil, `{`, 400, "text/plain; charset=utf-8", "the body must be JSON"},
		{"POST", "/jobs/none/pause", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"POST", "/jobs/off/test-reports", nil, "", 200, mediaJSON, `[]`},
		{"POST", "/test-reports", nil, "", 200, mediaJSON, `[]`},
		{"POST", "/test-reports?node=nowhere", nil, "", 503, "text/plain; charset=utf-8", "nowhere was not tested"},
		{"POST", "/jobs/off/test-reports?node=nowhere", nil, "", 503, "text/plain; charset=utf-8", "nowhere was not tested"},
		{"POST", "/jobs/none/test-reports", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", "/jobs/off", nil, "", 200, mediaJSON, `{"name":"off",`},
		{"GET", "/status", asJSON, "", 200, mediaJSON, `[{"job":"a/b`},
		{"POST", "/jobs/off/resume", nil, "", 200, "application/octet-stream", ""},
		{"POST", "/jobs/off/resume", nil, "", 409, "text/plain; charset=utf-8", "job 'off' is not paused"},
		{"POST", "/jobs/off/pause?scope=all", nil, "", 400, "text/plain; charset=utf-8", "scope must be cluster"},
		{"POST", "/jobs/off/pause?scope=cluster", nil, "", 200, mediaJSON, `{"pause":{"since":"`},
		{"POST", "/jobs/off/resume?scope=all", nil, "", 400, "text/plain; charset=utf-8", "scope must be cluster"},
		{"POST", "/jobs/off/resume", nil, "", 200, "application/octet-stream", ""},
		{"POST", "/jobs/off/resume?scope=cluster", nil, "", 200, mediaJSON, `{"unreached":[]}`},
		{"POST", "/jobs/none/resume?scope=cluster", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"POST", "/jobs/none/resume", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"POST", "/pause?match=*", nil, `{"note":"maintenance"}`, 200, mediaJSON, `{"pause":{"since":"`},
		{"GET", "/jobs/off", nil, "", 200, mediaJSON, `{"name":"off",`},
		{"GET", "/pause/progress?match=*", nil, "", 200, mediaJSON, `{"idle":`},
		{"GET", "/pause/progress?match=*&name=off", nil, "", 400, "text/plain; charset=utf-8", "name cannot be combined"},
		{"GET", "/pause/progress?name=off", asJSON, "", 409, mediaJSON, `{"error":"no such pause`},
		{"GET", "/jobs/off/chain?on=elsewhere", asJSON, "", 503, mediaJSON, `{"error":"node elsewhere is not reachable`},
		{"POST", "/pause?match=*", nil, "[]", 400, "text/plain; charset=utf-8", "the body must be JSON"},
		{"POST", "/pause", nil, "", 400, "text/plain; charset=utf-8", "match must be a job name pattern"},
		{"POST", "/pause?match=none", asJSON, "", 404, mediaJSON, `{"error":"no job matches 'none'"}`},
		{"POST", "/resume?match=*", nil, "", 200, mediaJSON, `{"unreached":[]}`},
		{"POST", "/silence", nil, `{"match":"o*","note":"known"}`, 200, mediaJSON, `{"silence":{"match":"o*","since":"`},
		{"GET", "/silences", nil, "", 200, mediaJSON, `[{"match":"o*","since":"`},
		{"POST", "/silence", nil, `{}`, 400, "text/plain; charset=utf-8", "the body needs match, node or both"},
		{"POST", "/silence", nil, `{"match":"*","seconds":7776001}`, 400, "text/plain; charset=utf-8", "seconds must be 1 to 7776000"},
		{"POST", "/silence", asJSON, `{"match":"none"}`, 404, mediaJSON, `{"error":"no job matches 'none'"}`},
		{"POST", "/silence", asJSON, `{"node":"none"}`, 404, mediaJSON, `{"error":"no node 'none' is known`},
		{"POST", "/unsilence", nil, `{"match":"a\n"}`, 400, "text/plain; charset=utf-8", "the job name pattern must"},
		{"POST", "/unsilence", asJSON, `{"match":"off"}`, 404, mediaJSON, `{"error":"no silence has`},
		{"POST", "/unsilence", nil, `{"match":"o*"}`, 200, mediaJSON, `{}`},
		{"POST", "/planned", nil, laterPause("off"), 200, mediaJSON, `{"period":{"kind":"pause","job":"off","from":"`},
		{"GET", "/planned", nil, "", 200, mediaJSON, `[{"kind":"pause","job":"off","from":"`},
		{"POST", "/planned", nil, `{}`, 400, "text/plain; charset=utf-8", "kind must be pause or silence"},
		{"POST", "/planned", asJSON, laterPause("none"), 404, mediaJSON, `{"error":"there is no job 'none'"}`},
		{"POST", "/planned/withdraw", nil, `{"kind":"pause","job":"off"}`, 400, "text/plain; charset=utf-8", "the body needs from"},
		{"POST", "/planned/withdraw", asJSON, laterPause("none"), 404, mediaJSON, `{"error":"no planned pause has`},
		{"POST", "/planned/withdraw", nil, laterPause("off"), 200, mediaJSON, `{}`},
		{"POST", "/resume?match=%00", nil, "", 400, "text/plain; charset=utf-8", "match must be a job name pattern"},
		{"POST", "/reload", nil, "", 200, mediaJSON, `{"state":"loaded","trigger":"api",`},
		{"GET", "/", nil, "", 200, "text/html; charset=utf-8", "<!doctype html>"},
		{"GET", "/", http.Header{"If-None-Match": {"*"}}, "", 304, "", ""},
		{"GET", "/ui/index.html", nil, "", 200, "text/html; charset=utf-8", "<!doctype html>"},
		{"GET", "/ui/app.js", nil, "", 200, "text/javascript; charset=utf-8", ""},
		{"GET", "/ui/app.css", nil, "", 200, "text/css; charset=utf-8", ""},
		{"GET", "/ui/icon.svg", nil, "", 200, "image/svg+xml; charset=utf-8", "<svg "},
		{"GET", "/ui/icon.svg", http.Header{"If-None-Match": {"*"}}, "", 304, "", ""},
		{"GET", "/ui/none.js", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", "/ui/ui.go", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", "/ui/", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", "/nowhere", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"GET", "/jobs/", nil, "", 404, "text/plain; charset=utf-8", notFound},
		{"DELETE", "/jobs", nil, "", 405, "text/plain; charset=utf-8", "405: Method Not Allowed"},
		{"PUT", "/jobs/off/start", asJSON, "", 405, mediaJSON, `{"error":"Method Not Allowed"}`},
	} {
		got := x.exchange(transport, step.method, step.path, step.header, step.content)
		request := step.method + " " + step.path
		assert.Equal(t, step.status, got.status, "status of %s, with the body %.200q", request, got.body)
		assert.Equal(t, step.media, got.header.Get("Content-Type"), "Content-Type of %s", request)
		assert.True(t, strings.HasPrefix(got.body, step.body), "%s: body %.200q should start with %q", request, got.body, step.body)
		// The configured headers are on what succeeds, and on what is refused with a
		// reason of its own.
		extra := got.header.Get("X-Extra") == "yes"
		if want := !slices.Contains([]int{404, 405}, step.status); extra != want {
			t.Errorf("%s %s: %d, X-Extra %v", step.method, step.path, step.status, extra)
		}
		// What a request has named may come back: no browser is to take it for a page.
		if got.body != "" && step.media != "text/event-stream" {
			assert.Equal(t, "nosniff", got.header.Get("X-Content-Type-Options"), "X-Content-Type-Options of %s", request)
		}
		successfulPost := step.status == 200 && step.method == "POST"
		if successfulPost && step.body == "" {
			assert.Equal(t, "0", got.header.Get("Content-Length"), "Content-Length of %s", request)
		}
		if step.method != "GET" || step.media == "text/event-stream" && !strings.Contains(step.path, "follow=") {
			continue
		}
		head := x.exchange(transport, "HEAD", step.path, step.header, "")
		assert.Equal(t, step.status, head.status, "status of HEAD %s", step.path)
		assert.Equal(t, step.media, head.header.Get("Content-Type"), "Content-Type of HEAD %s", step.path)
		assert.Empty(t, head.body, "body of HEAD %s", step.path)
	}
	testutil.Await(t, "a pending retry", func() bool { return x.exchange(transport, "POST", "/jobs/boot/retries/cancel", nil, "").status == 200 })
	testutil.Await(t, "a job that waits for an approval", func() bool {
		return x.exchange(transport, "POST", "/jobs/ask/decision", nil, `{"decision": "approve", "reason": "ü"}`).status == 200
	})
	testutil.Await(t, "a task that waits for an approval", func() bool {
		return x.exchange(transport, "POST", "/dags/etl/runs/2026-01-01T00:00:00Z/tasks/gate/decision", nil, `{"decision": "reject"}`).status == 200
	})
	a.write("jobs.yaml", "jobs: 5\n")
	if got := x.exchange(transport, "POST", "/reload", nil, ""); got.status != 422 || !strings.HasPrefix(got.body, `{"state":"failed"`) {
		t.Errorf("a reload with errors: %d %s", got.status, got.body)
	}
	off := startAgent(t, someJobs, "  metrics: false\n  ui: false\n")
	for _, path := range []string{"/", "/ui/app.js"} {
		if got := x.exchange(off.transport(), "GET", path, nil, ""); got.status != 404 || got.body != notFound {
			t.Errorf("%s of a dashboard that is off: %d %s", path, got.status, got.body)
		}
	}
	if got := x.exchange(off.transport(), "GET", "/metrics", nil, ""); got.status != 404 || got.body != notFound {
		t.Errorf("metrics that are off: %d %s", got.status, got.body)
	}
}

// operationPath returns a path of an operation.
func operationPath(op openapi.Operation) string {
	path := strings.NewReplacer("{name}", "long", "{file}", "index.html", "{id}", "none").Replace(op.Path)
	if path == "/schedule/next" {
		path += "?schedule=@daily"
	}
	return path
}

// withTokens asks without one, with one that may only read, from another site, and with
// too many wrong ones.
func (x *contractRun) withTokens() {
	t := x.t
	a := startAgent(t, contractJobs, "    - http://127.0.0.1:0\n  tokens:\n    - {name: look, scope: read, value: reading}\n    - {name: work, scope: operate, value: secret}\n"+
		"    - {name: some, scope: read, value: limited, jobs: [long]}\n")
	unix, tcp := a.transport(), &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "tcp", a.tcpAddress())
	}}
	t.Cleanup(tcp.CloseIdleConnections)
	bearer := func(token string) http.Header { return http.Header{"Authorization": {"Bearer " + token}} }
	for range 30 { // are allowed at once
		if got := x.exchange(tcp, "GET", "/version", bearer("wrong"), ""); got.status != 401 && got.status != 429 {
			t.Fatalf("a wrong token: %d", got.status)
		}
	}
	for _, op := range x.c.Operations() {
		path := operationPath(op)
		if op.Public() {
			if got := x.exchange(unix, op.Method, path, nil, ""); got.status != 200 {
				t.Errorf("%s without a token: %d", op, got.status)
			}
			continue
		}
		var header http.Header
		if op.Admin() {
			header = proxied
			if got := x.exchange(unix, op.Method, path, bearer("secret"), ""); got.status != 403 {
				t.Errorf("%s with a token of the scope operate: %d", op, got.status)
			}
		}
		anonymous := x.exchange(unix, op.Method, path, header, "")
		assert.Equal(t, 401, anonymous.status, "status of %s without a token", op)
		assert.Equal(t, "401: Unauthorized", anonymous.body, "body of %s without a token", op)
		assert.Empty(t, anonymous.header.Get("WWW-Authenticate"), "WWW-Authenticate of %s without a token", op)
		testutil.Await(t, op.String()+" is refused for a while", func() bool {
			got := x.exchange(tcp, op.Method, path, bearer("wrong"), "")
			return got.status == 429 && got.header.Get("Retry-After") != ""
		})
		if op.Method == "GET" && !slices.Contains(op.Statuses(), "403") {
			continue
		}
		if got := x.exchange(unix, op.Method, path, bearer("limited"), ""); got.status != 403 {
			t.Errorf("%s with a token for one job: %d", op, got.status)
		}
		if path == "/metrics" || path == "/config/jobs" || op.String() == "GET /apply" {
			continue
		}
		if got := x.exchange(unix, op.Method, path, bearer("reading"), ""); got.status != 403 || got.body != "403: this token may only read" {
			t.Errorf("%s with a token that may only read: %d %q", op, got.status, got.body)
		}
		if op.Method == "GET" {
			continue
		}
		foreign := bearer("secret")
		foreign.Set("Origin", "https://evil.example")
		if got := x.exchange(unix, op.Method, path, foreign, ""); got.status != 403 {
			t.Errorf("%s from another site: %d", op, got.status)
		}
	}
	job, err := a.client.Job(t.Context(), "long")
	require.NoError(t, err)
	assert.False(t, job.Running, "a refused request should not start the job")
	assert.Nil(t, job.Paused, "a refused request should not pause the job")
	if got := x.exchange(unix, "POST", "/nowhere?token=secret", nil, ""); got.status != 401 {
		t.Errorf("a token in the query: %d", got.status)
	}
}

// byAnotherName asks an agent without tokens by a name that is not its own.
func (x *contractRun) byAnotherName() {
	a := startAgent(x.t, contractJobs, "    - http://127.0.0.1:0\n")
	tcp := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "tcp", a.tcpAddress())
	}}
	x.t.Cleanup(tcp.CloseIdleConnections)
	for _, op := range x.c.Operations() {
		want := 421
		if op.Public() {
			want = 200
		}
		got := x.exchange(tcp, op.Method, operationPath(op), asJSON, "")
		assert.Equal(x.t, want, got.status, "status of %s with an unknown host name", op)
		if want == 421 {
			assert.Contains(x.t, got.body, "does not accept the host name 'agent'", "body of %s", op)
		}
	}
	job, err := a.client.Job(x.t.Context(), "long")
	require.NoError(x.t, err)
	assert.False(x.t, job.Running, "a refused request should not start the job")
	assert.Nil(x.t, job.Paused, "a refused request should not pause the job")
}

// withTooManyPauses pauses a job when other pauses already fill a message between nodes.
func (x *contractRun) withTooManyPauses() {
	a := startCluster(x.t, 1, contractJobs, "")[0]
	for i := range 120 {
		large := history.Pause{Job: strings.Repeat("j", 1+i), Since: time.Now(), Until: time.Now().Add(time.Hour), Note: strings.Repeat("x", 4000)}
		if _, err := a.history.Pauses.SetEverywhere(large, false); err != nil {
			x.t.Fatal(err)
		}
	}
	if got := x.exchange(a.transport(), "POST", "/jobs/long/pause?scope=cluster", asJSON, ""); got.status != 409 || !strings.Contains(got.body, "resume some") {
		x.t.Errorf("one pause too many: %d %s", got.status, got.body)
	}
	if got := x.exchange(a.transport(), "POST", "/pause?match=l*", asJSON, ""); got.status != 409 {
		x.t.Errorf("one pattern too many: %d %s", got.status, got.body)
	}
	for i := range 100 {
		a.history.Silences().Merge([]history.Silence{{Match: strings.Repeat("j", 1+i), Until: time.Now().Add(time.Hour)}})
	}
	if got := x.exchange(a.transport(), "POST", "/silence", asJSON, `{"match":"l*"}`); got.status != 409 {
		x.t.Errorf("one silence too many: %d %s", got.status, got.body)
	}
	for i := range 100 {
		a.history.Planned().Merge([]history.PlannedPeriod{{Kind: history.PlannedPause, Match: strings.Repeat("j", 1+i), From: nextWeek, Until: nextWeek.Add(time.Hour)}})
	}
	if got := x.exchange(a.transport(), "POST", "/planned", asJSON, laterPause("long")); got.status != 409 {
		x.t.Errorf("one planned period too many: %d %s", got.status, got.body)
	}
	a.write("web.yaml", "web:\n  listen: [unix://"+a.socket+"]\n  tokens: [{name: team, scope: operate, value: limited, jobs: [j*]}]\n")
	testutil.Must(x.t, a.Reload(x.t.Context()))
	if got := x.exchange(a.transport(), "POST", "/resume?match=j*", http.Header{"Authorization": {"Bearer limited"}}, ""); got.status != 409 {
		x.t.Errorf("one pattern too many for a limited token: %d %s", got.status, got.body)
	}
}

// withoutRoom asks for streams where there are too many.
func (x *contractRun) withoutRoom() {
	a := startNode(x.t, "node-a", contractJobs, "", nil, func(o *Options) { o.maxStreams = 1 })
	f := a.follow(api.EventFilter{})
	for _, path := range []string{"/events", "/monitor", "/jobs/long/logs", "/jobs/off/runs/1/output.txt?node=node-a"} {
		if got := x.exchange(a.transport(), "GET", path, asJSON, ""); got.status != 503 || got.header.Get("Retry-After") == "" {
			x.t.Errorf("%s without room: %d", path, got.status)
		}
	}
	asStream := http.Header{"Accept": {"application/json, text/event-stream"}}
	assert.Equal(x.t, 503, x.exchange(a.transport(), "GET", "/audit", asStream, "").status, "status of a streamed audit without room")
	f.cancel()
	testutil.Await(x.t, "there is room again", func() bool {
		return x.exchange(a.transport(), "GET", "/jobs/long/logs", nil, "").status == 200
	})
}

// whileStopping asks an agent that waits for its last run.
func (x *contractRun) whileStopping() {
	t := x.t
	pipe := filepath.Join(t.TempDir(), "pipe")
	makeFIFO(t, pipe)
	// Of the other one as many may start as come before the stop: they end by themselves.
	a := startAgent(t, "jobs:\n  - name: long\n    command: read x < "+pipe+"\n    schedule: '@yearly'\n"+
		"  - {name: d.task, command: 'true', schedule: '@yearly'}\n"+
		"  - name: other\n    command: 'true'\n    schedule: '@yearly'\n", "")
	if err := a.client.Start(t.Context(), "long"); err != nil {
		t.Fatal(err)
	}
	stopped := make(chan error, 1)
	go func() { stopped <- a.Stop(context.Background()) }()
	transport := a.transport()
	for _, route := range []string{"GET /ready", "POST /jobs/other/start", "POST /jobs/other/firings/2026-01-01T00:00:00Z/start", "POST /jobs/other/chain/start", "POST /dags/other/trigger", "POST /reload",
		"POST /cluster/invite", "POST /cluster/revoke", "POST /cluster/remove", "POST /cluster/demote", "POST /cluster/promote", "POST /cluster/recover",
		"POST /cluster/tag", "POST /cluster/leave"} {
		method, path, _ := strings.Cut(route, " ")
		testutil.Await(t, route+" is refused", func() bool {
			got := x.exchange(transport, method, path, nil, "")
			return got.status == 503 && strings.Contains(got.body, "the agent is stopping")
		})
	}
	for _, path := range []string{"/jobs/d.task/decision", "/jobs/d.task/retries/cancel", "/jobs/d.task/lost/cancel", "/dags/d/runs/2026-01-01T00:00:00Z/tasks/task/decision"} {
		got := x.exchange(transport, "POST", path, asJSON, `{"decision": "approve"}`)
		assert.Equal(t, 503, got.status, "status of POST %s while the agent stops", path)
	}
	const order = `{"kind": "backfill", "work": [{"job": "other", "firings": [{"firing": "2026-01-01T00:00:00Z"}]}]}`
	assert.Equal(t, 503, x.exchange(transport, "POST", "/orders", asJSON, order).status, "status of an order while the agent stops")
	if got := x.exchange(transport, "GET", "/jobs", nil, ""); got.status != 200 {
		t.Errorf("looking at an agent that stops: %d", got.status)
	}
	if err := os.WriteFile(pipe, []byte("go\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := <-stopped; err != nil {
		t.Error(err)
	}
}

// Malformed requests do no harm.
func TestOddRequests(t *testing.T) {
	t.Parallel()
	a := startAgent(t, contractJobs, "")
	for name, tt := range map[string]struct {
		request string
		status  int
	}{
		"no HTTP":            {"hello\r\n\r\n", 400},
		"a broken escape":    {"GET /jobs/%zz/runs HTTP/1.1\r\nHost: a\r\n\r\n", 400},
		"half an escape":     {"GET /jobs/%f HTTP/1.1\r\nHost: a\r\n\r\n", 400},
		"no host":            {"GET /version HTTP/1.1\r\n\r\n", 400},
		"an old protocol":    {"GET /version HTTP/1.0\r\n\r\n", 200},
		"another protocol":   {"GET /version HTTP/3.0\r\nHost: a\r\n\r\n", 505},
		"an absolute URL":    {"GET http://elsewhere/version HTTP/1.1\r\nHost: a\r\n\r\n", 200},
		"a star":             {"OPTIONS * HTTP/1.1\r\nHost: a\r\n\r\n", 200},
		"another star":       {"GET * HTTP/1.1\r\nHost: a\r\n\r\n", 404},
		"a tunnel":           {"CONNECT elsewhere:443 HTTP/1.1\r\nHost: elsewhere:443\r\n\r\n", 404},
		"a long path":        {"GET /" + strings.Repeat("x", 32<<10) + " HTTP/1.1\r\nHost: a\r\n\r\n", 404},
		"a long name":        {"GET /jobs/" + strings.Repeat("%C3", 10<<10) + "/runs HTTP/1.1\r\nHost: a\r\n\r\n", 404},
		"huge headers":       {"GET /version HTTP/1.1\r\nHost: a\r\nX: " + strings.Repeat("x", 80<<10) + "\r\n\r\n", 431},
		"two lengths":        {"POST /reload HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nx", 400},
		"an odd encoding":    {"POST /reload HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: gzip\r\n\r\n", 501},
		"a NUL":              {"GET /jobs/%00/runs HTTP/1.1\r\nHost: a\r\n\r\n", 404},
		"invalid UTF-8":      {"GET /jobs/%ff%fe HTTP/1.1\r\nHost: a\r\n\r\n", 404},
		"dots":               {"GET /jobs/../version HTTP/1.1\r\nHost: a\r\n\r\n", 404},
		"encoded dots":       {"GET /jobs/%2e%2e HTTP/1.1\r\nHost: a\r\n\r\n", 404},
		"two slashes":        {"GET //version HTTP/1.1\r\nHost: a\r\n\r\n", 404},
		"a semicolon query":  {"GET /jobs/off/next?n=1;x HTTP/1.1\r\nHost: a\r\n\r\n", 200},
		"an unknown method":  {"BREW /version HTTP/1.1\r\nHost: a\r\n\r\n", 405},
		"a lower case route": {"GET /Version HTTP/1.1\r\nHost: a\r\n\r\n", 404},
	} {
		t.Run(name, func(t *testing.T) {
			conn, err := net.Dial("unix", a.socket)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = conn.Close() }()
			if err := conn.SetDeadline(time.Now().Add(30 * time.Second)); err != nil {
				t.Fatal(err)
			}
			if _, err := io.WriteString(conn, tt.request); err != nil {
				t.Fatal(err)
			}
			line := make([]byte, len("HTTP/1.1 200"))
			if _, err := io.ReadFull(conn, line); err != nil {
				t.Fatal(err)
			}
			if got := string(line[len("HTTP/1.1 "):]); got != strconv.Itoa(tt.status) {
				t.Errorf("got %s, want %d", got, tt.status)
			}
		})
	}
	if _, err := a.client.Version(t.Context()); err != nil {
		t.Error(err)
	}
}

// A job that is named like anything can be asked for.
func TestOddNames(t *testing.T) {
	names := []string{"..", ".", "a/b", "%2F", "ü", "a b+c", "?x=1#y", "-", "{name}", "runs", strings.Repeat("x", 128), `"'\`}
	var text strings.Builder
	text.WriteString("jobs:\n")
	for _, name := range names {
		text.WriteString("  - name: '" + strings.ReplaceAll(name, "'", "''") + "'\n    command: 'true'\n    schedule: '@yearly'\n")
	}
	a := startAgent(t, text.String(), "")
	for _, name := range names {
		job, err := a.client.Job(t.Context(), name)
		assert.NoError(t, err, "getting job %q", name)
		assert.Equal(t, name, job.Name, "name of the job")
		runs, err := a.client.Runs(t.Context(), name)
		assert.NoError(t, err, "listing the runs of %q", name)
		assert.Equal(t, name, runs.Name, "name in the list of runs")
		_, err = a.client.Pause(t.Context(), name, api.PauseRequest{})
		assert.NoError(t, err, "pausing %q", name)
	}
	fleet := map[string]bool{}
	for name := range (&summarizer{config: a.config.Load, status: a.dispatcher.Job}).summaries() {
		fleet[name] = true
	}
	if got := slices.Sorted(maps.Keys(fleet)); len(got) != len(names) {
		t.Errorf("%d jobs are told", len(got))
	}
}
