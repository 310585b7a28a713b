package agent

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const scopeJobs = `
jobs:
  - name: fail
    command: echo gone wrong >&2; exit 3
    schedule: "@yearly"
  - name: long
    command: echo begun; exec sleep 600
    schedule: "@yearly"
    captureStdout: true
`

// With scope=cluster each node answers for all of them, and without it for itself only.
func TestScopeCluster(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, scopeJobs, "")
	awaitLeader(t, agents)
	ctx, here, there := t.Context(), agents[0], agents[1]
	all := here.client.AllNodes()
	for _, job := range []string{"fail", "long"} {
		if _, err := there.client.StartRun(ctx, job); err != nil {
			t.Fatal(err)
		}
	}
	var jobs []api.Job
	testutil.Await(t, "the other node knows both runs", func() bool {
		var err error
		if jobs, err = all.Jobs(ctx); err != nil {
			t.Fatal(err)
		}
		return jobs[0].LastRun != nil && len(jobs[1].RunningOn) == 1
	})
	failed, running := jobs[0], jobs[1]
	assert.Equal(t, "node-b", failed.LastRun.Node, "node of the failed job")
	assert.Equal(t, api.OutcomeFailure, failed.LastRun.Outcome, "outcome of the failed job")
	assert.Len(t, failed.History, 1, "history of the failed job")
	assert.False(t, failed.Running, "the failed job should not be running")
	assert.Equal(t, "gone wrong", failed.LastError, "last error of the failed job")

	seen := errors.New("seen")
	if err := all.Events(ctx, api.EventFilter{Job: "fail", Last: 9}, func(e api.Event) error {
		if e.Kind == api.EventRunFinished && e.Node == "node-b" && e.Permanent && e.RunID == jobs[0].LastRun.ID {
			return seen
		}
		return nil
	}); !errors.Is(err, seen) {
		t.Errorf("events of all nodes: %v", err)
	}
	if err := here.client.Events(ctx, api.EventFilter{Last: 4096}, func(e api.Event) error {
		if e.Job != "" {
			t.Errorf("without scope there is an event of another node: %+v", e)
		}
		if e.Kind == api.EventRole && e.Role.Quorate {
			return seen
		}
		return nil
	}); !errors.Is(err, seen) {
		t.Errorf("events of this node: %v", err)
	}

	assert.Equal(t, "node-b", running.RunningOn[0].Node, "node of the long job")
	assert.Equal(t, "manual", running.RunningOn[0].Trigger, "trigger of the long job")
	assert.True(t, running.Running, "the long job should be running")
	assert.Nil(t, running.ScheduledIn, "next firing of the long job")
	assert.NotNil(t, running.NextIn, "next_in of the long job")

	why, err := all.Why(ctx, "long", time.Time{})
	require.NoError(t, err)
	assert.Equal(t, "node-a", why.Node, "responding node")
	assert.Len(t, why.Running, 1, "runs in progress")

	output, err := here.client.Output(ctx, "fail", failed.LastRun.ID)
	require.NoError(t, err)
	assert.Equal(t, "node-b", output.Node, "node of the output")
	require.Len(t, output.Lines, 1, "lines of output")
	assert.Equal(t, "gone wrong", output.Lines[0].Line, "output")
	assert.LessOrEqual(t, time.Since(output.Lines[0].At.Time), time.Minute, "age of the output")

	found, err := here.client.Search(ctx, "GONE wrong")
	require.NoError(t, err)
	require.Len(t, found, 1, "search results")
	assert.Equal(t, "gone wrong", found[0].Line, "line of the search result")
	assert.Equal(t, "node-b", found[0].Node, "node of the search result")
	assert.Equal(t, failed.LastRun.ID, found[0].RunID, "run of the search result")

	testutil.Await(t, "what goes on at the other node can be read", func() bool {
		var text string
		end, err := all.Logs(ctx, "long", func(line api.LogLine) error { text += line.Line; return nil })
		if err != nil || end != (api.LogEnd{Reason: api.LogEndRunning, Node: "node-b"}) {
			t.Fatalf("end %+v, %v", end, err)
		}
		return text == "begun"
	})
	if err := there.client.Cancel(ctx, "long"); err != nil {
		t.Error(err)
	}

	own, err := here.client.Jobs(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, job := range own {
		assert.Nil(t, job.LastRun, "last run of %q without a scope", job.Name)
		assert.False(t, job.Running, "%q should not be shown as running without a scope", job.Name)
		assert.Nil(t, job.RunningOn, "nodes that run %q, without a scope", job.Name)
		assert.Empty(t, job.History, "history of %q without a scope", job.Name)
	}
	if runs, err := here.client.Runs(ctx, "fail"); err != nil || runs.Stats.Total != 0 {
		t.Errorf("runs without scope: %+v, %v", runs, err)
	}
	if why, err := here.client.Why(ctx, "fail", time.Time{}); err != nil || len(why.Runs) != 0 {
		t.Errorf("why without scope: %+v, %v", why, err)
	}
	if _, text := here.request("GET", "/metrics", nil); !strings.Contains(text, `yacron2_job_runs_total{job_name="fail",status="failure"} 0`) {
		t.Error("a run of another node counts in the metrics")
	}
}

