package uitest

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// shop returns the nightly jobs of a small online shop.
func shop(g gate) []testcluster.Job {
	job := func(name, schedule, policy, command string) testcluster.Job {
		return testcluster.Job{
			Name: name, Schedule: schedule, Policy: policy, Command: command,
			More: "captureStdout: true\nfailsWhen:\n  producesStdout: false\n  producesStderr: false\n  nonzeroReturn: true",
		}
	}
	importer := job("import-orders", "*/5 * * * *", "Leader", `sh -c "$IMPORTER" import-orders --shop eu --batch 500`)
	importer.More += "\ndescription: Copies new orders to the warehouse. See https://wiki.example.com/runbooks/orders."
	importer.More += fmt.Sprintf("\nenvironment: [{key: IMPORTER, value: %q}]", `
			printf '\033[1mreading orders\033[0m\n'
			for i in 1 2 3 4 5 6; do printf 'order 10%s \033[32mok\033[0m\n' $i; done
			sleep 0.2; echo 'order 107 has no address, left out' >&2; sleep 0.2
			printf '\033[33mwaiting for the last batch\033[0m\n'
			`+g.wait()+`
			echo 'done: 6 of 7'`)
	return []testcluster.Job{
		job("backup-database", "15 2 * * *", "Leader", "echo 'dumped 48 tables'"),
		job("backup-files", "45 2 * * *", "Leader", "echo 'rsync: 12 files, 3.4 MB'; sleep 0.2"),
		job("certificates", "0 */12 * * *", "PreferLeader", "echo 'all 7 certificates are good for 30 days'"),
		job("invoices", "*/15 6-20 * * mon-fri", "Leader", "echo 'sent 14 invoices'"),
		importer,
		job("mirror-packages", "30 4 * * *", "Leader", "echo 'connect to mirror: connection refused' >&2; exit 7"),
		job("sync-stock", "*/10 * * * *", "Leader", "echo 'warehouse: connection refused' >&2; exit 7"),
		job("rotate-logs", "@daily", "EveryNode", "echo 'rotated 9 files'"),
		job("trim-disks", "@weekly", "EveryNode", "true"),
		job("warm-cache", "@every 90s", "EveryNode", "true"),
		job("heartbeat", "*/5 * * * * * *", "Leader", "true"),
		job("report-sales", "0 7 1 * *", "Leader", "true"),
		{Name: "old-importer", Schedule: "0 1 * * *", Command: "true", Policy: "Leader", More: "enabled: false"},
	}
}

// busy runs the shop on three agents until there are successful, failed, cancelled and running runs,
// and a pause.
func busy(t *testing.T, g gate) *testcluster.Cluster {
	t.Helper()
	c := three(t, shop(g)...)
	do := func(n *testcluster.Node, args ...string) {
		t.Helper()
		if _, stderr, code := n.Command(args...); code != 0 {
			t.Fatalf("%q: exit code %d: %s", args, code, stderr)
		}
	}
	a := c.Nodes[0]
	for range 12 {
		for _, job := range []string{"backup-database", "backup-files", "certificates", "invoices"} {
			do(a, "job", "run", job)
			testcluster.Eventually(t, job, lastOutcome(a, job, "success"))
		}
	}
	for _, job := range []string{"mirror-packages", "sync-stock"} {
		do(a, "job", "run", job)
		testcluster.Eventually(t, job, lastOutcome(a, job, "failure"))
	}
	for _, n := range c.Nodes {
		do(n, "job", "run", "rotate-logs")
		testcluster.Eventually(t, "rotate-logs", lastOutcome(n, "rotate-logs", "success"))
	}
	testcluster.Eventually(t, "heartbeat", lastOutcome(a, "heartbeat", "success"))
	do(a, "job", "run", "import-orders")
	do(a, "job", "pause", "-cluster", "-for", "4h", "-note", "waits for the new warehouse", "report-sales")
	return c
}

