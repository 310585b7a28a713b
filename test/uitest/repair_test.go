package uitest

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

var (
	repairDialog  = browser.TestID("repair-dialog")
	dismissDialog = browser.TestID("dismiss-dialog")
	undoneLine    = browser.TestID("undone")
	orders        = "main > :not([hidden]) " + browser.TestID("orders")
)

const firingList = "job-firings tbody"

// firingRow is a row in the list of firings. The newest has the number 1.
func firingRow(number int) string { return fmt.Sprintf("%s tr:nth-child(%d)", firingList, number) }

// yearly is a schedule whose past firings a test can start.
const yearly = "0 6 1 1 *"

func firingOf(year int) string { return fmt.Sprintf("%d-01-01T06:00:00Z", year) }

// failFirings runs the yearly firings of a job, which must fail.
func failFirings(t *testing.T, n *testcluster.Node, job string, years ...int) {
	t.Helper()
	awaitReady(t, n)
	for _, year := range years {
		_, stderr, code := n.Command("job", "run", job, "-wait", "-again", "-at", firingOf(year))
		require.Equal(t, 1, code, "exit code of the firing of %d: %s", year, stderr)
	}
}

// undone returns the number of firings in the plan for the open problems, by job and host.
func undone(t *testing.T, n *testcluster.Node) map[string]int {
	t.Helper()
	plan, err := n.Client.RepairPlan(t.Context(), api.RepairQuery{})
	require.NoError(t, err)
	counts := make(map[string]int)
	for _, w := range plan.Work {
		counts[strings.TrimSpace(w.Job+" "+w.Host)] += w.Count
	}
	return counts
}

func requestsFor(p *browser.Page, part string) int {
	return strings.Count(strings.Join(p.Requests(), " "), part)
}

func TestFirstButtonNeverRepeatsASuccess(t *testing.T) {
	t.Parallel()
	fixed := newGate(t)
	n := durable(t, fmt.Sprintf(`jobs: [{name: report, schedule: %q, command: "test -e %s", parameters: [{name: REGION, default: eu}]}]`, yearly, fixed))
	awaitReady(t, n)
	n.Command("job", "run", "report", "-wait", "-at", firingOf(2024), "-set", "REGION=asia")
	p := openAt(t, n, "/#job/report", browser.Options{})
	p.SeeText(jobPage, "0 of the last 1 succeeded")
	assert.Zero(t, requestsFor(p, "/repair?"), "requests for a plan before the user asks for one")
	p.Click(button(jobPage, "repair-button"))
	p.ClickButton(repairDialog, "Change values …")
	p.See(browser.TestID("rerun-dialog") + " #parameter-REGION")
	p.SeeText(browser.TestID("rerun-dialog"), "only a trial")
	p.ClickButton("dialog", "Cancel")
	p.Click(button(jobPage, "repair-button"))
	p.SeeText(repairDialog, "1 firing", "2024", "REGION=asia")

	// Someone else repeats the firing in vain, which the user has not seen.
	failFirings(t, n, "report", 2024)
	p.Click(submit)
	p.SeeText(orders, "ended at", "0 of 1 firing done")
	examineEverywhere(t, p, "repair-changed")

	p.Click(button(jobPage, "repair-button"))
	p.SeeText(repairDialog, "1 firing")
	fixed.open(t)
	command(t, n, "repair", "report", "-auto-approve")
	p.Click(submit)
	p.Gone("dialog")
	p.SeeText(orders, "ended at", "1 of 1 firing done")
	p.SeeText(jobPage, "1 of the last 3 succeeded")
}

// A repair leaves a paused job alone, but the user can still run the firing.
func TestFirstButtonOfAPausedJob(t *testing.T) {
	t.Parallel()
	fixed := newGate(t)
	n := durable(t, fmt.Sprintf(`jobs: [{name: report, schedule: %q, command: "test -e %s"}]`, yearly, fixed))
	failFirings(t, n, "report", 2024)
	command(t, n, "job", "pause", "report", "-for", "1h")
	fixed.open(t)
	p := openAt(t, n, "/#job/report", browser.Options{})
	p.Click(button(jobPage, "repair-button"))
	p.SeeText(repairDialog, "not repeated", "paused")
	p.ClickButton(repairDialog, "Start it anyway …")
	p.SeeText(browser.TestID("rerun-dialog"), "firing of", "2024")
	p.Click(submit)
	testcluster.Eventually(t, "the run", lastOutcome(n, "report", "success"))
}

