package uitest

import (
	"fmt"
	"net/url"
	"os"
	"os/user"
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

var hostTable = browser.TestID("host-table")

// failsOn returns a command that fails on one node, and says so.
func failsOn(node string) string {
	return fmt.Sprintf(`if [ "$YACRON2_NODE" = %s ]; then echo disk full >&2; exit 3; fi; echo all rotated`, node)
}

// giveCrontab gives a running node a system crontab, and returns the names of its entries.
func giveCrontab(t *testing.T, n *testcluster.Node, commands ...string) (names []string) {
	t.Helper()
	account, err := user.Current()
	testutil.Must(t, err)
	var lines []byte
	for _, line := range commands {
		lines = fmt.Appendf(lines, "0 0 29 2 * %s %s\n", account.Username, line)
	}
	file := filepath.Join(t.TempDir(), "crontab")
	testutil.Must(t, os.WriteFile(file, lines, 0o600))
	n.WriteFile("crontabs.yaml", "crontabs: {system: ["+file+"]}")
	command(t, n, "reload")
	jobs, err := n.Client.Jobs(t.Context())
	testutil.Must(t, err)
	for _, job := range jobs {
		if job.Crontab {
			names = append(names, job.Name)
		}
	}
	return names
}

// The page of a job of every node opens the run that failed, although other hosts have succeeded since.
func TestTableOfHosts(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{Interval: 1, Durable: true},
		testcluster.Job{Name: "rotate-logs", Schedule: "*/5 * * * * * *", Policy: "EveryNode", Command: failsOn("yacron-b") + "; sleep 0.2", More: "captureStdout: true"})
	c.AwaitAgreement("yacron-a")
	seedMonth(t, c.Nodes[0])
	p := open(t, c.Nodes[0], browser.Options{})
	p.SeeText(row("rotate-logs"), "Failed on yacron-b", "disk full")
	p.Click(row("rotate-logs"))
	p.SeeText(hostTable, "33 hosts", "1 failing, 2 succeeded, 30 removed")
	seeInOrder(p, hostTable+" td:first-child", "yacron-b", "yacron-a", "yacron-c", "web1", "web2")
	p.SeeText(hostTable+" [aria-current=true]", "yacron-b")
	p.SeeText(logView, "disk full")
	p.Gone(".attempts a")
	examineEverywhere(t, p, "hosts")

	command(t, c.Nodes[0], "job", "pause", "-cluster", "rotate-logs") // so that the rows stand still
	p.See(pauseIndicator)
	p.SeeText(hostTable, "1 failing, 2 succeeded")
	p.ClickButton(hostTable, "Show all 33")
	seeCount(p, hostTable+" tbody tr", 33)
	p.Click(hostTable + " [data-host=yacron-c] a")
	p.SeeText(logView, "all rotated")
}

func TestHealthyCrontabEntriesAreFolded(t *testing.T) {
	t.Parallel()
	c := three(t, testcluster.Job{Name: "backup", Schedule: never, Command: "true"})
	a, b := c.Nodes[0], c.Nodes[1]
	giveCrontab(t, a, "true", "sync")
	broken := giveCrontab(t, b, "ls /no-such-folder", "true", "sync", "date")[0]
	failed, err := b.Client.StartRun(t.Context(), broken)
	testutil.Must(t, err)
	testcluster.Eventually(t, "the entries of both hosts", func() error {
		jobs, _ := a.Client.AllNodes().Jobs(t.Context())
		return testcluster.Expect("jobs", len(jobs), 7)
	})

	p := open(t, a, browser.Options{})
	fold := browser.TestID("fold-row", "data-host", "yacron-b")
	p.SeeText(fold, "3 entries")
	p.SeeText(".row.trouble", broken, "yacron-b")
	seeCount(p, anyRow, 2)
	p.Click(fold + " button")
	seeCount(p, anyRow, 5)
	examineEverywhere(t, p, "crontabs")
	p.Click(fold + " button")
	p.Type(filterBox, "sync")
	p.Gone(fold)
	seeCount(p, anyRow, 2)

	// Only one host has an entry with this name.
	p.Visit(a.API() + "/#job/" + url.PathEscape(broken))
	p.SeeText(jobPage+" h1", "yacron-b")
	p.Press("1")

	// A report names the entry with its host, or with its run.
	p.Visit(a.API() + "/?open=job/" + broken + "/why/yacron-b")
	p.SeeText(jobPage+" h1", "yacron-b")
	p.Visit(a.API() + "/#job/" + url.PathEscape(broken) + "/run/" + failed.RunID)
	p.SeeText(jobPage+" h1", "yacron-b")
	p.SeeText(logView, "no-such-folder")
}

