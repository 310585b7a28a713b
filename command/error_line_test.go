package command

import (
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
)

func TestCommandsShowTheLineThatExplainsAFailure(t *testing.T) {
	const line = "KeyError: \x1b[2Jtotal"
	failure := api.Run{ID: "r1", Outcome: api.OutcomeFailure, Cause: "exited with code 1", ErrorLine: line}
	health := &api.JobHealth{Conditions: []api.Condition{{Kind: api.ConditionFailing, Detail: failure.Cause, ErrorLine: line}}}
	job := api.Job{Name: "load", Health: health}
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/cluster":        api.Cluster{},
		"/problems":       []api.OpenProblem{},
		"/ready":          api.Health{OK: true},
		"/node":           api.Node{},
		"/config/status":  api.ConfigStatus{},
		"/overview":       api.Overview{Notable: []api.Job{job}},
		"/jobs/load":      job,
		"/jobs/load/why":  api.Why{Name: "load", Runs: []api.Run{failure}},
		"/jobs/load/runs": api.Runs{Name: "load", Runs: []api.Run{failure}},
		"/runs":           api.RunPage{Runs: []api.RunRecord{{Job: "load", Status: failure.Outcome, Run: &failure}}},
	})}
	want := []string{"exited with code 1; output: " + render.Plain(line) + "\n"}

	run(t, env, "status").expect(t, base.ExitFailed, []string{"exited with code 1\n  " + render.Plain(line) + "\n"}, nil)
	run(t, env, "status", "-format=json").expect(t, base.ExitFailed, []string{`"detail": "exited with code 1"`, `"error_line": "KeyError: `}, nil)
	run(t, env, "why", "load").expect(t, base.ExitOK, []string{"load failed: exited with code 1\n", render.Plain(line) + "\n"}, nil)
	run(t, env, "job", "show", "load").expect(t, base.ExitOK, want, nil)
	run(t, env, "job", "history", "load").expect(t, base.ExitOK, want, nil)
	run(t, env, "runs").expect(t, base.ExitOK, want, nil)
}
