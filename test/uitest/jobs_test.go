package uitest

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// lastOutcome returns the condition that a job's newest run has the given outcome.
func lastOutcome(n *testcluster.Node, job, outcome string) func() error {
	return func() error {
		j, err := n.Job(job)
		if err != nil {
			return err
		}
		if j.LastRun == nil {
			return fmt.Errorf("%s has not run", job)
		}
		return testcluster.Expect(job+": outcome", string(j.LastRun.Outcome), outcome)
	}
}

// A job is started and cancelled with two clicks. It runs on its owner, whichever node serves the page.
func TestRunAndCancel(t *testing.T) {
	t.Parallel()
	c := three(t,
		testcluster.Job{Name: "hello", Schedule: never, Command: "echo hello"},
		testcluster.Job{Name: "broken", Schedule: never, Command: "echo no >&2; exit 3"},
		testcluster.Job{Name: "long", Schedule: never, Command: "exec sleep 600"})
	owner := c.Nodes[0]
	p := open(t, c.Nodes[1], browser.Options{})
	p.See(browser.TestID("node-select")) // the cluster is known
	p.SeeText(row("hello"), "has not run yet", "2099")

	// A click is lost if its element is replaced while the mouse button is down, and Click would repeat it.
	browser.Eval[bool](p, "!!(window.kept = all('[data-testid=job-row], [data-testid=job-row] a'))")
	press(p, "hello", "run-button")
	testcluster.Eventually(t, "the run", lastOutcome(owner, "hello", "success"))
	p.SeeText(row("hello"), "done")

	press(p, "broken", "run-button")
	testcluster.Eventually(t, "the failure", lastOutcome(owner, "broken", "failure"))
	p.SeeText(row("broken"), "failed at", "no")

	// Buttons do not change places, so a double click cannot cancel the run that it started.
	p.Click(row("long"))
	places := browser.Eval[string](p, `['run', 'cancel'].map((id) => one('[data-testid=' + id + '-button]').getBoundingClientRect().x).join()`)
	browser.Eval[bool](p, "!!window.kept.push(one('[data-testid=run-button]'), one('[data-testid=cancel-button]'))")
	confirm(p, "run-button")
	p.SeeText(jobPage, "running")
	if replaced := browser.Eval[string](p, "window.kept.filter((e) => !e.isConnected).map((e) => e.outerHTML).join()"); replaced != "" {
		t.Errorf("an update has replaced %s", replaced)
	}
	if got := browser.Eval[string](p, `['run', 'cancel'].map((id) => one('[data-testid=' + id + '-button]').getBoundingClientRect().x).join()`); got != places {
		t.Errorf("the buttons moved from %s to %s", places, got)
	}
	browser.Eval[bool](p, "one('[data-testid=run-button]').dispatchEvent(new MouseEvent('click', {detail: 2}))")
	confirm(p, "cancel-button")
	testcluster.Eventually(t, "the end", lastOutcome(owner, "long", "cancelled"))
	p.SeeText(jobPage, "cancelled via")
	if starts := strings.Count(strings.Join(p.Requests(), " "), "/jobs/long/start"); starts != 1 {
		t.Errorf("a double click sent %d starts", starts)
	}
	p.Press("\x1b")
	p.SeeText(row("long"), "cancelled")

	for _, other := range c.Nodes[1:] {
		if j, err := other.Job("long"); err != nil || j.LastRun != nil {
			t.Errorf("%s has run it too: %+v, %v", other.NodeName, j.LastRun, err)
		}
	}
}

