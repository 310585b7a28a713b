package uitest

import (
	"testing"

	"github.com/yacron2/yacron2/internal/browser"
	"github.com/yacron2/yacron2/internal/testcluster"
)

// A drained node is shown on every node, first with the runs that it waits for. It is not a problem.
func TestDrained(t *testing.T) {
	long(t)
	t.Parallel()
	g := newGate(t)
	c := start(t, testcluster.Options{Interval: 1, Durable: true}, testcluster.Job{Name: "backup", Schedule: never, Command: g.wait()})
	c.AwaitAgreement("yacron-a")
	b := c.Nodes[1]
	command(t, b, "job", "run", "backup")
	command(t, b, "node", "drain", "-detach")
	p := open(t, b, browser.Options{})
	p.SeeText(banner("standby"), "yacron-b is draining", "waits for backup")
	p.Gone(banner("stopping"))
	g.open(t)
	p.SeeText(banner("standby"), "yacron-b is drained")
	p.SeeText(headline, "All is well")

	p.Visit(c.Nodes[0].API() + "/#nodes")
	p.SeeText(member("yacron-b"), "drained")
	p.SeeText(browser.TestID("peer-table"), "drained")
	examineEverywhere(t, p, "drained")
	command(t, b, "node", "undrain")
	p.Gone(banner("standby"))
}
