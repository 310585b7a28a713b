package agent

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestCancelOneRunOnAnotherNode(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, `jobs: [{name: long, schedule: manual, command: sleep 600, parameters: [{name: TABLE}]}]`, "")
	awaitLeader(t, agents)
	here, there := agents[0], agents[1]
	var ids []string
	for _, table := range []string{"orders", "users"} {
		start, err := there.client.StartWith(t.Context(), "long", "", map[string]string{"TABLE": table})
		require.NoError(t, err)
		ids = append(ids, start.RunID)
	}
	running := func(n int) (runs []api.RunningRun) {
		testutil.Await(t, "the runs are known", func() bool {
			var job api.Job
			require.NoError(t, json.Unmarshal([]byte(here.wantStatus("GET", "/jobs/long?scope=cluster", 200)), &job))
			runs = job.RunningOn
			return len(runs) == n
		})
		return runs
	}
	running(2)

	result, err := here.client.CancelRun(t.Context(), "long", ids[0], "node-b")
	require.NoError(t, err)
	assert.Equal(t, api.StartStarted, result.State, "result: %s", result.Reason)
	left := running(1)[0]
	assert.Equal(t, ids[1], left.ID, "the run that continues")
	assert.Equal(t, &api.Values{Set: map[string]string{"TABLE": "users"}}, left.Values, "values of the run in progress")

	result, err = here.client.CancelRun(t.Context(), "long", ids[0], "node-b")
	require.NoError(t, err)
	assert.Equal(t, api.CodeChanged, result.Code, "code for a run that has ended")
	require.NoError(t, there.client.Cancel(t.Context(), "long"))
}

// search returns the result of a search for the word needle.
func (a *testAgent) search() (result api.SearchResult) {
	a.t.Helper()
	require.NoError(a.t, json.Unmarshal([]byte(a.wantStatus("GET", "/output?text=needle&coverage=true", 200)), &result))
	return result
}

func TestSearchReadsTheWholeStoredOutput(t *testing.T) {
	t.Parallel()
	const jobs = `jobs: [{name: talk, schedule: manual, captureStdout: true, command: "echo Needle; seq 50000"}]`
	durable := startNode(t, "node-a", jobs, "", nil, func(o *Options) { o.DataDir, o.Stdout = t.TempDir(), &testutil.Buffer{} })
	durable.finishedRun("talk")
	assert.Len(t, durable.search().Found, 1, "matches in the first line")

	forgetful := startNode(t, "node-a", jobs, "", nil, func(o *Options) { o.Stdout = &testutil.Buffer{} })
	forgetful.finishedRun("talk")
	want := []string{"1 of the runs on node-a could not be searched completely, because not all output is stored."}
	assert.Equal(t, want, forgetful.search().Omissions, "omissions without a data directory")
}

func TestSearchNamesAMissingNode(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, `jobs: [{name: talk, schedule: manual, captureStdout: true, command: "echo Needle; seq 500"}]`, "")
	awaitLeader(t, agents)
	id := agents[1].finishedRun("talk", agents[0])
	search := agents[0].search
	result := search()
	require.Len(t, result.Found, 1, "matches")
	assert.Equal(t, id, result.Found[0].RunID, "the run with the match")
	assert.Empty(t, result.Omissions, "omissions")

	require.NoError(t, agents[2].Stop(t.Context()))
	assert.Equal(t, []string{"node-c was not searched, because it has not answered."}, search().Omissions, "omissions without a node")
}

func TestOverlappingPausesAreAllListed(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `jobs: [{name: backup-db, schedule: manual, command: "true"}]`, "")
	for pattern, seconds := range map[string]float64{"backup-*": 600, "*-db": 6000} {
		_, err := a.client.PauseMatching(t.Context(), pattern, api.PauseRequest{Seconds: &seconds})
		require.NoError(t, err)
	}
	job, err := a.client.Job(t.Context(), "backup-db")
	require.NoError(t, err)
	assert.Equal(t, "*-db", job.Paused.Match, "the pause that ends last")
	require.Len(t, job.OtherPauses, 1, "other pauses")
	assert.Equal(t, "backup-*", job.OtherPauses[0].Match, "the other pause")
}
