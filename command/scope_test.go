package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
)

// Tables name the nodes.
func TestTablesCoverTheCluster(t *testing.T) {
	jobs := someJobs()
	jobs[0].LastRun.Node = "yacron-b"
	jobs[3].Running, jobs[3].RunningOn = true, []api.RunningRun{{ID: "1", Node: "yacron-a"}, {ID: "2", Node: "yacron-c"}, {ID: "3", Node: "yacron-a"}}
	jobs[4].Running, jobs[4].PIDs, jobs[4].RunningOn = true, []int{7}, []api.RunningRun{{ID: "4", Node: "yacron-a"}}
	jobs[5].Running, jobs[5].Paused = false, &api.Pause{Since: api.At(noon), Until: api.At(noon.Add(time.Hour)), Everywhere: true}
	why := someReasons()
	why.Running = []api.RunningRun{{ID: "1", Node: "yacron-b", StartedAt: api.At(noon), Trigger: "retry", Attempt: 2, Unreachable: true}}
	why.Missed[0].Node = "yacron-c"
	address := serve(t, map[string]any{"/jobs": jobs, "/jobs/gone": jobs[5], "/jobs/backup/why": why})
	r := run(t, nil, "job", "list", "-address", address)
	r.expect(t, base.ExitOK, []string{"JOB"}, nil)
	golden(t, "job/list-cluster.txt", r.out)
	run(t, nil, "job", "show", "gone", "-address", address).expect(t, base.ExitOK, []string{"Paused    on all nodes until 2026-03-01 13:00:00Z\n"}, nil)
	run(t, nil, "why", "backup", "-verbose", "-address", address).expect(t, base.ExitOK, []string{
		"Runs now  on yacron-b since 2026-03-01 12:00:00Z, trigger retry 2; the node can't be reached, so the run may have ended\n", "no-quorum  yacron-c  1 of 3 nodes agree\n",
	}, nil)
}

// requests answers every request with the same body and remembers the requests.
func requests(t *testing.T, scope, body string) (env map[string]string, asked *[]string) {
	t.Helper()
	asked = new([]string)
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		*asked = append(*asked, r.Method+" "+r.URL.String())
		if r.URL.Query().Has("scope") {
			w.Header().Set(api.HeaderScope, scope)
		}
		_, _ = io.WriteString(w, body)
	}))
	t.Cleanup(server.Close)
	return map[string]string{base.EnvAddress: server.URL}, asked
}

// hostRequest is the request with which a command learns whether the job belongs to a host.
const hostRequest = "GET /jobs/a, "

func TestScopeOfQuestions(t *testing.T) {
	for options, want := range map[string]string{
		"":                             "GET /jobs/a/runs?scope=cluster",
		"-cluster=false":               "GET /jobs/a/runs",
		"-format=json":                 "GET /jobs/a/runs?scope=cluster",
		"-format=json -cluster":        "GET /jobs/a/runs?scope=cluster",
		"-cluster -n=1 -format=table":  "GET /jobs/a/runs?scope=cluster",
		"-format=json -cluster=false ": "GET /jobs/a/runs",
	} {
		env, asked := requests(t, api.ScopeCluster, `{"name": "a"}`)
		run(t, env, append([]string{"job", "history", "a"}, strings.Fields(options)...)...).expect(t, base.ExitOK, []string{"a"}, nil)
		findZone := render.If(!strings.Contains(options, "json"), ", GET /jobs/a")
		want = hostRequest + want + findZone
		if got := strings.Join(*asked, ", "); got != want {
			t.Errorf("%q asks %s, want %s", options, got, want)
		}
	}
	run(t, nil, "job", "history", "a", "-cluster=perhaps").expect(t, base.ExitMisuse, nil, []string{"must be true or false"})
}

func TestPauseOnAllNodes(t *testing.T) {
	result := `{"pause": {"since": "2026-03-01T12:00:00+00:00", "until": "2026-03-01T13:00:00+00:00"}, "unreached": ["yacron-c"]}`
	job := api.Job{Name: "a"}
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/cluster": api.Cluster{}, "/jobs": []api.Job{job}, "/jobs/a": job, "/jobs/a/pause": result, "/jobs/a/resume": result,
	})}
	unreached := []string{"warning: not in effect yet on yacron-c: nodes apply the change"}
	run(t, env, "job", "pause", "a", "-cluster").expect(t, base.ExitOK, []string{"Paused a on the nodes that were reached until 2026-03-01 13:00:00Z.\n"}, unreached)
	run(t, env, "job", "pause", "a", "-cluster", "-format=json").expect(t, base.ExitOK, []string{`"unreached": [`}, nil)
	run(t, env, "job", "resume", "a", "-cluster").expect(t, base.ExitOK, []string{"Resumed a on the nodes that were reached.\n"}, unreached)
}