func TestPlanOfAJobIsDismissedAsShown(t *testing.T) {
	t.Parallel()
	n := durable(t, fmt.Sprintf(`jobs: [{name: report, schedule: %q, command: "echo no data >&2; false"}]`, yearly))
	failFirings(t, n, "report", 2021, 2022, 2023)
	p := openAt(t, n, "/#job/report", browser.Options{})
	p.SeeText(undoneLine, "3 firings", "2021", "2023")
	p.SeeText(browser.TestID("repair-commands"), "3 runs have failed since", "2021")
	p.Click(button(jobPage, "repair-button"))
	p.SeeText(repairDialog, "3 firings, oldest first", "2021", "2023", "run again")
	examineEverywhere(t, p, "repair-plan")

	p.ClickButton(repairDialog, "Dismiss …")
	p.SeeText(dismissDialog, "nobody will repair 3 firings")
	p.Click(submit)
	p.See(dismissDialog + " input:user-invalid")
	examineEverywhere(t, p, "repair-dismiss")
	failFirings(t, n, "report", 2024)
	p.Type(dismissDialog+" input", "<b>too old\r")
	p.Gone("dialog")
	assert.Equal(t, map[string]int{"report": 1}, undone(t, n), "the failure that the user has not seen should stay open")
	p.SeeText(undoneLine, "the firing of", "2024")

	fromJobMenu(p, "dismiss-button")
	p.Type(dismissDialog+" input", "sent by hand\r")
	p.SeeText(browser.TestID("job-dismissal"), "Dismissed the firing of", "2024", "sent by hand")
	examineEverywhere(t, p, "repair-dismissed")
	p.Click(browser.TestID("tab-firings"))
	p.SeeText(firingRow(1), "Dismissed", "sent by hand")
	p.SeeText(firingRow(4), "Dismissed", "<b>too old")
	examineEverywhere(t, p, "repair-dismissals")
	p.Click("job-firings tbody tr:last-child a")
	p.SeeText(browser.TestID("job-dismissal"), "2021", "<b>too old")
	p.Press("6")
	p.SeeText("action-list", "dismiss report", "1 Jan 2023: <b>too old")
}

func TestPlanOfTheFilteredJobs(t *testing.T) {
	t.Parallel()
	fixed := newGate(t)
	n := durable(t, fmt.Sprintf(`jobs:
  - {name: dump, schedule: %[1]q, command: "false", labels: {team: db}}
  - {name: vacuum, schedule: manual, command: "false", labels: {team: db}}
  - {name: extract, schedule: %[1]q, command: "true"}
  - {name: load, after: extract, command: "test -e %[2]s"}
  - {name: publish, after: load, command: "true"}
`, yearly, fixed))
	failFirings(t, n, "dump", 2023, 2024)
	command(t, n, "job", "run", "vacuum")
	command(t, n, "job", "run", "extract", "-at", firingOf(2024))
	testcluster.Eventually(t, "the failures", testcluster.All(lastOutcome(n, "vacuum", "failure"), lastOutcome(n, "load", "failure")))
	p := open(t, n, browser.Options{})
	planButton := browser.TestID("plan-button")
	p.See(planButton)
	examineEverywhere(t, p, "repair-list")
	assert.Zero(t, requestsFor(p, "/repair?"), "requests for a plan before the user asks for one")
	p.Click(planButton)
	p.SeeText(repairDialog, "repairs 3 firings", "a manual run has failed", "continue from the step load")
	examineEverywhere(t, p, "repair-list-plan")
	p.ClickButton(repairDialog, "Cancel")

	p.Type(filterBox, "no such job")
	p.Gone(planButton)
	p.Type(filterBox, "load")
	p.Click(planButton)
	p.SeeText(repairDialog, "repairs 1 firing.", "extract", "2024")

	p.Visit(n.API() + "/?label=team%3Ddb")
	p.Click(planButton)
	p.SeeText(repairDialog, "repairs 2 firings", "dump", "vacuum")
	p.ClickButton(repairDialog, "Dismiss …")
	p.Type(dismissDialog+" input", "restored from the replica\r")
	p.Gone("dialog")
	assert.Equal(t, map[string]int{"extract": 1}, undone(t, n), "firings that are still undone")

	fixed.open(t)
	p.Visit(n.API() + "/#job/load")
	p.Click(button(jobPage, "repair-button"))
	p.SeeText(repairDialog, "continue from the step load", "2024")
	p.Click(submit)
	testcluster.Eventually(t, "the rest of the round", lastOutcome(n, "publish", "success"))
	p.Gone("dialog") // The round can end before the page has the answer, and an open dialog disables the shortcuts.
	p.Press("6")
	p.SeeText("action-list", "repair load", "the firing of")
}

