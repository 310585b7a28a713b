package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const warmJob = "jobs:\n- {name: warm, command: exit 1, schedule: '0 3 1 1 * 2098'}\n"

func TestPlanListsWhatEnds(t *testing.T) {
	env := runningAgent(t, warmJob)
	run(t, env, "job", "run", "-wait", "warm").requireCode(t, exitFailed)
	run(t, env, "job", "pause", "-note", "cold cache", "warm").requireCode(t, exitOK)
	run(t, env, "silence", "warm").requireCode(t, exitOK)

	renamed := jobsDir(t, strings.Replace(warmJob, "warm", "web-warm", 1))
	run(t, env, "plan", renamed).expect(t, exitOK, []string{"    ENDS its pause ", ": cold cache\n    ENDS its silence (warm) until ", "    ENDS its problem (failing)\n"}, nil)
	var p plan
	run(t, env, "plan", "-format=json", renamed).decode(t, &p)
	assert.Len(t, p.changeOf("warm").Ends.Pauses, 1, "pauses that end")

	changed := jobsDir(t, strings.Replace(warmJob, "exit 1", "exit 0", 1))
	assert.NotContains(t, run(t, env, "plan", changed).out, "ENDS", "the plan for a job that keeps its name")
}

func TestPlanListsPatternsThatNoLongerMatch(t *testing.T) {
	env := runningAgent(t, warmJob)
	run(t, env, "job", "pause", "-match", "warm*").requireCode(t, exitOK)
	run(t, env, "silence", "warm*").requireCode(t, exitOK)
	planFor := func(name string) string {
		return run(t, env, "plan", jobsDir(t, strings.Replace(warmJob, "warm", name, 1))).out
	}
	assert.NotContains(t, planFor("warm-web"), "ENDS", "the plan for a name that matches")
	assert.Contains(t, planFor("web-warm"), "ENDS its pause with all jobs matching warm*", "the plan for a different name")
	assert.Contains(t, planFor("web-warm"), "ENDS its silence (warm*)", "the plan for a different name")
}

func TestPlanFollowsCrontabEntries(t *testing.T) {
	withCrontab := func(dir, text string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "app.crontab"), []byte(text), 0o600))
		return dir
	}
	const first, second = "0 3 1 1 * first\n", "0 4 1 1 * second\n"
	env := agentIn(t, withCrontab(jobsDir(t, apiWithTokens), first+second))
	run(t, env, "job", "pause", "app.crontab:1").requireCode(t, exitOK)
	planFor := func(text string) string { return run(t, env, "plan", withCrontab(t.TempDir(), text)).out }
	assert.NotContains(t, planFor("\n\n"+first+second), "ENDS", "the plan for an entry that moves to a different line")
	assert.Contains(t, planFor(second), "unless an edited line succeeds this crontab entry", "the plan without the paused entry")
}
