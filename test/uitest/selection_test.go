package uitest

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// This file checks that an action covers what the user has selected, and nothing else.

var (
	pauseForm   = browser.TestID("maintenance")
	pauseSubmit = browser.TestID("pause-submit")
)

// planPause sets the start of the pause in the form to 12:00, about three days from now.
func planPause(p *browser.Page) {
	p.Choose(browser.TestID("pause-start"), "later")
	browser.Eval[string](p, "one('[data-testid=pause-from]').value = new Date(Date.now() + 3 * 864e5).toISOString().slice(0, 11) + '12:00'")
}

func TestButtonsOfTheListFollowTheFilters(t *testing.T) {
	t.Parallel()
	n := durable(t, fmt.Sprintf(`jobs:
  - {name: dump, schedule: %[1]q, command: "false", labels: {team: db}}
  - {name: crawl, schedule: %[1]q, command: "false", labels: {team: web}}
`, yearly))
	failFirings(t, n, "dump", 2023, 2024)
	failFirings(t, n, "crawl", 2024)
	p := openAt(t, n, "/?label=team%3Ddb", browser.Options{})
	p.SeeText(browser.TestID("show-all"), "All 1")
	p.SeeText(browser.TestID("show-failed"), "Failing 1")
	for opener, content := range map[string][]string{"tail-button": {"dump"}, "mitigate-button": {"Start all 1", "does not repair 2 firings", "2023"}} {
		p.Click(browser.TestID(opener))
		p.SeeText("dialog", content...)
		assert.NotContains(t, p.Text("dialog"), "crawl", "the dialog of %s", opener)
		p.ClickButton("dialog", "Close")
	}

	p.Click(row("dump"))
	fromJobMenu(p, "extra-run-button")
	p.SeeText(browser.TestID("run-dialog"), "today's date", "does not repair 2 firings", "2023", "2024")
	examineEverywhere(t, p, "run-now-undone")
}

// The rows keep their order while the pointer moves over them, but the buttons must follow each change.
func TestButtonsOfTheListCoverANewFailure(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "dump", Schedule: never, Command: "echo no space; false"})
	p := open(t, n, browser.Options{})
	p.SeeText(headline, "All is well")
	browser.Eval[int](p, "setInterval(() => document.querySelector('job-list .rows').dispatchEvent(new PointerEvent('pointermove')), 50)")

	press(p, "dump", "run-button")
	p.SeeText(headline, "1 job needs attention")
	p.Click(browser.TestID("tail-button"))
	p.SeeText(browser.TestID("tail-lines"), "no space")
}

func TestPlannedPauseOfOneHostIsNotOffered(t *testing.T) {
	t.Parallel()
	c := three(t, testcluster.Job{Name: "rotate", Schedule: "30 * * * *", Policy: "Local", Command: "true"})
	p := open(t, c.Nodes[0], browser.Options{})
	p.Click(row(onHost("rotate", "yacron-c")))
	p.Click(button(jobPage, "pause-button"))
	p.SeeText(pauseForm, "yacron2 pause -for=2h -node=yacron-c rotate")
	planPause(p)
	p.SeeText(pauseForm, "A planned pause covers the jobs with this name on all hosts")
	p.See(pauseSubmit + ":disabled")
	examineEverywhere(t, p, "planned-one-host")

	p.Click(browser.TestID("pause-every-host"))
	p.SeeText(pauseForm, "Pause 3 jobs from 12:00", "12:30", "13:30", "-match=rotate")
	p.Click(pauseSubmit)
	p.SeeText(browser.TestID("planned"), "rotate will be paused")
}

func TestLimitedTokenIsOfferedOnlyItsJobs(t *testing.T) {
	t.Parallel()
	const admin = "tokens:\n  - {name: all, scope: operate, value: unlimited}"
	n := start(t, testcluster.Options{
		Names: []string{"solo"}, Token: "unlimited", Web: admin + "\n  - {name: db, scope: operate, value: limited, jobs: [db-*]}",
	}, testcluster.Job{Name: "db-dump", Schedule: never, Command: "true"}).Nodes[0]
	host, err := os.Hostname()
	require.NoError(t, err)
	for _, args := range [][]string{{"pause", "-all"}, {"pause", "-all", "-from", time.Now().AddDate(0, 0, 2).Format(time.DateOnly)}, {"silence", "-node", host}} {
		command(t, n, append(args, "-for", "1h", "-token", "unlimited")...)
	}
	p := browser.Open(t, browser.Options{})
	p.Inject("sessionStorage.seen ??= (sessionStorage.setItem('yacron2.token', 'limited'), true)")
	p.Visit(n.API() + "/#pause/*")
	p.SeeText("header-bar", "Token: operate, only db-*")
	p.SeeText(pauseForm, "within the jobs that you may operate: db-*", "All 1 job", "will be paused")
	p.See(pauseSubmit + ":disabled")
	p.Gone(pauseForm + " .paused button")
	examineEverywhere(t, p, "limited-token")
	p.ClickButton(pauseForm, "Silence")
	p.See(submit + ":disabled")
	p.Type(silenceForm+" [name=match]", "db-*\r")
	p.Gone("dialog")
	p.Click(silenceIndicator)
	p.SeeText("dialog", "Node "+host+" is silenced", "db-* is silenced")
	seeCount(p, "dialog li button", 1)
	p.Press("\x1b")
	p.Visit(n.API() + "/#job/db-dump")
	p.See(button(jobPage, "run-button"))
	p.Gone(button(jobPage, "pause-button"))

	// The data of a revoked token does not stay on the screen.
	p.Expect(`status (of )?401`)
	n.Web = admin
	n.WriteConfig()
	command(t, n, "reload", "-token", "unlimited")
	p.SeeText(tokenBox, "requires a token")
	assert.NotContains(t, browser.Eval[string](p, "document.body.textContent"), "Has not run", "the page after the revocation")
}

func TestSilenceOfAllJobsKeepsASilenceByLabel(t *testing.T) {
	t.Parallel()
	n := durable(t, `jobs: [{name: dump, schedule: manual, command: "true", labels: {team: db}}]`)
	command(t, n, "silence", "-label", "team=db", "-for", "1h")
	p := openAt(t, n, "/#pause/*", browser.Options{})
	p.See(silenceIndicator)
	p.ClickButton(pauseForm, "Silence")
	p.SeeText(silenceForm, "Covers 1 job")
	assert.NotContains(t, p.Text(silenceForm), "replaces")

	// A selection of text that ends on the backdrop is a click on the dialog element.
	isOpen := browser.Eval[bool](p, `((dialog) => {
		dialog.querySelector('[name=note]').dispatchEvent(new PointerEvent('pointerdown', {bubbles: true}));
		dialog.click();
		return dialog.open;
	})(one('dialog'))`)
	require.True(t, isOpen, "the dialog should stay open after a selection of text")
}