// The search finds a job by its description, which its page and job show present as text. Only its web
// addresses become links.
func TestDescription(t *testing.T) {
	t.Parallel()
	n := alone(t,
		testcluster.Job{Name: "dump", Schedule: never, Command: "true", More: `description: "Ask <b>Storage</b>.\nSee the runbook.\n(https://wiki.example/dump?a=1&b=2), not ftp://old.example"`},
		testcluster.Job{Name: "other", Schedule: never, Command: "true"})
	p := open(t, n, browser.Options{})
	p.See(row("other"))
	p.Type(filterBox, "storage")
	p.Gone(row("other"))
	p.Click(row("dump"))
	p.SeeText(jobPage, "Ask <b>Storage</b>.", "See the runbook.")
	link := browser.TestID("about") + " a"
	seeInOrder(p, link, "https://wiki.example/dump?a=1&b=2")
	p.See(link + `[href="https://wiki.example/dump?a=1&b=2"][rel=noreferrer]`)
	examineEverywhere(t, p, "description")

	shown, _, _ := n.Command("job", "show", "dump")
	assert.Contains(t, shown, "Description  Ask <b>Storage</b>.\n             See the runbook.\n", "output of job show")
}

// Output appears live, also for the next run.
func TestFollowLog(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	n := alone(t, testcluster.Job{
		Name: "talk", Schedule: never, More: "captureStdout: true\ncaptureStderr: true\nfailsWhen:\n  producesStdout: false\n  producesStderr: false\n  nonzeroReturn: true",
		Command: "echo first line; echo trouble >&2; " + g.wait() + "; echo last line",
	})
	p := openAt(t, n, "/#job/talk", browser.Options{})
	p.See(jobPage)
	p.See(logView)
	confirm(p, "run-button")
	p.SeeText(logView, "first line", "trouble")
	if got := p.Text(logView); strings.Contains(got, "last line") {
		t.Errorf("the log tells the future: %q", got)
	}
	g.open(t)
	p.SeeText(logView, "first line", "trouble", "last line")
	testcluster.Eventually(t, "the end of the run", lastOutcome(n, "talk", "success"))
	p.SeeText(jobPage, "done")

	// The page follows the next run automatically, and shows only the output of that run.
	browser.Eval[bool](p, "!!(window.kept = one('.line'))")
	command(t, n, "job", "run", "-wait", "talk")
	p.Await("the lines of the first run are gone", "!window.kept.isConnected")
	p.SeeText(logView, "last line", "End of the output")
	seeCount(p, ".line", 3)
}

// A search steps through its matches, and no expression blocks the page.
func TestSearchLog(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{
		Name: "talk", Schedule: never, More: "captureStdout: true",
		Command: "for i in 1 2 3; do echo \"order $i (paid)\"; done; printf 'a%.0s' $(seq 3000); echo; echo 'Order 4 [open]'",
	})
	p := openAt(t, n, "/#job/talk", browser.Options{})
	confirm(p, "run-button")
	p.SeeText(logView, "order 1", "order 4", "End of the output") // the end resets the position among the matches
	search := browser.TestID("log-search")
	marked := func(want int, hits string) {
		t.Helper()
		p.Await(fmt.Sprintf("%d lines are marked", want), fmt.Sprintf("all('.line.match').length === %d", want))
		p.SeeText(logView, hits)
	}
	p.Type(search, "order")
	marked(4, "4 matches")
	p.Type(search, "(paid)")
	marked(3, "3 matches") // as text, not as an expression
	p.Press("\r")
	p.SeeText(logView, "1 of 3")
	p.Press("\r")
	p.SeeText(logView, "2 of 3")
	p.Await("the second one is shown", "one('.line.current').innerText.includes('order 2')")
	p.Type(search, "order")
	p.Press("\r")
	p.SeeText(logView, "1 of 4")
	p.ClickButton(logView, "Matches only")
	p.Await("only matches", "all("+browser.Quote(browser.TestID("log-lines")+" .line")+").filter(visible).length === 4")
	p.ClickButton(logView, "Matches only")

	p.ClickButton(logView, "Regex")
	p.Type(search, "order [13]|open")
	marked(3, "3 matches")
	p.Type(search, "(order")
	p.SeeText(logView, "invalid expression")
	p.Type(search, "(a+)+b")
	p.SeeText(logView, "too complex")
	p.Type(search, "a{20}")
	marked(1, "1 match")

	// Display options are kept for the next job.
	lines := browser.TestID("log-lines")
	look := "getComputedStyle(one('.line')).whiteSpace + ' ' + one(" + browser.Quote(lines) + ").classList.contains('monochrome') + ' ' + !!one('.line .stamp')"
	if got := browser.Eval[string](p, look); got != "pre-wrap false true" {
		t.Errorf("at first the output looks so: %s", got)
	}
	for _, label := range []string{"Wrap", "Colours", "Times"} {
		fromOutputMenu(p, label)
	}
	p.Await("it looks otherwise", look+" === 'pre true false'")
	p.Reload()
	p.SeeText(logView, "order 1")
	p.Await("and after a reload", look+" === 'pre true false'")
}

