package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestChainShowAndRetry(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/jobs/dump/chain": api.Chain{Name: "dump", Firing: api.At(noon), Steps: []api.Step{
			{Name: "dump", State: api.StepSucceeded},
			{Name: "check", After: []string{"dump"}, State: api.StepUnknown},
			{Name: ".", After: []string{"dump"}, State: api.StepSucceeded},
			{Name: ".x", After: []string{"dump"}, State: api.StepSucceeded},
			{Name: "mail", After: []string{"dump"}, State: api.StepSucceeded},
			{Name: "tidy", After: []string{"check", "dump"}, State: api.StepFailed},
		}},
		"/jobs/check/firings/2026-03-01T12:00:00Z/start": api.Start{State: api.StartStarted, Node: "b"},
	})}
	run(t, env, "chain", "show", "dump").expect(t, base.ExitOK, []string{"\ndump ", "\n├─ check ", "\n│  └─ tidy (also after dump) ", "\n└─ mail "}, nil)
	run(t, env, "chain", "retry", "dump").expect(t, base.ExitOK, []string{"Started check on b"}, []string{"check may still be running"}) // tidy follows by itself
	run(t, env, "chain", "retry", "dump", "-from", "x").expect(t, base.ExitFailed, nil, []string{"x is not a job of this chain"})
}

func TestChainRunChecksAllParametersFirst(t *testing.T) {
	env := runningAgent(t, "dataDir: "+t.TempDir()+`
jobs:
  - {name: a, command: exit 0, schedule: '0 3 1 1 * 2098', parameters: [{name: A, default: x, values: [x, y]}]}
  - {name: b, command: exit 0, schedule: '0 3 1 1 * 2098', parameters: [{name: B, default: x}]}
  - {name: c, command: exit 0, schedule: '0 3 1 1 * 2098'}
  - {name: last, command: exit 0, after: [a, b, c]}
`)
	run(t, env, "chain", "run", "a", "-set", "A=z").expect(t, base.ExitFailed, nil, []string{"A must be one of x, y"})
	run(t, env, "chain", "run", "a", "-set", "C=y").expect(t, base.ExitFailed, nil, []string{"parameter C"})
	run(t, env, "actions", "-action=start").expect(t, base.ExitOK, []string{"No actions"}, nil)
	run(t, env, "chain", "run", "a", "-set", "A=y", "-set", "B=y").expect(t, base.ExitOK, []string{"Started a"}, []string{"-set applies to"})
	run(t, env, "actions", "-action=start").expect(t, base.ExitOK, []string{"a new round; with A;", "a new round; with B;", "a new round; run"}, nil)
}

