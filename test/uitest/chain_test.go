package uitest

import (
	"fmt"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// step selects a step of the round that is shown, if it has that state.
func step(job, state string) string {
	return browser.TestID("step", "data-job", job, "data-state", state)
}

// A chain that is spread over three nodes is started, rejected, retried and approved.
func TestChain(t *testing.T) {
	t.Parallel()
	browser.Require(t)
	broken, fixed := newGate(t), newGate(t)
	c := testcluster.New(t, testcluster.Options{Interval: 1, Distribution: "spread", Durable: true})
	for _, n := range c.Nodes {
		n.WriteFile("jobs.yaml", fmt.Sprintf(`jobs:
  - {name: probe, schedule: "@every 2s", command: "true"}
  - {name: dump-shop, schedule: %q, command: "true"}
  - {name: copy-dump, after: [dump-shop], command: "true"}
  - {name: check-dump, after: [dump-shop], command: "true"}
  - name: load-reports
    after: [copy-dump, check-dump]
    command: "[ ! -e %s ] || [ -e %s ] || { echo 'sales.csv: unknown column <discount>' >&2; exit 1; }"
  - {name: review, after: [load-reports], approval: true}
  - {name: mail-summary, after: [review], command: "true"}
`, never, broken, fixed))
	}
	c.Start()
	testcluster.Eventually(t, "agreement", testcluster.All(c.Nodes[0].Sees(3, 3, ""), c.Nodes[1].Sees(3, 3, ""), c.Nodes[2].Sees(3, 3, "")))
	p := open(t, c.Nodes[1], browser.Options{})
	const page = "chain-page"
	decide := func(verb, reason string) {
		t.Helper()
		p.ClickButton(step("review", "waiting"), verb)
		p.Type("dialog input", reason+"\r")
	}

	p.SeeText(row("probe"), "Done") // a new cluster grants no firings in its first seconds
	p.SeeText(chainRow("dump-shop"), "has not run yet", "6 steps")
	p.Gone(row("copy-dump"))
	p.Type(filterBox, "copy-dump")
	p.See(row("copy-dump"))
	p.Type(filterBox, " ")
	unfold(p, "dump-shop")
	p.SeeText(row("copy-dump"), "has not run yet", "after dump-shop")
	p.Press("5")
	p.SeeText("chain-list", "All chains are healthy", "6 steps")
	examineEverywhere(t, p, "chains")
	p.Click("chain-list a")
	p.SeeText(page, "dump-shop has not run yet")
	p.ClickButton(page, "Run the chain")
	p.Click(submit)
	p.SeeText(page, "needs approval at step 5 of 6")
	p.SeeText(step("load-reports", "succeeded"), " on yacron-", "after copy-dump, check-dump")
	for _, size := range []browser.Size{browser.Phone, browser.Desktop} {
		p.Resize(size)
		seeCount(p, ".dependencies path", 6) // one for each dependency
	}
	p.Press("1")
	p.SeeText(row("review"), "Needs approval")
	p.Click(row("review"))
	p.Click(browser.TestID("chain-link"))
	decide("Reject", "<b>wrong")
	p.SeeText(step("review", "failed"), "rejected", "<b>wrong")

	p.Await("a new second, which identifies the next round", "Date.now() > Date.parse(one('chain-page h2 a').hash.split('/')[2]) + 1000")
	broken.open(t)
	p.ClickButton(page, "Run the chain")
	p.Click(submit)
	p.SeeText(page, "stopped at step 4 of 6")
	p.SeeText(step("load-reports", "failed"), "unknown column <discount>")
	p.SeeText(browser.TestID("rounds"), "rejected")
	examineEverywhere(t, p, "chain")

	fixed.open(t)
	p.ClickButton(step("load-reports", "failed"), "Retry from here")
	p.SeeText("dialog", "Runs load-reports again", "then review, mail-summary")
	p.ClickButton("dialog", "Retry")
	decide("Approve", "checked")
	p.SeeText(page, "All 6 steps succeeded")
	p.SeeText(step("review", "succeeded"), "approved", "checked")

	p.Click(browser.TestID("rounds") + " a")
	p.SeeText(step("review", "failed"), "<b>wrong")
	p.Click(step("copy-dump", "succeeded") + " a")
	p.SeeText(jobPage, "its chain", "2 of the last 2 succeeded") // the retry did not repeat it
	p.Click(browser.TestID("tab-schedule"))
	p.SeeText(jobPage, "each time these jobs have ended: dump-shop")
}
