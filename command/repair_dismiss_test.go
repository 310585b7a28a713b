package command

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/control"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

func TestDismissalEndsAProblemUntilTheNextFailure(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("export")+nightly("ledger"))
	w.outage(10, 11, "export", "ledger")
	const dismiss = "repair export -dismiss -note refunded"
	w.run("repair export -dismiss -dry-run").expect(t, base.ExitOK, []string{"2026-02-10 02:30:00Z  dismiss\n"}, nil)
	w.answer("no\n", dismiss).expect(t, base.ExitFailed, []string{"dismiss"}, []string{"Dismiss 2 firings? Type yes", "nothing was changed"})
	w.answer("", dismiss).expect(t, base.ExitFailed, []string{"dismiss"}, []string{"pass -auto-approve to dismiss without asking"})
	w.run("status export").requireCode(t, base.ExitFailed)

	w.answer("yes\n", dismiss).expect(t, base.ExitOK, []string{"Dismissed the failures of export.\n"}, []string{"Type yes"})
	w.run("status export").requireCode(t, base.ExitOK)
	w.run("status ledger").requireCode(t, base.ExitFailed)
	for _, line := range []string{"why export", "why export -at 2026-02-10"} {
		assert.Regexp(t, `Dismissed +.*2026-02-10 02:30:00Z.*, by .*operate.*: refunded\n`, w.run(line).out, line)
	}
	assert.NotContains(t, w.run("why export -at 2026-02-12").out, "refunded", "why for a later firing")
	assert.Regexp(t, `dismiss +export .*the firings from 2026-02-10T02:30:00Z to 2026-02-11T02:30:00Z: refunded`, w.run("actions").out, "actions")
	w.run("repair export -from 2026-02-01 -auto-approve").expect(t, base.ExitOK, []string{"apart from what was dismissed"}, nil)

	w.outage(12, 12, "export")
	w.run("status export").requireCode(t, base.ExitFailed)
	w.run("repair export -auto-approve").expect(t, base.ExitOK, []string{"Repaired 1 of 1 firing."}, nil)
	assert.Equal(t, february(12), w.words("export.done"), "successes")
}

func TestDismissalResolvesTheAlert(t *testing.T) {
	testutil.Long(t, "the agent looks for problems only now and then")
	t.Parallel()
	receiver := webhooktest.New(t, nil)
	message := func(n int) string {
		testutil.Within(2*time.Minute, testutil.Every(100*time.Millisecond)).Await(t, "a notification", func() bool { return receiver.Count() > n })
		return receiver.Bodies()[n]
	}
	w := newWorkshop(t, nightly("export")+`
onProblem: {report: {webhook: {url: {value: "`+receiver.URL+`"}}}}`)
	w.outage(10, 11, "export")
	const advice = "repair export -from 2026-02-10T02:30:00Z -to 2026-02-11T02:30:00Z"
	assert.Contains(t, message(0), "yacron2 "+advice, "the alert")
	w.answer("yes\n", advice+" -dismiss -note refunded").requireCode(t, base.ExitOK)
	assert.Contains(t, message(1), "dismissed", "the recovery")
}

func TestDismissalOfAManualRun(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, `
  - {name: migrate, schedule: manual, command: exit 1}`)
	w.run("run migrate -wait").requireCode(t, base.ExitFailed)
	w.run("status").expect(t, base.ExitFailed, []string{"yacron2 run migrate"}, nil)
	w.run("repair -auto-approve").expect(t, base.ExitOK, []string{"a manual run has failed; yacron2 run starts migrate"}, nil)

	report := runJSON[control.RepairReport](t, w.env, "repair -dismiss -note obsolete -auto-approve", base.ExitOK)
	assert.Equal(t, []control.RepairResult{{Job: "migrate", Result: "dismissed"}}, report.Results, "results")
	w.run("status").expect(t, base.ExitOK, []string{"All is well."}, nil)
	w.run("why migrate").expect(t, base.ExitOK, []string{"manual runs up to ", ": obsolete\n"}, nil)
}

func TestDismissalOfAFailedCleanup(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, `
  - {name: backup, schedule: manual, command: "true", finally: exit 4}`)
	w.run("run backup -wait").requireCode(t, base.ExitOK)
	w.run("why backup").expect(t, base.ExitOK, []string{"backup succeeded, but the cleanup (finally) failed: exited with code 4\n"}, nil)
	w.run("status").requireCode(t, base.ExitFailed)

	w.run("repair -dismiss -note done -auto-approve").requireCode(t, base.ExitOK)
	w.run("status").expect(t, base.ExitOK, []string{"All is well."}, nil)
}

func TestDismissalIsRefusedWhileAJobIsHalted(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, `
  - {name: halted, schedule: "* * * * * * *", command: exit 1, onlyIfLastSucceeded: true}`+nightly("other"))
	w.outage(10, 10, "other")
	w.await("repair -dry-run", "halted +1 .*run again")
	w.run("repair -dismiss -note obsolete -auto-approve").expect(t, base.ExitFailed,
		[]string{"Dismissed the failures of other."}, []string{"onlyIfLastSucceeded halts the job"})
	w.run("status halted").requireCode(t, base.ExitFailed)
	require.NotContains(t, w.run("why halted").out, "obsolete", "why after the refusal")
}
