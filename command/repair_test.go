package command

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/control"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// workCommand returns a command that appends the day of its firing to the file JOB.tried. It fails while the file down or
// JOB.DAY exists. Otherwise it also appends the day to JOB.done.
func workCommand(job string) string {
	return fmt.Sprintf(`'day=${YACRON2_FIRING%%T*}; echo $day >>DIR/%[1]s.tried; test ! -e DIR/down -a ! -e DIR/%[1]s.$day && echo $day >>DIR/%[1]s.done'`, job)
}

// nightly returns a job with workCommand that is not due during the test. Its past firings are in February 2026.
func nightly(name string, keys ...string) string {
	return "\n  - {" + strings.Join(append([]string{"name: " + name, `schedule: "30 2 * 2 * 2026,2098"`, "command: " + workCommand(name)}, keys...), ", ") + "}"
}

// stepAfter returns a step with workCommand.
func stepAfter(before, name string) string {
	return "\n  - {name: " + name + ", after: [" + before + "], command: " + workCommand(name) + "}"
}

func (w workshop) remove(name string) {
	w.t.Helper()
	require.NoError(w.t, os.Remove(filepath.Join(w.dir, name)))
}

// outage fails the firings of some jobs from one day of February 2026 to another.
func (w workshop) outage(first, last int, jobs ...string) {
	w.t.Helper()
	w.touch("down")
	for _, job := range jobs {
		w.run(fmt.Sprintf("run %s -from 2026-02-%02d -to 2026-02-%02d", job, first, last)).requireCode(w.t, base.ExitFailed)
	}
	w.remove("down")
	// Until a new agent has stored its schedules, it cannot tell that it has no earlier firings to account for.
	w.await("audit -from 2026-02-01 -format=json", api.AuditBeforeStart)
}

// february returns some days of February 2026 in the form of workCommand.
func february(days ...int) []string {
	return lists.Map(days, func(day int) string { return fmt.Sprintf("2026-02-%02d", day) })
}

// plannedWork returns the job, the state, the first firing and the number of firings of each entry in a plan.
func (w workshop) plannedWork(options string) []string {
	w.t.Helper()
	report := runJSON[control.RepairReport](w.t, w.env, "repair -dry-run "+options, base.ExitOK)
	return lists.Map(report.Plan.Work, func(work api.RepairWork) string {
		return fmt.Sprint(work.Job, " ", work.State, " ", work.First.UTC().Format(time.RFC3339), " ", work.Count)
	})
}

const latestHint = "hint: if a job needs only its newest firing, -latest runs that one and dismisses the others\n"

func TestRepairShowsItsPlanAndAsks(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("export")+nightly("ledger")+nightly("healthy"))
	w.run("run export -at 2026-02-09 -wait").requireCode(t, base.ExitOK)
	w.outage(10, 12, "export")
	w.outage(11, 11, "ledger")
	const plan = `JOB     FIRINGS  FIRST                 ACTION
export  3        2026-02-10 02:30:00Z  run again
ledger  1        2026-02-11 02:30:00Z  run again
`
	const question = "\nRepair 4 firings? Type yes: "
	assert.Equal(t, result{base.ExitOK, plan, latestHint}, w.answer("yes\n", "repair -dry-run"), "a dry run")
	for _, answer := range []string{"no\n", "y\n", "\n"} {
		assert.Equal(t, result{base.ExitFailed, plan, latestHint + question + "error: nothing was changed\n"}, w.answer(answer, "repair"), "the answer %q", answer)
	}
	w.answer("", "repair").expect(t, base.ExitFailed, []string{plan}, []string{question, "pass -auto-approve to repair without asking"})
	require.Equal(t, february(9, 10, 11, 12), w.words("export.tried"), "runs before the confirmation")

	w.answer("yes\n", "repair").expect(t, base.ExitOK,
		[]string{plan, "export  2026-02-12 02:30:00Z  repaired\n", "[4/4] ", "Repaired 4 of 4 firings.\n"}, []string{question})
	w.run("status").expect(t, base.ExitOK, []string{"All is well."}, nil)
	assert.Len(t, regexp.MustCompile(`repair +export`).FindAllString(w.run("actions").out, -1), 3, "recorded repairs of export")

	w.run("repair").expect(t, base.ExitOK, []string{"No job has an open failure"}, nil)
	w.run("repair -from 2026-02-01").expect(t, base.ExitOK, []string{"Nothing is left to repair in that period."}, nil)
	assert.Equal(t, february(9, 10, 11, 12), w.words("export.done"), "successes of export")
	assert.Equal(t, february(11), w.words("ledger.done"), "successes of ledger")
	assert.NoFileExists(t, filepath.Join(w.dir, "healthy.tried"), "a job without failures should not run")
}

