package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/control"
	"github.com/yacron2/yacron2/internal/lists"
)

// scriptedHosts answers like a voter whose workers have the tag web. The end of a worker's name says how the worker
// behaves. The list of the job's newest runs is not served, because it lacks most runs of a large fleet.
type scriptedHosts struct {
	job   api.Job
	names []string

	mu          sync.Mutex
	started     []string
	refused     []string
	running     int
	mostRunning int
}

func (s *scriptedHosts) serve(t *testing.T) string {
	t.Helper()
	mux := http.NewServeMux()
	handle := func(pattern string, answer func(node string) any) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			s.mu.Lock()
			defer s.mu.Unlock()
			value := answer(r.URL.Query().Get("node"))
			if value == nil {
				http.Error(w, "the node is not connected", http.StatusServiceUnavailable)
				return
			}
			body, _ := api.Marshal(value)
			_, _ = w.Write(body)
		})
	}
	handle("GET /cluster", s.cluster)
	handle("GET /jobs/j", func(string) any { return s.job })
	handle("POST /jobs/j/start", s.start)
	handle("GET /jobs/j/runs/{id}", s.record)
	mux.HandleFunc("GET /jobs/j/runs/{id}/logs", func(w http.ResponseWriter, r *http.Request) {
		if isDown(r.URL.Query().Get("node")) {
			http.Error(w, "the node is not connected", http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, "id: "+r.PathValue("id")+"-1\nevent: line\ndata: {\"line\": \"output\"}\n\nevent: end\ndata: {}\n\n")
	})
	server := httptest.NewServer(agentHandler(mux.ServeHTTP))
	t.Cleanup(server.Close)
	return server.URL
}

func (s *scriptedHosts) cluster(string) any {
	cluster := api.Cluster{Enabled: true, NodeName: "voter", ClusterID: "id"}
	for _, name := range s.names {
		if strings.HasSuffix(name, "unseen") {
			cluster.Peers = append(cluster.Peers, api.Peer{Host: name + ":9443"})
			cluster.Roster = append(cluster.Roster, api.RosterMember{Name: name, Address: name + ":9443", Tags: []string{"web"}})
			continue
		}
		away := strings.HasSuffix(name, "away") || strings.HasSuffix(name, "leaves") && len(s.started) > 0
		cluster.Peers = append(cluster.Peers, api.Peer{NodeName: api.NullString(name), Tags: []string{"web"}, LastSeen: api.At(noon), Away: away})
	}
	return cluster
}

func isDown(node string) bool {
	_, behaviour, _ := strings.Cut(node, "-")
	return slices.Contains([]string{"down", "away", "leaves", "unseen"}, behaviour)
}

func (s *scriptedHosts) start(node string) any {
	switch _, behaviour, _ := strings.Cut(node, "-"); {
	case isDown(node):
		return nil
	case behaviour == "lags" && len(s.refused) == 0:
		s.refused = append(s.refused, node)
		return api.Start{State: api.StartFailed, Code: api.StartForbidden, Node: node}
	}
	s.started = append(s.started, node)
	s.running++
	s.mostRunning = max(s.mostRunning, s.running)
	return api.Start{State: api.StartStarted, Node: node, RunID: "run-" + node}
}

func (s *scriptedHosts) record(node string) any {
	s.running--
	run := api.Run{ID: "run-" + node, Outcome: api.OutcomeSuccess}
	switch _, behaviour, _ := strings.Cut(node, "-"); behaviour {
	case "fails":
		run.Outcome, run.ExitCode, run.Cause = api.OutcomeFailure, new(7), "exit code 7"
	case "lost":
		run.Outcome = api.OutcomeLost
	}
	return api.RunRecord{Run: &run}
}

func TestRollResults(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		hosts, options, want string
		code                 int
	}{
		{"c a b", "-batch 1", "succeeded succeeded succeeded", base.ExitOK},
		{"a b-fails c", "-batch 1", "succeeded failed not-tried", base.ExitFailed},
		{"a-fails b c-fails d", "-batch 1 -max-failures 1", "failed succeeded failed not-tried", base.ExitFailed},
		{"a-fails b", "-batch 1 -max-failures 5 -wait", "failed succeeded", base.ExitFailed},
		{"a-fails b-fails c", "-batch 2", "failed failed not-tried", base.ExitFailed},
		{"a-down b", "-batch 1", "failed not-tried", base.ExitFailed},
		{"a-unseen b", "-batch 1", "failed not-tried", base.ExitFailed},
		{"a-lost b", "-batch 1", "failed not-tried", base.ExitFailed},
		{"a b-away c-leaves d", "-batch 1", "succeeded away away succeeded", base.ExitOK},
		{"a-away", "-batch 1", "away", base.ExitFailed},
	} {
		t.Run(c.hosts, func(t *testing.T) {
			t.Parallel()
			hosts := &scriptedHosts{job: api.Job{Name: "j", Nodes: []string{"web"}}, names: strings.Fields(c.hosts)}
			results := runJSON[[]control.StartResult](t, map[string]string{base.EnvAddress: hosts.serve(t)}, "job run j -node web "+c.options, c.code)
			assert.Equal(t, slices.Sorted(slices.Values(hosts.names)), lists.Map(results, func(r control.StartResult) string { return r.Node }), "hosts")
			assert.Equal(t, strings.Fields(c.want), lists.Map(results, func(r control.StartResult) string { return r.Result }), "results")
		})
	}
}

