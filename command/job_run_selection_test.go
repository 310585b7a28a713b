package command

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/control"
	"github.com/yacron2/yacron2/internal/lists"
)

func TestRunStartsASelection(t *testing.T) {
	w := workshop{t: t, env: runningAgent(t, labelledJobs)}
	w.run("run").expect(t, base.ExitMisuse, nil, []string{"a job name is required"})
	w.run("run export-*").expect(t, base.ExitFailed, nil, []string{"  export-a\n  export-b\n", "pass -auto-approve", "nothing was started"})
	w.answer("no\n", "run -label team=billing").expect(t, base.ExitFailed, nil, []string{"nothing was started"})
	w.run("run export-a exprot-b").expect(t, base.ExitFailed, nil, []string{"exprot-b"})
	w.run("run none-*").expect(t, base.ExitFailed, nil, []string{"no job is selected"})
	assert.Empty(t, runJSON[[]api.RunRecord](t, w.env, "runs", base.ExitOK), "runs after the refusals")

	w.answer("yes\n", "run export-*").expect(t, base.ExitOK, []string{"Started export-a", "Started export-b"}, []string{"Start these 2 jobs?"})
	w.run("run -label team=data").expect(t, base.ExitOK, []string{"Started export-b"}, nil)
	w.run("run export-a export-b").expect(t, base.ExitOK, []string{"Started export-a", "Started export-b"}, nil)

	results := runJSON[[]control.StartResult](t, w.env, "run -wait -auto-approve -label team=billing", base.ExitFailed)
	outcomes := lists.Map(results, func(r control.StartResult) string { return r.Job + " " + r.Run.Outcome })
	assert.Equal(t, []string{"invoices failure", "export-a success"}, outcomes, "results")
}