func TestRepairMistakes(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"repair -to 2026-02-10":                  "-to needs -from",
		"repair -from 2026-02-11 -to 2026-02-10": "-from is after -to",
		"repair -from 2d -to 3d":                 "-from is after -to",
		"repair -from soon":                      "soon",
		"repair -note why":                       "-note needs -dismiss",
		"repair -dismiss":                        "-dismiss needs a -note",
	} {
		run(t, map[string]string{base.EnvAddress: nobody}, strings.Fields(line)...).expect(t, base.ExitMisuse, nil, []string{want})
	}
	run(t, nil, "repair", "-address", nobody).expect(t, base.ExitFailed, nil, []string{"127.0.0.1:1"})

	w := newWorkshop(t, nightly("export"))
	w.outage(10, 10, "export")
	w.run("repair exprot").expect(t, base.ExitFailed, nil, []string{`did you mean "export"?`})
	w.run("repair -node nowhere").expect(t, base.ExitFailed, nil, []string{"nowhere"})
	w.run("repair -auto-approve -token read").expect(t, base.ExitFailed, []string{"run again"}, []string{"may only read"})
	assert.Equal(t, february(10), w.words("export.tried"), "runs")
}

func TestRepairSelectsJobsAndPeriods(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("tokyo", "timezone: Asia/Tokyo", "labels: {team: billing}")+nightly("utc"))
	w.outage(25, 28, "tokyo", "utc")
	for options, want := range map[string][]string{
		"-from 2026-02-26 -to 2026-02-27":                     {"tokyo ready 2026-02-25T17:30:00Z 2", "utc ready 2026-02-26T02:30:00Z 2"},
		"-from 2026-02-26T02:30:00Z -to 2026-02-26T17:30:00Z": {"tokyo ready 2026-02-26T17:30:00Z 1", "utc ready 2026-02-26T02:30:00Z 1"},
		"-from 3d":            {"tokyo ready 2026-02-26T17:30:00Z 2", "utc ready 2026-02-27T02:30:00Z 2"}, // from February 26 at noon
		"-from 3d -to 2d":     {"tokyo ready 2026-02-26T17:30:00Z 1", "utc ready 2026-02-27T02:30:00Z 1"},
		"-label team=billing": {"tokyo ready 2026-02-24T17:30:00Z 4"},
		"u*":                  {"utc ready 2026-02-25T02:30:00Z 4"},
	} {
		assert.Equal(t, want, w.plannedWork(options), "plan for %s", options)
	}
	w.run("repair utc -from 2026-02-26 -to 2026-02-27 -auto-approve").requireCode(t, base.ExitOK)
	assert.Equal(t, february(26, 27), w.words("utc.done"), "successes")
	assert.Equal(t, []string{"utc ready 2026-02-25T02:30:00Z 2"}, w.plannedWork("utc -from 2026-02-01"), "what is left")
}

