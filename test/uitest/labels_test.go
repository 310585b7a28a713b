package uitest

import (
	"fmt"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
)

func TestLabels(t *testing.T) {
	t.Parallel()
	// The label contains markup, the separators of a URL, a comma and a final space.
	const odd = "note=<b>a,b</b> & c=d/#%2F+ "
	const listFilter, runsFilter, runs = "job-list [aria-label=Label]", "runs-page [name=label]", ".all-runs tbody td:first-child"
	n := durable(t, `onProblem:
  report: {shell: {command: "true"}}
  routes:
    - {name: accounting, labels: {team: billing}, report: {shell: {command: "true"}}}
jobs:
  - {name: invoices, schedule: "0 6 1 1 *", command: "true", labels: {team: billing, note: "<b>a,b</b> & c=d/#%2F+ "}}
  - {name: reminders, schedule: "0 6 1 1 *", command: "true", labels: {team: billing}}
  - {name: backup, schedule: "0 6 1 1 *", command: "true"}
`)
	for _, job := range []string{"backup", "reminders", "invoices"} {
		command(t, n, "job", "run", job, "-wait")
	}
	p := open(t, n, browser.Options{})
	seeChosen := func(filter, label string) {
		p.Await("the filter shows "+label,
			fmt.Sprintf("one(%s)?.selectedOptions[0]?.textContent === %s", browser.Quote(filter), browser.Quote(label)))
	}

	seeCount(p, anyRow, 3)
	p.Choose(listFilter, "team=billing")
	seeCount(p, anyRow, 2)
	p.Gone(row("backup"))
	examineEverywhere(t, p, "labels-jobs")
	p.Choose(listFilter, odd)
	p.Reload()
	seeChosen(listFilter, odd)
	seeCount(p, anyRow, 1)

	p.Click(row("invoices"))
	p.SeeText(jobPage+" aside", "Labels", "note=<b>a,b</b> & c=d/#%2F+", "team=billing", "Route", "accounting")
	examineEverywhere(t, p, "labels-job")
	p.Visit(n.API() + "/#job/backup")
	p.SeeText(jobPage+" aside", "none, so onProblem.report gets its problems")

	// A link can name a label that no job has any more.
	p.Visit(n.API() + "/?label=team%3Dgone")
	p.SeeText("job-list", "No job matches the filter.")
	seeChosen(listFilter, "team=gone")
	p.Choose(listFilter, "")
	seeCount(p, anyRow, 3)

	p.Click(browser.TestID("view-runs"))
	seeInOrder(p, runs, "invoices", "reminders", "backup")
	p.Choose(runsFilter, "team=billing")
	seeInOrder(p, runs, "invoices", "reminders")
	examineEverywhere(t, p, "labels-runs")
	p.Choose(runsFilter, odd)
	seeInOrder(p, runs, "invoices")
	p.Reload()
	seeInOrder(p, runs, "invoices")
	p.Await("the labels are loaded", "one("+browser.Quote(runsFilter)+").options.length === 3")
	seeChosen(runsFilter, odd)
	p.Click(browser.TestID("runs-summary"))
	p.SeeText("runs-page", "1 run of 1 job")
	p.Click(browser.TestID("runs-timeline"))
	seeInOrder(p, ".lane a", "invoices")
	p.ClickButton("runs-page", "Clear")
	seeCount(p, ".lane a", 3)
}
