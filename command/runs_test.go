package command

import (
	"encoding/csv"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

// serveRuns answers GET /runs with two records in a page, and returns the queries that it gets.
func serveRuns(t *testing.T, all api.RunPage) (env map[string]string, queries chan string) {
	queries = make(chan string, 100)
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		queries <- r.URL.RawQuery
		from, _ := strconv.Atoi(r.FormValue("cursor"))
		limit, _ := strconv.Atoi(r.FormValue("limit"))
		page, to := all, min(from+min(limit, 2), len(all.Runs))
		if page.Runs = all.Runs[from:to]; to < len(all.Runs) {
			page.NextCursor = strconv.Itoa(to)
		}
		_ = json.NewEncoder(w).Encode(page)
	}))
	t.Cleanup(server.Close)
	return map[string]string{base.EnvAddress: server.URL}, queries
}

func someRuns() api.RunPage {
	ago := func(minutes int) api.Instant { return api.At(noon.Add(-time.Duration(minutes) * time.Minute)) }
	return api.RunPage{CompleteSince: ago(100), Runs: []api.RunRecord{
		{Job: "=cmd()", Status: "failure", Time: ago(1), Run: &api.Run{
			ID: "r3", Node: "a", Trigger: "retry", Attempt: 2, ExitCode: new(-9), Duration: new(1.5), FailReason: " @sum;-1,\"x\"\n\x1b[1m", Firing: ago(2),
		}},
		{Job: "backup", Status: "missed", Time: ago(5), Missed: &api.Missed{Node: "b", Code: "down", Reason: "no agent", Firing: ago(5), First: ago(7), Count: 3}},
		{Job: "backup", Status: "success", Time: ago(9), Run: &api.Run{ID: "r1", Node: "a", Trigger: "schedule", Attempt: 1, ExitCode: new(0), Duration: new(0.25)}},
	}}
}

func TestRunsFollowsPages(t *testing.T) {
	env, queries := serveRuns(t, someRuns())
	r := run(t, env, "runs", "-job=b*", "-node=a", "-status=failure,lost", "-status=missed", "-trigger=retry", "-from=1h", "-to=11:59")
	if got, want := <-queries, "fold_polls=true&from=2026-03-01T11%3A00%3A00Z&job=b%2A&limit=1000&node=a&status=failure%2Clost%2Cmissed&to=2026-03-01T11%3A59%3A00Z&trigger=retry"; got != want {
		t.Errorf("the query is %s, want %s", got, want)
	}
	r.expect(t, base.ExitOK, []string{"TIME"}, nil)
	golden(t, "runs.txt", r.out)

	for args, want := range map[string]int{"-n=0": 3, "-n=1": 1, "-n=2": 2, "-n=9": 3} {
		var records []api.RunRecord
		if err := json.Unmarshal([]byte(run(t, env, "runs", "-format=json", args).out), &records); err != nil || len(records) != want {
			t.Errorf("%s: %d records, %v", args, len(records), err)
		}
	}
}

func TestRunsAsCSVHasNoFormula(t *testing.T) {
	env, _ := serveRuns(t, someRuns())
	rows, err := csv.NewReader(strings.NewReader(run(t, env, "runs", "-format=csv").out)).ReadAll()
	want := []string{"2026-03-01T11:59:00+00:00", "'=cmd()", "failure", "a", "2026-03-01T11:58:00+00:00", "", "1.500", "-9", "retry", "2", "r3", "", "", "", `' @sum;'-1,"x" \x1b[1m`}
	require.NoError(t, err)
	require.Len(t, rows, 4, "rows, including the header")
	assert.Equal(t, want, rows[1], "row with formulas")
	assert.Equal(t, "3", rows[2][13], "column %s of the second record", rows[0][13])
}

func TestRunsSaysWhatIsMissing(t *testing.T) {
	page := someRuns()
	page.Runs, page.CatchingUp, page.Gaps = nil, true, []api.Gap{{Node: "b", From: api.At(noon.Add(-time.Hour)), To: api.At(noon)}}
	env, _ := serveRuns(t, page)
	notes := []string{"records before 2026-03-01 10:20:00Z", "of node b may be missing from 2026-03-01 11:00:00Z to 2026-03-01 12:00:00Z", "still copying"}
	run(t, env, "runs", "-from=7d").expect(t, base.ExitOK, []string{"no runs\n"}, notes)
	run(t, env, "runs", "-from=7d", "-format=json").expect(t, base.ExitOK, []string{"[]\n"}, notes)
}

func TestRunsErrors(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, nil)}
	run(t, env, "runs", "-from=recently").expect(t, base.ExitMisuse, nil, []string{"expected a time such as 2h"})
	run(t, env, "runs", "-format=xml").expect(t, base.ExitMisuse, nil, []string{"table, csv or json"})
	run(t, env, "runs", "-n=-1").expect(t, base.ExitMisuse, nil, []string{"above 0"})
	run(t, env, "job", "list", "-format=csv").expect(t, base.ExitMisuse, nil, []string{"table or json"})
}

func TestRunsSummary(t *testing.T) {
	answer := api.RunTotals{Totals: []api.RunTotal{
		{Name: "backup", Runs: 30, Success: 27, Failure: 2, Lost: 1, MedianDuration: new(754.0), MaxDuration: new(3600.0)},
		{Name: "=idle", Missed: 4},
	}}
	answer.CompleteSince = api.At(noon.Add(-time.Hour))
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/runs/totals": answer})}

	t.Run("table", func(t *testing.T) {
		r := run(t, env, "runs", "-summary", "-from=7d")
		r.expect(t, base.ExitOK, []string{"JOB"}, []string{"records before 2026-03-01 11:00:00Z"})
		golden(t, "runs-summary.txt", r.out)
	})
	t.Run("csv", func(t *testing.T) {
		want := "max_duration\nbackup,30,27,2,0,1,0,754.000,3600.000\n'=idle,0,0,0,0,0,4,,\n"
		run(t, env, "runs", "-summary", "-format=csv").expect(t, base.ExitOK, []string{want}, nil)
	})
	t.Run("the slowest as JSON", func(t *testing.T) {
		var got []api.RunTotal
		run(t, env, "runs", "-summary", "-n=1", "-format=json").decode(t, &got)
		require.Len(t, got, 1, "totals")
		assert.Equal(t, "backup", got[0].Name, "slowest job")
	})
}

func TestRunsOnATerminal(t *testing.T) {
	const hint = "hint: these are the newest 50 rows; for more, add a period such as -from=7d, or -n=0 for all\n"
	for _, c := range []struct {
		terminal, option string
		records, rows    int
		hint             string
	}{
		{"xterm", "-node=a", 51, 50, hint},
		{"xterm", "-node=a", 50, 50, ""},
		{"", "-node=a", 51, 51, ""},
		{"xterm", "-n=0", 51, 51, ""},
		{"xterm", "-n=50", 51, 50, ""},
		{"xterm", "-from=1h", 51, 51, ""},
		{"xterm", "-to=1m", 51, 51, ""},
		{"xterm", "-format=csv", 51, 51, ""},
		{"xterm", "-format=json", 51, 51, ""},
	} {
		env, _ := serveRuns(t, api.RunPage{Runs: slices.Repeat(someRuns().Runs[2:], c.records)})
		env["TERM"] = c.terminal
		r := run(t, env, "runs", c.option)
		assert.Equal(t, c.rows, strings.Count(r.out, "backup"), "rows for %+v", c)
		assert.Equal(t, c.hint, r.err, "standard error for %+v", c)
	}
}