func TestRepairStopsAJobAtItsFirstNewFailure(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("export")+nightly("ledger"))
	w.outage(10, 12, "export", "ledger")
	w.touch("export.2026-02-11")
	first := w.run("repair -auto-approve -format=json")
	first.expect(t, base.ExitFailed, []string{"{"}, []string{"ACTION", "Repaired 4 of 6 firings.\n", "export  2 firings  2026-02-11 02:30:00Z  failed: "})
	var report control.RepairReport
	first.decode(t, &report)
	assert.Len(t, report.Plan.Work, 2, "entries of the plan")
	assert.Equal(t, []string{"export 10 repaired", "export 11 failed", "export 12 not-tried", "ledger 10 repaired", "ledger 11 repaired", "ledger 12 repaired"},
		lists.Map(report.Results, func(r control.RepairResult) string { return fmt.Sprint(r.Job, " ", r.Firing.Day(), " ", r.Result) }), "results")
	assert.Equal(t, february(10), w.words("export.done"), "successes of export")

	w.remove("export.2026-02-11")
	w.run("repair -auto-approve").expect(t, base.ExitOK, []string{"Repaired 2 of 2 firings."}, []string{latestHint})
	assert.Equal(t, february(10, 11, 12), w.words("export.done"), "successes of export after the second repair")
	assert.Equal(t, february(10, 11, 12), w.words("ledger.done"), "successes of ledger")
}

func TestRepairEndsWhenItsRunIsSkipped(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("export", "if: test ! -e DIR/unplugged"))
	w.outage(10, 11, "export")
	w.touch("unplugged")
	w.run("repair -auto-approve").expect(t, base.ExitFailed,
		[]string{"left: the condition (if) exited with code 1\n", "Repaired 0 of 2 firings."}, []string{latestHint})

	w.remove("unplugged")
	w.run("repair -auto-approve").requireCode(t, base.ExitOK)
	assert.Equal(t, february(10, 11), w.words("export.done"), "successes")
}

func TestSimultaneousRepairsRunEachFiringOnce(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("export"))
	w.outage(10, 14, "export")
	other := make(chan result, 1)
	go func() { other <- w.run("repair -auto-approve") }()
	own := w.run("repair -auto-approve")
	(<-other).requireCode(t, base.ExitOK)
	own.requireCode(t, base.ExitOK)
	assert.Equal(t, february(10, 11, 12, 13, 14), w.words("export.done"), "successes")
}

// yesAfter answers a question with yes, once it has called a function.
type yesAfter func()

func (prepare yesAfter) Read(data []byte) (int, error) {
	prepare()
	return copy(data, "yes\n"), nil
}

func TestRepairDoesNotOvertakeARepeatInProgress(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, strings.Replace(nightly("export"), "test ! -e DIR/down", "while test -e DIR/hold; do sleep 0.05; done; test ! -e DIR/down", 1))
	w.outage(10, 11, "export")
	w.touch("hold")
	w.touch("export.2026-02-10")
	w.run("run export -at 2026-02-10 -again").requireCode(t, base.ExitOK)

	var out strings.Builder
	env := testEnv(w.env, &out, io.Discard)
	env.Stdin = yesAfter(func() { w.remove("hold") })
	assert.Equal(t, base.ExitFailed, Run([]string{"repair", "-from", "2026-02-10"}, env), "exit code")
	assert.Contains(t, out.String(), "wait for the repeat that is in progress")
	assert.Contains(t, out.String(), "Repaired 0 of 2 firings")
	assert.Equal(t, february(10, 11, 10), w.words("export.tried"), "runs")
}

func TestRepairNeedsLostForWorkThatMayBeDone(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("export")+nightly("ledger"))
	w.outage(10, 10, "export", "ledger")
	w.run("run export -wait").requireCode(t, base.ExitOK)
	const doubt = "not repeated: a manual run has succeeded since (add -lost)"
	w.run("repair -from 2026-02-10 -dry-run").expect(t, base.ExitOK, []string{doubt}, nil)
	w.run("repair -from 2026-02-10 -auto-approve").expect(t, base.ExitFailed, []string{doubt, "Repaired 1 of 1 firing.", "Left undone: 1 firing."}, nil)
	assert.NotContains(t, w.words("export.done"), "2026-02-10", "successes without -lost")
	w.run("repair -from 2026-02-10 -auto-approve -lost").expect(t, base.ExitOK, []string{"Repaired 1 of 1 firing."}, nil)
	assert.Contains(t, w.words("export.done"), "2026-02-10", "successes with -lost")
}

