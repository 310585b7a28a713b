package agent

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

func TestFiringResultsHaveStandingsAndRemedies(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `jobs: [{name: j, command: "true", schedule: "0 0 * * *"}]`+"\ndataDir: "+t.TempDir(), "")
	const skipped, failed = 1, 2
	days := 2 * history.DefaultLimits().RunsPerJob
	day := func(n int) time.Time { return time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, n-days) }
	for i := range days {
		run := history.Run{ID: fmt.Sprintf("%032x", i), Job: "j", Node: "node-a", Attempt: 1, Outcome: history.Success, Firing: day(i), StartedAt: day(i), FinishedAt: day(i)}
		if i == days-1-failed || i == days/3+failed {
			run.Outcome = history.Failure
		}
		if i == days/3+skipped {
			require.NoError(t, a.history.AddAnnotation(history.Annotation{Kind: scheduler.SkipKind, Job: "j", Node: "node-a", At: day(i), Data: []byte(`{"code": "running"}`)}))
		} else {
			require.NoError(t, a.history.AddRun(run))
		}
	}
	ask := func(from, to time.Time) []api.FiringResult {
		answer, err := a.client.AllNodes().FiringResults(t.Context(), "j", from, to)
		require.NoError(t, err)
		return answer.Results
	}
	summary := func(r api.FiringResult) string { return r.Result + ", " + r.Standing }
	// The failures are older than the history, which could therefore lack the record of a repair.
	repairOf := func(firing time.Time) string {
		return fmt.Sprintf("yacron2 repair j -from %s -to %[1]s -lost", firing.Format(time.RFC3339))
	}

	recent := ask(time.Time{}, time.Time{})
	require.Greater(t, len(recent), 3, "recent results")
	recent = recent[len(recent)-3:]
	assert.Equal(t, []string{"failure, unknown", "success, done", "success, done"}, lists.Map(recent, summary), "newest results")
	assert.Equal(t, repairOf(day(days-1-failed)), recent[0].Command, "remedy of a failure that is no longer a problem")
	assert.Nil(t, recent[1].Remedy, "remedy of a success")

	archived := ask(day(days/3), day(days/3+3))
	require.Equal(t, []string{"success, done", "skipped, not-needed", "failure, unknown", "success, done"}, lists.Map(archived, summary), "archived results")
	assert.Equal(t, repairOf(day(days/3+failed)), archived[failed].Command, "remedy of an archived failure")
	assert.Equal(t, archived, ask(day(days/3), time.Time{})[:len(archived)], "first results of a period without an end")
	assert.Equal(t, archived[failed:failed+1], ask(day(days/3+failed), day(days/3+failed)), "results of one firing")
}
