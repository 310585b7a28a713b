package command

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

func TestLogsAcceptsAShortRunID(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, `
  - {name: j, schedule: manual, command: echo $YACRON2_RUN_ID}`)
	first := strings.TrimSpace(w.run("run j -wait").out)
	w.run("run j -wait").requireCode(t, base.ExitOK)
	w.run("logs j -run "+first[24:]).expect(t, base.ExitOK, []string{first + "\n"}, nil)
	w.run("logs j -run 0000000z").expect(t, base.ExitFailed, nil, []string{`j has no run "0000000z"`})
}

func TestAmbiguousShortRunIDIsRefused(t *testing.T) {
	ended, running := strings.Repeat("a", 24)+"12345678", strings.Repeat("b", 24)+"12345678"
	address := serve(t, map[string]any{
		"/jobs": []api.Job{{Name: "j", RunningOn: []api.RunningRun{{ID: running}}}},
		"/runs": api.RunPage{Runs: []api.RunRecord{{Job: "j", Run: &api.Run{ID: ended}}}},
	})
	for _, command := range []string{"logs", "cancel"} {
		run(t, nil, command, "j", "-run", "12345678", "-address", address).expect(t, base.ExitFailed, nil, []string{"several runs of j", ended, running})
	}
}
