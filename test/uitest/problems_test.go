package uitest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The list shows pending retries, and missed and owed firings. The Why tab follows the cluster.
func TestRetriesMissedAndOwed(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{Interval: 1, Durable: true},
		testcluster.Job{Name: "backup", After: "idle", Command: "echo 'disk full' >&2; exit 1",
			More: "onFailure:\n  retry: {maximumRetries: 5, initialDelay: 1, maximumDelay: 3600, backoffMultiplier: 3600}"},
		testcluster.Job{Name: "train", Schedule: "*/3 * * * * * *", Command: "true", More: "startingDeadline: 2\nnodes: [gpu]"},
		testcluster.Job{Name: "billing", Schedule: "*/3 * * * * * *", Command: "true", More: "startingDeadline: 2\nonMissed: run-all"},
		testcluster.Job{Name: "idle", Schedule: never, Command: "true"})
	c.AwaitAgreement("yacron-a")
	testcluster.Eventually(t, "the new cluster grants firings", lastOutcome(c.Nodes[0], "billing", "success"))
	command(t, c.Nodes[0], "chain", "run", "idle")
	p := open(t, c.Nodes[0], browser.Options{})
	p.SeeText(row("backup"), "Failed 2 times since", "Retrying in", "min on yacron-", "disk full")
	p.SeeText(row("train"), "Missed")
	p.Click(row("backup"))
	p.Click(".attempts a")
	p.SeeText(".attempts [aria-current=true]", "Attempt 1", "on yacron-a")
	p.SeeText(logView, "disk full")
	p.SeeText(jobPage, "The next attempt is due", "CPU time")
	examine(t, p, "attempts", "light")

	p.Visit(c.Nodes[0].API() + "/#job/idle/why")
	p.SeeText(jobPage, "would run on yacron-a")
	c.Nodes[1].Kill()
	c.Nodes[2].Kill()
	p.SeeText(jobPage, "would not run on yacron-a")
	p.Press("1")
	p.SeeText(row("billing"), "waiting to run since")
	examine(t, p, "owed", "light")
	p.Click(browser.TestID("show-missed"))
	p.Gone(row("idle"))
	p.See(row("train"))
}

// The output of a run on another node is live, and says where it is cut.
func TestLongOutput(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	c := three(t, testcluster.Job{Name: "talk", Schedule: never, Command: "seq 6000; " + g.wait() + "; echo finished", More: "captureStdout: true"})
	command(t, c.Nodes[1], "run", "talk", "-node", c.Nodes[1].NodeName)
	p := openAt(t, c.Nodes[0], "/#job/talk", browser.Options{})
	p.SeeText(logView, "6000", "earlier lines not shown")
	g.open(t)
	p.SeeText(logView, "finished", "End of the output")
}

// Each schedule of a job is put into words, and dates that are left out are noted.
func TestSeveralSchedules(t *testing.T) {
	t.Parallel()
	browser.Require(t)
	c := testcluster.New(t, testcluster.Options{Names: []string{"solo"}})
	c.Nodes[0].WriteFile("jobs.yaml", `jobs:
  - name: report
    command: "true"
    schedule: ["0 6 * 1 * 2099", "0 12 * 1 sat 2099"]
    timezone: Pacific/Chatham
    except: ["2099-01-02"]
`)
	c.Start()
	p := openAt(t, c.Nodes[0], "/#job/report/schedule", browser.Options{})
	p.SeeText("job-schedule", "At 06:00 in January", "At 12:00 on Saturday", "Pacific/Chatham", "Sat 2099-01-03 12:00:00", "except")
	examine(t, p, "schedules", "light")
}

