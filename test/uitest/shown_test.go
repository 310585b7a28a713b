package uitest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// doubleClick sends the two clicks of a double click to an element.
func doubleClick(p *browser.Page, selector string) {
	p.See(selector)
	browser.Eval[bool](p, "((e) => [1, 2].every((detail) => e.dispatchEvent(new MouseEvent('click', {detail, bubbles: true, cancelable: true})) || true))(one("+browser.Quote(selector)+"))")
}

// durable starts one agent with a data directory and the given job file.
func durable(t *testing.T, jobs string) *testcluster.Node {
	t.Helper()
	browser.Require(t)
	c := testcluster.New(t, testcluster.Options{Names: []string{"solo"}, Durable: true})
	c.Nodes[0].WriteFile("jobs.yaml", jobs)
	c.Start()
	return c.Nodes[0]
}

func TestApprovalAppliesToTheShownRoundAndValues(t *testing.T) {
	t.Parallel()
	version := filepath.Join(t.TempDir(), "version")
	n := durable(t, fmt.Sprintf(`jobs:
  - {name: build, schedule: "0 6 1 1 *", command: 'cat %s >"$YACRON2_OUTPUT"'}
  - {name: review, after: build, approval: true}
  - {name: deploy, after: review, command: "true", parameters: [{name: VERSION, from: build}]}
`, version))
	const older, newer = "2024-01-01T06:00:00Z", "2025-01-01T06:00:00Z"
	build := func(value string, args ...string) {
		require.NoError(t, os.WriteFile(version, []byte("VERSION="+value+"\n"), 0o600))
		command(t, n, append([]string{"job", "run", "build", "-wait"}, args...)...)
	}
	build("1.0.0", "-at", older)
	build("2.3.0", "-at", newer)
	p := openAt(t, n, "/#job/review", browser.Options{})
	p.SeeText(jobPage, "Needs approval for 2 rounds")
	p.ClickButton(jobPage, "Reject")
	p.Type("dialog input", "too old\r")
	p.SeeText(jobPage, "Rejected at", "too old")

	p.Click(button(jobPage, "decide-button"))
	p.SeeText("dialog", "2025", "VERSION=2.3.0")
	build("9.9.9", "-at", newer, "-again")
	p.Expect(`status (of )?409`)
	p.Click(submit)
	p.SeeText("dialog", "Not approved", "has changed", "VERSION=9.9.9")
	examineEverywhere(t, p, "changed-approval")
	p.ClickButton("dialog", "Cancel")

	// The page of the rejection acts on the older round, although the newer one is waiting.
	p.Click(browser.TestID("run-list") + " a")
	p.ClickButton(jobPage, "Approve anyway")
	p.SeeText("dialog", "2024", "too old", "VERSION=1.0.0")
	p.ClickButton("dialog", "Cancel")
	p.Click(browser.TestID("chain-link"))
	p.SeeText("chain-page", "was rejected", "needs approval at review")
	p.SeeText("chain-page .remark a", "round of", "2025")
	p.Gone("chain-page .remark button") // it would look like a button of the round that is shown
	examineEverywhere(t, p, "rejected-round")
	p.ClickButton(step("review", "failed"), "Approve anyway")
	p.Click(submit)
	p.SeeText(step("deploy", "succeeded"), "VERSION=1.0.0")
	job, err := n.Job("review")
	require.NoError(t, err)
	assert.Len(t, job.Awaiting, 1, "rounds that still wait")
}

