package agent

import (
	"bytes"
	"context"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	_ "time/tzdata"

	"go.uber.org/goleak"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestMain(m *testing.M) {
	testutil.Parallel(8)
	testutil.HideSendmail()
	testutil.UseUTC()
	goleak.VerifyTestMain(m)
}

// testAgent is an agent in this process, with its API on a unix socket.
type testAgent struct {
	*Agent
	t       *testing.T
	dir     string
	socket  string
	log     *testutil.Buffer
	client  *api.Client
	begun   atomic.Int64 // event streams
	streams atomic.Int64 // those that are open
}

// launch starts an agent that is stopped when the test ends.
func launch(tb testing.TB, o Options) *Agent {
	tb.Helper()
	a, err := New(o)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := a.Stop(context.Background()); err != nil {
			tb.Error(err)
		}
	})
	if err := a.Start(tb.Context()); err != nil {
		tb.Fatal(err)
	}
	return a
}

// startAgain stops the agent and starts another one in its place.
func (a *testAgent) startAgain() {
	a.t.Helper()
	if err := a.Stop(a.t.Context()); err != nil {
		a.t.Fatal(err)
	}
	again, err := New(Options{ConfigDirs: []string{a.dir}, NodeName: a.node(), Stdout: a.log, Stderr: a.log})
	if err != nil {
		a.t.Fatal(err)
	}
	a.Agent = again
	if err := again.Start(a.t.Context()); err != nil {
		a.t.Fatal(err)
	}
}

// startAgent runs an agent with the jobs; web is added to its web section.
func startAgent(t *testing.T, jobs, web string) *testAgent {
	t.Helper()
	return startNode(t, "node-a", jobs, web, nil)
}

// startNode is startAgent with a node's name and further files.
func startNode(t *testing.T, name, jobs, web string, files map[string]string, change ...func(*Options)) *testAgent {
	t.Helper()
	a := &testAgent{t: t, dir: t.TempDir(), log: &testutil.Buffer{}}
	// Socket paths are short: the test's own folder may not be.
	short, err := os.MkdirTemp("", "y2")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(short) })
	a.socket = filepath.Join(short, "s")
	a.write("web.yaml", "web:\n  listen:\n    - unix://"+a.socket+"\n"+web)
	a.write("jobs.yaml", jobs)
	for file, text := range files {
		a.write(file, text)
	}
	o := Options{ConfigDirs: []string{a.dir}, NodeName: name, Stdout: a.log, Stderr: a.log, wrapAPI: a.conforming}
	for _, f := range change {
		f(&o)
	}
	a.Agent, err = New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		if err := a.Stop(ctx); err != nil {
			t.Errorf("stop: %v", err)
		}
		a.client.Close()
		if t.Failed() {
			t.Logf("log of the agent:\n%s", a.log)
		}
	})
	if a.client, err = api.NewClient(api.ClientConfig{Address: "unix://" + a.socket, Token: "secret"}); err != nil {
		t.Fatal(err)
	}
	if err := a.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return a
}

// write replaces a file of the configuration at once: the file watch may read it at any
// moment.
func (a *testAgent) write(name, text string) {
	a.t.Helper()
	fresh := a.dir + ".fresh" // a file in the directory would be a change of its own
	if err := os.WriteFile(fresh, []byte(text), 0o600); err != nil {
		a.t.Fatal(err)
	}
	if err := os.Rename(fresh, filepath.Join(a.dir, name)); err != nil {
		a.t.Fatal(err)
	}
}

// request sends one raw request over the socket.
func (a *testAgent) request(method, path string, header http.Header) (*http.Response, string) {
	a.t.Helper()
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", a.socket)
	}}
	defer transport.CloseIdleConnections()
	req, err := http.NewRequestWithContext(a.t.Context(), method, "http://agent"+path, nil)
	if err != nil {
		a.t.Fatal(err)
	}
	maps.Copy(req.Header, header)
	resp, err := transport.RoundTrip(req)
	if err != nil {
		a.t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	var body bytes.Buffer
	if _, err := body.ReadFrom(resp.Body); err != nil {
		a.t.Fatal(err)
	}
	return resp, body.String()
}

// wantStatus sends a request, checks the status of the response, and returns the body.
func (a *testAgent) wantStatus(method, path string, status int) string {
	a.t.Helper()
	resp, body := a.request(method, path, nil)
	assert.Equal(a.t, status, resp.StatusCode, "status of %s %s, with the body %.300q", method, path, body)
	return body
}

