package uitest

import (
	"fmt"
	"net"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// manyJobs returns n jobs. The last one is named "last".
func manyJobs(n int) []testcluster.Job {
	jobs := make([]testcluster.Job, 0, n)
	for i := range n - 1 {
		jobs = append(jobs, testcluster.Job{Name: fmt.Sprintf("job-%05d", i), Schedule: fmt.Sprintf("%d %d * * *", i%60, i/60%24), Command: "true"})
	}
	return append(jobs, testcluster.Job{Name: "the-last-one", Schedule: never, Command: "true"})
}

// isBounded checks that a page has some rows and a bounded number of elements.
func isBounded(t *testing.T, p *browser.Page, when string) {
	t.Helper()
	if got := browser.Eval[int](p, "all("+browser.Quote(anyRow)+").length"); got == 0 || got > 100 {
		t.Errorf("%s: %d rows are in the page", when, got)
	}
	if got := browser.Eval[int](p, "all('*').length"); got > 5000 {
		t.Errorf("%s: %d elements are in the page", when, got)
	}
}

// With ten thousand jobs the number of elements stays bounded, and every job is reachable.
func TestTenThousandJobs(t *testing.T) {
	t.Parallel()
	n := alone(t, manyJobs(10_000)...)
	p := open(t, n, browser.Options{})
	bounded := func(when string) {
		t.Helper()
		isBounded(t, p, when)
	}
	p.See(row("job-00000"))
	bounded("at first")

	const scroller = "document.scrollingElement"
	browser.Eval[bool](p, "(() => { const e = "+scroller+"; e.scrollTop = e.scrollHeight; return true; })()")
	p.See(row("the-last-one"))
	p.Gone(row("job-00000"))
	bounded("at the end")
	browser.Eval[bool](p, "(() => { const e = "+scroller+"; e.scrollTop = e.scrollHeight / 2; return true; })()")
	p.Gone(row("the-last-one"))
	p.See(anyRow)
	bounded("in the middle")

	p.Type(filterBox, "job-07777")
	p.See(row("job-07777"))
	p.Await("one row", "all("+browser.Quote(anyRow)+").filter(visible).length === 1")
	press(p, "job-07777", "run-button")
	testcluster.Eventually(t, "the run", lastOutcome(n, "job-07777", "success"))
	p.SeeText(row("job-07777"), "done")
	p.Type(filterBox, "last")
	p.Click(row("the-last-one"))
	p.SeeText(jobPage, "the-last-one")
}

// The summary stays readable with fifty failing jobs and a hundred mostly unreachable nodes.
func TestHundredNodes(t *testing.T) {
	t.Parallel()
	var jobs []testcluster.Job
	for i := range 50 {
		jobs = append(jobs, testcluster.Job{Name: fmt.Sprintf("broken-%02d", i), Schedule: "@reboot", Policy: "EveryNode", Command: "echo 'no disk' >&2; exit 1"})
	}
	n := three(t, jobs...).Nodes[0]
	for range 97 {
		n.Peers = append(n.Peers, hangsUp(t))
	}
	n.Kill()
	n.WriteConfig()
	n.Start()
	p := open(t, n, browser.Options{})
	p.SeeText(headline, "97 nodes and 50 jobs need attention")
	p.SeeText(".rows", "and 94 more nodes")
	p.SeeText(row("broken-00"), "no disk")
	isBounded(t, p, "the list")
	p.Accessible("the list of many problems")
	p.Press("2")
	p.SeeText(panel, "1 of 100 nodes agree") // the two that answer have another cluster size
	p.SeeText(browser.TestID("missing-nodes"), "and 94 more are not responding")
	isBounded(t, p, "the nodes")
	p.Accessible("a hundred nodes")
}

// hangsUp returns the address of a server that closes each connection immediately.
func hangsUp(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_ = c.Close()
		}
	}()
	return l.Addr().String()
}