// views lists the dashboard's views and how to open each.
var views = []struct {
	name string
	open func(p *browser.Page)
}{
	{"jobs", func(p *browser.Page) { p.SeeText(headline, "jobs need attention") }},
	{"run", func(p *browser.Page) { p.Click(row("import-orders")); p.SeeText(logView, "waiting for the last batch") }},
	{"failed", func(p *browser.Page) { p.Click(row("sync-stock")); p.SeeText(logView, "connection refused") }},
	{"schedule", func(p *browser.Page) {
		p.Click(row("invoices"))
		p.Click(browser.TestID("tab-schedule"))
		p.SeeText(jobPage, "next", "if still running", "allow")
	}},
	{"firings", func(p *browser.Page) {
		p.Click(row("heartbeat"))
		p.Click(browser.TestID("tab-firings"))
		p.SeeText(jobPage, "this node leads")
	}},
	{"nodes", func(p *browser.Page) { p.Click(browser.TestID("view-nodes")); p.SeeText(panel, "leader") }},
	{"timeline", func(p *browser.Page) { p.Press("4"); p.SeeText(timeline, "heartbeat", "mirror-packages") }},
	{"upcoming", func(p *browser.Page) {
		fromMenu(p, "view-upcoming")
		p.SeeText(browser.TestID("week"), "backup-files", "heartbeat")
	}},
	{"menu", func(p *browser.Page) { p.Click(browser.TestID("menu-button")); p.See("#menu") }},
	{"tail", func(p *browser.Page) {
		p.Click(browser.TestID("tail-button"))
		p.SeeText(browser.TestID("tail-lines"), "warehouse: connection refused", "connect to mirror")
	}},
	{"mitigate", func(p *browser.Page) {
		p.Click(browser.TestID("mitigate-button"))
		p.SeeText(browser.TestID("mitigation-dialog"), "Start all 2")
	}},
	{"wallboard", func(p *browser.Page) { p.Press("w"); p.SeeText(browser.TestID("wallboard"), "mirror-packages") }},
	{"palette", func(p *browser.Page) { p.PressControl("k"); p.See(palette); p.Press("back") }},
	{"keys", func(p *browser.Page) { p.Press("?"); p.See(helpSheet) }},
	{"sandbox", func(p *browser.Page) {
		p.Expect(halfTyped)
		p.Press("s")
		p.Type(sandboxText, "15 2 * * *")
		p.Type(sandboxZone, "Europe/Berlin")
		p.SeeText(sandboxVerdict, "At 02:15, Europe/Berlin.")
		p.SeeText(sandboxResult, "when the clock changes on")
	}},
	{"sandbox-refused", func(p *browser.Page) {
		p.Expect(halfTyped)
		p.Press("s")
		p.Type(sandboxText, "*/15 6-20 * * fri-mon")
		p.SeeText(sandboxResult, "day of week")
	}},
	{"settings", func(p *browser.Page) { fromMenu(p, "settings-button"); p.See("dialog[open]") }},
	{"maintenance", func(p *browser.Page) {
		p.Click(browser.TestID("view-pause"))
		p.Type(browser.TestID("pause-which"), "*")
		p.SeeText(browser.TestID("maintenance"), "report-sales", "warm-cache", "yacron2 pause -for=2h -all")
	}},
}

// examine checks that a view is accessible, and takes its picture.
func examine(t *testing.T, p *browser.Page, name, theme string) {
	t.Helper()
	p.Accessible(name + ", " + theme)
	picture(t, p, name, theme)
}

