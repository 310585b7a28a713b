//go:build unix

package agentsim

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestForbidWaitsForASilentRunUntilItIsGivenUp(t *testing.T) {
	testutil.Costly(t)
	term := newTerminal(t)
	for _, p := range places[1:] {
		t.Run(p.name, func(t *testing.T) {
			if p.name != "voter" {
				testutil.Long(t, "a cluster takes seconds")
			}
			job := object{"name": "j", "schedule": everyMinute, "command": lastsAnHour, "concurrencyPolicy": "Forbid", "nodes": []string{sharedTag}}
			if !p.untrusted {
				job["uses"] = []string{limit}
			}
			playJobs(t, p, []object{job}, func(f *fleet) { f.giveUpSilentRun(term) })
		})
	}
}

func (f *fleet) giveUpSilentRun(term *terminal) {
	sleep(time.Until(nextMinute().Add(10 * time.Second)))
	require.Len(f.t, f.processesOf("j"), 1, "runs before the fault")
	first := f.processesOf("j")[0]
	require.Same(f.t, f.victim, first.on.node, "node of the first run")
	assert.Equal(f.t, 1, term.run(f.spare, "yacron2 cancel -lost j").code, "exit code while the node answers")

	reconnect := f.cutOff()
	sleep(3 * time.Minute)
	require.Len(f.t, f.processesOf("j"), 1, "runs while the node is silent")
	isAdvised := func(p api.OpenProblem) bool { return p.Job == "j" && p.Code == api.CodeInterrupted }
	problems := get[[]api.OpenProblem](f.spare, "/problems")
	require.True(f.t, slices.ContainsFunc(problems, isAdvised), "the problems %+v should name the run", problems)
	assert.Contains(f.t, problems[slices.IndexFunc(problems, isAdvised)].Repair, "lostAfter", "advice")

	for _, n := range f.hosts[1:] {
		assert.Contains(f.t, term.run(n, "yacron2 why j").output, "skip (running-elsewhere): the run on a has not been given up", "why on %s", n)
	}
	for _, line := range []string{"yacron2 cancel j", "yacron2 cancel j -node a", "yacron2 cancel j -node all"} {
		assert.Contains(f.t, term.run(f.spare, line).output, "give it up: yacron2 cancel j -lost", "output of %s", line)
	}

	result := term.run(f.spare, "yacron2 cancel -lost j")
	require.Equal(f.t, "Gave up the run of j on a.\n", result.output)
	assert.Regexp(f.t, "If due now +runs on", term.run(f.spare, "yacron2 why j").output, "why after the run was given up")
	sleep(time.Minute)
	require.Len(f.t, f.processesOf("j"), 2, "runs after the first was given up")
	isLost := func(r api.Run) bool { return r.ID == first.id && r.Outcome == api.OutcomeLost }
	assert.True(f.t, slices.ContainsFunc(get[api.Runs](f.spare, "/jobs/j/runs?scope=cluster").Runs, isLost), "the first run should be lost")

	reconnect()
	sleep(time.Minute)
	assert.True(f.t, first.cancelled.Load(), "the node should end the run when it returns")
}
