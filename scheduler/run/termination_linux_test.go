package run

import (
	"encoding/json"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// crashWhileEnding simulates an agent that cancels a script, and dies after signalling only the first process. It
// returns the script's step, and what that agent has stored.
func crashWhileEnding(t *testing.T, script string) (step procStat, id Identity, stored *Termination) {
	var p *Process
	spec := shell(script)
	spec.BeforeSignal = func(termination Termination) {
		text, err := json.Marshal(termination)
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(text, &stored))
		detach(t, p).Release()
	}
	p = Start(spec)
	step, id = printedProcess(t, p), p.Identity()
	p.Cancel()

	require.NoError(t, syscall.Kill(id.PID, syscall.SIGTERM))
	testutil.Await(t, "the end of the first process", func() bool { return !id.Alive() })
	_, _ = syscall.Wait4(id.PID, nil, 0, nil) // init would reap the process
	require.True(t, isRunning(step), "the step should outlive the first process")
	return step, id, stored
}

func TestNextAgentEndsTheSurvivorsOfARun(t *testing.T) {
	for name, c := range map[string]struct {
		script      string
		killTimeout time.Duration
	}{
		"SIGTERM in the first session": {politeStep, time.Hour},
		"SIGTERM in a nested session":  {politeSession, time.Hour},
		"SIGKILL in the first session": {stubbornStep, 50 * time.Millisecond},
		"SIGKILL in a nested session":  {stubbornSession, 0},
	} {
		t.Run(name, func(t *testing.T) {
			step, id, stored := crashWhileEnding(t, c.script)
			require.True(t, id.CanBeAdopted(stored), "the run should be adopted while its step is running")

			result := expectEndsWithRun(t, Adopt(Spec{KillTimeout: c.killTimeout}, id, stored), step)
			assert.True(t, result.Cancelled, "the run should count as cancelled")
			assert.False(t, result.AllEnded, "the earlier agent may have missed a process")
			assert.False(t, id.CanBeAdopted(stored), "the run should not be adopted after its end")
		})
	}
}

func TestSurvivorsProvideOutputAndEnvironment(t *testing.T) {
	const step = `sh -c 'trap "echo cleaning up; exit" TERM; echo $$; while :; do sleep 0.05; done' & wait`
	for name, prefix := range map[string]string{"first session": "", "nested session": "setsid "} {
		t.Run(name, func(t *testing.T) {
			_, id, stored := crashWhileEnding(t, "export TOKEN=value; "+prefix+step)
			assert.Contains(t, id.Environ(stored), "TOKEN=value", "environment, which the next agent needs to mask secrets")
			result := finish(t, Adopt(Spec{KillTimeout: time.Hour, SaveLimit: 10}, id, stored))
			assert.Equal(t, "cleaning up\n", result.Stdout.Text, "output after the adoption")
		})
	}
}

// An unrelated session may have received the ID of the first session while no agent was running.
func TestHandoverDoesNotRenewAnEmptyFirstSession(t *testing.T) {
	step, id, stored := crashWhileEnding(t, stubbornSession)
	h := detach(t, Adopt(Spec{KillTimeout: time.Hour}, id, stored))
	assert.Equal(t, stored.LastSeen, h.lastSeen(), "when the first session last belonged to the run")
	h.Release()
	h.KillIn = 0
	expectEndsWithRun(t, Resume(Spec{}, h), step)
}

func TestOnlySurvivorsOfTheSameRunAreAdopted(t *testing.T) {
	_, id, stored := crashWhileEnding(t, politeStep)
	assert.False(t, id.CanBeAdopted(nil), "a run that has ended by itself should not be adopted")

	for name, change := range map[string]func(*Identity, *Termination){
		"an earlier boot": func(id *Identity, _ *Termination) { id.Boot = "other" },
		"an older session": func(id *Identity, _ *Termination) {
			id.After = sinceBoot() + time.Second
			id.Before = id.After
		},
		"a newer session": func(id *Identity, stored *Termination) {
			id.After -= time.Second
			id.Before, stored.LastSeen = id.After, id.After
		},
	} {
		t.Run(name, func(t *testing.T) {
			id, stored := id, *stored
			change(&id, &stored)
			assert.False(t, id.CanBeAdopted(&stored), "processes with the same session ID should not be adopted")
		})
	}
}

func TestBeforeSignal(t *testing.T) {
	for name, c := range map[string]struct {
		limit    time.Duration
		end      func(*Process)
		timedOut []bool // of each call
	}{
		"Cancel":          {end: (*Process).Cancel, timedOut: []bool{false}},
		"time limit":      {limit: time.Millisecond, end: func(*Process) {}, timedOut: []bool{true}},
		"Kill":            {end: (*Process).Kill},
		"a second ending": {end: func(p *Process) { p.Kill(); p.Cancel() }},
	} {
		t.Run(name, func(t *testing.T) {
			var timedOut []bool
			spec := shell("exec sleep 600")
			spec.ExecutionTimeout = c.limit
			spec.BeforeSignal = func(termination Termination) { timedOut = append(timedOut, termination.TimedOut) }
			p := Start(spec)
			c.end(p)
			finish(t, p)
			assert.Equal(t, c.timedOut, timedOut, "calls")
		})
	}
}