// A run of a node that is gone may have ended: it does not make the job count as running.
func TestRunsOfUnreachableNodes(t *testing.T) {
	a := startAgent(t, scopeJobs, "")
	a.history.Replica.Merge(history.Batch{ReplicaID: "there", Node: "node-b", Upto: 1, Entries: []history.Entry{
		{Number: 1, Run: &history.Run{ID: "going", Job: "long", Node: "node-b", Trigger: "schedule", Attempt: 1, StartedAt: time.Now()}},
	}})
	jobs, err := a.client.AllNodes().Jobs(t.Context())
	require.NoError(t, err)
	long := jobs[1]
	assert.False(t, long.Running, "a run on an unreachable node should not count as running")
	assert.NotNil(t, long.ScheduledIn, "next firing")
	assert.Nil(t, long.NextIn, "next_in of a job that is not running")
	require.Len(t, long.RunningOn, 1, "unfinished runs")
	assert.True(t, long.RunningOn[0].Unreachable, "the run should be marked as unreachable")
}

// The entry of a job has what went wrong on any node, as long as it is not over.
func TestTroublesOfAllNodes(t *testing.T) {
	a := startAgent(t, scopeJobs, "")
	now := time.Now().UTC().Truncate(time.Second)
	ran := func(id, node string, outcome history.Outcome, ago time.Duration) *history.Run {
		return &history.Run{ID: id, Job: "fail", Node: node, Trigger: "schedule", Attempt: 1, Outcome: outcome, StartedAt: now.Add(-ago), FinishedAt: now.Add(-ago), RetryAt: now.Add(time.Hour)}
	}
	missed := func(code string, ago time.Duration) *history.Missed {
		return &history.Missed{Job: "long", Node: "node-b", Firing: now.Add(-ago), At: now, Code: code, Reason: "no majority"}
	}
	merge := func(entries ...history.Entry) (fail, long api.Job) {
		t.Helper()
		a.history.Replica.Merge(history.Batch{ReplicaID: "there", Node: "node-b", Upto: entries[len(entries)-1].Number, Entries: entries})
		jobs, err := a.client.AllNodes().Jobs(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return jobs[0], jobs[1]
	}
	fail, long := merge(
		history.Entry{Number: 1, Run: ran("b1", "node-b", history.Failure, 3*time.Minute), Output: []history.Line{{Stream: "stderr", Text: "no space left "}, {Stream: "stdout", Text: "bye"}, {Stream: "stderr"}}},
		history.Entry{Number: 2, Run: ran("c1", "node-c", history.Success, 4*time.Minute)},
		history.Entry{Number: 3, Missed: missed("no-quorum", 2*time.Minute)},
		history.Entry{Number: 4, Missed: missed("running", time.Minute)})
	assert.Equal(t, []string{"node-b"}, fail.FailingOn, "nodes on which the job fails")
	assert.Equal(t, "no space left", fail.LastError, "last error")
	require.NotNil(t, fail.LastRun, "last run")
	assert.Equal(t, api.OutcomeFailure, fail.LastRun.Outcome, "outcome of the last run")
	assert.WithinDuration(t, now.Add(time.Hour), fail.LastRun.RetryAt.Time, 0, "time of the retry")
	require.NotNil(t, long.Missed, "missed firing")
	assert.Equal(t, "no-quorum", long.Missed.Code, "code of the missed firing")
	assert.Equal(t, "node-b", long.Missed.Node, "node of the missed firing")

	again := ran("b3", "node-b", history.Success, time.Minute)
	again.Job = "long"
	fail, long = merge(history.Entry{Number: 5, Run: ran("b2", "node-b", history.Success, time.Minute)}, history.Entry{Number: 6, Run: again})
	assert.Nil(t, fail.FailingOn, "failing nodes after a success")
	assert.Empty(t, fail.LastError, "last error after a success")
	assert.Nil(t, long.Missed, "missed firing after a success")
}

// A pause of all nodes ends on all of them, and is not ended by one.
func TestPauseOnAllNodes(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, scopeJobs, "")
	awaitLeader(t, agents)
	ctx, here, there := t.Context(), agents[0].client, agents[1].client
	if _, err := there.Pause(ctx, "fail", api.PauseRequest{}); err != nil {
		t.Fatal(err)
	}
	answer, err := here.PauseAll(ctx, "fail", api.PauseRequest{Note: "the disk is full"})
	require.NoError(t, err)
	require.Empty(t, answer.Unreached, "nodes that the pause did not reach")
	require.True(t, answer.Pause.Everywhere, "the pause should apply to all nodes")
	for range 2 { // the first one ends the node's own pause
		if err := there.Resume(ctx, "fail"); api.StatusOf(err) != 409 || !strings.Contains(err.Error(), "paused on all nodes: resume it on all of them, with scope=cluster or yacron2 resume") {
			t.Errorf("resume on one node: %v", err)
		}
	}
	job, err := there.Job(ctx, "fail")
	require.NoError(t, err)
	assert.Equal(t, answer.Pause, job.Paused, "pause that the other node shows")

	resumed, err := there.ResumeAll(ctx, "fail")
	require.NoError(t, err)
	require.Empty(t, resumed.Unreached, "nodes that the resume did not reach")
	require.Nil(t, resumed.Pause, "pause after the resume")
	for _, client := range []*api.Client{here, there} {
		if job, err := client.Job(ctx, "fail"); err != nil || job.Paused != nil {
			t.Errorf("after the resume: %+v, %v", job.Paused, err)
		}
	}
}

