package uitest

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// The next firings are listed in order, without those of paused and disabled jobs.
func TestUpcoming(t *testing.T) {
	t.Parallel()
	n := alone(t,
		testcluster.Job{Name: "far", Schedule: "0 0 1 1 * 2099", Command: "true"},
		testcluster.Job{Name: "off", Schedule: "* * * * *", Command: "true", More: "enabled: false"},
		testcluster.Job{Name: "near", Schedule: "*/2 * * * * * *", Command: "true"},
		testcluster.Job{Name: "held", Schedule: "0 0 1 1 *", Command: "true"},
		testcluster.Job{Name: "yearly", Schedule: "30 0 1 1 *", Command: "true"})
	command(t, n, "job", "pause", "-for", "24h", "held")
	p := open(t, n, browser.Options{})
	p.PressControl("k")
	p.See(palette)
	p.Press("upcoming\r")
	table := browser.TestID("due-table")
	seeInOrder(p, table+" a", "near", "held", "yearly", "far")
	p.Click(table + ` a[href$=yearly]`)
	p.SeeText(jobPage, "yearly")
}

// A running job has a next firing too, and the page moves on when that firing passes during the run.
func TestUpcomingListsRunningJobs(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	defer g.open(t) // The agent waits for the run before it stops.
	n := alone(t, testcluster.Job{Name: "sync", Schedule: "*/2 * * * * * *", Command: g.wait(), More: "concurrencyPolicy: Forbid"})
	p := open(t, n, browser.Options{})
	p.SeeText(row("sync"), "running")
	fromMenu(p, "view-upcoming")
	p.SeeText("upcoming-page", "1 job is scheduled", "sync")
	const nextFiring = "document.querySelector('upcoming-page [data-at]').dataset.at"
	first := browser.Eval[string](p, nextFiring)
	p.Await("a later firing", fmt.Sprintf("%s > %q", nextFiring, first))
}

// The wall display is healthy only with current data: not when a job fails, the agent is down, or polling is
// off.
func TestWallboard(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	n := alone(t,
		testcluster.Job{Name: "a-calm-one", Schedule: never, Command: "true"},
		testcluster.Job{Name: "worse", Schedule: never, Command: fmt.Sprintf("[ ! -e %s ]", g)})
	p := open(t, n, browser.Options{})
	wall := browser.TestID("wallboard")
	set := func(id, value string) {
		t.Helper()
		fromMenu(p, "settings-button")
		p.Choose(browser.TestID(id), value)
		p.Press("\x1b")
		p.Gone("dialog[open]")
	}
	set("calm-select", "5")
	p.Press("w")
	p.SeeText(wall, "All clear")
	p.Accessible("the wallboard when all is clear")
	browser.Eval[bool](p, "history.back(), true")
	p.Await("Back closes it", "!document.querySelector('dialog.wall')")
	p.Press("w")

	g.open(t)
	command(t, n, "job", "run", "worse")
	p.SeeText(wall, "1 job needs attention", "Failed at", "a-calm-one")
	p.Await("the worst is the first", "one('.wall-tile').dataset.job === 'worse'")
	if got := p.Text(wall); strings.Contains(got, "All clear") {
		t.Errorf("all is clear with a job that fails: %q", got)
	}
	for _, s := range []browser.Size{{Width: 3840, Height: 2160}, {Width: 360, Height: 740}, browser.Desktop} {
		p.Resize(s)
		p.Await(fmt.Sprintf("the tiles fill %v", s), `(() => {
			const tiles = all('.wall-tile').map((e) => e.getBoundingClientRect());
			return tiles.length === 2 && tiles.every((r) => r.left >= 0 && r.right <= innerWidth && r.bottom <= innerHeight && r.width >= Math.min(innerWidth / 5, 400));
		})()`)
	}

	n.WriteJobs(testcluster.Job{Name: "worse", Schedule: never, Command: "true"})
	n.Reload()
	p.Await("the new jobs", "all('.wall-tile').length === 1")
	command(t, n, "job", "run", "worse")
	p.SeeText(wall, "All clear")

	p.Expect(refused)
	n.Kill()
	p.SeeText(wall, "STALE DATA")
	if got := p.Text(wall); strings.Contains(got, "All clear") {
		t.Errorf("all is clear without an agent: %q", got)
	}
	p.Await("what is old is dim", "getComputedStyle(one('.wall-tiles')).opacity < 0.5")
	n.Start()
	p.SeeText(wall, "All clear")
	// A hung agent causes no error; it only stops responding.
	n.Pause()
	p.SeeText(wall, "STALE DATA")
	n.Resume()
	p.SeeText(wall, "All clear")

	p.Press("\x1b")
	p.Gone(wall)
	set("interval-select", "0")
	p.Press("w")
	p.SeeText(wall, "PAUSED")
	if got := p.Text(wall); strings.Contains(got, "All clear") {
		t.Errorf("the wallboard is healthy although polling is off: %q", got)
	}
	n.Signal(syscall.SIGTERM)
	n.AwaitExit()
}