func TestRepairNeedsPausedForSkippedFirings(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, `
  - {name: tick, schedule: "* * * * * * *", command: 'echo $YACRON2_FIRING >>DIR/done'}`)
	w.run("pause tick").requireCode(t, base.ExitOK)
	day := w.await("why tick", `(?s)tick was skipped.*?Firings? +(\S+) (\S+Z)`)
	firing := day[1] + "T" + day[2]
	repair := "repair -auto-approve -from " + firing + " -to " + firing
	w.run(repair+" -paused").expect(t, base.ExitOK, []string{"not repeated: the job is paused", "Nothing was changed."}, nil)
	w.run("resume tick").requireCode(t, base.ExitOK)
	w.run(repair).expect(t, base.ExitOK, []string{"a pause has skipped it (add -paused)"}, nil)
	w.run(repair+" -paused").expect(t, base.ExitOK, []string{"catch up", "Repaired 1 of 1 firing."}, nil)
	w.run(repair+" -paused").expect(t, base.ExitOK, []string{"Nothing is left to repair"}, nil)
	assert.Equal(t, 1, strings.Count(strings.Join(w.words("done"), " "), firing), "runs of %s", firing)
}

func TestRepairContinuesARoundFromItsFailedSteps(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("dump")+stepAfter("dump", "left")+stepAfter("dump", "right")+stepAfter("dump", "fine")+stepAfter("left, right, fine", "ship"))
	w.touch("left.2026-02-10")
	w.touch("right.2026-02-10")
	w.run("run dump -at 2026-02-10").requireCode(t, base.ExitOK)
	w.await("chain show dump -at 2026-02-10", "fine +succeeded")
	w.await("repair ship -dry-run", "dump +1 +2026-02-10 02:30:00Z +continue from the steps left, right\n")

	w.remove("left.2026-02-10")
	w.run("repair ship -auto-approve").expect(t, base.ExitFailed, []string{"failed: right: "}, nil)
	w.remove("right.2026-02-10")
	w.run("repair ship -auto-approve").expect(t, base.ExitOK, []string{"continue from the step right\n", "Repaired 1 of 1 firing."}, nil)
	for job, runs := range map[string]int{"dump": 1, "fine": 1, "left": 2, "right": 3, "ship": 1} {
		assert.Len(t, w.words(job+".tried"), runs, "runs of %s", job)
		assert.Equal(t, february(10), w.words(job+".done"), "successes of %s", job)
	}
}

func TestRepairKeepsTheValuesOfEachFiring(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, invoiceJob)
	w.touch("broken")
	for _, options := range []string{"10 -set REGION=eu", "11 -set DRY_RUN=1 -set REGION=us", "12", "13 -set API_TOKEN=secret"} {
		w.run("run invoice -wait -at 2026-02-"+options).requireCode(t, base.ExitFailed)
	}
	w.remove("broken")
	w.remove("seen")
	w.run("repair -auto-approve").expect(t, base.ExitFailed, []string{"a value of invoice is secret", "Repaired 3 of 3 firings.", "Left undone: 1 firing."}, []string{latestHint})
	assert.Equal(t, []string{"0eu", "1us", "0"}, w.words("seen"), "values of the repairs")
}