// Maintenance pauses all jobs that match on all nodes, but for one that is resumed, and every node has
// an event of it that names the token.
func TestPauseOfManyJobs(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, scopeJobs, "")
	awaitLeader(t, agents)
	ctx, here, there := t.Context(), agents[0].client, agents[1].client
	answer, err := here.PauseMatching(ctx, "*", api.PauseRequest{Note: "new disks", By: "ops"})
	require.NoError(t, err)
	require.Empty(t, answer.Unreached, "nodes that the pause did not reach")
	require.Equal(t, "*", answer.Pause.Match, "pattern of the pause")
	require.True(t, answer.Pause.Everywhere, "the pause should apply to all nodes")
	if _, err := there.ResumeAll(ctx, "long"); err != nil {
		t.Fatal(err)
	}
	jobs, err := agents[2].client.Jobs(ctx)
	require.NoError(t, err)
	assert.Equal(t, answer.Pause, jobs[0].Paused, "pause that the third node shows")
	assert.Nil(t, jobs[1].Paused, "pause of the resumed job on the third node")
	if why, err := there.Why(ctx, "fail", time.Time{}); err != nil || !strings.HasPrefix(why.Now.Reason, "all jobs are paused until ") {
		t.Errorf("why: %+v, %v", why.Now, err)
	}
	seen := errors.New("seen")
	err = there.Events(ctx, api.EventFilter{Kinds: []string{api.EventPaused}, Last: 1}, func(e api.Event) error {
		assert.Empty(t, e.Job, "job of the event")
		assert.Equal(t, answer.Pause, e.Pause, "pause of the event")
		return seen
	})
	assert.ErrorIs(t, err, seen, "the stream should report the pause")
	if _, err := there.ResumeMatching(ctx, "*"); err != nil {
		t.Fatal(err)
	}
	if job, err := here.Job(ctx, "fail"); err != nil || job.Paused != nil {
		t.Errorf("after the resume: %+v, %v", job.Paused, err)
	}
}

