package command

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/lists"
)

const invoiceJob = `
  - name: invoice
    schedule: "30 2 * * * 2026"
    command: 'echo $DRY_RUN$REGION >>DIR/seen; test ! -e DIR/broken'
    parameters: [{name: DRY_RUN, default: "0"}, {name: REGION}, {name: API_TOKEN}]
`

// advisedCommands returns the commands in the hints of a result, without the name of the program.
func advisedCommands(r result) []string {
	return lists.Map(regexp.MustCompile(`(?m)^hint: .*: yacron2 (.*)$`).FindAllStringSubmatch(r.err, -1), func(match []string) string { return match[1] })
}

func TestAgainAfterASuccessNeedsTheValues(t *testing.T) {
	for firings, want := range map[string][]string{
		"-at 2026-02-10 -wait":            {"1eu", "1eu", "0eu"},
		"-from 2026-02-10 -to 2026-02-11": {"1eu", "1eu", "1eu", "1eu", "0eu", "0eu"},
	} {
		t.Run(firings, func(t *testing.T) {
			w := newWorkshop(t, invoiceJob)
			command := "job run invoice -set REGION=eu " + firings
			w.run(command+" -set DRY_RUN=1").requireCode(t, base.ExitOK)

			refused := w.run(command + " -again")
			refused.expect(t, base.ExitFailed, nil, []string{"the run of 2026-02-10 02:30:00Z succeeded with -set DRY_RUN=1:"})
			advice := advisedCommands(refused)
			require.Len(t, advice, 2, "commands in %s", refused.err)
			w.run(advice[0]).requireCode(t, base.ExitOK)
			w.run(advice[1]).requireCode(t, base.ExitOK)

			// The newest run was a trial, so the command still does not guess.
			w.run(command+" -again").requireCode(t, base.ExitFailed)
			assert.Equal(t, want, w.words("seen"), "values of the runs")
		})
	}
}

func TestAgainChecksAllFiringsBeforeItStartsOne(t *testing.T) {
	w := newWorkshop(t, invoiceJob)
	w.run("job run invoice -at 2026-02-11 -wait -set DRY_RUN=1").requireCode(t, base.ExitOK)
	refused := w.run("job run invoice -from 2026-02-10 -to 2026-02-12 -again -set API_TOKEN=secret")
	refused.requireCode(t, base.ExitFailed)
	assert.Equal(t, []string{
		"run invoice -at 2026-02-11T02:30:00Z -again -set DRY_RUN=1 -set API_TOKEN=<value>",
		"run invoice -from 2026-02-10 -to 2026-02-12 -again -set DRY_RUN=0 -set API_TOKEN=<value>",
	}, advisedCommands(refused), "commands")
	assert.Equal(t, []string{"1"}, w.words("seen"), "values of the runs")
}

func TestAgainAdviceKeepsTypedValuesUnlessTheyAreSecret(t *testing.T) {
	w := newWorkshop(t, `
  - name: invoice
    schedule: "30 2 * * * 2026"
    command: exit 0
    environment: {LICENCE: {value: "", secret: true}, SEAT: {value: first-seat, secret: true}}
    parameters: [{name: DRY, default: "0"}, {name: LIMIT, default: "9"}, {name: REGION}, {name: LICENCE}, {name: SEAT, default: first-seat}, {name: DB, default: none}]
`)
	w.run("job run invoice -at 2026-02-10 -wait -set DRY=1 -set REGION=eu").requireCode(t, base.ExitOK)
	refused := w.run("job run invoice -at 2026-02-10 -again -set REGION=us -set LIMIT=5 -set LICENCE=abcdefgh -set SEAT=other-seat -set DB=pg://me:swordfish@db")
	const typed = " -set LIMIT=5 -set REGION=us -set DB=<value> -set LICENCE=<value> -set SEAT=<value>"
	assert.Equal(t, []string{
		"run invoice -at 2026-02-10T02:30:00Z -again -set DRY=1" + typed,
		"run invoice -at 2026-02-10T02:30:00Z -again -set DRY=0" + typed,
	}, advisedCommands(refused), "commands in %s", refused.err)
}

func TestAgainPrintsTheValuesOfARepair(t *testing.T) {
	w := newWorkshop(t, invoiceJob)
	w.touch("broken")
	w.run("job run invoice -at 2026-02-10 -wait -set DRY_RUN=1").requireCode(t, base.ExitFailed)
	repair := w.run("job run invoice -at 2026-02-10 -wait -again")
	assert.Contains(t, repair.err, "hint: invoice keeps -set DRY_RUN=1 from its earlier run of 2026-02-10 02:30:00Z\n")
	assert.Equal(t, []string{"1", "1"}, w.words("seen"), "values of the runs")
}

func TestRepeatPrintsTheValuesOfLaterSteps(t *testing.T) {
	w := newWorkshop(t, `
  - {name: export, schedule: "30 2 * * * 2026", command: exit 0}
  - {name: upload, after: export, command: exit 0, parameters: [{name: DRY_RUN, default: "0"}]}
`)
	w.run("job run export -at 2026-02-10").requireCode(t, base.ExitOK)
	w.await("chain show export", "State +succeeded")
	w.run("job run upload -at 2026-02-10 -again -wait -set DRY_RUN=0").requireCode(t, base.ExitOK)
	w.run("job run upload -at 2026-02-10 -again -wait -set DRY_RUN=1").requireCode(t, base.ExitOK)
	for _, repeat := range []string{"job run export -again", "chain retry export -from export"} {
		w.await("chain show export", "State +succeeded")
		assert.Contains(t, w.run(repeat+" -at 2026-02-10").err, "upload keeps -set DRY_RUN=0 from", "output of %s, which passes over the trial", repeat)
	}
}

func TestAgainWarnsOfARunWhoseValuesAreNotRecordedYet(t *testing.T) {
	running := api.RunningRun{Trigger: "manual", Firing: api.At(noon)}
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/jobs/j": api.Job{Name: "j", Parameters: []api.Parameter{{Name: "DRY_RUN"}}, RunningOn: []api.RunningRun{running}},
		"/runs":   api.RunPage{},
		"/jobs/j/firings/2026-03-01T12:00:00Z/start": api.Start{State: api.StartStarted},
	})}
	run(t, env, "job", "run", "j", "-again", "-at=2026-03-01T12:00:00Z").expect(t, base.ExitOK, []string{"Started j"}, []string{"is still in progress"})
}
