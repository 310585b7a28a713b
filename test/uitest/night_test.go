package uitest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// With 60 jobs, a dead node, a pause and a failed chain, the page shows the worst first, on a desktop and
// on a phone.
func TestBadNight(t *testing.T) {
	t.Parallel()
	const longName = "customer-warehouse-export-incremental-eu-central-invoices"
	fixed := newGate(t)
	jobs := []testcluster.Job{
		{Name: "probe", Schedule: "@every 2s", Command: "true"},
		{Name: longName, Schedule: never, Command: "echo 'copying part 7' >&2; exec sleep 600", More: "executionTimeout: 1"},
		{Name: longName + "-2", Schedule: never, Command: "true"},
		{Name: "extract", Schedule: never, Command: "true"},
		{Name: "load", After: "extract", Command: fmt.Sprintf("[ -e %s ] || { echo 'table is locked' >&2; exit 1; }", fixed), More: "captureStdout: false"},
		{Name: "publish", After: "load", Command: "true"},
	}
	for i := len(jobs); i < 60; i++ {
		jobs = append(jobs, testcluster.Job{Name: fmt.Sprintf("backup-%02d", i), Schedule: never, Command: "true"})
	}
	c := start(t, testcluster.Options{Interval: 1, Durable: true}, jobs...)
	c.AwaitAgreement("yacron-a")
	a := c.Nodes[0]
	testcluster.Eventually(t, "the new cluster grants firings", lastOutcome(a, "probe", "success"))
	command(t, a, "job", "run", longName)
	command(t, a, "chain", "run", "extract")
	testcluster.Eventually(t, "the failures", testcluster.All(lastOutcome(a, longName, "failure"), lastOutcome(a, "load", "failure")))
	command(t, a, "job", "pause", "-match", "backup-1*", "-for", "4h", "-note", "new disks")
	c.Nodes[2].Kill()

	p := open(t, a, browser.Options{})
	p.SeeText(headline, "1 node and 2 jobs need attention")
	p.SeeText(banner("problem"), "yacron-c is not responding")
	p.SeeText(pauseIndicator, "10 jobs paused")
	p.SeeText(".rows > :first-child", "yacron-c")
	p.SeeText(row(longName), "timed out after 1 s")
	p.SeeText("job-list .lead", "2 of 3 nodes agree")
	p.SeeText(chainRow("extract"), "load: Failed at")
	for _, size := range []browser.Size{browser.Phone, browser.Desktop} {
		p.Resize(size)
		p.Await("no name is cut off", "all('.row .name').every((e) => e.scrollHeight <= e.clientHeight + 2 && e.scrollWidth <= e.clientWidth)")
	}
	examineEverywhere(t, p, "night")

	p.Press("2")
	p.SeeText(panel+" h1", "1 node is not responding")
	p.SeeText(browser.TestID("work-table")+" [data-host=yacron-a]", "shared jobs")
	p.SeeText(browser.TestID("agreement"), "2 of 3 nodes agree")
	p.SeeText(browser.TestID("peer-table")+" tbody > :first-child", "yacron-c")
	examineEverywhere(t, p, "night-nodes")

	p.Press("1")
	p.Click(row("load"))
	p.SeeText(jobPage+" .primary", "Repair")
	p.SeeText(logView, "table is locked", "Standard output is not captured", "captureStdout")
	examineEverywhere(t, p, "night-step")
	fixed.open(t)
	fromJobMenu(p, "extra-run-button")
	p.SeeText("dialog", "The chain will not continue")
	p.ClickButton("dialog", "Run only this job")
	p.SeeText(jobPage, "a manual run has succeeded since")
	p.ClickButton(jobPage, "Continue round")
	p.SeeText("dialog", "Runs publish in the round")
	p.ClickButton("dialog", "Retry")
	testcluster.Eventually(t, "the rest of the round", lastOutcome(a, "publish", "success"))
	p.SeeText(jobPage+" .primary", "Run now")

	// A pause of everything does not hide the problems.
	command(t, a, "job", "pause", "-all", "-for", "1h")
	p.Press("1")
	p.SeeText(pauseIndicator, "60 jobs paused")
	p.SeeText(headline, "1 node and", "need attention")
}

// Each token is offered only the actions that its scope allows.
func TestScopes(t *testing.T) {
	t.Parallel()
	browser.Require(t)
	c := testcluster.New(t, testcluster.Options{
		Names: []string{"solo"}, Token: "operate",
		Web: "tokens:\n  - {name: a, scope: read, value: read}\n  - {name: b, scope: approve, value: approve}\n  - {name: c, scope: operate, value: operate}" +
			"\n  - {name: d, scope: operate, value: limited, jobs: [build, check, review]}",
	})
	n := c.Nodes[0]
	n.WriteFile("jobs.yaml", fmt.Sprintf(`jobs:
  - {name: build, schedule: %q, command: "true"}
  - {name: check, after: [build], command: "false"}
  - {name: review, after: [build], approval: true}
`, never))
	c.Start()
	command(t, n, "chain", "run", "-token", "operate", "build")
	testcluster.Eventually(t, "the failure", lastOutcome(n, "check", "failure"))
	command(t, n, "job", "pause", "-token", "operate", "-for", "1h", "build")

	for scope, want := range map[string]string{
		"read": "", "approve": "Approve Reject", "operate": "Approve Pause Reject Reload Resume Retry Run Start Stop",
		"limited": "Approve Pause Reject Resume Retry Run Start Stop",
	} {
		p := browser.Open(t, browser.Options{})
		p.Inject("sessionStorage.setItem('yacron2.token', " + browser.Quote(scope) + ")")
		p.Visit(n.API() + "/")
		p.Await("the scope is known", "document.body.matches('.may-operate') || text('header-bar').includes('Token: ')")
		var offered []string
		collect := func(selector string) {
			offered = append(offered, browser.Eval[[]string](p, "all("+browser.Quote(selector)+").filter(visible).flatMap((e) => /^(Approve|Reject|Reload|Pause|Resume|Retry|Run|Start|Stop)\\b/.exec(e.innerText)?.[1] ?? [])")...)
		}
		for _, view := range [][2]string{{"jobs", "Failed at"}, {"chain/build", "needs approval"}, {"pause", "build until"}, {"start/check", "one extra run"}, {"job/check", "0 of the last 1"}} {
			browser.Eval[string](p, "location.hash = "+browser.Quote(view[0]))
			p.SeeText("main", view[1])
			collect("main button")
		}
		p.PressControl("k")
		p.See(palette)
		p.SeeText(palette, "Refresh")
		collect(palette + " li")
		p.Press("check")
		p.SeeText(palette, "Open check")
		collect(palette + " li")
		slices.Sort(offered)
		if got := strings.Join(slices.Compact(offered), " "); got != want {
			t.Errorf("scope %s is offered %q, want %q", scope, got, want)
		}
		p.Close()
	}
}