// picture writes a screenshot if YACRON2_SCREENSHOTS names a folder, as in make screenshots.
func picture(t *testing.T, p *browser.Page, name, theme string) {
	t.Helper()
	dir := os.Getenv("YACRON2_SCREENSHOTS")
	if dir == "" {
		return
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	browser.Eval[int](p, "all("+browser.Quote(toast)+").map((note) => note.click()).length")
	p.Picture(filepath.Join(dir, name+"-"+theme+".png"))
}

// fitsTheScreen is true if neither the page nor a table needs to be scrolled sideways.
const fitsTheScreen = `document.documentElement.scrollWidth <= innerWidth &&
	all('table').filter(visible).every((e) => e.getBoundingClientRect().right <= e.parentElement.getBoundingClientRect().right + 1)`

// examineEverywhere examines the current view, and again at the size of a phone in the dark theme.
func examineEverywhere(t *testing.T, p *browser.Page, name string) {
	t.Helper()
	examine(t, p, name, "light")
	p.Resize(browser.Phone)
	p.Await(name+" fits a phone", fitsTheScreen)
	browser.Eval[string](p, "document.documentElement.dataset.theme = 'dark'")
	examine(t, p, "phone-"+name, "dark")
	browser.Eval[string](p, "document.documentElement.dataset.theme = 'system'")
	p.Resize(browser.Desktop)
}

// viewThemes are the themes in which every view is checked.
var viewThemes = []string{"light", "dark"}

// Every view passes the accessibility checks in both themes.
func TestScreenshots(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	c := busy(t, g)
	t.Run("views", func(t *testing.T) {
		for _, theme := range viewThemes {
			t.Run(theme, func(t *testing.T) {
				t.Parallel()
				visitViews(t, c.Nodes[0], theme)
			})
		}
	})
	g.open(t)
	visitWarnings(t, c)
}

// visitViews visits every view in a theme.
func visitViews(t *testing.T, n *testcluster.Node, theme string) {
	t.Helper()
	p := open(t, n, browser.Options{Dark: theme == "dark"})
	for _, v := range views {
		browser.Eval[bool](p, "Promise.all(all('dialog[open]').map((d) => new Promise((done) => { d.addEventListener('close', done); d.close(); }))).then(() => true)")
		p.Click(browser.TestID("view-jobs"))
		p.See(row("invoices"))
		p.See(browser.TestID("node-select")) // the cluster is known
		v.open(p)
		examine(t, p, v.name, theme)
		if theme == "light" {
			p.Resize(browser.Phone)
			p.Await(v.name+" fits a phone", fitsTheScreen)
			picture(t, p, "narrow-"+v.name, theme)
			p.Resize(browser.Desktop)
		}
	}
	p.Close()
	small := open(t, n, browser.Options{Dark: theme == "dark", Size: browser.Phone, Touch: true})
	examine(t, small, "phone", theme)
	small.Click(row("import-orders"))
	small.SeeText(logView, "waiting for the last batch")
	examine(t, small, "phone-run", theme)
	small.Visit(n.API() + "/#sandbox/" + url.PathEscape("0,30 2 * * *") + "/" + url.PathEscape("Europe/Berlin"))
	small.SeeText(sandboxResult, "when the clock changes on")
	examine(t, small, "phone-sandbox", theme)
	small.Close()
}

// visitWarnings visits the warnings for an invalid configuration, a lost member and a lost quorum.
func visitWarnings(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	n := c.Nodes[0]
	pages := map[string]*browser.Page{}
	for _, theme := range viewThemes {
		pages[theme] = open(t, n, browser.Options{Dark: theme == "dark"})
	}
	visitViews := func(name string, ready func(p *browser.Page)) {
		t.Helper()
		for theme, p := range pages {
			ready(p)
			examine(t, p, name, theme)
		}
	}
	n.WriteFile("more.yaml", "jobs:\n  - name: new-importer\n    schedule: \"61 * * * *\"\n    command: /srv/import\n")
	n.Reload()
	visitViews("reload-failed", func(p *browser.Page) { p.SeeText(banner("reload"), "more.yaml", "61") })
	n.WriteFile("more.yaml", "jobs: []\n")
	n.Reload()
	c.Nodes[2].Kill()
	visitViews("member-gone", func(p *browser.Page) { p.Gone(banner("reload")); p.SeeText(browser.TestID("node-row"), "yacron-c") })
	c.Nodes[1].Kill()
	visitViews("no-quorum", func(p *browser.Page) { p.See(banner("quorum")) })
	for _, p := range pages {
		p.Expect(refused)
	}
	n.Kill()
	visitViews("no-signal", func(p *browser.Page) { p.See(banner("stale")) })
}

// A chosen theme overrides the system preference and survives a reload. Each theme is readable.
func TestThemes(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	g.open(t) // a job that waits for it may be due
	n := alone(t, shop(g)...)
	p := open(t, n, browser.Options{})
	fromMenu(p, "settings-button")
	p.See(browser.TestID("theme-select"))
	themes := browser.Eval[[]string](p, "[...one('[data-testid=theme-select]').options].map((o) => o.value)")
	if len(themes) < 4 {
		t.Fatalf("the themes are %q", themes)
	}
	backgrounds := map[string]string{}
	for _, theme := range themes {
		p.Choose(browser.TestID("theme-select"), theme)
		p.Accessible("settings in " + theme)
		p.Reload()
		p.See(row("invoices"))
		if got := browser.Eval[string](p, "document.documentElement.dataset.theme"); got != theme {
			t.Errorf("after a reload the theme is %q, want %q", got, theme)
		}
		backgrounds[theme] = browser.Eval[string](p, "getComputedStyle(document.body).backgroundColor")
		p.Accessible("the table in " + theme)
		fromMenu(p, "settings-button")
	}
	if backgrounds["light"] == backgrounds["dark"] || backgrounds["system"] != backgrounds["light"] {
		t.Errorf("the backgrounds are %v", backgrounds)
	}
	if strings.Contains(fmt.Sprint(backgrounds), "rgba(0, 0, 0, 0)") {
		t.Errorf("a theme has no background: %v", backgrounds)
	}
}
