package agent

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func (a *testAgent) searchLines(q api.LineQuery) (texts []string, result api.SearchResult) {
	a.t.Helper()
	result, err := a.client.SearchLines(a.t.Context(), q)
	require.NoError(a.t, err)
	return lists.Map(result.Found, func(f api.FoundLine) string { return f.Line }), result
}

func TestSearchForLinesCoversAllRuns(t *testing.T) {
	t.Parallel()
	const jobs = `jobs: [{name: talk, schedule: manual, command: "echo Needle; seq 5000"}]`
	a := startNode(t, "node-a", jobs, "", nil, func(o *Options) { o.DataDir, o.Stdout = t.TempDir(), &testutil.Buffer{} })
	var newestFirst []string
	for range 12 {
		newestFirst = append([]string{a.finishedRun("talk")}, newestFirst...)
	}
	_, result := a.searchLines(api.LineQuery{Text: "needle"})
	assert.Equal(t, newestFirst, lists.Map(result.Found, func(f api.FoundLine) string { return f.RunID }), "runs of the lines")
	assert.False(t, result.More, "more lines")
	assert.Empty(t, result.Omissions, "omissions")

	texts, result := a.searchLines(api.LineQuery{Limit: 2})
	assert.Equal(t, []string{"5000", "4999"}, texts)
	assert.True(t, result.More, "more lines")
}

func TestSearchForLinesNamesAMissingNode(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, `jobs: [{name: talk, schedule: manual, command: "echo Needle 1; echo needle 2"}]`, "")
	awaitLeader(t, agents)
	agents[1].finishedRun("talk", agents[0])
	texts, result := agents[0].searchLines(api.LineQuery{Text: "NEEDLE"})
	assert.Equal(t, []string{"needle 2", "Needle 1"}, texts)
	assert.Empty(t, result.Omissions, "omissions")

	require.NoError(t, agents[2].Stop(t.Context()))
	_, result = agents[0].searchLines(api.LineQuery{Text: "needle"})
	require.Len(t, result.Omissions, 1, "omissions without a node")
	assert.Contains(t, result.Omissions[0], "node-c was not searched")
}

func TestSearchForLinesOfALimitedToken(t *testing.T) {
	t.Parallel()
	a := startAgent(t, limitedJobs, limitedTokens)
	a.finishedRun("hidden-job")
	a.finishedRun("mine-job")
	_, body := a.limitedRequest("GET", "/output?lines=10&job=*")
	assert.Contains(t, body, "my output")
	assert.NotContains(t, body, "hidden")
}
