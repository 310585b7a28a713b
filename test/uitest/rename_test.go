package uitest

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// afterRename matches the requests that a page sends before it has heard of a rename.
const afterRename = `/jobs/old.*404|404.*/jobs/old`

func TestRenamedJobIsTheSameJob(t *testing.T) {
	t.Parallel()
	fixed := newGate(t)
	jobs := func(name, more string) string {
		return fmt.Sprintf(`jobs:
  - {name: %s, schedule: %q, command: "test -e %s"%s}
  - {name: publish, after: %[1]s, command: "true"}
`, name, yearly, fixed, more)
	}
	n := durable(t, jobs("old", ""))
	failFirings(t, n, "old", 2023, 2024)
	p, chain := openAt(t, n, "/#job/old", browser.Options{}), openAt(t, n, "/#chain/old", browser.Options{})
	p.Expect(afterRename)
	chain.Expect(afterRename)
	p.Click(button(jobPage, "repair-button"))
	p.SeeText(repairDialog, "2024")

	n.WriteFile("jobs.yaml", jobs("fresh", ", renamedFrom: old"))
	command(t, n, "reload")
	p.SeeText(jobPage+" h1", "fresh")
	chain.See(step("fresh", "failed"))
	assert.Equal(t, "#chain/fresh", browser.Eval[string](chain, "location.hash"), "address of the chain")
	chain.Close()

	fixed.open(t)
	p.Click(submit)
	testcluster.Eventually(t, "the repair from the open dialog", lastOutcome(n, "publish", "success"))
	p.Gone("dialog")

	p.Visit(n.API() + "/#job/old/history")
	p.Click("job-firings tbody tr:last-child a")
	p.SeeText(jobPage+" aside dl", "2023")
	p.See(jobPage + " > .acts > .primary:enabled")

	p.Press("1")
	p.PressControl("k")
	p.Type(browser.TestID("palette-input"), "old")
	p.SeeText(palette+" [aria-selected=true]", "Open fresh", "formerly old")

	_, stderr, _ := n.Command("job", "show", "old")
	assert.Contains(t, stderr, `was renamed to "fresh"`)
}

func TestRenamedJobOfAnotherHost(t *testing.T) {
	t.Parallel()
	shared := testcluster.Job{Name: "shared", Schedule: never, Command: "true"}
	c := start(t, testcluster.Options{Interval: 1, Durable: true}, shared)
	c.AwaitAgreement("yacron-a")
	host := c.Nodes[1]
	host.WriteJobs(shared, testcluster.Job{Name: "old", Schedule: never, Policy: "Local", Command: "true"})
	command(t, host, "reload")
	p := open(t, c.Nodes[0], browser.Options{})
	p.Expect(afterRename)
	p.Click(row(onHost("old", host.NodeName)))

	host.WriteJobs(shared, testcluster.Job{Name: "fresh", Schedule: never, Policy: "Local", Command: "true", More: "renamedFrom: old"})
	command(t, host, "reload")
	command(t, host, "job", "run", "fresh") // Its event makes the page load the jobs.
	p.SeeText(jobPage+" h1", "fresh")
	p.Visit(c.Nodes[0].API() + "/#job/old")
	p.Await("an old link without the host", "location.hash.startsWith('#job/fresh')")
}