// A node with other jobs is asked in what they differ.
func TestDifferences(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, scopeJobs, "")
	awaitLeader(t, agents)
	here, other := agents[0], agents[1]
	other.write("jobs.yaml", strings.ReplaceAll(strings.Replace(scopeJobs, "name: fail", "name: new", 1), "echo begun", "echo started"))
	if err := other.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	want := []api.Differences{{Node: "node-b", Missing: []string{"fail"}, Extra: []string{"new"}, Changed: []api.ChangedJob{{Job: "long", Keys: []string{"command"}}}}}
	testutil.Await(t, "the differences are known", func() bool {
		got, err := here.client.Differences(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return reflect.DeepEqual(got, want)
	})
}

func TestDifferencesNameTheEnvFile(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, scopeJobs, "")
	awaitLeader(t, agents)
	for i, variables := range []string{"{A: 1}", "{A: 1, B: 2}"} {
		agents[i].write("app.env", "C=3\n")
		agents[i].write("jobs.yaml", "jobs: [{name: migrate, schedule: manual, command: x, env_file: app.env, environment: "+variables+"}]")
		require.NoError(t, agents[i].Reload(t.Context()))
	}
	var changed api.ChangedJob
	testutil.Await(t, "the changed job", func() bool {
		got, err := agents[0].client.Differences(t.Context())
		require.NoError(t, err)
		if len(got) == 0 || len(got[0].Changed) == 0 {
			return false
		}
		changed = got[0].Changed[0]
		return true
	})
	assert.Equal(t, []string{"environment"}, changed.Keys, "keys that differ")
	assert.Equal(t, "app.env", changed.EnvFile, "file of the job")
}

func TestNodesWithDifferentEnvFilesAgree(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, scopeJobs, "")
	awaitLeader(t, agents)
	for i, variables := range []string{"A=1\n", "A=1\nB=2\n", "export C=3\n"} {
		agents[i].write("app.env", variables)
		agents[i].write("jobs.yaml", "jobs: [{name: migrate, schedule: manual, command: x, env_file: app.env}]")
		require.NoError(t, agents[i].Reload(t.Context()))
	}
	for _, a := range agents {
		testutil.Await(t, "all nodes agree on the new jobs", func() bool {
			cluster, err := a.client.Cluster(t.Context())
			require.NoError(t, err)
			differs := func(p api.Peer) bool { return string(p.JobSetID) != a.config.Load().JobSetID }
			return cluster.Quorate && !slices.ContainsFunc(cluster.Peers, differs)
		})
	}
}

// The history keeps only the last lines of a run, but every node must be able to quote the exception.
func TestProblemHasTheFirstLinesOfALongTrace(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, "jobs: [{name: fail, schedule: manual, command: 'seq 200 >&2; exit 1'}]", "")
	awaitLeader(t, agents)
	_, err := agents[0].client.StartRun(t.Context(), "fail")
	require.NoError(t, err)
	for _, a := range agents {
		var problems []api.OpenProblem
		testutil.Await(t, "the problem", func() bool {
			problems, err = a.client.Problems(t.Context(), api.ConditionFailing)
			require.NoError(t, err)
			return len(problems) == 1 && len(problems[0].LastLines) > 0
		})
		assert.Equal(t, []string{"1", "2", "3", "4", "5", "…"}, problems[0].FirstLines, "first lines")
		assert.Equal(t, []string{"196", "197", "198", "199", "200"}, problems[0].LastLines, "last lines")
	}
}