// None of these problems has a failure as the newest run of a job.
func TestProblemsWithoutAFailedRun(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	n := alone(t,
		testcluster.Job{Name: "guarded", Schedule: never, Command: g.wait(), More: "onlyIfLastSucceeded: true"},
		testcluster.Job{Name: "flaky", Schedule: "@reboot", Command: "exit 1",
			More: "onFailure: {retry: {maximumRetries: 1, initialDelay: 1h, maximumDelay: 1h}, report: {shell: {command: exit 1}}}"},
		testcluster.Job{Name: "dump", Schedule: never, Command: g.wait()},
		testcluster.Job{Name: "load", After: "dump", Command: "true"})
	command(t, n, "job", "run", "guarded")
	command(t, n, "chain", "run", "dump")
	testcluster.Eventually(t, "the lost report", n.Logged("a report was not delivered"))
	p := open(t, n, browser.Options{})
	p.SeeText(banner("undelivered"), "flaky", "onFailure by shell")
	for job, want := range map[string]string{"guarded": "until a manual run succeeds", "flaky": "its retry was dropped", "dump": "cancelled"} {
		p.Visit(n.API() + "/#job/" + job)
		p.SeeText(jobPage+" h1", job)
		confirm(p, "cancel-button")
		p.SeeText(jobPage, want)
	}
	p.Visit(n.API() + "/#jobs")
	p.SeeText(headline, "3 jobs need attention") // as in status: the cancellation of dump has stopped its round
	p.Visit(n.API() + "/#chains")
	p.SeeText("chain-list", "1 chain needs attention", "dump: Cancelled")
	g.open(t)
	command(t, n, "job", "run", "-wait", "dump") // That does not continue the round.
	p.Visit(n.API() + "/#job/dump")
	p.SeeText(jobPage, "has not continued")
	p.Visit(n.API() + "/#chains")
	p.SeeText("chain-list", "1 chain needs attention", "the round has not continued")

	crontab := filepath.Join(t.TempDir(), "crontab")
	testutil.Must(t, os.WriteFile(crontab, []byte("61 * * * * root true\n"), 0o600))
	n.WriteFile("crontabs.yaml", "crontabs: {system: ["+crontab+"]}")
	p.SeeText(banner("ignored"), "crontab:1")
	examine(t, p, "ignored", "light")
}

func TestStopActsOnTheNodeOfTheShownRun(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	c := three(t, testcluster.Job{Name: "each", Schedule: never, Policy: "EveryNode", Command: g.wait()})
	a, b := c.Nodes[0], c.Nodes[1]
	there, err := b.Client.StartRun(t.Context(), "each")
	testutil.Must(t, err)
	command(t, a, "job", "run", "each")
	p := openAt(t, a, "/#job/each/run/"+there.RunID, browser.Options{})
	p.SeeText(jobPage+" .lead", "Running since", "on yacron-b")
	confirm(p, "cancel-button")
	testcluster.Eventually(t, "the end there", lastOutcome(b, "each", "cancelled"))
	g.open(t)
	testcluster.Eventually(t, "the end here", lastOutcome(a, "each", "success"))
}

func TestDeadlineOfARunOnASilentNode(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	c := start(t, testcluster.Options{Interval: 1, Durable: true},
		testcluster.Job{Name: "backup", Schedule: "@every 2s", Policy: "Leader", Command: g.wait(),
			More: "concurrencyPolicy: Forbid\nlostAfter: 10m\nonFailure: {retry: {maximumRetries: 3, interrupted: true}}"})
	c.AwaitAgreement("yacron-a")
	p := open(t, c.Nodes[1], browser.Options{})
	p.SeeText(browser.TestID("show-running"), "Running 1")
	p.SeeText(row("backup")+" .nodes", "yacron-a")
	c.Nodes[0].Kill()
	sentence := row("backup") + " .text"
	p.SeeText(sentence, "will be given up at")
	for _, size := range []browser.Size{browser.Phone, browser.Desktop} {
		p.Resize(size)
		p.Await("the time is not cut off", "all("+browser.Quote(sentence)+").every((e) => e.scrollWidth <= e.clientWidth)")
	}
	examineEverywhere(t, p, "lost-after-list")
	p.Expect(`/logs: status 503|status of 503.*/logs`) // The output is on the dead node.
	p.Click(row("backup"))
	p.SeeText(jobPage+" .lead", "will be given up at")
	examineEverywhere(t, p, "lost-after-job")
}