func TestChainPageNamesAnEarlierRoundThatIsUndone(t *testing.T) {
	t.Parallel()
	fixed := newGate(t)
	n := durable(t, fmt.Sprintf(`jobs: [{name: extract, schedule: %q, command: "true"}, {name: load, after: extract, command: "test -e %s"}]`, yearly, fixed))
	awaitReady(t, n)
	p := openAt(t, n, "/#chain/extract", browser.Options{})
	for _, year := range []int{2023, 2024} {
		command(t, n, "chain", "run", "extract", "-at", firingOf(year))
		p.SeeText("chain-page h2", fmt.Sprint(year))
		p.See(step("load", "failed"))
	}
	others := browser.TestID("other-failures")
	p.SeeText(others, "Still undone at", "load", "2 firings")

	fixed.open(t)
	command(t, n, "repair", "load", "-from", firingOf(2024), "-auto-approve")
	p.SeeText("chain-page", "All 2 steps succeeded")
	p.SeeText(others, "the firing of", "2023")
	examineEverywhere(t, p, "chain-undone")

	command(t, n, "repair", "load", "-auto-approve")
	p.Gone(others)
}

// Under the default onMissed, a success ends the problem, but the earlier firings stay undone.
func TestUndoneFiringsOutliveTheNextSuccess(t *testing.T) {
	t.Parallel()
	fixed := newGate(t)
	n := durable(t, fmt.Sprintf(`jobs: [{name: report, schedule: "* * * * * * *", command: "test -e %s"}]`, fixed))
	p := openAt(t, n, "/#job/report/firings", browser.Options{})
	p.SeeText(undoneLine, "firings from")
	fixed.open(t)
	p.SeeText(undoneLine, "no longer reported")
	p.See(browser.TestID("calendar-strip") + " .undone")
	p.Click(undoneLine + " a")
	p.SeeText(firingRow(1), "Undone", "exited with code 1")
	examineEverywhere(t, p, "firings-undone")

	list := open(t, n, browser.Options{})
	list.Click(browser.TestID("plan-button"))
	list.SeeText(repairDialog, "Nothing is left to repair")
	list.Choose("#repair-period", browser.Eval[string](list, "one('#repair-period').options[1].value"))
	list.SeeText(repairDialog, "The agent repairs", "report")
	list.Close()

	p.ClickButton(browser.TestID("period-actions"), "Repair all …")
	p.Click(submit)
	p.SeeText(orders, "ended at")
	p.Gone(undoneLine + " p")
	p.Gone(browser.TestID("calendar-strip") + " .undone")
	p.SeeText(firingRow(1), "Done", "Failed", "Succeeded")
}

