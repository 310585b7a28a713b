package agent

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// sequence returns what seq prints.
func sequence(first, last int) string {
	var b strings.Builder
	for n := first; n <= last; n++ {
		fmt.Fprintln(&b, n)
	}
	return b.String()
}

// finishedRun runs a job on a, and returns its ID when the other agents have its record.
func (a *testAgent) finishedRun(job string, others ...*testAgent) string {
	a.t.Helper()
	a.runNow(job)
	id := a.runs(job)[0].ID
	for _, other := range others {
		testutil.Await(a.t, "the record arrives", func() bool {
			return slices.ContainsFunc(other.history.ClusterRuns(job, 10), func(r history.Run) bool { return r.ID == id })
		})
	}
	return id
}

// wholeSoFar returns the whole output of a run from its stream.
func (a *testAgent) wholeSoFar(job, id string) (string, api.LogEnd) {
	a.t.Helper()
	var text strings.Builder
	end, err := a.client.WholeLogs(a.t.Context(), job, id, false, func(line api.LogLine) error {
		if text.WriteString(line.Line); !line.Partial {
			text.WriteByte('\n')
		}
		return nil
	})
	if err != nil {
		a.t.Fatal(err)
	}
	return text.String(), end
}

// whole is wholeSoFar for a run that has ended. It checks that the download has the same text.
func (a *testAgent) whole(job, id string) (string, api.LogEnd) {
	a.t.Helper()
	text, end := a.wholeSoFar(job, id)
	resp, file := a.request("GET", "/jobs/"+job+"/runs/"+id+"/output.txt", nil)
	if file != text || resp.Header.Get("Content-Disposition") != "attachment; filename="+job+"-"+id+".txt" {
		a.t.Fatalf("streamed %d bytes; downloaded %.200q with %v", len(text), file, resp.Header)
	}
	return file, end
}

func (a *testAgent) wantWhole(job, id, want string) {
	a.t.Helper()
	if got, end := a.whole(job, id); got != want || end != (api.LogEnd{}) {
		a.t.Errorf("%s: %d bytes, want %d; %+v: %.200q", job, len(got), len(want), end, got)
	}
}

const outputJobs = `
defaults: {captureStdout: true, clusterPolicy: EveryNode}
jobs:
  - {name: many, schedule: "@yearly", command: "seq 20000; exit 1"}
  - {name: few, schedule: "@yearly", command: "seq 3; exit 1"}
  - {name: silent, schedule: "@yearly", command: "true"}
  - {name: long, schedule: "@yearly", command: "echo a; printf %1100000s | sed 's/    /€x/g'; printf '\\nb'"}
`

func TestWholeOutputOnAnyNode(t *testing.T) {
	// Not parallel: under the race detector, other floods of output keep the agent from reading within run.DrainWait.
	gate := filepath.Join(t.TempDir(), "go")
	jobs := outputJobs + `  - {name: live, schedule: "@yearly", command: "seq 3000; until [ -e ` + gate + ` ]; do sleep 0.01; done; seq 3001 20000"}`
	nodes := startCluster(t, 3, jobs, "", func(_ int, o *Options) { o.DataDir, o.Stdout = t.TempDir(), &testutil.Buffer{} })
	awaitLeader(t, nodes)
	runner, asked := nodes[0], nodes[1]
	ids := map[string]string{}
	for job, want := range map[string]string{
		"many": sequence(1, 20000), "few": sequence(1, 3), "silent": "", "long": "a\n" + strings.Repeat("€x", 275000) + "\nb\n",
	} {
		ids[job] = runner.finishedRun(job, asked)
		asked.wantWhole(job, ids[job], want)
	}
	_, rest := asked.request("GET", "/jobs/many/runs/"+ids["many"]+"/logs?all=true", http.Header{"Last-Event-Id": {ids["many"] + "-19999"}})
	if strings.Count(rest, "event: line") != 1 || !strings.Contains(rest, `"20000"`) {
		t.Errorf("resumed with %.300s", rest)
	}

	if err := runner.client.Start(t.Context(), "live"); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "the start is known", func() bool { return len(asked.history.Running("live")) > 0 })
	id := asked.history.Running("live")[0].ID
	testutil.Await(t, "the output so far", func() bool {
		text, end := asked.wholeSoFar("live", id)
		return text == sequence(1, 3000) && end.Reason == api.LogEndRunning
	})
	var followed strings.Builder
	end, err := asked.client.WholeLogs(t.Context(), "live", id, true, func(line api.LogLine) error {
		if followed.WriteString(line.Line + "\n"); line.Line == "3000" {
			return os.WriteFile(gate, nil, 0o600)
		}
		return nil
	})
	require.NoError(t, err)
	assert.Zero(t, end, "end of the followed stream")
	if want := sequence(1, 20000); followed.String() != want {
		t.Errorf("the followed output (%d bytes) differs from the whole output (%d bytes)", followed.Len(), len(want))
	}

	if err := runner.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	asked.wantWhole("few", ids["few"], sequence(1, 3))
	asked.wantWhole("silent", ids["silent"], "")
	testutil.Await(t, "the node is gone", func() bool {
		_, end := asked.wholeSoFar("many", ids["many"])
		return end.Error == "node node-a is not reachable from this node"
	})
	if got, _ := asked.whole("many", ids["many"]); got != "[... 19900 lines left out: node node-a is not reachable from this node ...]\n"+sequence(19901, 20000) {
		t.Errorf("without its node: %.200q", got)
	}
}

