package uitest

import (
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// Steps whose last runs succeeded are shown as blocked, even if the cause is silenced or hidden from the token.
func TestBlockedSteps(t *testing.T) {
	t.Parallel()
	broken, fixed := newGate(t), newGate(t)
	n := start(t, testcluster.Options{
		Names: []string{"solo"}, Durable: true, Token: "ops",
		Web: "tokens:\n  - {name: ops, scope: operate, value: ops}\n  - {name: billing, scope: operate, value: billing, jobs: [invoice-*]}",
	},
		testcluster.Job{Name: "db-dump", Schedule: never, Command: fmt.Sprintf("[ ! -e %s ] || [ -e %s ]", broken, fixed)},
		testcluster.Job{Name: "invoice-build", After: "db-dump", Command: "true"},
		testcluster.Job{Name: "invoice-send", After: "invoice-build", Command: "true"}).Nodes[0]
	openWith := func(token string) *browser.Page {
		p := browser.Open(t, browser.Options{})
		p.Inject("sessionStorage.setItem('yacron2.token', " + browser.Quote(token) + ")")
		p.Visit(n.API() + "/")
		return p
	}
	ops := openWith("ops")
	runChain := func() {
		ops.Await("a new second, which identifies the next round", fmt.Sprintf("Date.now() > %d", time.Now().Add(time.Second).UnixMilli()))
		command(t, n, "chain", "run", "-token", "ops", "db-dump")
	}
	runChain()
	ops.SeeText(chainRow("db-dump"), "Done")
	testcluster.Eventually(t, "the end of the round", lastOutcome(n, "invoice-send", "success"))
	broken.open(t)
	runChain()
	ops.SeeText(row("invoice-send"), "Blocked by db-dump")
	ops.SeeText(headline, "1 job needs attention")
	examineEverywhere(t, ops, "blocked-list")
	command(t, n, "silence", "-token", "ops", "-for", "1h", "db-dump")
	ops.SeeText(headline, "2 jobs are blocked")

	billing := openWith("billing")
	billing.SeeText(headline, "2 jobs are blocked")
	billing.Await("no job is called healthy", "!text('job-list .lead').includes('healthy')")
	examineEverywhere(t, billing, "blocked-limited")
	billing.Click(row("invoice-send"))
	billing.See(jobPage + " .title .is-blocked")
	examineEverywhere(t, billing, "blocked-job")
	billing.Press("w")
	billing.SeeText(tile("invoice-send")+".is-blocked", "Blocked")
	examine(t, billing, "blocked-wallboard", "light")
	billing.Close()
	command(t, n, "silence", "-token", "ops", "-for", "1h", "invoice-build")
	ops.SeeText(headline, "1 job is blocked")

	fixed.open(t)
	runChain()
	ops.SeeText(headline, "All is well")
}