func TestRollKeepsToItsBatchSize(t *testing.T) {
	hosts := &scriptedHosts{job: api.Job{Name: "j"}, names: strings.Fields("a b c d e f g h i j k l")}
	run(t, nil, "job", "run", "j", "-node", "web", "-batch", "3", "-address", hosts.serve(t)).requireCode(t, base.ExitOK)
	assert.ElementsMatch(t, hosts.names, hosts.started, "started hosts")
	assert.LessOrEqual(t, hosts.mostRunning, 3, "runs at a time")
}

func TestRollShowsItsProgress(t *testing.T) {
	hosts := &scriptedHosts{job: api.Job{Name: "j", CaptureStdout: true}, names: strings.Fields("a b-away c-fails d e")}
	address := hosts.serve(t)
	got := run(t, nil, "job", "run", "j", "-node", "web", "-batch", "1", "-wait", "-address", address)
	want := result{base.ExitFailed, `Running j on 4 hosts, 1 at a time.
a: started
a: output
[1/4] a: succeeded
c-fails: started
c-fails: output
[2/4] c-fails: failed: exit code 7

j succeeded on 1 of 5 hosts.
Failed: c-fails
Away: b-away
Not tried: d, e
`, "error: stopped, because 1 host failed and -max-failures is 0\n" +
		"hint: to continue with the untried hosts: yacron2 run j -node d,e -batch 1 -wait -address " + address + "\n"}
	assert.Equal(t, want, got)
}

func TestRollAcceptsAListOfHosts(t *testing.T) {
	for list, want := range map[string]string{"b": "b", "c,a": "a c", "c,b,c": "b c", "a,": "a"} {
		hosts := &scriptedHosts{job: api.Job{Name: "j"}, names: strings.Fields("a b c")}
		run(t, nil, "job", "run", "j", "-node", list, "-batch", "1", "-address", hosts.serve(t)).requireCode(t, base.ExitOK)
		assert.Equal(t, strings.Fields(want), hosts.started, "started hosts with -node %s", list)
	}
}

func TestRollChecksAllListedHostsFirst(t *testing.T) {
	hosts := &scriptedHosts{job: api.Job{Name: "j", Nodes: []string{"a", "b"}}, names: strings.Fields("a b c")}
	env := map[string]string{base.EnvAddress: hosts.serve(t)}
	for _, other := range []string{"c", "typo", "web"} {
		run(t, env, "job", "run", "j", "-node", "a,"+other, "-batch", "1").expect(t, base.ExitFailed, nil, []string{"on a host named " + other, "it runs on a, b"})
	}
	assert.Empty(t, hosts.started, "started hosts")
}

func TestStoppedRollCanBeContinued(t *testing.T) {
	hosts := &scriptedHosts{job: api.Job{Name: "j", Parameters: []api.Parameter{{Name: "KEY"}}}, names: strings.Fields("a-fails b-fails c d")}
	env := map[string]string{base.EnvAddress: hosts.serve(t)}
	advice := advisedCommands(run(t, env, strings.Fields("job run j -node web -batch 1 -max-failures 1 -set KEY=secret -token secret")...))
	require.Equal(t, []string{"run j -node c,d -batch 1 -max-failures 1 -set KEY=<value> -token <value>"}, advice)
	run(t, env, strings.Fields(strings.ReplaceAll(advice[0], "<value>", "secret"))...).requireCode(t, base.ExitOK)
	assert.Equal(t, hosts.names, hosts.started, "hosts that both commands have started")
}

func TestRollAllowsForbidOnlyOnOneHostAtATime(t *testing.T) {
	t.Parallel()
	hosts := &scriptedHosts{job: api.Job{Name: "j", ClusterPolicy: "Leader", ConcurrencyPolicy: "Forbid"}, names: []string{"a", "b-lags"}}
	env := map[string]string{base.EnvAddress: hosts.serve(t)}
	run(t, env, "job", "run", "j", "-node", "web", "-batch", "2").expect(t, base.ExitFailed, nil, []string{"use -batch 1"})
	run(t, env, "job", "run", "j", "-node", "web", "-batch", "1").requireCode(t, base.ExitOK)
	assert.Equal(t, hosts.names, hosts.started, "started hosts, of which the second has refused once")
}

func TestRollRejectsInvalidUsage(t *testing.T) {
	hosts := &scriptedHosts{job: api.Job{Name: "j"}, names: []string{"a"}}
	env := map[string]string{base.EnvAddress: hosts.serve(t)}
	for options, want := range map[string]string{
		"-batch 1":                            "-batch needs -node",
		"-batch 1 -node owner":                "-batch needs -node",
		"-batch 1 -node a,,a":                 "contains an empty name",
		"-batch 0 -node web":                  "must be a number above 0",
		"-batch 1 -node web -max-failures -1": "must not be negative",
		"-batch 1 -node web -at 2026-01-01":   "cannot be combined with -at",
		"-max-failures 1 -node web":           "-max-failures needs -batch",
	} {
		run(t, env, strings.Fields("job run j "+options)...).expect(t, base.ExitMisuse, nil, []string{want})
	}
	assert.Empty(t, hosts.started, "started hosts")

	lease := serveCluster(t, api.Cluster{Enabled: true, Lease: &api.Lease{}})
	run(t, nil, "job", "run", "j", "-node", "web", "-batch", "1", "-address", lease).expect(t, base.ExitFailed, nil, []string{"lease backend"})
}

func TestWaitFindsEachRunByItsID(t *testing.T) {
	hosts := &scriptedHosts{job: api.Job{Name: "j"}, names: []string{"a", "b-fails"}}
	results := runJSON[[]control.StartResult](t, map[string]string{base.EnvAddress: hosts.serve(t)}, "job run j -node web -wait", 7)
	assert.Equal(t, []string{"run-a", "run-b-fails"}, lists.Map(results, func(r control.StartResult) string { return r.Run.ID }), "runs")
}
