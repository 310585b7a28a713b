//go:build linux

package releases

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/simnet"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// world runs today's agents on the files of one setup, in a bubble.
type world struct {
	setup
	t       *testing.T
	release release
	saved   saved
	before  testcluster.Entries // what the old agents have started
	copies  string              // the directory for the copies of the jobs' files
	running map[string]*machine
	agents  []*agent.Agent

	mu           sync.Mutex // guards what follows
	log          strings.Builder
	listeners    map[string]*simnet.Listener
	starts       testcluster.Entries
	environments map[string]map[string]string // of the last run of each job
	reports      []report
}

const (
	token    = "token-of-the-test"
	hostFile = "host.yaml"
	// downtime is the time between the end of the old agents and the first start of today's.
	downtime = 2 * period
)

// inWorld calls a test in the directory of a setup, at the end of the downtime.
func inWorld(t *testing.T, r release, s setup, dir string, test func(*world)) {
	t.Chdir(dir)
	writeFile(t, hostFile, fmt.Sprintf("web: {listen: [], tokens: [{name: admin, scope: admin, value: %s}]}\n", token))
	before, err := journal.Read()
	require.NoError(t, err)
	copies, err := os.MkdirTemp("", "y2-") //nolint:usetesting // All accounts must be able to enter its parent.
	require.NoError(t, err)
	require.NoError(t, os.Chmod(copies, 0o755))
	t.Cleanup(func() { assert.NoError(t, os.RemoveAll(copies)) })
	simnet.Bubble(t, func(t *testing.T) {
		w := &world{setup: s, t: t, release: r, saved: readSaved(t), before: before, copies: copies, running: make(map[string]*machine),
			listeners: make(map[string]*simnet.Listener), environments: make(map[string]map[string]string)}
		testcluster.SleepUntil(w.saved.End.Add(downtime))
		defer func() {
			w.stop()
			w.pass(time.Minute) // for the last timers
			if t.Failed() {
				t.Logf("log:\n%s", &w.log)
			}
		}()
		test(w)
	})
}

func (*world) pass(d time.Duration) { testcluster.SleepUntil(time.Now().Add(d)) }

func (w *world) start(nodes ...string) {
	for _, name := range nodes {
		m := &machine{world: w, name: name}
		a, err := agent.New(agent.Options{
			ConfigDirs: []string{name + "/config"}, ConfigFiles: []string{"jobs.yaml", "crontab", hostFile},
			DataDir: name + "/data", NodeName: name, Stdout: m, Stderr: m, Machine: m, CopyDirs: []string{w.copies},
		})
		require.NoError(w.t, err, "configuration of %s", name)
		require.NoError(w.t, a.Start(w.t.Context()), "start of %s", name)
		w.running[name], w.agents = m, append(w.agents, a)
	}
}

// stop stops all agents.
func (w *world) stop() {
	for _, a := range slices.Backward(w.agents) {
		assert.NoError(w.t, a.Stop(context.Background()), "stop")
	}
	w.agents = nil
	clear(w.running)
}

// started returns the runs that today's agents have started.
func (w *world) started() testcluster.Entries {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.starts)
}

// reported returns the reports that today's agents have sent, and that meet a condition.
func (w *world) reported(condition func(report) bool) []report {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.reports), func(r report) bool { return !condition(r) })
}

// call returns the decoded answer to a request that must succeed.
func (w *world) call(node, method, path string, body []byte) (answer any) {
	w.t.Helper()
	request, response := httptest.NewRequestWithContext(w.t.Context(), method, "http://localhost"+path, bytes.NewReader(body)), httptest.NewRecorder()
	request.Header.Set("Authorization", "Bearer "+token)
	request.Header.Set("Accept", "application/json")
	request.Header.Set("Content-Type", "application/json")
	w.running[node].handler.ServeHTTP(response, request)
	require.Less(w.t, response.Code, http.StatusMultipleChoices, "%s %s on %s: %s", method, path, node, response.Body)
	if response.Body.Len() > 0 {
		require.NoError(w.t, json.Unmarshal(response.Body.Bytes(), &answer), "%s %s on %s", method, path, node)
	}
	return answer
}

func (w *world) get(node, path string) any {
	w.t.Helper()
	return w.call(node, http.MethodGet, path, nil)
}

func (w *world) runs(job string) api.Runs {
	w.t.Helper()
	return convert[api.Runs](w.t, w.get(w.nodes[0], runsPath(job)))
}

func (w *world) job(name string) api.Job {
	w.t.Helper()
	return convert[api.Job](w.t, w.get(w.nodes[0], jobPath(name)))
}

// post sends a request to the first node.
func (w *world) post(path, body string) {
	w.t.Helper()
	w.call(w.nodes[0], http.MethodPost, path, []byte(body))
}
