package uitest

import (
	"fmt"
	"regexp"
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
	jobPlan       = browser.TestID("job-plan")
	planDialog    = browser.TestID("plan-dialog")
	repairDialog  = browser.TestID("repair-dialog")
	dismissDialog = browser.TestID("dismiss-dialog")
)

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
	assert.Zero(t, requestsFor(p, "/repair?"), "requests for a plan while one firing is undone")
	p.Click(button(jobPage, "repair-button"))
	p.ClickButton(repairDialog, "Change values …")
	p.See(browser.TestID("rerun-dialog") + " #parameter-REGION")
	p.ClickButton("dialog", "Cancel")
	p.Click(button(jobPage, "repair-button"))
	p.SeeText(repairDialog, "firing of", "2024", "REGION=asia")

	// Someone else repeats the firing in vain, so the dialog asks again.
	failFirings(t, n, "report", 2024)
	p.Expect(`status (of )?409`)
	p.Click(submit)
	p.SeeText(repairDialog, "Not started", "confirm again")

	fixed.open(t)
	command(t, n, "repair", "report", "-auto-approve")
	p.Click(submit)
	p.SeeText(repairDialog, "no longer needs a repair")
	p.See(submit + ":disabled")
	examineEverywhere(t, p, "repair-changed")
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
	p.SeeText(repairDialog, "is not repeated", "paused")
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
	p.SeeText(jobPlan, "Repair plan for 3 firings", "2021", "2023", "run again", "yacron2 repair report -from "+firingOf(2021))
	p.SeeText(browser.TestID("repair-commands"), "3 runs have failed since", "2021")
	examineEverywhere(t, p, "repair-plan")
	p.Click(button(jobPage, "repair-button"))
	p.SeeText(repairDialog, "2023", "Earlier firings stay undone", "-from "+firingOf(2021))
	examineEverywhere(t, p, "repair-firing")
	p.ClickButton("dialog", "Cancel")

	p.ClickButton(jobPlan, "Dismiss …")
	p.SeeText(dismissDialog, "nobody will repair 3 firings")
	p.Click(submit)
	p.See(dismissDialog + " input:user-invalid")
	examineEverywhere(t, p, "repair-dismiss")
	failFirings(t, n, "report", 2024)
	p.Type(dismissDialog+" input", "<b>too old\r")
	p.Gone("dialog")
	assert.Equal(t, map[string]int{"report": 1}, undone(t, n), "the failure that the user has not seen should stay open")
	p.Gone(jobPlan + " details")

	fromJobMenu(p, "dismiss-button")
	p.Type(dismissDialog+" input", "sent by hand\r")
	p.SeeText(browser.TestID("job-dismissal"), "Dismissed the firing of", "2024", "sent by hand")
	examineEverywhere(t, p, "repair-dismissed")
	p.Click(browser.TestID("tab-why"))
	p.SeeText(browser.TestID("dismissals"), "sent by hand", "the firings from", "<b>too old")
	examineEverywhere(t, p, "repair-dismissals")
	p.Click(browser.TestID("tab-history"))
	p.SeeText("job-history tbody tr:last-child", "dismissed")
	p.Click("job-history tbody tr:last-child a")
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
	p.SeeText(planDialog, "3 firings and 1 manual run", "continue from the step load")
	examineEverywhere(t, p, "repair-list-plan")
	p.ClickButton(planDialog, "Close")

	p.Type(filterBox, "publish")
	p.Gone(planButton)
	p.Type(filterBox, "load")
	p.Click(planButton)
	p.SeeText(planDialog, "covers 1 firing.", "yacron2 repair extract -from "+firingOf(2024))

	p.Visit(n.API() + "/?label=team%3Ddb")
	p.Click(planButton)
	p.SeeText(planDialog, "yacron2 repair dump -from "+firingOf(2023)+" -to "+firingOf(2024))
	p.ClickButton(planDialog, "Dismiss …")
	p.Type(dismissDialog+" input", "restored from the replica\r")
	p.Gone("dialog")
	assert.Equal(t, map[string]int{"extract": 1}, undone(t, n), "firings that are still undone")

	fixed.open(t)
	p.Visit(n.API() + "/#job/load")
	p.ClickButton(jobPage, "Retry from here")
	p.SeeText(repairDialog, "Runs load in the round of", "2024")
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

func TestCopiedCommandRepairsThePlanAfterTheNextSuccess(t *testing.T) {
	t.Parallel()
	fixed := newGate(t)
	n := durable(t, fmt.Sprintf(`jobs: [{name: report, schedule: "* * * * * * *", command: "test -e %s"}]`, fixed))
	p := open(t, n, browser.Options{})
	p.Click(browser.TestID("plan-button"))
	p.SeeText(planDialog, "The plan covers")
	shown := regexp.MustCompile(`(?s)covers (\d+) .*yacron2 ([^\n]+)`).FindStringSubmatch(p.Text(planDialog))
	require.NotNil(t, shown, "the number of firings and the command")

	fixed.open(t)
	p.SeeText(planDialog, "Nothing is left to repair")
	output := n.MustCommand(append(strings.Fields(shown[2]), "-auto-approve")...)
	assert.Contains(t, output, fmt.Sprintf("Repaired %s of %[1]s ", shown[1]))
}

func TestRepairAndDismissalOnSeveralHosts(t *testing.T) {
	t.Parallel()
	fixed := newGate(t)
	c := start(t, testcluster.Options{Interval: 1, Durable: true},
		testcluster.Job{Name: "trim", Schedule: yearly, Command: fmt.Sprintf("test -e %s", fixed), More: "clusterPolicy: EveryNode"})
	c.AwaitAgreement("yacron-a")
	a, b := c.Nodes[0], c.Nodes[1]
	failFirings(t, b, "trim", 2023, 2024)
	p := openAt(t, a, "/#job/trim", browser.Options{})
	p.SeeText(jobPlan, "trim on yacron-b", "run again")
	p.Click(button(jobPage, "repair-button"))
	p.SeeText(repairDialog, "2024 on yacron-b")
	failFirings(t, c.Nodes[2], "trim", 2022)
	fixed.open(t)
	p.Click(submit)
	p.SeeText(browser.TestID("repair-progress"), "2024 on yacron-b succeeded", "Still undone", "2022 on yacron-c", "the failures on yacron-b")
	p.SeeText(jobPlan, "for 2 firings", "yacron2 repair trim -from "+firingOf(2022)+" -to "+firingOf(2023))
	examineEverywhere(t, p, "repair-progress")

	fromJobMenu(p, "dismiss-button")
	p.SeeText(dismissDialog, "2 firings", "trim on yacron-b", "trim on yacron-c")
	p.Type(dismissDialog+" input", "trimmed by hand\r")
	p.Gone("dialog")
	p.Press("1")
	p.SeeText(headline, "All is well")
	assert.Empty(t, undone(t, a), "firings that are still undone")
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
		p.SeeText(planDialog, action, "Copy")
		assert.NotContains(t, p.Text(planDialog), "Dismiss", "the plan for the token %s", token)
		p.Close()
	}
}
