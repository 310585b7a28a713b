package uitest

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// On a small phone nothing is cut off, and everything works by touch.
func TestPhone(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	c := three(t,
		testcluster.Job{Name: "a-job-with-a-name-that-is-rather-long-for-a-small-screen", Schedule: never, Command: "true", Policy: "Leader"},
		testcluster.Job{Name: "talk", Schedule: never, More: "captureStdout: true", Command: "echo " + strings.Repeat("word", 100) + "; " + g.wait()})
	n := c.Nodes[0]
	p := open(t, n, browser.Options{Size: browser.Size{Width: 360, Height: 740}, Touch: true})
	fits := func(what string) {
		t.Helper()
		p.Await(what+" fits", fitsTheScreen)
	}
	fits("the table")
	p.SeeText(row("talk"), "has not run yet", "2099") // and its next firing
	p.Click(row("talk"))
	p.See(jobPage)
	confirm(p, "run-button")
	p.SeeText(logView, "wordword")
	fits("the job page")
	p.Await("the job page covers the width", "one("+browser.Quote(jobPage)+").getBoundingClientRect().width >= innerWidth - 1")
	small := browser.Eval[[]string](p, `all('button').filter(visible).filter((b) => { const r = b.getBoundingClientRect(); return r.height < 24 || r.width < 24; }).map((b) => b.outerHTML.slice(0, 150))`)
	for _, b := range small {
		t.Errorf("too small for a finger: %s", b)
	}
	g.open(t)
	testcluster.Eventually(t, "the run", lastOutcome(n, "talk", "success"))
	p.Click(browser.TestID("view-jobs"))
	p.Gone(jobPage)
	p.SeeText(row("talk"), "done")
	fits("all of it")
	for _, v := range []string{"nodes", "runs"} {
		p.Click(browser.TestID("view-" + v))
		p.SeeText("main", c.Nodes[1].NodeName)
		fits(v)
		p.Await(v+" lies over nothing", `all('main table').filter(visible).every((e) => { const r = e.getBoundingClientRect(); return all('main svg.graph').filter(visible).map((g) => g.getBoundingClientRect()).every((g) => g.bottom <= r.top + 1 || g.top >= r.bottom - 1); })`)
	}
	p.Click(browser.TestID("view-pause"))
	fits("maintenance")
	fromMenu(p, "view-upcoming")
	p.SeeText("upcoming-page", "talk")
	fits("the upcoming firings")
}

func TestFirstProblemIsOnTheFirstScreenOfAPhone(t *testing.T) {
	t.Parallel()
	c := three(t,
		testcluster.Job{Name: "backup", Schedule: never, Command: "echo no space left >&2; exit 3", Policy: "Leader"},
		testcluster.Job{Name: "export", Schedule: never, Command: "echo no space left >&2; exit 3", Policy: "Leader"},
		testcluster.Job{Name: "invoices", Schedule: never, Command: "true", Policy: "Leader"})
	for _, job := range []string{"backup", "export"} {
		_, err := c.Nodes[0].Client.StartRun(t.Context(), job)
		testutil.Must(t, err)
	}
	_, err := c.Nodes[2].Client.Pause(t.Context(), "invoices", api.PauseRequest{})
	testutil.Must(t, err)
	p := open(t, c.Nodes[1], browser.Options{})
	p.SeeText(row("invoices"), "paused on yacron-c, still runs on yacron-a")
	p.SeeText(row("backup"), "no space left")
	examine(t, p, "node-pause", "light")
	p.Resize(browser.Size{Width: 360, Height: 560}) // without the bars of the browser
	examine(t, p, "phone-problem", "light")
	p.Await("the first problem is in sight", "all('.row.trouble').some((row) => row.getBoundingClientRect().bottom <= innerHeight)")
	p.Click(row("backup"))
	p.SeeText(browser.TestID("repair-commands"), "yacron2 run backup")
}

func TestOnlyTheMostUrgentBannerIsShown(t *testing.T) {
	t.Parallel()
	c := three(t, testcluster.Job{Name: "backup", Schedule: never, Command: "true"})
	n := c.Nodes[0]
	command(t, n, "job", "pause", "-cluster", "-for", "1h", "backup")
	command(t, n, "silence", "-for", "1h", "backup")
	p := open(t, n, browser.Options{Size: browser.Phone})
	p.See(pauseIndicator)
	p.See(silenceIndicator)
	p.Gone(".alert")

	const small = "one('alert-bar').offsetHeight < innerHeight / 4"
	n.WriteFile("more.yaml", "jobs: [{comand: x}]")
	n.Reload()
	c.Nodes[2].Kill()
	p.See(banner("reload"))
	p.SeeText(moreBanners, "1 more", "yacron-c is not responding")
	examine(t, p, "phone-banner-with-errors", "light")
	p.Await("the banners take less than a quarter of the screen", small)

	c.Nodes[1].Kill()
	p.See(banner("quorum"))
	p.SeeText(moreBanners, "RELOAD FAILED")
	p.Gone(banner("reload"))
	p.Await("the banners take less than a quarter of the screen", small)
	p.Resize(browser.Desktop)
	examineEverywhere(t, p, "banners")

	p.Press("j") // Enter must unfold the banners, and not open the selected job.
	browser.Eval[bool](p, "one("+browser.Quote(moreBanners)+").focus(), true")
	p.Press(kb.Enter)
	p.SeeText(banner("reload"), "more.yaml", "comand")
	examineEverywhere(t, p, "banners-unfolded")
}
