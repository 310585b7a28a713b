package uitest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

func hostsRow(job string) string { return browser.TestID("hosts-row", "data-group", job) }

// onHost is the dashboard's name for the job of another host.
func onHost(job, host string) string { return job + "\u00a0@\u00a0" + host }

func TestJobOfManyHostsHasOneRow(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{Interval: 1, Names: strings.Fields("h1 h2 h3 h4 h5 h6")},
		testcluster.Job{Name: "shared", Schedule: never, Command: "true"},
		testcluster.Job{Name: "check-disk", Schedule: never, Policy: "Local", Command: "true"},
		testcluster.Job{Name: "ship-logs", Schedule: never, Policy: "Local", Command: `[ $YACRON2_NODE = h6 ] && echo disk full >&2 || echo no route >&2; exit 1`})
	c.AwaitAgreement("h1")
	p := open(t, c.Nodes[0], browser.Options{})
	p.SeeText(hostsRow("check-disk"), "On 6 hosts")
	p.SeeText(hostsRow("ship-logs"), "On 6 hosts")
	seeCount(p, anyRow, 1)

	for _, n := range c.Nodes[1:5] {
		command(t, n, "job", "run", "ship-logs", "-node", n.NodeName)
		p.SeeText(hostsRow("ship-logs"), n.NodeName) // The row lists the hosts in the order in which their failures arrive.
	}
	p.SeeText(hostsRow("ship-logs"), "Failing on 4 of 6 hosts: h2, h3, h4, h5", "no route")
	p.SeeText(headline, "1 job needs attention")
	seeCount(p, anyRow, 1)
	examineEverywhere(t, p, "many-hosts")

	p.Click(hostsRow("ship-logs") + " button")
	seeCount(p, anyRow, 7)
	p.Click(hostsRow("ship-logs") + " button")
	seeCount(p, anyRow, 1)

	command(t, c.Nodes[5], "job", "run", "ship-logs", "-node", "h6")
	p.SeeText(hostsRow("ship-logs"), "2 different errors", "no route")
	p.SeeText(browser.TestID("job-row", "data-job", onHost("ship-logs", "h6")), "disk full")

	p.Choose(browser.TestID("node-select"), "h6")
	p.SeeText(".rows", "check-disk", "ship-logs")
	p.Gone(hostsRow("check-disk"))

	p.Visit(c.Nodes[0].API() + "/#job/ship-logs")
	p.SeeText(browser.TestID("namesakes"), "6 hosts have a job with this name", "a problem on 5", "disk full")

	p.Visit(c.Nodes[0].API() + "/#job/" + onHost("check-disk", "h3"))
	p.See(button(jobPage, "run-button"))
	for _, request := range p.Requests() {
		assert.NotContains(t, request, "/jobs?", "the dashboard should never fetch all jobs")
	}
}
