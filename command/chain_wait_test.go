package command

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

func TestChainRunWaitReportsTheRound(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, `
jobs:
  - {name: good, schedule: manual, command: exit 0}
  - {name: flaky, after: good, command: 'exit $((2-YACRON2_ATTEMPT))', onFailure: {retry: {maximumRetries: 1, initialDelay: 0.1}}}
  - {name: unused, after: flaky, command: exit 1, enabled: false}

  - {name: bad, schedule: manual, command: exit 0}
  - {name: upload, after: bad, command: exit 3}
  - {name: announce, after: upload, command: exit 0}
  - {name: tidy, after: upload, triggerRule: all_done, command: exit 0}
`)
	run(t, env, "chain", "run", "good", "-wait").expect(t, base.ExitOK, []string{"flaky succeeded on a", "unused skipped", "Z succeeded.\n"}, nil)
	run(t, env, "chain", "run", "bad", "-wait").expect(t, base.ExitFailed,
		[]string{"upload failed on a", "exited with code 3", "announce blocked", "tidy succeeded"},
		[]string{"did not succeed: upload failed", "yacron2 chain retry bad -at 2"})
}

func TestChainRunWaitOutlastsAnApproval(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, `
jobs:
  - {name: build, schedule: manual, command: exit 0}
  - {name: release, after: build, approval: true}
`)
	done := make(chan result, 1)
	go func() { done <- run(t, env, "chain", "run", "build", "-wait") }()
	awaitOutput(t, env, "WAITING FOR APPROVAL", "chain", "show", "build")
	run(t, env, "chain", "approve", "release", "-reject").requireCode(t, base.ExitOK)
	(<-done).expect(t, base.ExitFailed, []string{"release failed: rejected"}, []string{"yacron2 chain approve release -again -at 2"})
}

func TestChainRunWaitDoesNotCallARejectedRoundASuccess(t *testing.T) {
	t.Parallel()
	rejected := api.Step{Name: "b", After: []string{"a"}, Approval: true, State: api.StepSkipped, Run: &api.Run{Outcome: api.OutcomeCancelled}}
	env := serveRound(t, []api.Step{{Name: "a", State: api.StepSucceeded}, rejected})
	run(t, env, "chain", "run", "a", "-wait").expect(t, base.ExitOK, []string{"has ended, because b was rejected"}, nil)
}

// serveRound answers like an agent whose chain of the jobs a and b passes through some states, one per request. A nil
// entry is an outage. The last entry is repeated.
func serveRound(t *testing.T, states ...[]api.Step) map[string]string {
	t.Helper()
	var requests atomic.Int64
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		var answer any = api.Start{State: api.StartStarted, Node: "n", Firing: api.At(noon)}
		if r.Method == http.MethodGet {
			steps := states[min(int(requests.Add(1)), len(states))-1]
			if steps == nil {
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			answer = api.Chain{Name: "a", Firing: api.At(noon), Steps: steps}
		}
		assert.NoError(t, json.NewEncoder(w).Encode(answer))
	}))
	t.Cleanup(server.Close)
	return map[string]string{base.EnvAddress: server.URL}
}

func TestChainRunWaitSaysOnceWhatTheRoundWaitsFor(t *testing.T) {
	t.Parallel()
	round := func(a, reasonA, b, reasonB string) []api.Step {
		return []api.Step{{Name: "a", State: a, Reason: reasonA}, {Name: "b", After: []string{"a"}, Approval: true, State: b, Reason: reasonB}}
	}
	approval := round(api.StepSucceeded, "", api.StepWaiting, "it waits for an approval")
	env := serveRound(t,
		round("", "", "", ""),
		round(api.StepLost, "", api.StepBlocked, ""), // The record has arrived before the state with the retry.
		round(api.StepRetrying, "due at 1", api.StepWaiting, "a has not ended"),
		nil,
		round(api.StepRetrying, "due at 2", api.StepWaiting, "a has not ended"),
		approval, approval, approval,
		round(api.StepSucceeded, "", api.StepSucceeded, "approved by Ann"))
	assert.Equal(t, result{base.ExitOK, `Started a on n in the round of 2026-03-01 12:00:00Z.
a retrying: due at 1
a succeeded
b waiting: it waits for an approval
b succeeded: approved by Ann
The round of 2026-03-01 12:00:00Z succeeded.
`, "hint: yacron2 chain approve b -at 2026-03-01T12:00:00Z continues the round\n"}, run(t, env, "chain", "run", "a", "-wait"))
}

func TestChainRunWaitGivesUpWithoutAState(t *testing.T) {
	t.Parallel()
	for name, steps := range map[string][]api.Step{"an outage": nil, "missing records": {{Name: "a", State: api.StepSucceeded}, {Name: "b"}}} {
		env := serveRound(t, steps)
		var out strings.Builder
		now := noon
		code := Run([]string{"chain", "run", "a", "-wait"}, base.Env{
			Stdout: &out, Stderr: &out,
			Getenv: func(name string) string { return env[name] },
			Now:    func() time.Time { now = now.Add(2 * time.Minute); return now },
		})
		assert.Equal(t, base.ExitFailed, code, "exit code after %s", name)
		assert.Contains(t, out.String(), "the round may still be running: yacron2 chain show a -at", "output after %s", name)
	}
}