// open sends a request over the socket and leaves the answer's body open.
func (a *testAgent) open(ctx context.Context, path string) *http.Response {
	a.t.Helper()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://agent"+path, nil)
	if err != nil {
		a.t.Fatal(err)
	}
	resp, err := a.transport().RoundTrip(req)
	if err != nil {
		a.t.Fatal(err)
	}
	return resp
}

// transport leads every request to the socket.
func (a *testAgent) transport() *http.Transport {
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", a.socket)
	}}
	a.t.Cleanup(transport.CloseIdleConnections)
	return transport
}

const someJobs = `
jobs:
  - name: daily job
    command: ["echo", "a b", "c"]
    schedule: "@daily"
    captureStdout: true
  - name: off
    command: "true"
    schedule: "* * * * *"
    enabled: false
  - name: never
    command: "true"
    schedule: "0 0 30 2 *"
  - name: boot
    command: "true"
    schedule: "@reboot"
  - name: long
    command: exec sleep 600
    schedule: "0 0 1 1 *"
  - name: "no/such program"
    command: ["/nonexistent/prögram"]
    schedule: "@yearly"
`

func TestAPIShowsAndRunsJobs(t *testing.T) {
	a := startAgent(t, someJobs, "")
	ctx := t.Context()

	jobs, err := a.client.Jobs(ctx)
	if err != nil {
		t.Fatal(err)
	}
	require.Len(t, jobs, 6, "jobs")
	daily := jobs[0]
	require.Equal(t, "daily job", daily.Name, "first job")
	require.Equal(t, "echo a b c", daily.Command, "command")
	require.Equal(t, "@daily", daily.Schedule, "schedule")
	require.NotNil(t, daily.ScheduledIn, "seconds until the next firing")
	require.LessOrEqual(t, *daily.ScheduledIn, 86400.0, "seconds until the next firing")
	require.Equal(t, api.NullString("UTC"), daily.Timezone, "time zone")
	require.Empty(t, daily.ClusterPolicy, "cluster policy without a cluster")
	assert.False(t, jobs[1].Enabled, "job %q should be disabled", jobs[1].Name)
	for _, job := range jobs[1:4] {
		assert.Nil(t, job.ScheduledIn, "next firing of job %q", job.Name)
	}
	testutil.Await(t, "the @reboot job ran once", func() bool {
		runs, err := a.client.Runs(ctx, "boot")
		return err == nil && runs.Stats.Success == 1 && runs.Runs[0].Trigger == "reboot"
	})

	_, text := a.request("GET", "/status", nil)
	for _, line := range []string{"off: disabled", "never: scheduled (never fires)", "boot: scheduled (@reboot)", "daily job: scheduled (in "} {
		if !strings.Contains(text, line) {
			t.Errorf("no line %q in:\n%s", line, text)
		}
	}

	if err := a.client.Start(ctx, "daily job"); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "the manual run is recorded", func() bool {
		runs, err := a.client.Runs(ctx, "daily job")
		return err == nil && runs.Stats.Success == 1 && runs.Runs[0].Trigger == "manual" && runs.Runs[0].Node == "node-a"
	})

	if err := a.client.Start(ctx, "no/such program"); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "a program that is not there is a failure with code 127", func() bool {
		runs, err := a.client.Runs(ctx, "no/such program")
		return err == nil && runs.Stats.Failure == 1 && *runs.Runs[0].ExitCode == 127
	})
}

func TestAPICancelsJobs(t *testing.T) {
	a := startAgent(t, someJobs, "")
	ctx := t.Context()
	if err := a.client.Start(ctx, "long"); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "the job runs with a pid", func() bool {
		jobs, err := a.client.Jobs(ctx)
		return err == nil && jobs[4].Running && len(jobs[4].PIDs) == 1
	})
	if err := a.client.Cancel(ctx, "long"); err != nil {
		t.Fatal(err)
	}
	runs, err := a.client.Runs(ctx, "long")
	if err != nil {
		t.Fatal(err)
	}
	require.Equal(t, 1, runs.Stats.Cancelled, "cancelled runs")
	assert.Equal(t, -15, *runs.Runs[0].ExitCode, "exit code")
	assert.Equal(t, api.NullString("cancelled via HTTP API"), runs.Runs[0].FailReason, "reason")
	resp, body := a.request("POST", "/jobs/long/cancel", nil)
	if resp.StatusCode != 409 || body != "job 'long' is not running" {
		t.Errorf("cancel of an idle job: %d %q", resp.StatusCode, body)
	}
	resp, body = a.request("POST", "/jobs/off/start", nil)
	if resp.StatusCode != 409 || body != "job 'off' is disabled" {
		t.Errorf("start of a disabled job: %d %q", resp.StatusCode, body)
	}
	resp, body = a.request("POST", "/jobs/off/start", http.Header{"Accept": {"application/json"}})
	if resp.StatusCode != 409 || body != `{"error":"job 'off' is disabled"}` {
		t.Errorf("start of a disabled job, as JSON: %d %q", resp.StatusCode, body)
	}
	for _, path := range []string{"/jobs/nobody/start", "/jobs/nobody/cancel"} {
		body := a.wantStatus("POST", path, 404)
		assert.Equal(t, "404: Not Found", body, "body of %s", path)
	}
}