// If no stream is captured, the log view says so and names the setting.
func TestNothingCaptured(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "quiet", Schedule: never, Command: "echo nothing", More: "captureStdout: false\ncaptureStderr: false"})
	p := openAt(t, n, "/#job/quiet", browser.Options{})
	p.SeeText(jobPage, "captureStdout", "captureStderr")
}

// A pause of one or many jobs applies to all nodes, and every page shows it.
func TestPauseAndResume(t *testing.T) {
	t.Parallel()
	c := three(t,
		testcluster.Job{Name: "pausing", Schedule: never, Command: "true"},
		testcluster.Job{Name: "backup-disk", Schedule: "30 4 * * *", Command: "true"},
		testcluster.Job{Name: "backup-mail", Schedule: "35 4 * * *", Command: "true"})
	n, other := c.Nodes[0], c.Nodes[1]
	paused := func(job, note string) {
		t.Helper()
		testcluster.Eventually(t, job+" is paused for "+note, func() error {
			j, err := other.Job(job)
			if err != nil {
				return err
			}
			got := "-"
			if j.Paused != nil {
				got = string(j.Paused.Note)
			}
			return testcluster.Expect("note", got, note)
		})
	}
	p := openAt(t, n, "/#job/pausing", browser.Options{})
	p.Click(button(jobPage, "pause-button"))
	form := browser.TestID("maintenance")
	p.SeeText(form, "yacron2 pause -for=2h pausing")
	p.Type(browser.TestID("pause-note"), "the disk is <full>")
	p.Click(browser.TestID("pause-submit"))
	paused("pausing", "the disk is <full>")
	p.SeeText(pauseIndicator, "1 job paused")
	p.SeeText(browser.TestID("pauses"), "pausing until", "the disk is <full>")
	p.Press("1")
	p.SeeText(row("pausing"), "paused until", "the disk is <full>")
	p.Click(row("pausing"))
	p.Click(button(jobPage, "pause-button"))
	paused("pausing", "-")
	p.SeeText(jobPage, "has not run yet")
	p.Gone(pauseIndicator)

	there := open(t, other, browser.Options{})
	p.Press("3")
	p.Await("nothing is selected", "one('[data-testid=pause-which]')?.value === '' && one('[data-testid=pause-submit]').disabled")
	p.Type(browser.TestID("pause-which"), "backup-*")
	p.Choose(browser.TestID("pause-length"), "4")
	p.SeeText(form, "2 jobs would have run", "yacron2 pause -for=168h -match='backup-*'", "Pause 2 jobs until")
	p.Click(browser.TestID("pause-submit"))
	paused("backup-mail", "")
	there.Click(pauseIndicator)
	there.SeeText(browser.TestID("pauses"), "backup-*: 2 jobs until")
	p.ClickButton(browser.TestID("pauses"), "Resume")
	paused("backup-mail", "-")
	there.Gone(pauseIndicator)
	p.Gone(pauseIndicator) // until then, the key p would resume
	// The key p fills in the selected job, also when the form was used before.
	p.Press("1")
	p.Click(row("backup-disk"))
	p.See(jobPage)
	p.Press("p")
	p.SeeText(form, "Pause backup-disk until")

	p.Type(browser.TestID("pause-which"), "*")
	p.Choose(browser.TestID("pause-length"), "until")
	browser.Eval[string](p, "one('[data-testid=pause-until]').value = new Date(Date.now() + 3 * 864e5).toISOString().slice(0, 11) + '12:34'")
	p.SeeText(form, "Pause 3 jobs until 12:3")
	p.Click(browser.TestID("pause-submit"))
	there.Press("1")
	there.SeeText(headline, "Everything is paused until 12:3")
	job, err := n.Job("pausing")
	testutil.Must(t, err)
	assert.Equal(t, "00.000", job.Paused.Until.Format("05.000"), "seconds of the end of the pause")
}

