package agent

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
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

// firingPages returns the results of all pages of the job j, newest first.
func (a *testAgent) firingPages(query string) (results []api.FiringResult) {
	a.t.Helper()
	for cursor := ""; ; {
		var page api.FiringResults
		body := a.wantStatus("GET", "/jobs/j/firings?scope=cluster&"+query+"&cursor="+cursor, http.StatusOK)
		require.NoError(a.t, json.Unmarshal([]byte(body), &page))
		slices.Reverse(page.Results)
		results = append(results, page.Results...)
		if cursor = page.NextCursor; cursor == "" {
			return results
		}
	}
}

func TestPagesOfFiringsListEachFiringOnce(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `jobs: [{name: j, command: "true", schedule: "0 * * * *"}]`+"\ndataDir: "+t.TempDir(), "")
	const firings, repaired, undone, manual, firstMissed, lastMissed = 160, 10, 20, 30, 40, 45
	began := time.Now().UTC().Truncate(time.Hour).Add(-firings * time.Hour)
	hour := func(n int) time.Time { return began.Add(time.Duration(n) * time.Hour) }
	add := func(id string, firing, start time.Time, outcome history.Outcome) {
		run := history.Run{ID: id, Job: "j", Node: "node-a", Attempt: 1, Outcome: outcome, Firing: firing, StartedAt: start, FinishedAt: start}
		if !firing.IsZero() && !firing.Equal(start) {
			run.RepeatedAt = start
		}
		require.NoError(t, a.history.AddRun(run))
	}
	var want []string
	for i := range firings {
		switch {
		case i == repaired, i == undone:
			add(fmt.Sprint("run-", i), hour(i), hour(i), history.Failure)
		case i == lastMissed:
			a.history.AddMissed(history.Missed{Job: "j", Node: "node-a", First: hour(firstMissed), Firing: hour(i), At: hour(i), Count: 6, Code: "down"})
		case i >= firstMissed && i < lastMissed:
			continue
		default:
			add(fmt.Sprint("run-", i), hour(i), hour(i), history.Success)
		}
		want = append(want, hour(i).Format(time.DateTime))
		if i == manual {
			add("manual", time.Time{}, hour(i).Add(time.Minute), history.Success)
			want = append(want, hour(i).Add(time.Minute).Format(time.DateTime))
		}
		if i == firings/2 { // The record of the repair is on a different page than its firing, and is no longer recent.
			add("repair", hour(repaired), hour(i).Add(time.Minute), history.Success)
		}
	}
	slices.Reverse(want)
	timeOf := func(r api.FiringResult) string { return r.At.UTC().Format(time.DateTime) }
	summary := func(r api.FiringResult) string {
		return fmt.Sprint(r.Result, " ", len(r.Runs), " ", api.IsLeft(r.Standing))
	}

	for _, limit := range []string{"1", "7", "200"} {
		all := a.firingPages("limit=" + limit)
		require.Equal(t, want, lists.Map(all, timeOf), "results in pages of %s", limit)
		assert.Equal(t, "success 2 false", summary(all[len(all)-1-repaired]), "the repaired firing in pages of %s", limit)
		assert.Equal(t, []string{"missed 0 true", "failure 1 true", "success 2 false"},
			lists.Map(a.firingPages("status=failure,missed&limit="+limit), summary), "failures in pages of %s", limit)
	}
	withinMiss := hour(firstMissed + 1).Format(time.RFC3339)
	assert.Equal(t, []string{"missed 0 true"}, lists.Map(a.firingPages("limit=5&from="+withinMiss+"&to="+withinMiss), summary), "a period within a range")

	var left api.UndoneFirings
	require.NoError(t, json.Unmarshal([]byte(a.wantStatus("GET", "/jobs/j/undone", http.StatusOK)), &left))
	describe := func(s api.Standing) string {
		return fmt.Sprint(s.First.Sub(began).Hours(), " ", s.Count, " ", s.Problem)
	}
	assert.Equal(t, []string{"20 1 false", "40 6 false"}, lists.Map(left.Standings, describe), "undone firings after later successes")
}
