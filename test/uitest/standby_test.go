package uitest

import (
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// A drained node is shown on every node, first with the runs that it waits for. It is not a problem.
func TestDrained(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	c := start(t, testcluster.Options{Interval: 1, Durable: true},
		testcluster.Job{Name: "backup", Schedule: never, Command: g.wait()},
		testcluster.Job{Name: "probe", Command: "true"})
	c.AwaitAgreement("yacron-a")
	testcluster.Eventually(t, "the new cluster accepts writes", lastOutcome(c.Nodes[0], "probe", "success"))
	b := c.Nodes[1]
	command(t, b, "run", "-node", b.NodeName, "backup")
	command(t, b, "node", "drain", "-detach")
	p := open(t, b, browser.Options{})
	p.SeeText(banner("standby"), "yacron-b has been draining", "is waiting for backup")
	p.Gone(banner("stopping"))
	g.open(t)
	p.SeeText(banner("standby"), "yacron-b has been drained")
	p.SeeText(headline, "All is well")

	p.Visit(c.Nodes[0].API() + "/#nodes")
	p.Await("the graph marks the node", "one("+browser.Quote(member("yacron-b"))+")?.textContent.includes('drained')")
	p.SeeText(browser.TestID("peer-table"), "drained")
	examineEverywhere(t, p, "drained")
	command(t, b, "node", "undrain")
	p.Gone(banner("standby"))
}

// The second node of a cluster waits without a vote. Both nodes say so, and neither shows an error.
func TestNoVote(t *testing.T) {
	t.Parallel()
	browser.Require(t)
	c := testcluster.New(t, testcluster.Options{Names: []string{"first", "second"}, Joined: true, Jobs: func(testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: "backup", Schedule: never, Command: "true"}}
	}})
	first, second := c.Nodes[0], c.Nodes[1]
	testcluster.Form(first)
	second.Join(first.Invite(second))
	second.Start()
	awaitReady(t, second)
	atFirst, atSecond := behind(t, first), behind(t, second) // their API is on a socket
	p := browser.Open(t, browser.Options{})
	p.Visit(atFirst.URL + "/#nodes")
	p.SeeText(banner("standby"), "second waits without a vote", "third")
	p.SeeText(browser.TestID("peer-table"), "second", "no vote")
	examine(t, p, "no-vote-first", "light")

	p.Visit(atSecond.URL + "/#nodes")
	p.SeeText(banner("vote"), "no vote", "third")
	p.SeeText(panel+" h1", "This node has no vote")
	p.SeeText(browser.TestID("peer-table"), "first")
	p.Gone(".alert.alarm, .alert.bad")
	examineEverywhere(t, p, "no-vote")
}

// A confined worker says that it shows only its host. Its absence is no problem, since the voters will remove it.
func TestConfinedWorker(t *testing.T) {
	t.Parallel()
	browser.Require(t)
	c := testcluster.New(t, testcluster.Options{Names: []string{"voter", "web"}, Joined: true, Jobs: func(testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: "backup", Schedule: never, Command: "true"}}
	}})
	voter, web := c.Nodes[0], c.Nodes[1]
	testcluster.Form(voter)
	token := voter.Invite(web, "-confined", "-remove-after", "1h")
	web.MustCommand("cluster", "join", "-config-dir", web.ConfigDir(), "-name", web.NodeName, token)
	web.WriteJobs(testcluster.Job{Name: "trim", Schedule: never, Policy: "Local", Command: "true"})
	web.Start()
	awaitReady(t, web)
	atVoter, atWeb := behind(t, voter), behind(t, web)
	p := browser.Open(t, browser.Options{})
	p.Visit(atWeb.URL + "/#nodes")
	p.SeeText(banner("confined"), "dashboard of a voter")
	p.SeeText(browser.TestID("peer-table"), "voter", "agreed")
	p.Gone(".alert.alarm, .alert.bad")

	p.Visit(atVoter.URL + "/#nodes")
	p.SeeText(browser.TestID("peer-table"), "web (confined)", "agreed")
	p.Press("1")
	trim := anyRow + "[data-job^=trim]"
	p.See(trim)
	p.Press("2")
	web.Kill()
	p.SeeText(browser.TestID("peer-table"), "away")
	p.Press("1g")
	p.SeeText(trim, "host is away")
	p.Gone(".alert.alarm, .alert.bad")
}