func TestPlannedPause(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "backup", Schedule: never, Command: "true"})
	p := openAt(t, n, "/#pause/backup", browser.Options{})
	form, planned := browser.TestID("maintenance"), browser.TestID("planned")
	p.Choose(browser.TestID("pause-start"), "later")
	p.SeeText(form, "Enter a start in the future")
	browser.Eval[string](p, "one('[data-testid=pause-from]').value = new Date(Date.now() + 3 * 864e5).toISOString().slice(0, 11) + '12:00'")
	p.SeeText(form, "Pause backup from 12:00", "until 14:00", "-from=")
	p.Click(browser.TestID("pause-submit"))
	p.SeeText(planned, "backup will be paused from 12:00", "until 14:00")
	p.Gone(pauseIndicator)
	examineEverywhere(t, p, "planned")
	p.ClickButton(planned, "Withdraw")
	p.SeeText("dialog", "withdraws the pause of backup")
	p.Click(submit)
	p.Gone(planned + " li")
}

// A run that passes a limit of its job is overdue.
func TestOverdue(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "long", Schedule: never, Command: "exec sleep 600", More: "sla:\n  maxRuntimeSeconds: 1"})
	p := open(t, n, browser.Options{})
	command(t, n, "job", "run", "long")
	testcluster.Eventually(t, "it is late", func() error {
		j, err := n.Job("long")
		if err != nil {
			return err
		}
		return testcluster.Expect("limits", len(j.Overdue), 1)
	})
	p.Reload()
	p.SeeText(row("long"), "Overdue: running longer than its limit")
	p.SeeText(headline, "1 job needs attention")
	command(t, n, "job", "cancel", "long")
}

// A job that hangs after earlier successes is counted once the agent reports it.
func TestHangingJobIsOverdue(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	g.open(t)
	n := alone(t, testcluster.Job{Name: "sync", Command: g.wait(), More: "concurrencyPolicy: Forbid"})
	n.WriteFile("health.yaml", "health: {minGrace: 5s}")
	command(t, n, "reload")
	testcluster.Eventually(t, "a success", lastOutcome(n, "sync", "success"))
	testutil.Must(t, os.Remove(string(g)))
	testcluster.Eventually(t, "the verdict", func() error {
		problems, _ := n.Client.Problems(t.Context(), "overdue")
		return testcluster.Expect("problems", len(problems), 1)
	})
	p := open(t, n, browser.Options{})
	p.SeeText(row("sync"), "Overdue")
	p.SeeText("job-list", "1 job needs attention", "Overdue 1")
	examineEverywhere(t, p, "overdue")
	g.open(t)
	p.SeeText(headline, "All is well")
}