func TestOneFiringIsDismissedAlone(t *testing.T) {
	t.Parallel()
	n := durable(t, fmt.Sprintf(`jobs: [{name: report, schedule: %q, command: "false"}]`, yearly))
	failFirings(t, n, "report", 2021, 2022, 2023)
	p := openAt(t, n, "/#job/report/firings", browser.Options{})
	p.ClickButton(firingRow(2), "Dismiss …")
	p.SeeText(dismissDialog, "nobody will repair 1 firing", "2022")
	p.Type(dismissDialog+" input", "bank holiday\r")
	p.SeeText(firingRow(2), "Dismissed", "bank holiday")
	assert.Equal(t, map[string]int{"report": 2}, undone(t, n), "undone firings after the dismissal of a row")

	p.Click(firingRow(3) + " a")
	p.SeeText(jobPage+" aside", "2021", "Undone")
	fromJobMenu(p, "dismiss-button")
	p.SeeText(dismissDialog, "nobody will repair 1 firing", "2021")
	p.Type(dismissDialog+" input", "too old\r")
	p.SeeText(undoneLine, "the firing of", "2023")
	assert.Equal(t, map[string]int{"report": 1}, undone(t, n), "undone firings after the dismissal of a run")
}

func TestOrderOutlivesItsPage(t *testing.T) {
	t.Parallel()
	fixed, first, second := newGate(t), newGate(t), newGate(t)
	defer second.open(t)
	script := fmt.Sprintf("test -e %s; case $YACRON2_DATE in 2021*) %s;; *) %s;; esac", fixed, first.wait(), second.wait())
	n := durable(t, fmt.Sprintf(`jobs: [{name: report, schedule: %q, command: %q}]`, yearly, script))
	failFirings(t, n, "report", 2021, 2022, 2023)
	fixed.open(t)
	p := open(t, n, browser.Options{})
	p.Click(browser.TestID("plan-button"))
	p.Click(submit)
	p.SeeText(orders, "repair of report is in progress", "0 of 3 firings")
	examineEverywhere(t, p, "order-in-list")
	p.Close()

	first.open(t)
	p = openAt(t, n, "/#job/report", browser.Options{})
	p.SeeText(orders, "is in progress", "1 of 3 firings")
	p.SeeText(jobPage+" .lead", "Running")
	examineEverywhere(t, p, "order")
	p.Click(button(jobPage, "repair-button"))
	p.SeeText(repairDialog, "wait for the repeat that is in progress")
	p.ClickButton(repairDialog, "Cancel")

	p.ClickButton(orders, "Stop the repair …")
	p.Click(submit)
	p.SeeText(orders, "was stopped")
	second.open(t)
	p.SeeText(undoneLine, "the firing of", "2023")
	p.SeeText(jobPage, "2 of the last 5 succeeded")
	p.ClickButton(orders, "Close")
	p.Gone(orders + " .order")
}

// Hosts with the same error share one condition, which names only the first of them.
func TestTwoPeopleRepairTheSameHost(t *testing.T) {
	t.Parallel()
	fixed, work := newGate(t), filepath.Join(t.TempDir(), "work")
	c := start(t, testcluster.Options{Interval: 1, Durable: true}, testcluster.Job{
		Name: "trim", Schedule: yearly, Command: fmt.Sprintf("test -e %s && echo done >>%s", fixed, work), More: "clusterPolicy: EveryNode",
	})
	c.AwaitAgreement("yacron-a")
	a, b := c.Nodes[0], c.Nodes[1]
	failFirings(t, c.Nodes[2], "trim", 2024)
	failFirings(t, a, "trim", 2023, 2024)
	testcluster.Eventually(t, "the records", func() error { return testcluster.Expect("hosts", len(undone(t, b)), 2) })
	ann := openAt(t, b, "/#job/trim/firings/node=yacron-c", browser.Options{})
	ann.SeeText(undoneLine, "3 firings", "yacron-a, yacron-c")
	ann.Click(firingRow(1) + " a")
	bob := openAt(t, b, "/"+browser.Eval[string](ann, "location.hash"), browser.Options{})
	for _, p := range []*browser.Page{ann, bob} {
		p.Click(button(jobPage, "repair-button"))
		p.SeeText(repairDialog, "repairs 1 firing", "trim on yacron-c")
	}
	fixed.open(t)
	ann.Click(submit)
	ann.SeeText(orders, "ended at", "1 of 1 firing done")
	bob.Click(submit)
	bob.Gone("dialog")
	testcluster.Eventually(t, "the end of both orders", func() error {
		list, err := b.Client.Orders(t.Context(), api.Selection{})
		ended := slices.DeleteFunc(list.Orders, func(o api.Order) bool { return o.State == api.OrderRunning })
		return cmp.Or(err, testcluster.Expect("ended orders", len(ended), 2))
	})
	done, err := os.ReadFile(work)
	require.NoError(t, err)
	assert.Equal(t, "done\n", string(done), "the work on yacron-c")

	bob.Click(button(jobPage, "rerun-button"))
	bob.SeeText("dialog", "on yacron-c", "It has already succeeded")

	// The dismissal of one firing on one host shows on a different node.
	ann.Visit(b.API() + "/#job/trim/firings/node=yacron-a")
	ann.SeeText(firingRow(1), "yacron-a", "2024")
	ann.ClickButton(firingRow(1), "Dismiss …")
	ann.Type(dismissDialog+" input", "trimmed by hand\r")
	ann.SeeText(firingRow(1), "Dismissed", "trimmed by hand")
	ann.ClickButton("job-firings", "Clear")
	seeCount(ann, firingList+" tr", 3)
	examineEverywhere(t, ann, "firings-of-hosts")
	assert.Equal(t, map[string]int{"trim yacron-a": 1}, undone(t, a), "firings that are still undone")
}