// A follower of the last lines loses none when it falls behind those in memory.
func TestTailReadsStoredLines(t *testing.T) {
	t.Parallel()
	a := startNode(t, "node-a", outputJobs, "", nil, func(o *Options) { o.DataDir, o.Stdout = t.TempDir(), &testutil.Buffer{} })
	got, _ := a.peers.Tail(t.Context(), a.node(), peer.Tail{Job: "many", Run: a.finishedRun("many"), After: 5})
	assert.Equal(t, uint64(5), got.After, "lines before the returned part")
	assert.False(t, got.Ended, "more lines should follow")
	require.NotEmpty(t, got.Lines, "returned lines")
	assert.Equal(t, "6", got.Lines[0].Text, "first returned line")
}

// The output outlives the job, the agent, and the name of the node.
func TestMaxOutputKeepsBothEnds(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	durable := func(o *Options) { o.DataDir, o.Stdout = dir, &testutil.Buffer{} }
	a := startNode(t, "node-a", outputJobs+"history: {maxOutput: 64K}\n", "", nil, durable)
	id := a.finishedRun("many")
	text, _ := a.whole("many", id)
	m := regexp.MustCompile(`(\d+)\n\[\.\.\. (\d+) lines left out: not kept \.\.\.\]\n(\d+)\n`).FindStringSubmatch(text)
	var before, left, after int
	if m == nil {
		t.Fatalf("no note in %d bytes", len(text))
	}
	_, _ = fmt.Sscan(strings.Join(m[1:], " "), &before, &left, &after)
	head, tail := sequence(1, before), sequence(after, 20000)
	assert.Equal(t, after-before-1, left, "omitted lines in the note %q", m[0])
	assert.True(t, strings.HasPrefix(text, head), "the output should start with lines 1 to %d", before)
	assert.True(t, strings.HasSuffix(text, tail), "the output should end with lines %d to 20000", after)
	assert.LessOrEqual(t, len(head)+len(tail), 64<<10, "bytes kept")
	assert.GreaterOrEqual(t, len(head), 24<<10, "bytes kept at the start")
	assert.GreaterOrEqual(t, len(tail), 24<<10, "bytes kept at the end")
	if err := a.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	startNode(t, "node-z", "jobs: []", "", nil, durable).wantWhole("many", id, text)
}

func TestWholeOutputWithoutDataDir(t *testing.T) {
	t.Parallel()
	a := startNode(t, "node-a", outputJobs, "", nil, func(o *Options) { o.Stdout = &testutil.Buffer{} })
	older, newer := a.finishedRun("many"), a.finishedRun("many")
	a.wantWhole("many", older, "[... 19900 lines left out: not kept ...]\n"+sequence(19901, 20000))
	a.wantWhole("many", newer, "[... 19000 lines left out: not kept ...]\n"+sequence(19001, 20000))
	for path, status := range map[string]int{
		"/jobs/few/runs/" + newer + "/output.txt": 404, "/jobs/none/runs/1/output.txt?node=node-a": 404, "/jobs/many/runs/" + newer + "/logs?all=1": 400,
	} {
		a.wantStatus("GET", path, status)
	}
}

func TestWholeOutputOnALeaseBackend(t *testing.T) {
	t.Parallel()
	section := onConsul(t)
	var nodes []*testAgent
	for _, name := range []string{"node-a", "node-b"} {
		nodes = append(nodes, startNode(t, name, outputJobs+section(name), "", nil, func(o *Options) { o.DataDir, o.Stdout = t.TempDir(), &testutil.Buffer{} }))
	}
	id := nodes[0].finishedRun("many", nodes[1])
	nodes[0].wantWhole("many", id, sequence(1, 20000))
	text, end := nodes[1].whole("many", id)
	assert.Contains(t, end.Error, "on node node-a; ask the agent there", "error on the other node")
	wantTail := " ...]\n" + sequence(19901, 20000)
	assert.True(t, strings.HasSuffix(text, wantTail), "the other node should show a note and the last 100 lines: %.300q", text)
}
