package command

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

func TestChainRunRunsPastRounds(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, `
jobs:
  - {name: orders, schedule: "0 3 1-4 1 * 2026", command: exit 0}
  - {name: report, after: orders, command: 'test $YACRON2_DATE != 2026-01-03'}
`)
	run(t, env, "chain", "run", "orders", "-at", "2026-01-01", "-wait").
		expect(t, base.ExitOK, []string{"Started orders", "report succeeded", "The round of 2026-01-01 03:00:00Z succeeded"}, nil)
	run(t, env, "chain", "run", "orders", "-at", "2026-01-01").expect(t, base.ExitFailed, nil, []string{"has run"})
	run(t, env, "chain", "run", "orders", "-from", "2026-01-01", "-to", "2026-01-03").expect(t, base.ExitFailed,
		[]string{"01 03:00:00Z  has run\n", "02 03:00:00Z  succeeded\n", "03 03:00:00Z  failed: report: exited with code 1\n"}, nil)
	run(t, env, "chain", "run", "orders", "-from", "2026-01-02", "-to", "2026-01-03").expect(t, base.ExitFailed,
		[]string{"[2/2] orders  2026-01-03 03:00:00Z  has run without success"},
		[]string{"yacron2 repair orders -from 2026-01-03T03:00:00Z -to 2026-01-03T03:00:00Z"})
	assert.Equal(t, 2, successesOf(t, env, "report"), "successful reports")

	run(t, env, "chain", "run", "report", "-at", "2026-01-04").expect(t, base.ExitFailed, nil, []string{"not a first job"})
	run(t, env, "chain", "run", "orders", "-to", "2026-01-04").expect(t, base.ExitMisuse, nil, []string{"-to needs -from"})
}

func TestChainRunRunsAllFirstJobsOfAPastRound(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, `
jobs:
  - {name: orders, schedule: "0 3 1-4 1 * 2026", command: exit 0}
  - {name: stock, schedule: "0 3 1-4 1 * 2026", command: 'exit $CODE', parameters: [{name: CODE, default: "0"}]}
  - {name: report, after: [orders, stock], command: exit 0}
`)
	run(t, env, "chain", "run", "stock", "-at", "2026-01-01").expect(t, base.ExitFailed, nil, []string{"starts only with -again"})
	for repeats := 1; repeats <= 2; repeats++ {
		run(t, env, "chain", "run", "stock", "-at", "2026-01-01", "-again", "-wait").
			expect(t, base.ExitOK, []string{"orders succeeded", "stock succeeded", "report succeeded"}, nil)
		assert.Equal(t, repeats, successesOf(t, env, "orders"), "runs of a first job")
		assert.Equal(t, repeats, successesOf(t, env, "report"), "runs of the step")
	}
	run(t, env, "chain", "run", "stock", "-from", "2026-01-01", "-to", "2026-01-01").expect(t, base.ExitOK, []string{"  has run\n"}, nil)

	run(t, env, "chain", "run", "orders", "-at", "2026-01-04", "-again", "-set", "CODE=7", "-wait").
		expect(t, base.ExitFailed, []string{"orders succeeded", "exited with code 7"}, []string{"stock failed"})
	run(t, env, "chain", "run", "orders", "-at", "2026-01-04", "-set", "COED=7").expect(t, base.ExitFailed, nil, []string{"has the parameter COED"})
}

func successesOf(t *testing.T, env map[string]string, job string) int {
	t.Helper()
	return strings.Count(run(t, env, "runs", "-job", job, "-status", "success").out, " "+job+" ")
}

func TestChainRetryWaitsForTheRound(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, `
jobs:
  - {name: dump, schedule: manual, command: 'exit $CODE', parameters: [{name: CODE, default: "3"}]}
  - {name: upload, after: dump, command: exit 0}
`)
	retry := func(options ...string) result {
		return runWithClock(time.Now, env, append([]string{"chain", "retry", "dump", "-wait"}, options...)...)
	}
	run(t, env, "chain", "run", "dump", "-wait").requireCode(t, base.ExitFailed)
	retry().expect(t, base.ExitFailed, []string{"dump failed"}, []string{"did not succeed: dump failed"})
	repaired := retry("-set", "CODE=0")
	repaired.requireCode(t, base.ExitOK)
	assert.Contains(t, repaired.out, "upload succeeded")
	retry().expect(t, base.ExitFailed, []string{"dump failed"}, []string{"did not succeed: dump failed"}) // That was only a trial.
}

func TestChainRetryDoesNotMistakeTheOldFailureForItsResult(t *testing.T) {
	t.Parallel()
	failed := []api.Step{{Name: "a", State: api.StepFailed, Run: &api.Run{ID: "old"}}}
	env := serveRound(t, failed, failed, failed, failed, failed, []api.Step{{Name: "a", State: api.StepSucceeded, Run: &api.Run{ID: "new"}}})
	run(t, env, "chain", "retry", "a", "-wait").expect(t, base.ExitOK, []string{"a succeeded"}, nil)
}
