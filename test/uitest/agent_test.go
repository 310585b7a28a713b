package uitest

import (
	"strings"
	"syscall"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// A configuration error is shown with its file, line and reason until it is fixed.
func TestReloadError(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "job", Schedule: never, Command: "true"})
	p := open(t, n, browser.Options{})
	p.Gone(banner("reload"))
	n.WriteFile("jobs.yaml", "jobs:\n  - name: job\n    schedule: \"@yearly\"\n    comand: \"true\"\n")
	n.Reload()
	p.See(banner("reload"))
	p.SeeText(banner("reload"), "jobs.yaml", "comand")
	p.See(row("job"))

	n.WriteJobs(testcluster.Job{Name: "renamed", Schedule: never, Command: "true"})
	n.Reload()
	p.Gone(banner("reload"))
	p.See(row("renamed"))
	p.Gone(row("job"))
}

func TestRunOfARemovedJobCanBeStopped(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "old", Schedule: never, Command: newGate(t).wait()})
	command(t, n, "job", "run", "old")
	p := open(t, n, browser.Options{})
	p.Expect(`/jobs/old\?.*404|404.*/jobs/old\?`) // The events of the run make the page ask for its job.
	p.See(row("old"))

	n.WriteJobs(testcluster.Job{Name: "new", Schedule: never, Command: "true"})
	n.Reload()
	p.SeeText(banner("removed"), "1 run of a removed job", "old on")
	examineEverywhere(t, p, "removed-run")

	p.Click(banner("removed") + " button")
	p.Click(browser.TestID("stop-dialog") + " button[type=submit]")
	p.Gone(banner("removed"))
}

// A hidden page shows no false alarm in its title, and updates as soon as it is visible.
func TestBackground(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "job", Schedule: never, Command: "exit 1"})
	p := browser.Open(t, browser.Options{})
	p.Inject(`(() => {
		let [hidden, skipped] = [false, 0];
		const now = Date.now.bind(Date);
		Date.now = () => now() + skipped;
		Object.defineProperty(document, 'hidden', {get: () => hidden});
		window.yacron2TestHide = (on) => { hidden = on; document.dispatchEvent(new Event('visibilitychange')); return true; };
		window.yacron2TestSkip = (ms) => { skipped += ms; return true; };
	})()`)
	p.Visit(n.API() + "/")
	p.SeeText(row("job"), "has not run yet")
	const ticks = "new Promise((done) => setTimeout(() => done(true), 2500))"
	browser.Eval[bool](p, "yacron2TestHide(true)")
	browser.Eval[bool](p, ticks) // let earlier requests finish
	browser.Eval[bool](p, "yacron2TestSkip(60000)")
	browser.Eval[bool](p, ticks)
	if got := browser.Eval[string](p, "document.title"); strings.Contains(got, "no connection") {
		t.Errorf("after a minute in the background the title is %q", got)
	}
	command(t, n, "job", "run", "job")
	testcluster.Eventually(t, "the run", lastOutcome(n, "job", "failure"))
	browser.Eval[bool](p, "yacron2TestHide(false)")
	p.SeeText(row("job"), "failed")
	p.Await("the title tells", "document.title.startsWith('✗ 1 job')")
	p.Gone(banner("stale"))
}

// A page that is opened in a background tab holds no stream until it is visible.
func TestOpenedInBackground(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "job", Schedule: never, Command: "true"})
	p := browser.Open(t, browser.Options{})
	p.Inject(`Object.defineProperty(document, 'hidden', {value: true, configurable: true});
		window.yacron2TestStreams = 0;
		window.fetch = ((send) => (path, init) => (yacron2TestStreams += path.startsWith('events'), send(path, init)))(fetch);`)
	p.Visit(n.API() + "/")
	p.See(row("job"))
	if got := browser.Eval[int](p, "yacron2TestStreams"); got != 0 {
		t.Errorf("a hidden page has opened %d streams", got)
	}
	browser.Eval[bool](p, "delete document.hidden, document.dispatchEvent(new Event('visibilitychange'))")
	p.Await("the stream", "yacron2TestStreams === 1")
}

// With updates turned off, the page still loads the state of the cluster once.
func TestUpdatesOff(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "job", Schedule: never, Command: "true"})
	p := browser.Open(t, browser.Options{})
	p.Inject(`localStorage.setItem('yacron2.interval', '0')`)
	p.Visit(n.API() + "/#nodes")
	p.SeeText(panel, "This agent runs alone")
	p.See(banner("paused"))
}

// A stopping agent shows that it waits for its last run, and rejects new starts.
func TestStopping(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	n := alone(t,
		testcluster.Job{Name: "last", Schedule: never, Command: g.wait()},
		testcluster.Job{Name: "late", Schedule: never, Command: "true"})
	p := open(t, n, browser.Options{})
	press(p, "last", "run-button")
	p.SeeText(row("last"), "running")
	p.Expect(refused)
	n.Signal(syscall.SIGTERM)
	p.See(banner("stopping"))
	press(p, "late", "run-button")
	p.SeeText(toast, "late", "stopping")
	g.open(t)
	n.AwaitExit()
	p.See(banner("stale"))
}