// The filter matches names and commands, and is part of the URL.
func TestFilter(t *testing.T) {
	t.Parallel()
	n := alone(t,
		testcluster.Job{Name: "backup-disk", Schedule: never, Command: "echo tape"},
		testcluster.Job{Name: "backup-mail", Schedule: never, Command: "echo box"},
		testcluster.Job{Name: "report", Schedule: never, Command: "echo backup of numbers"},
		testcluster.Job{Name: "other", Schedule: never, Command: "echo nothing"})
	p := open(t, n, browser.Options{})
	rows := func(want int) {
		t.Helper()
		p.Await(fmt.Sprintf("%d rows", want), fmt.Sprintf("all(%s).filter(visible).length === %d", browser.Quote(anyRow), want))
	}
	rows(4)
	p.Press("/")
	p.Await("the filter has the focus", "focused().matches("+browser.Quote(filterBox)+")")
	p.Press("BACKUP")
	rows(3)
	p.Gone(row("other"))
	p.Type(filterBox, "backup -mai")
	p.Type(filterBox, "backup mail")
	rows(1)
	p.See(row("backup-mail"))
	p.Reload()
	p.See(row("backup-mail"))
	rows(1)
	p.Type(filterBox, "no such job")
	rows(0)
	p.Type(filterBox, " ")
	rows(4)
}

// A URL opens a job, Back closes it, and the URL of an unknown job causes no error.
func TestOpenByAddress(t *testing.T) {
	t.Parallel()
	n := alone(t,
		testcluster.Job{Name: "a/b ü #1", Schedule: never, Command: "true"},
		testcluster.Job{Name: "plain", Schedule: never, Command: "true"})
	p := openAt(t, n, "/#job/a%2Fb%20%C3%BC%20%231", browser.Options{})
	p.SeeText(jobPage, "a/b ü #1")
	p.Press("\x1b")
	p.Gone(jobPage)
	p.Await("the address is of no job", "!location.hash.startsWith('#job/')")

	p.Click(row("plain"))
	p.SeeText(jobPage, "plain")
	p.Await("the address is of the job", "location.hash === '#job/plain'")
	p.Reload()
	p.SeeText(jobPage, "plain", "has not run yet")

	// The page of a removed job says that it was removed.
	p.Expect("status 404|status of 404")
	n.WriteJobs(testcluster.Job{Name: "a/b ü #1", Schedule: never, Command: "true"})
	n.Reload()
	p.SeeText(jobPage, "There is no such job")
	p.Press("\x1b")
	p.Gone(row("plain"))
	p.Visit(n.API() + "/#job/none")
	p.SeeText(jobPage, "There is no such job")

	// Browsers shorten paths that have such names.
	n.WriteJobs(testcluster.Job{Name: "..", Schedule: never, Command: "echo dots", More: "captureStdout: true"})
	n.Reload()
	p.Visit(n.API() + "/")
	p.Click(row(".."))
	confirm(p, "run-button")
	p.SeeText(logView, "dots")
	p.Click(browser.TestID("run-list") + " a")
	p.SeeText(logView, "dots", "End of the output of this run.")
	p.Click(browser.TestID("tab-firings"))
	p.SeeText(jobPage, "due now, it would run")
}

// A job may have the name of a heading's key, or one that looks like an option.
func TestAmbiguousNames(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "group 2", Schedule: never, Command: "true"}, testcluster.Job{Name: "-all", Schedule: never, Command: "true"})
	p := open(t, n, browser.Options{})
	p.Await("a heading and both jobs", "all('.rows .group').length === 1 && all('.rows .row').length === 2")
	p.Visit(n.API() + "/#pause/-all")
	p.SeeText(browser.TestID("maintenance"), "yacron2 pause -for=2h -- -all")
}

// Problems stay on top in every order, and the address keeps the order.
func TestSortedList(t *testing.T) {
	t.Parallel()
	const names = ".row .name"
	n := alone(t,
		testcluster.Job{Name: "web10", Schedule: "0 0 1 3 * 2099", Command: "true"},
		testcluster.Job{Name: "web2", Schedule: "0 0 1 1 * 2099", Command: "true"},
		testcluster.Job{Name: "db", Schedule: "0 0 1 2 * 2099", Command: "true"},
		testcluster.Job{Name: "zip", Schedule: "@reboot", Command: "false"})
	p := open(t, n, browser.Options{})
	seeInOrder(p, names, "zip", "web10", "web2", "db")
	p.SeeText(row("zip"), "At startup")
	p.Press("j")
	p.SeeText(row("zip"), "@reboot") // the focus reveals the expression
	seeInOrder(p, ".row .schedule code", "@reboot", "0 0 1 3 * 2099", "0 0 1 1 * 2099", "0 0 1 2 * 2099")
	p.Choose(".sort", "name")
	seeInOrder(p, names, "zip", "db", "web2", "web10")
	p.Choose(".sort", "next")
	p.Reload()
	seeInOrder(p, names, "zip", "web2", "db", "web10")
}

