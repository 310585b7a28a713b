package uitest

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

var giveUpDialog = browser.TestID("give-up-dialog")

// smallPhone is the narrowest screen that the page supports.
var smallPhone = browser.Size{Width: 375, Height: 667}

func TestRunOfADeadHostIsGivenUp(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	defer g.open(t)
	c := start(t, testcluster.Options{Interval: 1, Durable: true},
		testcluster.Job{Name: "backup", Schedule: yearly, Policy: "Leader", Command: g.wait(), More: "concurrencyPolicy: Forbid\nlabels: {team: infrastructure}"},
		testcluster.Job{Name: "rotate", Schedule: never, Policy: "EveryNode", Command: "true"},
		testcluster.Job{Name: "idle", Schedule: never, Policy: "Leader", Command: "true"})
	c.AwaitAgreement("yacron-a")
	a, b := c.Nodes[0], c.Nodes[1]
	testcluster.Eventually(t, "the start", func() error { // It needs a majority for the states.
		_, stderr, _ := a.Command("job", "run", "backup", "-at", firingOf(2024))
		return testcluster.Expect("error", stderr, "")
	})
	command(t, a, "pause", "idle", "-for", "1h")
	command(t, a, "silence", "idle", "-for", "1h")
	p := openAt(t, b, "/?label=team%3Dinfrastructure", browser.Options{Size: smallPhone, Touch: true})
	p.SeeText(row("backup"), "Running")
	a.Kill()
	p.SeeText(row("backup"), "may still be in progress", "blocked")
	p.Await("the title counts the node", "document.title.includes('1 node')")
	p.See(pauseIndicator)
	p.See(silenceIndicator)
	examine(t, p, "dead-host-list", "light")
	p.Await("the menu is in the first line", "one('[data-testid=menu-button]').offsetTop < one('.brand').offsetTop + one('.brand').offsetHeight")
	p.Tap(browser.TestID("view-nodes"))
	p.SeeText(panel, "This blocks backup. Only the other nodes run rotate.")
	examine(t, p, "dead-host-nodes", "light")

	p.Expect(`/logs: status 503|status of 503.*/logs`) // The output is on the dead node.
	p.Visit(b.API() + "/#job/backup")
	p.See(button(jobPage, "give-up-button"))
	p.Await("the tabs fit into one line", "one('[data-testid=tab-firings]').offsetTop === one('[data-testid=tab-output]').offsetTop")
	examine(t, p, "dead-host-job", "light")
	fromJobMenu(p, "extra-run-button")
	p.SeeText("dialog", "The job cannot start", "give up the run first")
	p.ClickButton("dialog", "Close")
	p.Tap(button(jobPage, "give-up-button"))
	p.SeeText(giveUpDialog, "may still be running", "I have checked that yacron-a is down")
	p.Tap(submit)
	p.See(giveUpDialog + " input:user-invalid")
	examine(t, p, "give-up", "light")
	p.Tap(giveUpDialog + " input")
	p.Tap(submit)
	p.SeeText(toast, "gave up the run on yacron-a")

	p.Tap(button(jobPage, "repair-button"))
	p.SeeText(repairDialog, "2024", "Nothing can be repaired now", "whose work may have been done")
	assert.NotContains(t, p.Text(repairDialog), "-lost", "text of the dialog")
	p.Tap("#include-lost")
	p.SeeText(repairDialog, "repairs 1 firing")
	g.open(t)
	p.Tap(submit)
	p.SeeText(jobPage+" .lead", "Done")
	assert.Empty(t, undone(t, b), "firings that are still undone")
}