func TestOlderRunIsRepeatedWithItsDate(t *testing.T) {
	t.Parallel()
	fixed := newGate(t)
	n := durable(t, fmt.Sprintf(`jobs: [{name: report, schedule: "0 6 1 1 *", command: '[ -e %s ] || { echo no data >&2; exit 1; }'}]`, fixed))
	older := time.Date(2024, time.January, 1, 6, 0, 0, 0, time.UTC)
	awaitReady(t, n)
	first, err := n.Client.StartFiring(t.Context(), "report", older, false)
	require.NoError(t, err)
	_, err = n.Client.StartFiring(t.Context(), "report", older.AddDate(1, 0, 0), false)
	require.NoError(t, err)
	p := openAt(t, n, "/#job/report", browser.Options{})
	p.SeeText(jobPage, "0 of the last 2 succeeded")
	p.SeeText(logView, "no data")

	// A repair that prints nothing replaces the output of the failure.
	fixed.open(t)
	p.Visit(n.API() + "/#job/report/firings")
	p.ClickButton(firingRow(1), "Repair …")
	p.Click(submit)
	p.Gone("dialog")
	p.Click(browser.TestID("tab-output"))
	p.SeeText(jobPage, "1 of the last 3 succeeded")
	command(t, n, "job", "run", "-wait", "report")
	p.SeeText(logView, "no captured output")
	assert.NotContains(t, p.Text(logView), "no data", "output of the successful run")

	p.Visit(n.API() + "/#job/report/run/" + first.RunID)
	p.SeeText(logView, "no data")
	p.Click(button(jobPage, "repair-button"))
	p.SeeText("dialog", "2024", "a manual run has succeeded since")
	p.Click("#include-lost")
	p.SeeText("dialog", "repairs 1 firing")
	p.Click(submit)
	p.SeeText(jobPage, "3 of the last 5 succeeded")
	job, err := n.Job("report")
	require.NoError(t, err)
	assert.WithinDuration(t, older, job.LastRun.Firing.Time, 0, "firing of the repeat")
}

// In Kiritimati, the year begins while it is still 31 December almost everywhere else.
func TestDialogsShowTheDateThatTheJobGets(t *testing.T) {
	t.Parallel()
	n := durable(t, `jobs:
  - {name: extract, schedule: "0 0 1 1 *", timezone: Pacific/Kiritimati, command: "true"}
  - {name: load, after: extract, command: 'echo "no data for $YACRON2_DATE" >&2; false'}
  - {name: report, schedule: "0 0 1 1 *", timezone: Pacific/Kiritimati, command: "false", parameters: [{name: REGION, default: eu}]}
`)
	const firing, note = "2023-12-31T10:00:00Z", "gets the date 2024-01-01 (Pacific/Kiritimati)"
	awaitReady(t, n)
	command(t, n, "job", "run", "extract", "-at", firing)
	command(t, n, "job", "run", "report", "-at", firing)
	testcluster.Eventually(t, "the failures", testcluster.All(lastOutcome(n, "load", "failure"), lastOutcome(n, "report", "failure")))
	p := openAt(t, n, "/#job/report", browser.Options{})
	p.Click(button(jobPage, "repair-button"))
	p.SeeText(repairDialog, note)
	p.ClickButton(repairDialog, "Change values …")
	p.SeeText(browser.TestID("rerun-dialog"), note)
	p.ClickButton("dialog", "Cancel")

	p.Visit(n.API() + "/#chain/extract")
	p.SeeText(step("load", "failed"), "no data for 2024-01-01")
	p.ClickButton(step("load", "failed"), "Retry from here")
	p.SeeText(browser.TestID("retry-dialog"), note)
}

func TestStopEndsOnlyTheShownRun(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	defer g.open(t)
	n := alone(t, testcluster.Job{Name: "export", Schedule: "manual", Command: g.wait(), More: "parameters: [{name: TABLE}]"})
	command(t, n, "job", "run", "export", "-set", "TABLE=orders")
	command(t, n, "job", "run", "export", "-set", "TABLE=users")
	p := openAt(t, n, "/#job/export", browser.Options{})
	p.SeeText(jobPage+" aside", "TABLE=users")
	p.Click(browser.TestID("run-list") + " li:nth-child(2) a")
	p.SeeText(jobPage+" aside", "TABLE=orders")
	p.Click(button(jobPage, "cancel-button"))
	p.SeeText("dialog", "TABLE=orders", "1 other run continues")
	examineEverywhere(t, p, "stop-one-run")
	p.Click(submit)
	p.SeeText(jobPage, "Cancelled at")
	p.See(button(jobPage, "cancel-button") + ":disabled")
	p.Click(browser.TestID("tab-output"))
	p.SeeText(jobPage, "Running since", "TABLE=users")
}

