package uitest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// afterAMonth starts an agent that has the nightly jobs and their runs.
func afterAMonth(t *testing.T) *testcluster.Node {
	t.Helper()
	var jobs []testcluster.Job
	for _, job := range nightlyJobs {
		jobs = append(jobs, testcluster.Job{Name: job.name, Schedule: never, Command: "true"})
	}
	n := start(t, testcluster.Options{Names: []string{"yacron-a"}, Durable: true}, jobs...).Nodes[0]
	seedMonth(t, n)
	return n
}

// seeCount waits until a selector matches a number of elements.
func seeCount(p *browser.Page, selector string, n int) {
	p.Await(fmt.Sprint(n, " of ", selector), fmt.Sprintf("all(%s).length === %d", browser.Quote(selector), n))
}

// seeInOrder waits until the elements of a selector have exactly these texts.
func seeInOrder(p *browser.Page, selector string, texts ...string) {
	want := strings.Join(texts, ",")
	p.Await(want, fmt.Sprintf("all(%s).map((e) => e.textContent).join() === %s", browser.Quote(selector), browser.Quote(want)))
}

func TestRunsPage(t *testing.T) {
	t.Parallel()
	const page, runs, totals = "runs-page", ".all-runs tbody tr", ".run-totals tbody tr"
	n := afterAMonth(t)
	p := open(t, n, browser.Options{})
	p.Click(browser.TestID("view-runs"))
	seeCount(p, runs, 50)
	for _, request := range p.Requests() {
		if strings.Contains(request, "/runs") && !strings.HasSuffix(request, "/runs?limit=50&fold_polls=true") {
			t.Errorf("the first page asks for more than its rows: %s", request)
		}
	}
	examineEverywhere(t, p, "runs")

	p.Click(page + " .parts a:last-child")
	seeInOrder(p, totals+" td:first-child", "backup-database", "backup-files", "reindex-search", "invoices", "import-orders", "rotate-logs")
	p.SeeText(page, "1,484 runs of 6 jobs")
	examineEverywhere(t, p, "runs-summary")

	p.ClickButton(page, "Last night")
	p.Type(page+" [name=job]", "backup-*\r")
	p.SeeText(page, "2 runs of 2 jobs")
	p.Reload()
	p.SeeText(page+" [aria-pressed=true]", "Last night")
	seeInOrder(p, totals+":first-child td", "backup-database", "1", "1", "–", "–", "48 min", "48 min", "")
	p.Click(totals + " a.is-failed")
	seeCount(p, runs, 1)
	p.Expect(`status (of )?503`) // the output of a seeded run is on no node
	p.Click(runs + " a")
	p.SeeText(jobPage, "backup-database", "Failed at", "48 min")

	// The address can name a node that is gone, and new runs appear.
	p.Visit(n.API() + "/#runs/all/node=web7")
	seeCount(p, runs, nights)
	p.Await("the filter names the node", "one('runs-page [name=node]').value === 'web7'")
	p.ClickButton(page, "Clear")
	seeCount(p, runs, 50)
	command(t, n, "job", "run", "invoices")
	p.SeeText(runs+":first-child", "invoices")
}

func TestTimelineOfLastNight(t *testing.T) {
	t.Parallel()
	p := openAt(t, afterAMonth(t), "/#runs/timeline", browser.Options{})
	p.ClickButton("runs-page", "Last night")
	p.Reload()
	p.SeeText(timeline, "53 runs, 2 failed")
	seeCount(p, ".lane .bar.is-failed", 2)
	examineEverywhere(t, p, "last-night")
	p.Choose("runs-page [name=status]", "failure")
	seeInOrder(p, ".lane a", "backup-database", "import-orders")
	p.Click(".lane[data-job=import-orders] a") // the list keeps the period and the filter
	seeCount(p, ".all-runs tbody tr", 1)
	p.Choose("runs-page [name=status]", "")
	seeCount(p, ".all-runs tbody tr", 17)

	p.ClickButton("runs-page", "Clear")
	seeCount(p, ".all-runs tbody tr", 50)
	p.Click(browser.TestID("runs-timeline"))
	p.ClickButton("runs-page", "30 days")
	p.SeeText(timeline, "1,484 runs")
	examineEverywhere(t, p, "runs-timeline")
}

func TestMonthOfAJob(t *testing.T) {
	t.Parallel()
	month := browser.TestID("month-plot")
	n := afterAMonth(t)
	p := openAt(t, n, "/#job/backup-database", browser.Options{})
	p.SeeText(jobPage+" .lead", "Failed at") // although only the archive has its runs
	seeCount(p, month+" g", nights)
	seeCount(p, month+" .result.is-failed", 4)
	command(t, n, "job", "run", "backup-database")
	p.SeeText(month, "4 failed", "25 succeeded")
	examineEverywhere(t, p, "month")
	p.Click(month + " g:has(.is-failed)")
	seeCount(p, "job-firings tbody tr", 1)
	p.SeeText("job-firings tbody", "Failed")
}

func TestViewThatCannotBeLoaded(t *testing.T) {
	t.Parallel()
	x := behind(t, alone(t, testcluster.Job{Name: "job", Schedule: never, Command: "true"}))
	x.refuse("/ui/on-demand.js")
	p := browser.Open(t, browser.Options{})
	p.Expect(`status (of )?502`)
	p.Visit(x.URL + "/#runs")
	p.SeeText("runs-page", "could not be loaded")
	x.refuse("")
	p.ClickButton("runs-page", "Reload")
	p.SeeText("runs-page", "No run matches")
}
