package agent

import (
	"crypto/rand"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestTotalsNameTheJobsWithOmittedRuns(t *testing.T) {
	t.Parallel()
	a := startCluster(t, 1, "jobs: [{name: backup, command: x, schedule: '@yearly'}]", "")[0]
	now := time.Now()
	formerlyLocal := history.Run{ID: "1", Job: "backup", Node: a.node(), HostJob: true, Outcome: history.Success, StartedAt: now, FinishedAt: now}
	testutil.Must(t, a.history.AddRun(formerlyLocal))
	for node, wantOmitted := range map[string]int{"": 1, a.node(): 0} {
		got, err := a.client.RunTotals(t.Context(), api.RunQuery{Node: node}, api.TotalsByJob)
		require.NoError(t, err, "totals for node %q", node)
		assert.Len(t, got.Omitted, wantOmitted, "omitted jobs for node %q", node)
		assert.Len(t, got.Totals, 1-wantOmitted, "totals for node %q", node)
	}
}

func TestTotalsAndTimeline(t *testing.T) {
	t.Parallel()
	const limitedToken = "  tokens: [{name: r, scope: read, value: secret, jobs: ['seen-*']}]\n"
	for name, options := range map[string]func(*Options){"dataDir": withDataDir(t), "memory": func(*Options) {}} {
		t.Run(name, func(t *testing.T) {
			a := startNode(t, "node-a", "jobs: []\n", limitedToken, nil, options)
			lastHalfHour := api.RunQuery{From: time.Now().Add(-30 * time.Minute)}
			addPastRuns(t, a, "seen-a", 30, rand.Text)
			addPastRuns(t, a, "seen-b", 5, rand.Text)
			addPastRuns(t, a, "hidden", 20, rand.Text)

			jobs, err := a.client.RunTotals(t.Context(), lastHalfHour, api.TotalsByJob)
			testutil.Must(t, err)
			require.Len(t, jobs.Totals, 2, "totals by job")
			first := jobs.Totals[0]
			require.Equal(t, int64(30), first.Runs, "runs of the first job")
			assert.Equal(t, int64(3), first.Failure, "failures of the first job")
			assert.Equal(t, 1.0, *first.MedianDuration, "median duration of the first job")
			assert.Equal(t, "run-1", first.LastRun.ID, "last run of the first job")

			nodes, err := a.client.RunTotals(t.Context(), api.RunQuery{Status: []string{"success"}}, api.TotalsByNode)
			testutil.Must(t, err)
			require.Len(t, nodes.Totals, 1, "totals by node")
			assert.Equal(t, "node-a", nodes.Totals[0].Name, "node")
			assert.Equal(t, int64(32), nodes.Totals[0].Runs, "successful runs on the node")

			timeline, err := a.client.RunTimeline(t.Context(), api.RunQuery{Limit: 1})
			testutil.Must(t, err)
			assert.Equal(t, 2, timeline.Jobs, "jobs in the timeline")
			assert.Equal(t, int64(35), timeline.Runs, "runs in the timeline")
			assert.Equal(t, int64(3), timeline.Failure, "failures in the timeline")
			if len(timeline.Lanes) != 1 || len(timeline.Lanes[0].Spans) != 4 {
				t.Errorf("want one span of successes and three of failures: %+v", timeline.Lanes)
			}
		})
	}
}