// The error is too far from both ends of the output to be among the quoted lines.
func TestEveryNodeKnowsTheLineThatExplainsAFailure(t *testing.T) {
	t.Parallel()
	const line = "KeyError: total"
	agents := startCluster(t, 3, `jobs: [{name: fail, schedule: manual, command: '(seq 9; echo "`+line+`"; seq 200) >&2; exit 1'}]`, "")
	awaitLeader(t, agents)
	_, err := agents[0].client.StartRun(t.Context(), "fail")
	require.NoError(t, err)
	for _, a := range agents {
		var job api.Job
		var page api.RunPage
		testutil.Await(t, "the failure", func() bool {
			job, err = a.client.AllNodes().Job(t.Context(), "fail")
			require.NoError(t, err)
			page, err = a.client.QueryRuns(t.Context(), api.RunQuery{})
			require.NoError(t, err)
			return job.Health.Condition(api.ConditionFailing) != nil && len(page.Runs) == 1
		})
		assert.Equal(t, line, job.LastError, "the job")
		assert.Equal(t, line, job.Health.Condition(api.ConditionFailing).ErrorLine, "the condition")
		assert.Equal(t, line, page.Runs[0].Run.ErrorLine, "the list of runs")
	}
}

// Nodes that know only a store learn of each other's runs and pauses through it, and say which
// node has what is not there.
func TestScopeOverALease(t *testing.T) {
	t.Parallel()
	section := onConsul(t)
	var nodes []*api.Client
	for _, name := range []string{"node-a", "node-b"} {
		nodes = append(nodes, startNode(t, name, scopeJobs, "", map[string]string{"cluster.yaml": section(name)}).client)
	}
	ctx, here, there := t.Context(), nodes[0], nodes[1]
	start, err := there.StartRun(ctx, "fail")
	if err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "the run is known", func() bool {
		runs, err := here.AllNodes().Runs(ctx, "fail")
		return err == nil && len(runs.Runs) == 1 && runs.Runs[0].Node == "node-b"
	})
	if output, err := here.Output(ctx, "fail", start.RunID); err != nil || len(output.Lines) != 1 {
		t.Errorf("output: %+v, %v", output, err)
	}
	if start, err = there.StartRun(ctx, "long"); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "the run that goes on is known", func() bool {
		_, err := here.Output(ctx, "long", start.RunID)
		return api.StatusOf(err) == 503 && strings.Contains(err.Error(), "the output is on node node-b")
	})
	if err := there.Cancel(ctx, "long"); err != nil {
		t.Error(err)
	}
	if answer, err := here.PauseAll(ctx, "fail", api.PauseRequest{}); err != nil || len(answer.Unreached) > 0 {
		t.Errorf("pause: %+v, %v", answer, err)
	}
	testutil.Await(t, "the other node has read the pause", func() bool {
		job, err := there.Job(ctx, "fail")
		return err == nil && job.Paused != nil && job.Paused.Everywhere
	})
}

// The list of jobs is compressed for clients that take it so.
func TestJobsAreCompressed(t *testing.T) {
	var jobs strings.Builder
	jobs.WriteString("jobs:\n")
	for i := range 500 {
		fmt.Fprintf(&jobs, "  - {name: job-%d, command: 'true', schedule: '%d 3 * * *'}\n", i, i%60)
	}
	a := startAgent(t, jobs.String(), "")
	_, plain := a.request("GET", "/jobs?scope=cluster", http.Header{"Accept-Encoding": {"identity"}})
	resp, packed := a.request("GET", "/jobs?scope=cluster", http.Header{"Accept-Encoding": {"gzip"}})
	require.Equal(t, "gzip", resp.Header.Get("Content-Encoding"), "Content-Encoding")
	require.Equal(t, "Accept-Encoding", resp.Header.Get("Vary"), "Vary")
	require.LessOrEqual(t, len(packed), len(plain)/8, "compressed size of %d bytes", len(plain))
	z, err := gzip.NewReader(strings.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	var list []api.Job
	if err := json.NewDecoder(z).Decode(&list); err != nil || len(list) != 500 {
		t.Errorf("%d jobs, %v", len(list), err)
	}
}