// With a lease backend, the nodes cannot ask each other.
func TestRepairWithALeaseBackend(t *testing.T) {
	t.Parallel()
	browser.Require(t)
	fixed, store := newGate(t), realstore.StartEtcd(t, realstore.EtcdOptions{Flavour: realstore.Debian}).Store()
	c := start(t, testcluster.Options{Names: []string{"a", "b"}, Durable: true, Store: func(string) string { return store.Section(store.URL, "") }},
		testcluster.Job{Name: "report", Schedule: yearly, Policy: "Leader", Command: fmt.Sprintf("test -e %s", fixed)})
	leader := c.AwaitLeader()
	failFirings(t, leader, "report", 2024)
	fixed.open(t)
	p := openAt(t, c.Others(leader)[0], "/#job/report", browser.Options{})
	p.Expect(`/logs: status 503|status of 503.*/logs`) // The output is on the other node.
	confirm(p, "repair-button")
	p.SeeText(jobPage+" .lead", "Done")

	p.Click(button(jobPage, "pause-button"))
	p.Click(pauseSubmit)
	p.SeeText(toast, "report: paused")
	examine(t, p, "lease-pause", "light")
}

func TestTokensThatCannotDismiss(t *testing.T) {
	t.Parallel()
	n := start(t, testcluster.Options{
		Names: []string{"solo"}, Durable: true, Token: "operate",
		Web: "tokens:\n  - {name: a, scope: read, value: read}\n  - {name: b, scope: operate, value: operate}" +
			"\n  - {name: c, scope: operate, value: limited, jobs: [load]}",
	}, testcluster.Job{Name: "extract", Schedule: yearly, Command: "true"}, testcluster.Job{Name: "load", After: "extract", Command: "false"}).Nodes[0]
	command(t, n, "job", "run", "extract", "-token", "operate", "-at", firingOf(2024))
	testcluster.Eventually(t, "the failure", lastOutcome(n, "load", "failure"))

	for token, action := range map[string]string{"read": "continue from the step load", "limited": "does not cover the whole chain"} {
		p := browser.Open(t, browser.Options{})
		p.Inject("sessionStorage.setItem('yacron2.token', " + browser.Quote(token) + ")")
		p.Visit(n.API() + "/")
		p.Await("the scope is known", "document.body.matches('.may-operate') || text('header-bar').includes('Token: ')")
		p.Click(browser.TestID("plan-button"))
		p.SeeText(repairDialog, action)
		assert.NotContains(t, p.Text(repairDialog), "Dismiss", "the plan for the token %s", token)
		p.Close()
	}
}
