package agent

import (
	"crypto/rand"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/testutil"
)

func TestTotalsNameTheJobsWithOmittedRuns(t *testing.T) {
	t.Parallel()
	a := startCluster(t, 1, "jobs: [{name: backup, command: x, schedule: '@yearly'}]", "")[0]
	now := time.Now()
	formerlyLocal := history.Run{ID: "1", Job: "backup", Node: a.node(), HostJob: true, Outcome: history.Success, StartedAt: now, FinishedAt: now}
	testutil.Must(t, a.history.AddRun(formerlyLocal))
	for node, wantOmitted := range map[string]int{"": 1, a.node(): 0} {
		got, err := a.client.RunTotals(t.Context(), api.RunQuery{Node: node}, api.TotalsByJob)
		if err != nil || len(got.Omitted) != wantOmitted || len(got.Totals) != 1-wantOmitted {
			t.Errorf("node %q: %+v, %v", node, got, err)
		}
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
			if len(jobs.Totals) != 2 {
				t.Fatalf("by job: %+v", jobs)
			}
			if got := jobs.Totals[0]; got.Runs != 30 || got.Failure != 3 || *got.MedianDuration != 1 || got.LastRun.ID != "run-1" {
				t.Errorf("the first job: %+v", got)
			}

			nodes, err := a.client.RunTotals(t.Context(), api.RunQuery{Status: []string{"success"}}, api.TotalsByNode)
			testutil.Must(t, err)
			if len(nodes.Totals) != 1 || nodes.Totals[0].Name != "node-a" || nodes.Totals[0].Runs != 32 {
				t.Errorf("the successes by node: %+v", nodes)
			}

			timeline, err := a.client.RunTimeline(t.Context(), api.RunQuery{Limit: 1})
			testutil.Must(t, err)
			if timeline.Jobs != 2 || timeline.Runs != 35 || timeline.Failure != 3 {
				t.Errorf("the counts of the timeline: %+v", timeline)
			}
			if len(timeline.Lanes) != 1 || len(timeline.Lanes[0].Spans) != 4 {
				t.Errorf("want one span of successes and three of failures: %+v", timeline.Lanes)
			}
		})
	}
}
