package uitest

import (
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// The form starts a job with its parameters on the chosen nodes.
func TestStartForm(t *testing.T) {
	t.Parallel()
	c := three(t,
		testcluster.Job{Name: "resize-images", Schedule: never, Command: `echo "resizing $SIZE images of the last $SINCE"`, More: `captureStdout: true
nodes: ["!mail"]
parameters:
  - {name: SINCE, default: 1 hour, description: Images changed since, pattern: "[0-9]+ (hour|day)s?"}
  - {name: SIZE, default: all, description: Sizes to write, values: [small, all]}`},
		testcluster.Job{Name: "trim", Schedule: never, Command: "true", Policy: "EveryNode"})
	c.Nodes[2].Tags = []string{"mail"}
	c.Nodes[2].WriteConfig()
	c.Nodes[2].Reload()
	p := openAt(t, c.Nodes[0], "/#job/resize-images", browser.Options{})
	const form = "start-page"
	send := browser.TestID("start-submit")
	p.SeeText(jobPage, "!mail")
	p.Press("r")
	p.SeeText(form, "SINCE='1 hour'", "SIZE=all", "yacron2 run -node owner -wait resize-images")
	p.SeeText("label:has(#node-yacron-c:disabled)", "does not match")

	p.Click("#node-yacron-b")
	p.Choose("#parameter-SIZE", "small")
	p.SeeText(form, "-node yacron-b -set SIZE=small -wait")
	examineEverywhere(t, p, "start")

	p.Expect(`status (of )?400`)
	p.Type("#parameter-SINCE", "it's\r")
	p.SeeText(form+" [role=alert]", "Not started", "SINCE")
	p.SeeText(form, `-set 'SINCE=it'\''s'`)
	p.Type("#parameter-SINCE", "2 days")
	p.Click(send)
	p.SeeText(logView, "resizing small images of the last 2 days")
	testcluster.Eventually(t, "the run", lastOutcome(c.Nodes[1], "resize-images", "success"))

	p.Press("2")
	p.SeeText(browser.TestID("peer-table"), "mail")
	p.Press("1")
	p.Click(row("trim"))
	fromJobMenu(p, "start-button")
	p.Click("#node-all")
	p.Click(send)
	for _, n := range c.Nodes {
		testcluster.Eventually(t, "the run on "+n.NodeName, lastOutcome(n, "trim", "success"))
	}
}

func TestStartFallsBackIfTheOwnerRefusesRequests(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{Interval: 1, Web: "remoteStart: false"}, testcluster.Job{Name: "backup", Schedule: never, Command: "true"})
	c.AwaitAgreement("yacron-a")
	p := open(t, c.Nodes[1], browser.Options{})
	p.See(browser.TestID("node-select")) // the cluster is known
	p.Expect(refused)
	press(p, "backup", "run-button")
	p.SeeText(toast, "started on yacron-b")
}

// A run that waits for a shared limit names the job that has the slot.
func TestSharedLimit(t *testing.T) {
	t.Parallel()
	browser.Require(t)
	g := newGate(t)
	c := testcluster.New(t, testcluster.Options{Names: []string{"solo"}})
	n := c.Nodes[0]
	n.WriteFile("jobs.yaml", "limits: {db: 1}\n"+testcluster.Jobs(
		testcluster.Job{Name: "export", Schedule: never, Command: g.wait(), More: "uses: [db]"},
		testcluster.Job{Name: "report", Schedule: never, Command: "true", More: "uses: [db]"}))
	c.Start()
	command(t, n, "job", "run", "export")
	p := open(t, n, browser.Options{})
	p.SeeText(row("export"), "Running since")
	press(p, "report", "run-button")
	p.SeeText(row("report"), "Waiting for a slot", "limit db", "export")
	p.SeeText(headline, "All is well") // the agent reports no problem
	g.open(t)
	p.SeeText(row("report"), "Done")
}