func TestNextShowsWhatIsOwed(t *testing.T) {
	file := filepath.Join(t.TempDir(), "jobs.yaml")
	if err := os.WriteFile(file, []byte(`jobs: [{name: a, schedule: "@daily", command: "true"}, {name: b, after: [a], command: "true"}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	agent := serve(t, map[string]any{"/jobs": []api.Job{{Name: "a", Owed: &api.Owed{Count: 2, First: api.At(noon), Last: api.At(noon), Waits: "no majority"}}}})
	run(t, nil, "next", file, "-address", agent).expect(t, base.ExitOK, []string{"OWED", "no majority", "after a"}, nil)
	run(t, nil, "next", file, "-address", nobody).expect(t, base.ExitOK, []string{"2026-03-02"}, []string{"cannot list the firings that are waiting to run"})
}

func TestChainRetryWithoutAFailedJob(t *testing.T) {
	round := func(state string) api.Chain {
		return api.Chain{Firing: api.At(noon), Rounds: []api.Instant{api.At(noon)}, Steps: []api.Step{{Name: "a", State: state}}}
	}
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/jobs/old/chain": round(""), "/jobs/new/chain": round(api.StepRetrying)})}
	run(t, env, "chain", "show", "old").expect(t, base.ExitOK, []string{"partly unknown"}, nil)
	run(t, env, "chain", "retry", "old").expect(t, base.ExitFailed, nil, []string{"no record of a"})
	run(t, env, "chain", "retry", "new").expect(t, base.ExitOK, []string{"No job"}, []string{"chain retry a -from a -at 2026-03-01T12:00:00Z"})
}

func TestChainRetryStartsABlockedStepOnlyOnRequest(t *testing.T) {
	steps := []api.Step{{Name: "a", State: api.StepSucceeded}, {Name: "b", After: []string{"a"}, State: api.StepBlocked}}
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/jobs/b/chain": api.Chain{Firing: api.At(noon), Steps: steps},
		"/jobs/b/firings/2026-03-01T12:00:00Z/start": api.Start{State: api.StartStarted},
	})}
	run(t, env, "chain", "retry", "b").expect(t, base.ExitOK, []string{"No job"}, []string{"chain retry b -from b -at 2026-03-01T12:00:00Z"})
	run(t, env, "chain", "retry", "b", "-from", "b", "-at", "2026-03-01T12:00:00Z").expect(t, base.ExitOK, []string{"Started b"}, nil)
}

// The agent does not always repeat the other jobs with the first one.
func TestChainRetryOfBranchesOneByOne(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/jobs/a/chain": api.Chain{Firing: api.At(noon), Steps: []api.Step{{Name: "a", State: api.StepFailed}, {Name: "b", State: api.StepLost}}},
		"/jobs/a/firings/2026-03-01T12:00:00Z/start": api.Start{State: api.StartStarted},
		"/jobs/b/firings/2026-03-01T12:00:00Z/start": api.Start{State: api.StartWaiting, Reason: "waiting for a slot"},
	})}
	run(t, env, "chain", "retry", "a").expect(t, base.ExitOK, []string{"Started a", "Accepted b", "waiting for a slot"}, nil)
}

func TestCancelARetryAndRepeatTheBranches(t *testing.T) {
	dir := t.TempDir()
	env := runningAgent(t, strings.ReplaceAll(`
dataDir: DIR/data
jobs:
  - {name: first, command: exit 0, schedule: '0 3 1 1 * 2098'}
  - {name: a, command: test -e DIR/ok, after: first}
  - {name: b, command: test -e DIR/ok, after: first, onFailure: {retry: {maximumRetries: 1, initialDelay: 200}}}
  - {name: c, command: test -e DIR/ok, after: first}
  - {name: last, command: exit 0, after: [a, b, c]}
`, "DIR", dir))
	shows := func(pattern string, args ...string) {
		t.Helper()
		awaitOutput(t, env, pattern, args...)
	}
	run(t, env, "chain", "run", "first").expect(t, base.ExitOK, []string{"Started"}, nil)
	shows(`"retry":`, "job", "show", "-format=json", "b")
	run(t, env, "job", "cancel", "b").expect(t, base.ExitFailed, nil, []string{"-retries drops it"})
	run(t, env, "job", "cancel", "b", "-retries").expect(t, base.ExitOK, []string{"Cancelled the pending retries of b"}, nil)
	run(t, env, "job", "cancel", "b", "-retries").expect(t, base.ExitFailed, nil, []string{"no retry"})
	shows("blocked", "chain", "show", "first")
	shows("yacron2 repair a -from 2", "status")
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "ok"), nil, 0o600))
	run(t, env, "chain", "retry", "first").expect(t, base.ExitOK, []string{"Started a", ": b, c."}, nil)
	shows("State +succeeded", "chain", "show", "first")
}

func TestChainShowReadsTheArchive(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, "dataDir: "+t.TempDir()+`
jobs:
  - {name: first, command: 'exit $((YACRON2_ATTEMPT+2))', schedule: '@yearly', onFailure: {retry: {maximumRetries: 1, initialDelay: 0.01}}}
  - {name: last, command: exit 0, after: first}
`)
	const at = "-at=2026-01-01T00:00:00Z"
	run(t, env, "job", "run", "first", at)
	var before string
	testutil.Await(t, "the end of the round", func() bool {
		before = run(t, env, "chain", "show", "first", at).out
		return strings.Contains(before, "blocked") && strings.Contains(before, "code 4")
	})
	for range history.DefaultLimits().RunsPerJob + 1 {
		run(t, env, "job", "run", "first", "-wait")
	}
	run(t, env, "chain", "show", "first", at).expect(t, base.ExitOK, []string{before}, nil)
	run(t, env, "chain", "show", "first", "-at=2025-01-01T00:00:00Z").expect(t, base.ExitOK, []string{"unknown round"}, nil)
	run(t, env, "chain", "retry", "first", at).expect(t, base.ExitOK, []string{"Started first on a in the round of 2026-01-01"}, nil)
}
