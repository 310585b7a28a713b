package e2e

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

func TestQueriesSelectOneNode(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: func(testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{
			{Name: "each", Schedule: "manual", Policy: "EveryNode", Command: "true"},
			{Name: "own", Schedule: "manual", Policy: "Local", Command: "true"},
		}
	}})
	c.Start()
	c.AwaitAgreement("yacron-a")
	asked := c.Nodes[0]
	client := asked.Client.AllNodes()
	asked.MustCommand("job", "run", "each", "-node", "all", "-wait")

	nodesOf := func(runs []api.Run) []string { return lists.Map(runs, func(r api.Run) string { return r.Node }) }
	for _, node := range []string{"yacron-a", "yacron-b"} {
		runs, err := client.OnNode(node).Runs(t.Context(), "each")
		require.NoError(t, err)
		assert.Equal(t, []string{node}, nodesOf(runs.Runs), "nodes in the history")
		why, err := client.OnNode(node).Why(t.Context(), "each", time.Time{})
		require.NoError(t, err)
		assert.Equal(t, []string{node}, nodesOf(why.Runs), "nodes in why")
	}
	mustPrint(t, asked, "runs on yacron-b Asked", "why", "each", "-node", "yacron-b")
	mustPrint(t, asked, "each on yacron-b: 1 run", "job", "history", "each", "-node", "yacron-b")
	mustPrint(t, asked, `no node has the name "yacron-x"`, "why", "each", "-node", "yacron-x")

	testcluster.Eventually(t, "the jobs of all hosts", prints(asked, "4 jobs", "job", "list"))
	for query, want := range map[api.JobQuery][]string{
		{Name: "own"}:      {"own yacron-a", "own yacron-b", "own yacron-c"},
		{Match: "e*"}:      {"each "},
		{Host: "yacron-b"}: {"each ", "own yacron-b"},
	} {
		jobs, err := client.QueryJobs(t.Context(), query)
		require.NoError(t, err)
		assert.Equal(t, want, lists.Map(jobs, func(j api.Job) string { return j.Name + " " + j.Host }), "jobs of %+v", query)
	}
}
