package uitest

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// The tabs of a browser share six connections to the agent, and each tab has a stream of events and a stream of output.
func TestSixTabsWithLiveOutput(t *testing.T) {
	t.Parallel()
	more, end := newGate(t), newGate(t)
	defer end.open(t)
	n := alone(t, testcluster.Job{Name: "export", Schedule: never, Command: "echo first >&2; " + more.wait() + "; echo second >&2; " + end.wait()})
	command(t, n, "run", "export")
	var tabs []*browser.Page
	for options := (browser.Options{}); len(tabs) < 6; options.Beside = tabs[0] {
		p := browser.Open(t, options)
		p.Inject(`Object.defineProperty(document, 'hidden', {value: false})`) // as if the windows were side by side
		p.Visit(n.API() + "/#job/export")
		p.SeeText(logView, "first", "Live")
		tabs = append(tabs, p)
	}
	more.open(t)
	for i, p := range tabs {
		p.SeeText(logView, "second")
		assert.Equal(t, 2, browser.Eval[int](p, "all('log-view .line').length"), "lines in tab %d", i)
	}
	confirm(tabs[4], "cancel-button")
	for _, p := range tabs {
		p.SeeText(jobPage+" .lead", "Cancelled")
		p.Gone(banner("stale"))
	}
}

func TestEventsAfterARestartOfTheAgent(t *testing.T) {
	t.Parallel()
	c := three(t, testcluster.Job{Name: "before", Schedule: never, Command: "true"}, testcluster.Job{Name: "after", Schedule: never, Command: "true"})
	n := c.Nodes[2]
	command(t, n, "run", "-node", n.NodeName, "before")
	p := browser.Open(t, browser.Options{})
	p.Inject(`window.fetch = ((send) => (path, init) => window.yacron2TestIsAway ? Promise.reject(new TypeError()) : send(path, init))(fetch)`)
	p.Visit(n.API() + "/#nodes")
	p.SeeText("recent-events", "before started")

	p.Expect(refused)
	browser.Eval[bool](p, "window.yacron2TestIsAway = true")
	n.Stop()
	n.Start()
	c.AwaitAgreement("yacron-a")
	command(t, n, "run", "-node", n.NodeName, "after")
	browser.Eval[bool](p, "window.yacron2TestIsAway = false")
	p.SeeText("recent-events", "after started", "follows the leader yacron-a")
}

func TestDashboardCommandWithoutItsAgent(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "job", Schedule: never, Command: "true"})
	p := browser.Open(t, browser.Options{})
	p.Visit(dashboardLink(t, n))
	p.See(row("job"))
	p.Expect(`status (of )?50[23]|` + refused)
	n.Kill()
	p.SeeText(banner("stale"), "(the agent is not responding)")
}
