package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/deploy"
)

const warmJob = "jobs:\n- {name: warm, command: exit 1, schedule: '0 3 1 1 * 2098'}\n"

func TestPlanListsWhatEnds(t *testing.T) {
	env := runningAgent(t, warmJob)
	run(t, env, "job", "run", "-wait", "warm").requireCode(t, base.ExitFailed)
	run(t, env, "job", "pause", "-note", "cold cache", "warm").requireCode(t, base.ExitOK)
	run(t, env, "silence", "warm").requireCode(t, base.ExitOK)

	renamed := jobsDir(t, strings.Replace(warmJob, "warm", "web-warm", 1))
	run(t, env, "plan", renamed).expect(t, base.ExitOK, []string{"    ENDS its pause ", ": cold cache\n    ENDS its silence (warm) until ", "    ENDS its problem (failing)\n"}, nil)
	var p deploy.Plan
	run(t, env, "plan", "-format=json", renamed).decode(t, &p)
	require.NotEmpty(t, p.Jobs, "changes")
	assert.Equal(t, "warm", p.Jobs[0].Name, "job of the first change")
	assert.Len(t, p.Jobs[0].Ends.Pauses, 1, "pauses that end")

	changed := jobsDir(t, strings.Replace(warmJob, "exit 1", "exit 0", 1))
	assert.NotContains(t, run(t, env, "plan", changed).out, "ENDS", "the plan for a job that keeps its name")
}

func TestPlanListsPatternsThatNoLongerMatch(t *testing.T) {
	env := runningAgent(t, warmJob)
	run(t, env, "job", "pause", "-match", "warm*").requireCode(t, base.ExitOK)
	run(t, env, "silence", "warm*").requireCode(t, base.ExitOK)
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
	run(t, env, "job", "pause", "app.crontab:1").requireCode(t, base.ExitOK)
	planFor := func(text string) string { return run(t, env, "plan", withCrontab(t.TempDir(), text)).out }
	assert.NotContains(t, planFor("\n\n"+first+second), "ENDS", "the plan for an entry that moves to a different line")
	assert.Contains(t, planFor(second), "unless an edited line succeeds this crontab entry", "the plan without the paused entry")
}

func TestPlanListsWhatRenamedFromKeeps(t *testing.T) {
	dir := jobsDir(t, warmJob+apiWithTokens)
	env := agentIn(t, dir)
	run(t, env, "job", "pause", "warm").requireCode(t, base.ExitOK)
	run(t, env, "silence", "warm").requireCode(t, base.ExitOK)

	withKey := strings.Replace(warmJob, "warm", "web-warm, renamedFrom: warm", 1)
	r := run(t, env, "plan", jobsDir(t, withKey))
	r.expect(t, base.ExitOK, []string{"- warm\n", "is renamed to web-warm", "KEEPS its runs", "KEEPS its pause ", "KEEPS its silence (warm)"}, nil)
	assert.NotContains(t, r.out, "ENDS", "the plan with the key")
	assert.NotContains(t, r.out, "If this job replaces", "the plan with the key")

	require.NoError(t, os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte(withKey+apiWithTokens), 0o600))
	run(t, env, "reload").requireCode(t, base.ExitOK)
	run(t, env, "plan", jobsDir(t, withKey)).expect(t, base.ExitOK, []string{"No changes"}, nil)
	withoutKey := jobsDir(t, strings.Replace(warmJob, "warm", "web-warm", 1))
	r = run(t, env, "plan", withoutKey)
	r.expect(t, base.ExitOK, []string{"renamedFrom: warm -> (not set)"}, nil)
	assert.NotContains(t, r.out, "ENDS", "the plan that removes the key")
}

func TestPlanListsThePauseThatANewLabelEnds(t *testing.T) {
	labelled := func(labels string) string {
		return strings.Replace(warmJob, "warm", "warm, labels: {"+labels+"}", 1)
	}
	env := agentIn(t, jobsDir(t, labelled("team: billing")+apiWithTokens))
	run(t, env, "pause", "-label", "team=billing").requireCode(t, base.ExitOK)

	assert.Contains(t, run(t, env, "plan", jobsDir(t, labelled("team: payments"))).out, "ENDS its pause", "the plan that changes the label")
	assert.NotContains(t, run(t, env, "plan", jobsDir(t, labelled("team: billing, urgency: page"))).out, "ENDS", "the plan that adds a label")
}

func TestPlanSuggestsRenamedFrom(t *testing.T) {
	const keys = ", command: x, schedule: 'H 3 1 1 * 2098', environment: {A: b}}\n"
	env := runningAgent(t, "jobs:\n- {name: warm"+keys)
	for jobs, suggests := range map[string]bool{
		"- {name: web-warm" + keys:                           true,
		"- {name: web-warm, renamedFrom: wram" + keys:        true,
		"- {name: web-warm, nice: 1" + keys:                  false,
		"- {name: web-warm" + keys + "- {name: warm" + keys:  false,
		"- {name: web-warm" + keys + "- {name: other" + keys: false,
	} {
		out := run(t, env, "plan", jobsDir(t, "jobs:\n"+jobs)).out
		assert.Equal(t, suggests, strings.Contains(out, `add renamedFrom: "warm"`), "suggestion in the plan:\n%s", out)
	}
}

func TestPlanListsPlannedPausesThatEnd(t *testing.T) {
	env := runningAgent(t, warmJob)
	tomorrow := time.Now().Add(24 * time.Hour).UTC().Format(time.RFC3339)
	runWithClock(time.Now, env, "pause", "-from", tomorrow, "-for", "1h", "warm").requireCode(t, base.ExitOK)
	runWithClock(time.Now, env, "pause", "-from", tomorrow, "-for", "1h", "-all").requireCode(t, base.ExitOK)
	out := run(t, env, "plan", jobsDir(t, strings.Replace(warmJob, "warm", "web-warm", 1))).out
	assert.Equal(t, 1, strings.Count(out, "ENDS its planned pause from "), "planned pauses that end in:\n%s", out)
}