func TestRepairWaitsForItsTurn(t *testing.T) {
	t.Parallel()
	// A plain run has no firing of 2026, and goes on until the file hold is removed.
	const command = `'case $YACRON2_FIRING in 2026-02-*) test ! -e DIR/down && echo repair >>DIR/order;; ` +
		`*) while test -e DIR/hold; do sleep 0.02; done; echo other >>DIR/order; exit 1;; esac'`
	for name, c := range map[string]struct{ key, blocker string }{
		"Forbid": {"concurrencyPolicy: Forbid", "export"},
		"slot":   {"uses: [db]", "other"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			keys := `schedule: "30 2 * 2 * 2026,2098", command: ` + command + ", " + c.key
			w := newWorkshop(t, "\n  - {name: export, "+keys+"}\n  - {name: other, "+keys+"}\nlimits: {db: 1}")
			w.outage(10, 10, "export")
			w.touch("hold")
			w.run("run "+c.blocker).requireCode(t, base.ExitOK)

			var hints testutil.Buffer
			code := make(chan int, 1)
			go func() {
				env := testEnv(w.env, new(strings.Builder), &hints)
				env.Now = time.Now
				code <- Run(strings.Fields("repair export -auto-approve"), env)
			}()
			testutil.Await(t, "the repair waits", func() bool { return strings.Contains(hints.String(), "hint: export waits: ") || len(code) > 0 })
			w.remove("hold")
			assert.Equal(t, base.ExitOK, <-code, "exit code after %q", hints.String())
			assert.Equal(t, []string{"other", "repair"}, w.words("order"), "order of the runs")
		})
	}
}

func TestStatusAdvisesOneRepairForManyJobs(t *testing.T) {
	t.Parallel()
	const label = "labels: {team: billing}"
	w := newWorkshop(t, nightly("a", label)+nightly("b", label)+nightly("c", label)+nightly("d", label)+nightly("other"))
	w.outage(10, 11, "a", "b", "c")
	w.run("status").expect(t, base.ExitFailed, []string{
		"; 2 firings undone since 2026-02-10 02:30:00Z", "fixed: yacron2 repair c -from 2026-02-10T02:30:00Z -to 2026-02-11T02:30:00Z\n",
	}, nil)
	w.run("why a").expect(t, base.ExitOK, []string{"2 firings undone since 2026-02-10 02:30:00Z"}, nil)

	w.outage(10, 11, "d", "other")
	status := w.run("status")
	status.expect(t, base.ExitFailed, []string{"Once the causes are fixed: yacron2 repair\n"}, nil)
	assert.Equal(t, 1, strings.Count(status.out, "yacron2 repair"), "repair commands in:\n%s", status.out)

	advice := w.await("status -label team=billing", "causes are fixed: yacron2 (.*)")[1]
	w.answer("yes\n", advice).expect(t, base.ExitOK, []string{"Repaired 8 of 8 firings."}, []string{"Type yes"})
	assert.Equal(t, []string{"other ready 2026-02-10T02:30:00Z 2"}, w.plannedWork(""), "what %q has left", advice)
}

func TestBackfillNamesTheFailedFiringsThatItPassesOver(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("ledger"))
	w.run("run ledger -at 2026-02-09 -wait").requireCode(t, base.ExitOK)
	w.outage(10, 11, "ledger")
	const backfill, advice = "run ledger -from 2026-02-09 -to 2026-02-12", "repair ledger -from 2026-02-10T02:30:00Z -to 2026-02-11T02:30:00Z"
	w.run(backfill).expect(t, base.ExitFailed,
		[]string{"09 02:30:00Z  has run\n", "10 02:30:00Z  has run without success", "11 02:30:00Z  has run without success"},
		[]string{"passed over 2 firings", "hint: yacron2 " + advice + " repeats"})
	assert.Equal(t, february(9, 12), w.words("ledger.done"), "successes of the backfill")

	w.answer("yes\n", advice).requireCode(t, base.ExitOK)
	w.run(backfill).requireCode(t, base.ExitOK)
	assert.Equal(t, february(9, 12, 10, 11), w.words("ledger.done"), "successes after the repair")
}
