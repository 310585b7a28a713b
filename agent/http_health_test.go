package agent

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// awaitConditions waits until an agent finds these kinds of conditions for a job.
func (a *testAgent) awaitConditions(job, want string) {
	a.t.Helper()
	testutil.Await(a.t, job+" is judged as '"+want+"'", func() bool {
		got, err := a.client.AllNodes().Job(a.t.Context(), job)
		testutil.Must(a.t, err)
		var kinds []string
		for _, c := range got.Health.Conditions {
			kinds = append(kinds, c.Kind)
		}
		return strings.Join(kinds, " ") == want
	})
}

func TestPauseOfOneNodeShowsOnAll(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, scopeJobs, "")
	awaitLeader(t, agents)
	leader, follower := agents[0].client, agents[2].client
	then := func(err error, want string) {
		t.Helper()
		testutil.Must(t, err)
		for _, a := range agents {
			a.awaitConditions("fail", want)
		}
	}
	_, err := follower.Pause(t.Context(), "fail", api.PauseRequest{})
	then(err, api.ConditionNodePause)
	_, err = leader.Pause(t.Context(), "fail", api.PauseRequest{})
	then(err, api.ConditionPaused)
	then(leader.Resume(t.Context(), "fail"), api.ConditionNodePause)
	_, err = leader.ResumeAll(t.Context(), "fail")
	then(err, "")
}

func TestOutvotedNodeSaysWhichJobsWillNotRun(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, scopeJobs, "")
	awaitLeader(t, agents)
	a := agents[0]
	a.write("jobs.yaml", strings.Replace(scopeJobs, "name: fail", "name: new", 1))
	testutil.Await(t, "a reload warns", func() bool {
		status, err := a.client.Reload(t.Context())
		testutil.Must(t, err)
		return len(status.Warnings) > 0 && strings.Contains(status.Warnings[len(status.Warnings)-1].Message, "outvoted by node-b, node-c")
	})
	a.awaitConditions("new", api.ConditionStopped)
	a.awaitConditions("long", "")
}

func TestSuccessUnderANewHostNameEndsAFailure(t *testing.T) {
	t.Parallel()
	data := map[string]string{"data.yaml": "dataDir: " + t.TempDir()}
	for _, life := range []struct{ name, command, want string }{{"old", "exit 1", api.ConditionFailing}, {"new", "exit 0", ""}} {
		a := startNode(t, life.name, "jobs: [{name: j, schedule: manual, command: "+life.command+"}]", "", data)
		_, err := a.client.StartRun(t.Context(), "j")
		testutil.Must(t, err)
		a.awaitConditions("j", life.want)
		testutil.Must(t, a.Stop(t.Context()))
	}
}

func TestChainSaysThatItLacksRecords(t *testing.T) {
	t.Parallel()
	a := startAgent(t, "jobs: [{name: dump, schedule: manual, command: x}, {name: check, after: dump, command: x}, {name: send, after: check, command: x}]", "")
	round := time.Now().Add(-time.Hour).Truncate(time.Second) // before its records began
	testutil.Must(t, a.history.AddRun(history.Run{ID: "r", Job: "send", Node: "node-a", Attempt: 1, Outcome: history.Success, Firing: round, StartedAt: round, FinishedAt: round}))
	chain, err := a.client.ChainWithArchive(t.Context(), "dump", round)
	testutil.Must(t, err)
	for _, step := range chain.Steps[:2] {
		assert.Empty(t, step.State, "state of step %s", step.Name)
		assert.Contains(t, step.Reason, "lacks records", "reason of step %s", step.Name)
	}
}

func TestPauseThatANodeHasLostIsNotShown(t *testing.T) {
	t.Parallel()
	records := startAgent(t, scopeJobs, "").history
	testutil.Must(t, records.AddAnnotation(history.Annotation{Kind: history.NodePauseKind, Job: "fail", Node: "b", At: time.Now().Add(-time.Minute), Data: []byte(`{"job":"fail"}`)}))
	before := records.NodePauses("fail", "node-a")
	testutil.Must(t, records.ShowPauses("b")) // as at a start of b without data
	if after := records.NodePauses("fail", "node-a"); len(before) != 1 || len(after) != 0 {
		t.Errorf("before %v, after %v", before, after)
	}
}

func TestWhyFindsRestoredRuns(t *testing.T) {
	t.Parallel()
	const jobs = "jobs: [{name: j, schedule: manual, command: x}]"
	old := startNode(t, "node-a", jobs, "", nil, withDataDir(t))
	addPastRuns(t, old, "j", 3, nil)
	snapshot, err := old.client.Snapshot(t.Context())
	testutil.Must(t, err)
	defer snapshot.Close()
	restored := startNode(t, "node-a", jobs, "", nil, withDataDir(t))
	_, err = restored.client.Restore(t.Context(), snapshot)
	testutil.Must(t, err)
	why, err := restored.client.AllNodes().Why(t.Context(), "j", time.Time{})
	require.NoError(t, err)
	require.Len(t, why.Runs, 3, "restored runs")
	assert.Equal(t, "run-1", why.Runs[2].ID, "last run")
}

func TestWhatANodeKnowsAboutItselfReachesTheOthers(t *testing.T) {
	t.Parallel()
	const jobs = "jobs: [{name: j, schedule: manual, command: exit 0, onSuccess: {report: {shell: {command: exit 1}}}}]"
	agents := startCluster(t, 3, jobs, "")
	awaitLeader(t, agents)
	await := func(want string) {
		t.Helper()
		testutil.Await(t, "node-a lists "+want, func() bool {
			problems, err := agents[0].client.Problems(t.Context())
			testutil.Must(t, err)
			var got []string
			for _, p := range problems {
				got = append(got, p.Code+" on "+p.Node)
			}
			return strings.Join(got, ", ") == want
		})
	}
	host := agents[2]
	host.runNow("j")
	host.write("jobs.yaml", "jobs: [")
	await("reload-failed on node-c, undelivered on node-c")
	host.write("jobs.yaml", jobs)
	await("undelivered on node-c")
}