func TestAPIWithoutACluster(t *testing.T) {
	a := startAgent(t, someJobs, "  headers:\n    X-Frame-Options: DENY\n    content-type: text/evil\n")
	resp, body := a.request("GET", "/cluster", nil)
	if body != `{"enabled":false,"peers":[]}` {
		t.Errorf("cluster: %s", body)
	}
	if got := resp.Header.Values("X-Frame-Options"); len(got) != 1 || resp.Header.Get("Content-Type") != "application/json; charset=utf-8" {
		t.Errorf("headers: %v", resp.Header)
	}
	if resp, _ := a.request("GET", "/nowhere", nil); resp.Header.Get("X-Frame-Options") != "" {
		t.Error("the extra headers are on a 404")
	}
	id, err := a.client.JobSetID(t.Context())
	require.NoError(t, err)
	assert.Equal(t, 6, id.Jobs, "jobs in the job set")
	assert.Regexp(t, `^v1:`, id.JobSetID, "job-set ID")
	assert.Len(t, id.JobSetID, 67, "job-set ID")
	if _, text := a.request("GET", "/job-set-id", http.Header{"Accept": {"*/*"}}); text != id.JobSetID {
		t.Errorf("as text: %q", text)
	}
}

func TestReloadMovesTheAPI(t *testing.T) {
	a := startAgent(t, someJobs, "")
	second := a.socket + "2"
	a.write("web.yaml", "web:\n  listen:\n    - unix://"+a.socket+"\n    - unix://"+second+"\n")
	if err := a.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := a.client.Version(t.Context()); err != nil {
		t.Errorf("the old address: %v", err)
	}
	a.write("web.yaml", "web:\n  listen:\n    - unix://"+second+"\n")
	if err := a.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	a.socket = second
	if resp, _ := a.request("GET", "/version", nil); resp.StatusCode != 200 {
		t.Errorf("the new address: %d", resp.StatusCode)
	}
}

// TestReloadChangesTheSocketsMode: a socket that stays gets another mode without being
// closed.
func TestReloadChangesTheSocketsMode(t *testing.T) {
	a := startAgent(t, someJobs, "")
	for _, step := range []struct {
		line string
		want os.FileMode
	}{{"  socketMode: \"0600\"\n", 0o600}, {"  socketMode: \"0666\"\n", 0o666}, {"", 0o660}} {
		a.write("web.yaml", "web:\n  listen:\n    - unix://"+a.socket+"\n"+step.line)
		if err := a.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(a.socket)
		if err != nil || info.Mode().Perm() != step.want {
			t.Errorf("mode %v, %v; want %v", info.Mode().Perm(), err, step.want)
		}
		if _, err := a.client.Version(t.Context()); err != nil {
			t.Errorf("the socket does not serve: %v", err)
		}
	}
}

func TestStopWaitsForRunningJobs(t *testing.T) {
	dir := t.TempDir()
	a := startAgent(t, "jobs:\n  - name: slow\n    command: read x < "+dir+"/pipe; echo done > "+dir+"/out\n    schedule: '@yearly'\n"+
		"  - name: other\n    command: 'true'\n    schedule: '@yearly'\n", "")
	pipe := filepath.Join(dir, "pipe")
	makeFIFO(t, pipe)
	if err := a.client.Start(t.Context(), "slow"); err != nil {
		t.Fatal(err)
	}
	stopped := make(chan error, 1)
	go func() { stopped <- a.Stop(context.Background()) }()

	// Of a job that ends by itself: the stop may come after the first attempts, and what
	// these start is waited for.
	testutil.Await(t, "a start is refused while stopping", func() bool {
		return api.StatusOf(a.client.Start(t.Context(), "other")) == http.StatusServiceUnavailable
	})
	select {
	case err := <-stopped:
		t.Fatalf("stopped while a job ran: %v", err)
	default:
	}
	if err := os.WriteFile(pipe, []byte("go\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := <-stopped; err != nil {
		t.Fatal(err)
	}
	if out, err := os.ReadFile(filepath.Join(dir, "out")); err != nil || string(out) != "done\n" {
		t.Errorf("the job did not end in peace: %q, %v", out, err)
	}
}