func TestFreshApprovalIsNotLate(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "build", Schedule: never, Command: "true"})
	n.WriteFile("review.yaml", "jobs: [{name: review, after: [build], approval: true}]")
	command(t, n, "reload")
	command(t, n, "chain", "run", "build")
	p := open(t, n, browser.Options{})
	p.SeeText(row("review"), "Needs approval for the round of")
	p.See(row("review") + " .is-approval")
	p.SeeText(browser.TestID("show-late"), "Overdue 0")
	p.SeeText("job-list", "All is well", "1 job is waiting for approval")
	examine(t, p, "approval", "light")
}

func TestApprovalCanBeDecidedWhereverItIsShown(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ path, within string }{
		"list":   {"/#jobs", row("review")},
		"chains": {"/#chains", "chain-list"},
		"job":    {"/#job/review", jobPage},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := alone(t, testcluster.Job{Name: "build", Schedule: never, Command: `echo VERSION=1.2 >>"$YACRON2_OUTPUT"`})
			n.WriteFile("review.yaml", `jobs:
  - {name: review, after: build, approval: true}
  - {name: deploy, after: review, command: "true", parameters: [{name: VERSION, from: build}, {name: REGION, default: eu}]}`)
			command(t, n, "reload")
			command(t, n, "chain", "run", "build")
			p := openAt(t, n, tt.path, browser.Options{})
			p.SeeText(tt.within, "Approve", "Reject")
			examineEverywhere(t, p, "approve-"+name)
			p.ClickButton(tt.within, "Approve")
			p.SeeText("dialog", "deploy", "1.2", "(from build)", "REGION=", "(default)")
			p.ClickButton("dialog", "Approve")
			testcluster.Eventually(t, "the step after the approval", lastOutcome(n, "deploy", "success"))
		})
	}
}

// The main button repeats the firing that has failed, as status advises, so the run gets the date of that firing.
func TestMainButtonRepeatsTheFailedFiring(t *testing.T) {
	t.Parallel()
	const firing = "2020-01-01T00:00:00Z"
	fixed := newGate(t)
	n := start(t, testcluster.Options{Names: []string{"solo"}, Durable: true}, testcluster.Job{
		Name: "export", Schedule: "0 0 1 1 *", Command: fmt.Sprintf("echo \"firing $YACRON2_FIRING\"\ntest -e %s", fixed), More: "captureStdout: true",
	}).Nodes[0]
	command(t, n, "job", "run", "-again", "-at", firing, "export")
	p := openAt(t, n, "/#job/export", browser.Options{Size: browser.Phone})
	p.SeeText(logView, "firing "+firing)
	p.SeeText(jobPage+" .primary", "Repair")
	assert.True(t, browser.Eval[bool](p, "one('.line').getBoundingClientRect().bottom < innerHeight"), "the output should be on the first screen")
	assert.Equal(t, "Repair …,Pause,More,Stop", browser.Eval[string](p, "all('job-page > .acts button').filter(visible).map((b) => b.innerText).join()"), "buttons")
	p.Gone(browser.TestID("about") + " code")

	fixed.open(t)
	confirm(p, "repair-button")
	testcluster.Eventually(t, "the repair", lastOutcome(n, "export", "success"))
	job, err := n.Job("export")
	testutil.Must(t, err)
	assert.Equal(t, firing, job.LastRun.Firing.UTC().Format(time.RFC3339), "firing of the repair")
}