// Each view of the Runs page includes all runs of another host's own job, not only the newest.
func TestRunsOfAnotherHost(t *testing.T) {
	t.Parallel()
	c := three(t, testcluster.Job{Name: "backup", Schedule: never, Command: "true"})
	entry := giveCrontab(t, c.Nodes[1], "echo synced")[0]
	for range 3 {
		command(t, c.Nodes[1], "job", "run", "-wait", entry)
	}
	p := openAt(t, c.Nodes[0], "/#runs/all/node=yacron-b", browser.Options{})
	seeCount(p, ".all-runs tbody tr", 3)
	p.Click(browser.TestID("runs-summary"))
	p.SeeText(".run-totals", "3 runs of 1 job")
	p.Click(browser.TestID("runs-timeline"))
	p.SeeText(timeline, "3 runs", entry)
	command(t, c.Nodes[1], "job", "run", "-wait", entry)
	p.SeeText(timeline, "4 runs")
}

// A voter shows what goes wrong on a worker, until that is removed.
func TestProblemsOfAWorker(t *testing.T) {
	t.Parallel()
	browser.Require(t)
	g := newGate(t)
	c := testcluster.New(t, testcluster.Options{Names: []string{"voter", "web1"}, Joined: true, Jobs: func(testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: "train", Schedule: never, Command: "true", More: "nodes: [gpu]"}}
	}})
	voter, worker := c.Nodes[0], c.Nodes[1]
	testcluster.Form(voter)
	worker.WriteJobs(
		testcluster.Job{Name: "export", Schedule: never, Policy: "Local", Command: g.wait()},
		testcluster.Job{Name: "trim", Schedule: never, Policy: "Local", Command: "true"})
	worker.Join(voter.Invite(worker, "-worker"))
	worker.Start()
	command(t, worker, "job", "run", "-wait", "trim")
	command(t, worker, "job", "run", "export")
	trim, err := worker.Job("trim")
	testutil.Must(t, err)
	site := behind(t, voter).URL
	p := browser.Open(t, browser.Options{})
	p.Expect(`status (of )?(404|503)`)
	p.Visit(site + "/")
	export, nodeRow := anyRow+"[data-job^=export]", browser.TestID("node-row")
	p.SeeText(row("train"), "Will not run", "no node matches")
	p.SeeText(export, "Running")
	p.Press("2")
	p.SeeText(browser.TestID("work-table")+" [data-host=web1]", "export", "since", "2 jobs of its own")
	p.Press("1")

	worker.WriteFile("broken.yaml", "jobs: [{comand: x}]")
	worker.Reload()
	p.SeeText(nodeRow, "web1", "broken.yaml")
	p.Click(nodeRow)
	p.SeeText(".node-problems", "broken.yaml", "on web1: yacron2 reload")
	examineEverywhere(t, p, "node-problems")

	worker.Kill()
	p.Press("1")
	p.SeeText(nodeRow, "is not responding", "blocks export, trim")
	p.SeeText(browser.TestID("fold-row"), "web1", "1 job will not run: trim")
	p.SeeText(export, "A run may still be in progress on web1")
	p.SeeText(browser.TestID("show-failed"), "Failing 2") // train and export, but not trim
	examineEverywhere(t, p, "missing-host")
	p.Click(export)
	p.SeeText(jobPage, "yacron2 cluster remove web1", "Started")
	examineEverywhere(t, p, "interrupted")
	p.Press("2")
	p.SeeText("recent-events", "is not responding")

	command(t, voter, "cluster", "remove", "web1")
	seeInOrder(p, browser.TestID("peer-table")+" td:first-child a", "voter")
	p.Press("1")
	p.SeeText(headline, "1 job needs attention")
	p.Visit(site + "/#job/trim/run/" + trim.LastRun.ID)
	p.SeeText(logView, "web1, which has left the cluster")
}

// The first run hangs and holds a lock, so that the second run fails.
func TestPageOfAHangingEntryOfAnotherHost(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	c := three(t, testcluster.Job{Name: "backup", Schedule: never, Command: "true"})
	defer g.open(t)
	a, b := c.Nodes[0], c.Nodes[1]
	lock := filepath.Join(t.TempDir(), "lock")
	entry := giveCrontab(t, b, "mkdir "+lock+" || exit 1; "+g.wait())[0]
	command(t, b, "job", "run", entry)
	testcluster.Eventually(t, "the lock", func() error {
		_, err := os.Stat(lock)
		return err
	})
	command(t, b, "job", "run", entry)

	p := open(t, a, browser.Options{})
	p.SeeText(anyRow+".trouble", "An earlier run has been running on yacron-b since")
	p.Click(anyRow + ".trouble")
	p.SeeText(browser.TestID("about"), "run this on yacron-b: yacron2 job show")
	p.Click(browser.TestID("tab-firings"))
	p.SeeText(".verdict", "it would run on yacron-b")
	p.Press("a")
	p.SeeText(silenceForm, "Covers 1 job on yacron-b.")
	p.ClickButton(silenceForm, "Silence")
	p.SeeText(jobPage, "Silenced. Failed")
	examineEverywhere(t, p, "hanging-entry")
}
