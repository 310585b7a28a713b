package command

import (
	"io"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

// runOnTerminal is like run, on a terminal of some width.
func runOnTerminal(env map[string]string, width int, args ...string) string {
	var out strings.Builder
	e := testEnv(env, &out, io.Discard)
	e.Terminal = func(io.Writer) bool { return true }
	e.Width = func() int { return width }
	Run(args, e)
	return out.String()
}

func TestTerminalOnlyAddsColours(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/jobs": someJobs()})}
	piped := run(t, env, "jobs").out
	env["TERM"] = "xterm"
	coloured := runOnTerminal(env, 200, "jobs")
	assert.Contains(t, coloured, "\x1b[31mfailure (3) 4m ago\x1b[0m")
	assert.Equal(t, piped, strings.NewReplacer("\x1b[31m", "", "\x1b[32m", "", "\x1b[36m", "", "\x1b[0m", "").Replace(coloured), "without the colours")
	env["NO_COLOR"] = "1"
	assert.Equal(t, piped, runOnTerminal(env, 200, "jobs"), "with NO_COLOR")
}

func TestJobsFitTheTerminal(t *testing.T) {
	jobs := spreadJobs()
	jobs[0].Timezone, jobs[0].LastRun.Node = "Europe/Berlin", "a-node-with-a-long-name"
	jobs[1].Name, jobs[1].Paused = "clearsessions", &api.Pause{Everywhere: true, Until: api.At(noon.Add(time.Hour))}
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/jobs": jobs})}
	for width := 80; width <= 140; width += 10 {
		out := runOnTerminal(env, width, "jobs")
		assert.Contains(t, out, "2026-03-01 16:00:00+01:00", "the next run, at a width of %d", width)
		assert.Equal(t, 3+len(jobs), strings.Count(out, "\n"), "lines of:\n%s", out)
		for line := range strings.SplitSeq(out, "\n") {
			assert.LessOrEqual(t, utf8.RuneCountInString(line), width, "length of %q", line)
		}
	}
}

func TestTerminalShortensIDsButNoReason(t *testing.T) {
	const id, cause = "01a2fe562151ee50d0032cb1e1a45ad2", "the database has refused the connection for the third time"
	failure := api.Run{ID: id, Outcome: api.OutcomeFailure, Cause: cause}
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/runs": api.RunPage{Runs: []api.RunRecord{{Job: "j", Time: api.At(noon), Run: &failure}}}})}
	assert.Contains(t, run(t, env, "runs").out, id+"  "+cause+"\n", "through a pipe")
	assert.Contains(t, runOnTerminal(env, 80, "runs"), "  e1a45ad2\n  "+cause+"\n", "on a terminal")
}

func TestJobsListsTheWorstResultFirst(t *testing.T) {
	success := &api.Run{Outcome: api.OutcomeSuccess, Node: "a", FinishedAt: api.At(noon.Add(-time.Minute))}
	failing := &api.JobHealth{Conditions: []api.Condition{{Kind: api.ConditionFailing}}}
	jobs := []api.Job{
		{Name: "each", Enabled: true, LastRun: success, FailingOn: []string{"b"}, Health: failing},
		{Name: "own", Enabled: true, Host: "a"},
		{Name: "own", Enabled: true, Host: "b", Health: failing},
	}
	out := run(t, nil, "jobs", "-address", serve(t, map[string]any{"/cluster": threeNodes(), "/jobs": jobs})).out
	assert.Regexp(t, `(?s)^3 jobs, 2 failing\n.*failure on b; success 60s ago on a.*own +b +failing.*own +a `, out)
}