func TestPauseFormAndOverlappingPauses(t *testing.T) {
	t.Parallel()
	n := alone(t,
		testcluster.Job{Name: "db-dump", Schedule: "0 * * * *", Command: "true"},
		testcluster.Job{Name: "mail", Schedule: "30 23 * * *", Command: "true"})
	command(t, n, "job", "pause", "-match", "*-dump", "-for", "5h", "-note", "new disks")
	p := openAt(t, n, "/#pause/db-*", browser.Options{})
	form, send := browser.TestID("maintenance"), browser.TestID("pause-submit")
	p.Choose(browser.TestID("pause-length"), "until")
	browser.Eval[string](p, "one('[data-testid=pause-until]').value = '2020-01-01T12:00'")
	p.SeeText(form, "Enter an end in the future")
	p.See(send + ":disabled")

	p.Choose(browser.TestID("pause-length"), "0")
	doubleClick(p, send+":enabled")
	p.SeeText(browser.TestID("pauses"), "db-*: 1 job", "*-dump: 1 job")
	assert.Equal(t, 1, strings.Count(strings.Join(p.Requests(), " "), "/pause?match"), "requests after a double click")
	p.Click(send)
	p.SeeText("dialog", "replaces the existing pause until")
	p.ClickButton("dialog", "Cancel")

	p.Visit(n.API() + "/#job/db-dump")
	p.SeeText(browser.TestID("job-pauses"), "with *-dump", "new disks", "with db-*")
	examineEverywhere(t, p, "overlapping-pauses")
	fromMenu(p, "view-upcoming")
	p.SeeText(browser.TestID("week")+" .skipped", "db-dump", "paused")
	p.SeeText(browser.TestID("week"), "24 times until", "mail")
	examineEverywhere(t, p, "upcoming-pauses")

	p.Press("3")
	p.Click(browser.TestID("pauses") + " button")
	p.SeeText(toast, "a different pause still covers db-dump")
}

func TestPlannedSilence(t *testing.T) {
	t.Parallel()
	n := durable(t, `jobs: [{name: backup, schedule: manual, command: "true"}]`)
	p := openAt(t, n, "/#pause/backup", browser.Options{})
	p.ClickButton(browser.TestID("maintenance"), "Silence")
	p.Choose(silenceForm+" [name=start]", "later")
	p.See(silenceForm + " [name=from]")
	browser.Eval[string](p, "one('dialog [name=from]').value = new Date(Date.now() + 3 * 864e5).toISOString().slice(0, 11) + '12:00'")
	examineEverywhere(t, p, "planned-silence")
	p.Click(submit)
	p.SeeText(browser.TestID("planned"), "backup will be silenced from 12:00", "until 13:00")
	p.Gone(silenceIndicator)
	p.ClickButton(browser.TestID("planned"), "Withdraw")
	p.Click(submit)
	p.Gone(browser.TestID("planned") + " li")
	p.Press("6")
	p.SeeText("action-list", "withdraw backup", "withdrew the silence that was planned from 12:00")
}

func TestSilenceFromThePageHoldsBackAnAlert(t *testing.T) {
	t.Parallel()
	alerts := filepath.Join(t.TempDir(), "alerts")
	n := durable(t, fmt.Sprintf(`onProblem: {report: {shell: {command: 'echo "$YACRON2_JOB_NAME" >>%s'}}}
jobs:
  - {name: quiet, schedule: manual, command: "false"}
  - {name: loud, schedule: manual, command: "false"}
`, alerts))
	alerted := func(job string) func() error {
		return func() error {
			text, _ := os.ReadFile(alerts)
			return testcluster.Expect("an alert for "+job, strings.Contains(string(text), job), true)
		}
	}
	p := openAt(t, n, "/#job/quiet", browser.Options{})
	fromJobMenu(p, "silence-button")
	p.Click(submit)
	p.See(jobSilences)
	confirm(p, "run-button")
	p.SeeText(jobPage, "Silenced. Failed")
	command(t, n, "job", "run", "loud")
	testcluster.Eventually(t, "the alert about the later failure", alerted("loud"))
	require.Error(t, alerted("quiet")(), "the silenced job should not have an alert")
	p.ClickButton(jobSilences, "Unsilence")
	testcluster.Eventually(t, "the alert after the silence", alerted("quiet"))
}
