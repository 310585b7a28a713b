package uitest

import (
	"slices"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// setting is one change of the settings and its visible effect.
type setting struct {
	name   string
	change func(p *browser.Page) // in the open dialog
	effect string                // false before, true afterwards
}

// choose returns a change of a select element.
func choose(id, value string) func(p *browser.Page) {
	return func(p *browser.Page) { p.Choose(browser.TestID(id), value) }
}

// check returns a change of a checkbox.
func check(id string) func(p *browser.Page) {
	return func(p *browser.Page) { p.Click(browser.TestID(id)) }
}

// Each setting applies at once and survives a reload. It is stored under its own key in the browser only.
func TestSettings(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	n := alone(t,
		testcluster.Job{Name: "busy", Schedule: never, Command: g.wait()},
		testcluster.Job{Name: "calm", Schedule: never, Command: "true"})
	p := open(t, n, browser.Options{Motion: true})
	press(p, "busy", "run-button")
	p.SeeText(row("busy"), "running")
	const calm = `getComputedStyle(one('.row .sign .is-running')).animationName === 'none'`
	still := open(t, n, browser.Options{})
	still.SeeText(row("busy"), "running")
	still.Await("the system wants less motion", calm)
	still.Close()
	more := open(t, n, browser.Options{Contrast: true})
	more.Await("the system wants more contrast", "document.documentElement.dataset.theme === 'contrast'")
	more.Close()

	settings := []setting{
		{"theme", choose("theme-select", "dark"), `getComputedStyle(document.body).backgroundColor === 'rgb(13, 21, 22)'`},
		{"density", choose("density-select", "compact"), "one(" + browser.Quote(row("calm")) + ").getBoundingClientRect().height < 2.5 * parseFloat(getComputedStyle(document.documentElement).fontSize)"},
		{"reduceMotion", check("reduceMotion-check"), calm},
		{"scale", choose("scale-select", "140"), `parseFloat(getComputedStyle(document.documentElement).fontSize) > 19`},
		{"interval", choose("interval-select", "0"), "one(" + browser.Quote(banner("paused")) + ")"},
	}
	for _, s := range settings {
		if browser.Eval[bool](p, "!!("+s.effect+")") {
			t.Errorf("%s: it is so without being chosen", s.name)
		}
		fromMenu(p, "settings-button")
		s.change(p)
		p.Press("\x1b")
		p.Gone("dialog[open]")
		p.Await(s.name+" has its effect", s.effect)
	}
	p.Reload()
	p.See(row("calm"))
	for _, s := range settings {
		p.Await(s.name+" after a reload", s.effect)
	}
	kept := browser.Eval[[]string](p, "Object.keys(localStorage)")
	for _, s := range settings {
		if !slices.Contains(kept, "yacron2."+s.name) {
			t.Errorf("%s is not among what is kept: %q", s.name, kept)
		}
	}
	if len(kept) != len(settings) || browser.Eval[string](p, "document.cookie") != "" {
		t.Errorf("kept are %q", kept)
	}

	// With polling off, the page does not update until polling is on again.
	g.open(t)
	testcluster.Eventually(t, "the run", lastOutcome(n, "busy", "success"))
	p.SeeText(row("busy"), "running")
	asked := browser.Eval[[]string](p, "performance.getEntriesByType('resource').map((entry) => entry.name).sort()")
	if len(slices.Compact(slices.Clone(asked))) != len(asked) {
		t.Errorf("one load has repeated requests: %q", asked)
	}
	fromMenu(p, "settings-button")
	p.Choose(browser.TestID("interval-select"), "1")
	p.Press("\x1b")
	p.Gone(banner("paused"))
	p.SeeText(row("busy"), "done")
}

// watchNotifications records the notifications that a page shows.
const watchNotifications = `window.yacron2TestNotices = [];
window.Notification = class extends Notification {
	constructor(title, options) { super(title, options); window.yacron2TestNotices.push(title + ': ' + options.body); }
};`

// With desktop notifications enabled, each permanent failure is shown once.
func TestDesktopNotifications(t *testing.T) {
	t.Parallel()
	n := alone(t,
		testcluster.Job{Name: "broken", Schedule: never, Command: "exit 9"},
		testcluster.Job{Name: "good", Schedule: never, Command: "true"},
		testcluster.Job{Name: "again", Schedule: never, Command: "exit 4"})
	p := browser.Open(t, browser.Options{})
	p.Permit("notifications", true)
	p.Inject(watchNotifications)
	p.Visit(n.API() + "/")
	press(p, "broken", "run-button")
	p.SeeText(row("broken"), "failed")
	fromMenu(p, "settings-button")
	p.Click(browser.TestID("notify-check"))
	p.Press("\x1b")
	// Earlier failures cause no notification, also if the past events arrive in several chunks.
	p.Inject(`window.TextDecoderStream = class extends TransformStream {
		constructor() {
			super({transform: (bytes, out) => new TextDecoder().decode(bytes).split(/(?<=\n\n)/).forEach((text) => out.enqueue(text))});
		}
	}`)
	p.Reload()
	press(p, "good", "run-button")
	p.SeeText(row("good"), "done")
	press(p, "again", "run-button")
	p.SeeText(row("again"), "failed")
	p.Await("a notification", "yacron2TestNotices.length > 0")
	if got := browser.Eval[[]string](p, "yacron2TestNotices"); len(got) != 1 || got[0] != "✗ again: exited with code 4" {
		t.Errorf("the notifications are %q", got)
	}

	// Where the browser does not allow it, the page says so.
	other := open(t, n, browser.Options{})
	other.Permit("notifications", false)
	fromMenu(other, "settings-button")
	other.Click(browser.TestID("notify-check"))
	other.SeeText(toast, "does not allow")
}
