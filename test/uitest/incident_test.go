package uitest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// Jobs that fail for the same reason are grouped, and can be followed and restarted together.
func TestIncident(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	job := func(name string) testcluster.Job {
		return testcluster.Job{
			Name: name, Schedule: never, Command: fmt.Sprintf("echo %s speaks; [ -e %s ] || exit 7", name, g),
			More: "captureStdout: true",
		}
	}
	n := alone(t, job("mirror"), job("stock"), job("silent"))
	p := open(t, n, browser.Options{})
	tail, mitigate := browser.TestID("tail-button"), browser.TestID("mitigate-button")
	p.SeeText(headline, "All is well")
	p.Gone(tail)
	for _, name := range []string{"mirror", "stock"} {
		press(p, name, "run-button")
		testcluster.Eventually(t, name, lastOutcome(n, name, "failure"))
	}
	p.SeeText(headline, "2 jobs need attention")

	p.Click(tail)
	lines := browser.TestID("tail-lines")
	p.SeeText(lines, "mirror speaks", "stock speaks")
	p.Press("\x1b")
	p.Gone(lines)

	p.Click(browser.TestID("show-failed"))
	p.Gone(row("silent"))
	p.SeeText(row("stock"), "stock speaks") // the last line that it printed

	g.open(t)
	p.Click(mitigate)
	mitigation := browser.TestID("mitigation-dialog")
	p.ClickButton(mitigation, "Start all 2")
	p.SeeText(mitigation, "2 started, 0 refused")
	for _, name := range []string{"mirror", "stock"} {
		testcluster.Eventually(t, name, lastOutcome(n, name, "success"))
	}
	p.Press("\x1b")
	p.Gone(mitigation)
	p.SeeText(headline, "All is well")
	p.Gone(mitigate)
}

// A bulk cancellation continues while some jobs do not end, and can be aborted without affecting the rest.
func TestMitigationAborted(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	marks := t.TempDir()
	var jobs []testcluster.Job
	names := []string{"one", "two", "three", "four", "five"}
	for _, name := range names {
		jobs = append(jobs, testcluster.Job{
			Name: name, Schedule: never, More: "killTimeout: 120",
			Command: fmt.Sprintf("set +e; trap 'touch %[1]s.term' TERM; [ -e %[1]s ] || { touch %[1]s; exit 7; }; %[2]s", filepath.Join(marks, name), g.wait()),
		})
	}
	n := alone(t, jobs...)
	for _, state := range []string{"failure", "running"} {
		for _, name := range names {
			command(t, n, "job", "run", name)
			if state == "failure" {
				testcluster.Eventually(t, name, lastOutcome(n, name, state))
			}
		}
	}
	p := open(t, n, browser.Options{})
	p.Click(browser.TestID("mitigate-button"))
	mitigation := browser.TestID("mitigation-dialog")
	results := browser.TestID("mitigation-results")
	p.Await("no button that does something has the focus", "!focused().matches('button')")
	p.SeeText(mitigation, "Start all 5", "Cancel 5 running")
	p.Click(results + ` [data-job="five"] input`)
	p.SeeText(mitigation, "Start 4", "Cancel 4 running")
	p.ClickButton(mitigation, "Cancel 4 running")
	p.Await("as many as may wait at a time", "all("+browser.Quote(results+" li")+").filter((e) => e.innerText.includes('…')).length === 3")
	p.ClickButton(mitigation, "Abort")
	for _, name := range names[:3] {
		testcluster.Eventually(t, "the signal for "+name, func() error {
			_, err := os.Stat(filepath.Join(marks, name+".term"))
			return err
		})
	}
	g.open(t)
	p.SeeText(mitigation, "3 cancelled, 0 refused, 1 skipped")
	for name, outcome := range map[string]string{"one": "cancelled", "two": "cancelled", "three": "cancelled", "four": "success", "five": "success"} {
		testcluster.Eventually(t, name, lastOutcome(n, name, outcome))
	}
	p.Accessible("the end of the mitigation")
}

