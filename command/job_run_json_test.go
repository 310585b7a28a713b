package command

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/control"
)

// runJSON runs a command with -format=json, and decodes all of its standard output.
func runJSON[T any](t *testing.T, env map[string]string, args string, code int) (value T) {
	t.Helper()
	r := run(t, env, strings.Fields(args+" -format=json")...)
	r.requireCode(t, code)
	r.decode(t, &value)
	return value
}

func TestJobRunAsJSON(t *testing.T) {
	env := runningAgent(t, "dataDir: "+t.TempDir()+`
jobs:
  - {name: fails, command: echo text && exit 3, schedule: manual, captureStdout: true}
  - {name: yearly, command: exit 0, schedule: '@yearly'}
`)
	if got := runJSON[control.StartResult](t, env, "job run fails", base.ExitOK); got.RunID == "" {
		t.Errorf("got %+v, want a run ID", got)
	}
	if got := runJSON[control.StartResult](t, env, "job run fails -wait", 3); got.Run == nil || *got.Run.ExitCode != 3 {
		t.Errorf("-wait: got %+v, want a run with exit code 3", got)
	}
	if got := runJSON[[]control.StartResult](t, env, "job run fails -node all", base.ExitOK); len(got) != 1 {
		t.Errorf("-node all: got %+v, want one start", got)
	}
	if got := runJSON[[]control.StartResult](t, env, "job run yearly -again -from 2024-01-01 -to 2025-01-01", base.ExitOK); len(got) != 2 || got[1].Run == nil {
		t.Errorf("-from: got %+v, want two runs", got)
	}
	run(t, env, "job", "run", "unknown", "-format=json").expect(t, base.ExitFailed, nil, []string{"unknown"})
	run(t, env, "chain", "list", "-format=json").expect(t, base.ExitOK, []string{"[]"}, nil)
}

func TestChainListAsJSON(t *testing.T) {
	env := runningAgent(t, "jobs: [{name: a, command: exit 0, schedule: manual}, {name: b, command: exit 0, after: [a]}]\n")
	if got := runJSON[[]api.Chain](t, env, "chain list", base.ExitOK); len(got) != 1 || len(got[0].Steps) != 2 {
		t.Errorf("got %+v, want one chain of two jobs", got)
	}
}
