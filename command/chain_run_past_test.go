package command

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

func TestChainRunRunsPastRounds(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, `
jobs:
  - {name: orders, schedule: "0 3 1-4 1 * 2026", command: exit 0}
  - {name: stock, schedule: "0 3 1-4 1 * 2026", command: 'exit $CODE', parameters: [{name: CODE, default: "0"}]}
  - {name: report, after: [orders, stock], command: 'test $YACRON2_DATE != 2026-01-03'}
`)
	reports := func() int {
		return strings.Count(run(t, env, "runs", "-job", "report", "-status", "success").out, " report ")
	}

	run(t, env, "chain", "run", "stock", "-at", "2026-01-01", "-wait").
		expect(t, exitOK, []string{"Started orders", "Started stock", "report succeeded", "The round of 2026-01-01 03:00:00Z succeeded"}, nil)
	run(t, env, "chain", "run", "orders", "-at", "2026-01-01").expect(t, exitFailed, nil, []string{"again"})
	run(t, env, "chain", "run", "orders", "-from", "2026-01-01", "-to", "2026-01-03").expect(t, exitFailed,
		[]string{"[1/3] 2026-01-01 03:00:00Z\nThe round has run.\n", "The round of 2026-01-02 03:00:00Z succeeded", "report failed"},
		[]string{"the round of 2026-01-03 03:00:00Z did not succeed"})
	assert.Equal(t, 2, reports(), "successful reports")

	run(t, env, "chain", "run", "orders", "-at", "2026-01-01", "-again", "-wait").requireCode(t, exitOK)
	assert.Equal(t, 3, reports(), "successful reports, after one round was repeated")

	run(t, env, "chain", "run", "orders", "-at", "2026-01-04", "-set", "CODE=7", "-wait").
		expect(t, exitFailed, []string{"orders succeeded", "exited with code 7"}, []string{"stock failed"})
	run(t, env, "chain", "run", "orders", "-at", "2026-01-04", "-set", "COED=7").expect(t, exitFailed, nil, []string{"has the parameter COED"})
	run(t, env, "chain", "run", "report", "-at", "2026-01-04").expect(t, exitFailed, nil, []string{"not a first job"})
	run(t, env, "chain", "run", "orders", "-to", "2026-01-04").expect(t, exitMisuse, nil, []string{"-to needs -from"})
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
	run(t, env, "chain", "run", "dump", "-wait").requireCode(t, exitFailed)
	retry().expect(t, exitFailed, []string{"dump failed"}, []string{"did not succeed: dump failed"})
	repaired := retry("-set", "CODE=0")
	repaired.requireCode(t, exitOK)
	assert.Contains(t, repaired.out, "upload succeeded")
	retry().expect(t, exitOK, []string{"No job of the round", "Z succeeded.\n"}, nil)
}

func TestChainRetryDoesNotMistakeTheOldFailureForItsResult(t *testing.T) {
	t.Parallel()
	failed := []api.Step{{Name: "a", State: api.StepFailed, Run: &api.Run{ID: "old"}}}
	env := serveRound(t, failed, failed, failed, failed, failed, []api.Step{{Name: "a", State: api.StepSucceeded, Run: &api.Run{ID: "new"}}})
	run(t, env, "chain", "retry", "a", "-wait").expect(t, exitOK, []string{"a succeeded"}, nil)
}