// The number of followed jobs respects the browser's connection limit. Each tail continues with the next
// run, however short.
func TestTail(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	var jobs []testcluster.Job
	for _, name := range []string{"one", "two", "three", "four", "five"} {
		jobs = append(jobs, testcluster.Job{Name: name, Schedule: never, More: "captureStdout: true\nconcurrencyPolicy: Allow", Command: fmt.Sprintf("echo %s speaks; %s", name, g.wait())})
	}
	jobs = append(jobs, testcluster.Job{Name: "broken", Schedule: never, More: "captureStdout: true", Command: "echo broken speaks; exit 1"},
		testcluster.Job{Name: "bad", Schedule: never, Command: "exit 1"})
	n := alone(t, jobs...)
	for _, job := range jobs {
		command(t, n, "job", "run", job.Name)
	}
	testcluster.Eventually(t, "broken", lastOutcome(n, "broken", "failure"))
	testcluster.Eventually(t, "bad", lastOutcome(n, "bad", "failure"))
	p := open(t, n, browser.Options{})
	p.Click(browser.TestID("tail-button"))
	tail, lines := browser.TestID("tail-dialog"), browser.TestID("tail-lines")
	chips := func(n int) {
		t.Helper()
		p.Await(fmt.Sprintf("%d jobs", n), fmt.Sprintf("all('.tail-jobs .chip').length === %d", n))
	}
	chips(2)
	p.SeeText(lines, "broken speaks", "end of run output")
	p.ClickButton(tail, "+ running")
	chips(4)
	p.SeeText(tail, "At most 4 jobs")
	p.SeeText(lines, "one speaks", "two speaks")

	// A run that finishes before the page learns of it.
	command(t, n, "job", "run", "broken")
	p.Await("both runs", "text("+browser.Quote(lines)+").split('broken speaks').length === 3")
	p.Await("each ended once", "text("+browser.Quote(lines)+").split('end of run output').length === 3")

	p.Type(tail+" input", "two sp")
	p.Await("only what was searched", "text("+browser.Quote(lines)+").includes('two speaks') && !text("+browser.Quote(lines)+").includes('one speaks')")
	p.Type(tail+" input", " ")
	p.Click(tail + ` [aria-label="Remove bad"]`)
	chips(3)
	p.ClickButton(tail, "+ running")
	chips(4)
	p.SeeText(lines, "three speaks")
	p.ClickButton(tail, "Clear")
	p.Await("nothing is left", "text("+browser.Quote(lines)+").trim() === ''")
	p.Press("\x1b")
	p.Gone(tail)
	g.open(t)
}

// A reload inserts rows. A click at that moment was aimed at the previous row, and must not open the
// job that took its place.
func TestClickOnMovedRow(t *testing.T) {
	t.Parallel()
	jobs := []testcluster.Job{{Name: "other", Schedule: never, Command: "true"}}
	n := alone(t, jobs...)
	p := open(t, n, browser.Options{})
	// The click was aimed before the layout changed, and hits the element that is there now.
	browser.Eval[bool](p, fmt.Sprintf(`(() => {
		const click = new MouseEvent('click', {bubbles: true, cancelable: true, detail: 1});
		new MutationObserver((_, watch) => {
			if (one(%s)) {
				watch.disconnect();
				one(%s).dispatchEvent(click);
				document.body.dataset.said = all(%s).map((e) => e.textContent).join();
			}
		}).observe(document.body, {childList: true, attributes: true, subtree: true});
		return true;
	})()`, browser.Quote(row("newer")), browser.Quote(row("other")+" a"), browser.Quote(toast)))
	n.WriteJobs(append([]testcluster.Job{{Name: "newer", Schedule: never, Command: "true"}}, jobs...)...)
	n.Reload()
	p.Await("the click is held", "document.body.dataset.said?.includes('nothing was done')")
	p.Gone(jobPage)
	p.Click(row("other")) // after a human reaction time
	p.SeeText(jobPage, "other")
}

// The tail lays out the page for each batch of lines, not for each line, and keeps the newest 2000.
func TestTailOfManyLines(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	n := alone(t, testcluster.Job{Name: "talk", Schedule: never, More: "captureStdout: true", Command: "seq 900; " + g.wait() + "; seq 901 2500"})
	command(t, n, "job", "run", "talk")
	p := open(t, n, browser.Options{})
	p.SeeText(row("talk"), "Running")
	browser.Eval[bool](p, `window.layouts = 0, ((get) => Object.defineProperty(Element.prototype, 'scrollHeight', {get() { layouts++; return get.call(this); }}))(
		Object.getOwnPropertyDescriptor(Element.prototype, 'scrollHeight').get), true`)
	p.PressControl("k")
	p.See(palette)
	p.Press("tail\r")
	p.Await("the first lines", "all('.tail .line').length === 900")
	if got := browser.Eval[int](p, "layouts"); got >= 900 {
		t.Fatalf("%d layouts for 900 lines", got)
	}
	g.open(t)
	p.Await("the newest lines", "all('.tail .line').length === 2000 && one('.tail .rule-line').previousSibling.lastChild.textContent === '2500'")
}