func TestButtonThatHasJustChangedIgnoresClicks(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "job", Schedule: never, Command: "true"})
	p := openAt(t, n, "/#job/job", browser.Options{})
	pause := button(jobPage, "pause-button")
	p.SeeText(pause, "Pause")
	browser.Eval[bool](p, `(() => {
		const button = one(`+browser.Quote(pause)+`);
		const click = new MouseEvent('click', {detail: 1, bubbles: true}); // it is older than the change
		new MutationObserver(() => button.dispatchEvent(click)).observe(button, {childList: true});
		return true;
	})()`)
	command(t, n, "job", "pause", "job")
	p.SeeText(toast, "nothing was done")
	assert.NotContains(t, strings.Join(p.Requests(), " "), "/resume", "requests")
}

func TestListsOfRunsShowTheErrorLine(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "load", Schedule: never, Command: "echo 'ERROR: no such <column>' >&2; echo 'LINE 3: sum(net)' >&2; exit 1"})
	command(t, n, "job", "run", "load")
	testcluster.Eventually(t, "the failure", lastOutcome(n, "load", "failure"))
	p := openAt(t, n, "/#runs", browser.Options{})
	p.SeeText(".all-runs tbody", "exited with code 1", "ERROR: no such <column>")
	examineEverywhere(t, p, "error-line")
	p.Visit(n.API() + "/#job/load/history")
	p.SeeText("job-firings tbody", "ERROR: no such <column>")
}

func TestSearchCoversOlderRunsOnRequest(t *testing.T) {
	t.Parallel()
	n := durable(t, `jobs: [{name: import, schedule: manual, command: 'echo "imported order-$ORDER from the shop"', parameters: [{name: ORDER}]}]`)
	for order := range 12 {
		command(t, n, "run", "-wait", "import", "-set", fmt.Sprint("ORDER=", 55501+order))
	}
	p := open(t, n, browser.Options{})
	p.Type(filterBox, "order-55501")
	p.SeeText("output-search", "Not found", "the last 10 finished runs of each job")
	p.ClickButton("output-search", "Search older runs")
	p.SeeText("output-search li", "imported order-55501 from the shop")
	examineEverywhere(t, p, "older-output")
}

func TestScriptIsNotCalledACommand(t *testing.T) {
	t.Parallel()
	n := durable(t, `jobs: [{name: dump, schedule: manual, command: "true"}]`)
	p := openAt(t, n, "/#job/dump", browser.Options{})
	p.SeeText(jobPage, "Command")
	n.WriteFile("dump.sh", "#!/bin/sh\n")
	n.WriteFile("jobs.yaml", `jobs: [{name: dump, schedule: manual, script: [dump.sh, "two words"]}]`)
	command(t, n, "reload")
	p.SeeText(jobPage, "Script", "dump.sh 'two words'")
}

func TestDefinition(t *testing.T) {
	t.Parallel()
	const tab, script = "job-definition", "set -e\nfor table in orders '<b>'; do\n  pg_dump -t $table\ndone"
	job := testcluster.Job{Name: "dump", Schedule: never, Command: script, More: "executionTimeout: 90\nenvironment: [{key: PGPASSWORD, value: not-to-be-shown}]"}
	n := alone(t, job)
	p := openAt(t, n, "/#job/dump/definition", browser.Options{})
	p.SeeText(tab, "jobs.yaml", "executionTimeout", "PGPASSWORD")
	p.Await("the script keeps its lines", "one('.definition .script').innerText === "+browser.Quote(script))
	if text := p.Text(tab); strings.Contains(text, "not-to-be-shown") {
		t.Errorf("the secret is shown: %s", text)
	}
	examineEverywhere(t, p, "definition")
	job.More = "concurrencyPolicy: Replace"
	n.WriteJobs(job)
	command(t, n, "reload")
	p.SeeText(tab, "Replace")
}
