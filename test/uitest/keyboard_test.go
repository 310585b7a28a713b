package uitest

import (
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// All main actions work without a mouse, and the focus is never lost.
func TestKeyboard(t *testing.T) {
	t.Parallel()
	n := alone(t,
		testcluster.Job{Name: "one", Schedule: never, Command: "true"},
		testcluster.Job{Name: "two", Schedule: never, Command: "exec sleep 600"},
		testcluster.Job{Name: "three", Schedule: never, Command: "true"})
	p := open(t, n, browser.Options{})

	on := func(job string) {
		t.Helper()
		p.Await("the focus is on "+job, "focused().closest("+browser.Quote(row(job))+")")
	}
	p.Press("j")
	on("one")
	p.Press("j")
	on("two")
	p.Press("x")
	p.SeeText(toast, "two is not running")
	p.Press("r")
	p.SeeText("dialog", "Run two now?")
	examineEverywhere(t, p, "run-question")
	p.Press(kb.Tab + kb.Enter)
	p.SeeText(row("two"), "running")
	p.Press("x")
	p.SeeText("dialog", "Stop two?")
	examineEverywhere(t, p, "stop-question")
	p.Press(kb.Tab + kb.Enter)
	testcluster.Eventually(t, "the end", lastOutcome(n, "two", "cancelled"))
	p.SeeText(row("two"), "cancelled")
	on("two") // wherever its row has moved
	for !browser.Eval[bool](p, "!!focused().closest("+browser.Quote(row("one"))+")") {
		p.Press("k")
	}
	p.Press(kb.Enter)
	p.SeeText(jobPage, "one")
	p.Await("the focus is in the page of the job", "inside(focused(), one("+browser.Quote(jobPage)+"))")
	p.Press(kb.Escape)
	p.Gone(jobPage)
	on("one")

	// Enter alone declines, so that a word typed outside the search field cannot start a job.
	p.Press("r")
	p.SeeText("dialog", "Run one now?")
	p.Press(kb.Enter)
	p.Gone("dialog")
	on("one")

	p.Press("?")
	p.See(helpSheet)
	p.Press(kb.Escape)
	p.Gone(helpSheet)
	on("one")
	// Keys typed while the palette opens go to the palette: "r" would start the job.
	p.PressControl("k")
	p.Press("rw")
	p.See(palette)
	p.Await("it has every letter", "one('[data-testid=palette-input]').value === 'rw'")
	p.Press(kb.Escape)
	p.Gone(palette)
	on("one")
	job, err := n.Job("one")
	require.NoError(t, err)
	assert.False(t, job.Running, "a declined question or a letter for the palette should not start the job")
	assert.Nil(t, job.LastRun, "last run after a declined question and letters for the palette")

	// In a field the same keys are letters.
	p.Press("/")
	p.Await("the filter has the focus", "focused().matches("+browser.Quote(filterBox)+")")
	p.Press("three")
	p.See(row("three"))
	p.Gone(row("two"))
	testcluster.Eventually(t, "nothing was started", func() error {
		j, err := n.Job("three")
		if err != nil {
			return err
		}
		return testcluster.Expect("running or run", j.Running || j.LastRun != nil, false)
	})
	p.Press(kb.Escape)

	// The palette finds actions.
	p.PressControl("k")
	p.See(palette)
	p.Await("the focus is in the palette", "inside(focused(), one("+browser.Quote(palette)+"))")
	p.Press("run thr")
	p.SeeText(palette, "three")
	p.Press(kb.Enter)
	p.Gone(palette)
	p.SeeText("dialog", "Run three now?", "today's date")
	p.Click(submit)
	testcluster.Eventually(t, "the run", lastOutcome(n, "three", "success"))

	// Tab reaches every clickable element, and the focus is visible.
	seen := map[string]bool{}
	for range 40 {
		p.Press(kb.Tab)
		seen[browser.Eval[string](p, `(() => {
			const e = focused();
			if (!e || e === document.body) return '';
			const [s, after] = [getComputedStyle(e), getComputedStyle(e, '::after')];
			if (e.matches(':focus-visible') && s.outlineStyle === 'none' && after.outlineStyle === 'none' && s.boxShadow === 'none') return 'no outline: ' + e.outerHTML.slice(0, 200);
			return e.localName + ' ' + (e.dataset.testid ?? e.id);
		})()`)] = true
	}
	for what := range seen {
		assert.NotRegexp(t, "^no outline", what, "a focused element should have an outline")
	}
	if !seen["input filter-input"] || len(seen) < 6 {
		t.Errorf("the tab key reaches %v", seen)
	}
}

// The header links to five pages. Its menu works with the keyboard, and Escape closes only the menu.
func TestMenu(t *testing.T) {
	t.Parallel()
	p := openAt(t, alone(t, testcluster.Job{Name: "job", Schedule: never, Command: "true"}), "/#nodes", browser.Options{})
	seeInOrder(p, "header-bar nav a", "Jobs", "Runs", "Chains", "Nodes", "Pause")
	p.ClickButton("header-bar", "Menu")
	p.See("#menu")
	p.Press(kb.Escape)
	p.Gone("#menu")
	p.See(panel)
	p.Press(kb.Enter)
	p.See("#menu")
	p.Press(kb.Tab + kb.Tab + kb.Enter)
	p.SeeText("action-list", "Action log")
	p.Gone("#menu")
}
