package round_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
	"github.com/yacron2/yacron2/scheduler/round"
)

var (
	firing = time.Date(2026, 6, 1, 1, 0, 0, 0, time.UTC)
	chain  = []*jobspec.Job{{Name: "load", Enabled: true}, {Name: "report", Enabled: true, After: []string{"load"}}}

	resultNames = map[core.Result]string{
		0: "unknown", core.Succeeded: "succeeded", core.Failed: "failed", core.Lost: "lost", core.Missed: "missed",
		core.Skipped: "skipped", core.Blocked: "blocked",
	}
)

// TestTranscripts prints the results of the chain load -> report in one round. Each input line is a record:
//
//	recent|older|outbox JOB WHAT [REPEAT/ATTEMPT]
//
// WHAT is an outcome of a run, "running", "missed", "skipped" or "blocked". REPEAT counts the repeats of the round from 0.
// The line "evict JOB" fills the job's recent history with later runs. Each job has the former name old-JOB.
func TestTranscripts(t *testing.T) {
	datadriven.RunTest(t, "testdata/results", func(t *testing.T, d *datadriven.TestData) string {
		db := history.NewMemoryWith(history.DefaultLimits(), func() time.Time { return firing.AddDate(0, 0, 1) })
		renames := lists.Map(chain, func(j *jobspec.Job) core.NamedJob { return core.NamedJob{Name: j.Name, RenamedFrom: "old-" + j.Name} })
		db.SetNames(core.Names{}.Resolve(renames, nil, func(string) bool { return false }, core.TimeOf(firing)), "")
		records := &round.Records{Recent: db}
		for line := range strings.Lines(d.Input) {
			add(t, db, records, append(strings.Fields(line), "0/1"))
		}
		var lines []string
		results := records.Results(chain, firing)
		for _, job := range chain {
			result := results[job.Name]
			line := job.Name + ": " + resultNames[result.Result]
			if !result.RepeatedAt.IsZero() {
				line += fmt.Sprint(" in repeat ", result.RepeatedAt.Sub(firing).Minutes())
			}
			if result.LacksEnd {
				line += ", without the record of its end"
			}
			lines = append(lines, line)
		}
		return strings.Join(lines, "\n")
	})
}

func TestRepeatOfAnyDependencyVoidsTheResultOfAJoin(t *testing.T) {
	jobs := []*jobspec.Job{
		{Name: "left", Enabled: true}, {Name: "right", Enabled: true}, {Name: "join", Enabled: true, After: []string{"left", "right"}},
	}
	for _, repeated := range []string{"left", "right"} {
		db := history.NewMemoryWith(history.DefaultLimits(), func() time.Time { return firing.AddDate(0, 0, 1) })
		records := &round.Records{Recent: db}
		for _, job := range jobs {
			add(t, db, records, []string{"recent", job.Name, "success", "0/1"})
		}
		add(t, db, records, []string{"recent", repeated, "success", "1/1"})
		want := round.Result{RepeatedAt: firing.Add(time.Minute)}
		assert.Equal(t, want, records.Results(jobs, firing)["join"], "result of the join after a repeat of %s", repeated)
	}
}

func add(t *testing.T, db *history.DB, records *round.Records, words []string) {
	place, job, what := words[0], words[1], words[2]
	if place == "evict" {
		for i := range history.DefaultLimits().RunsPerJob + 1 {
			at := firing.Add(time.Hour + time.Duration(i)*time.Minute)
			require.NoError(t, db.AddRun(history.Run{ID: strconv.Itoa(i), Job: job, Firing: at, Attempt: 1, FinishedAt: at, Outcome: history.Success}))
		}
		return
	}

	var repeat, attempt int
	_, err := fmt.Sscanf(words[3], "%d/%d", &repeat, &attempt)
	require.NoError(t, err)
	run := history.Run{ID: strings.Join(words, " "), Job: job, Firing: firing, Attempt: attempt, StartedAt: firing, FinishedAt: firing, Outcome: history.Outcome(what)}
	if repeat > 0 {
		run.RepeatedAt = firing.Add(time.Duration(repeat) * time.Minute)
	}
	o := core.Outcome{Run: core.Run{Job: db.Names().ID(job), Firing: core.TimeOf(firing), Attempt: attempt}, RequestedAt: core.TimeOf(run.RepeatedAt), Final: true}
	o.First, o.Result = o.Firing, outcome.ResultOf(run.Outcome)
	switch {
	case place == "outbox":
		records.Outbox = append(records.Outbox, o)
	case place == "older":
		records.Older = append(records.Older, history.Record{Run: &run})
	case what == "missed":
		db.AddMissed(history.Missed{Job: job, Firing: firing, At: firing, Code: "down"})
	case what == "skipped", what == "blocked":
		data := fmt.Sprintf(`{"code":"upstream","blocked":%t,"repeat":%q}`, what == "blocked", run.RepeatedAt.Format(time.RFC3339))
		require.NoError(t, db.AddAnnotation(history.Annotation{ID: run.ID, Kind: outcome.SkipKind, Job: job, At: firing, Data: []byte(data)}))
	case what == "running":
		run.Outcome = ""
		require.NoError(t, db.AddStarted(run))
	default:
		require.NoError(t, db.AddRun(run))
	}
}
