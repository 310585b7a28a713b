package agent

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const chainsOnTwoNodes = `jobs:
  - {name: first, schedule: "@yearly", command: "true"}
  - {name: left, after: first, nodes: [node-a], command: "true"}
  - {name: right, after: first, nodes: [node-b], command: "true"}
dags:
  - name: pair
    schedule: "@yearly"
    tasks:
      - {id: a, nodes: [node-a], command: "true"}
      - {id: b, nodes: [node-b], command: "true"}
`

func TestChainsRespectRemoteStart(t *testing.T) {
	t.Parallel()
	t.Run("gossip", func(t *testing.T) {
		agents := startCluster(t, 3, chainsOnTwoNodes, "")
		protected := agents[1]
		protected.write("web.yaml", "web: {remoteStart: false, listen: ['unix://"+protected.socket+"']}")
		testutil.Must(t, protected.Reload(t.Context()))
		awaitLeader(t, agents)
		wantNoStartsThrough(t, agents[0], protected)
	})
	t.Run("lease", func(t *testing.T) {
		section := onConsul(t)
		open := startNode(t, "node-a", chainsOnTwoNodes+section("node-a"), "", nil)
		protected := startNode(t, "node-b", chainsOnTwoNodes+section("node-b"), "  remoteStart: false\n", nil)
		testutil.Await(t, "node-a knows node-b and its setting", func() bool {
			report, _ := hostjobs.ReportOf(open.history.Host("node-b"))
			right, _ := open.dispatcher.Job("right")
			return report.NoRemoteStart && right.Job.Decide(true, open.coordination.View()).Owner == "node-b"
		})
		wantNoStartsThrough(t, open, protected)
	})
}

// wantNoStartsThrough checks that node-a cannot start the jobs of node-b together with its own.
func wantNoStartsThrough(t *testing.T, open, protected *testAgent) {
	t.Helper()
	round := time.Date(2024, time.January, 1, 0, 0, 0, 0, time.UTC)
	testutil.Await(t, "the protected node itself repeats both jobs", func() bool {
		start, err := protected.client.RepeatJobs(t.Context(), round, "right", "left")
		return err == nil && start.Together
	})
	start, err := open.client.RepeatJobs(t.Context(), round.AddDate(1, 0, 0), "left", "right")
	require.NoError(t, err)
	assert.Equal(t, api.StartStarted, start.State, "state of the repeat; reason: %s", start.Reason)
	assert.False(t, start.Together, "the open node should not repeat both jobs together")

	start, err = open.client.StartChain(t.Context(), "pair")
	require.NoError(t, err)
	assert.True(t, start.Firing.IsZero(), "the open node should not start a round, but started %v", start.Firing)
	assert.Contains(t, start.Reason, "web.remoteStart", "reason for refusing the round")
	assert.Equal(t, api.StartRefused, start.Code, "code of the refusal")
}
