package uitest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

func TestMain(m *testing.M) {
	code := testcluster.Main(m, 3)
	browser.Close()
	os.Exit(code)
}

// Selectors for the parts of the page.
var (
	anyRow     = browser.TestID("job-row")
	jobPage    = browser.TestID("job-page")
	logView    = browser.TestID("log-view")
	filterBox  = browser.TestID("filter-input")
	panel      = browser.TestID("cluster-panel")
	summary    = browser.TestID("cluster-summary")
	headline   = browser.TestID("headline")
	timeline   = browser.TestID("timeline")
	palette    = browser.TestID("palette")
	helpSheet  = browser.TestID("help-sheet")
	toast      = browser.TestID("toast")
	tokenBox   = browser.TestID("token-dialog")
	tokenInput = browser.TestID("token-input")

	moreBanners      = browser.TestID("more-banners") + " summary"
	pauseIndicator   = browser.TestID("pause-indicator")
	silenceIndicator = browser.TestID("silence-indicator")
)

// row is the row of a job in the table.
func row(job string) string { return browser.TestID("job-row", "data-job", job) }

// chainRow is the row that stands for the chain of a first job.
func chainRow(job string) string { return browser.TestID("chain-row", "data-job", job) }

// unfold opens a chain in the list, and keeps it open.
func unfold(p *browser.Page, job string) { p.Click(chainRow(job) + " [aria-expanded=false]") }

// tile is the tile of a job on the wallboard.
func tile(job string) string { return ".wall-tile[data-job=" + job + "]" }

// member is a node in the cluster panel.
func member(node string) string { return browser.TestID("member-node", "data-node", node) }

// button is a button within a part of the page.
func button(within, id string) string { return within + " " + browser.TestID(id) }

// banner is one of the warnings on top.
func banner(kind string) string { return browser.TestID(kind + "-banner") }

// submit is the button that confirms a dialog.
const submit = "dialog button[type=submit]"

// confirm presses a button on the page of a job, and confirms its question.
func confirm(p *browser.Page, id string) {
	p.Click(button(jobPage, id))
	p.Click(submit)
	p.Gone("dialog")
}

// press opens the page of a job, confirms a button there and goes back to the list.
func press(p *browser.Page, job, id string) {
	p.Click(row(job))
	confirm(p, id)
	p.Press("\x1b")
	p.Gone(jobPage)
}

// fromMenu opens the menu in the header and chooses an item.
func fromMenu(p *browser.Page, id string) {
	p.Click(browser.TestID("menu-button"))
	p.Click(browser.TestID(id))
}

// fromJobMenu opens the menu on the page of a job and chooses an item.
func fromJobMenu(p *browser.Page, id string) {
	p.Click(browser.TestID("job-menu-button"))
	p.Click(button(jobPage, id))
}

// fromOutputMenu opens the menu above the output and chooses an item.
func fromOutputMenu(p *browser.Page, label string) {
	p.ClickButton(logView, "Options")
	p.ClickButton(logView, label)
}

// never is a schedule that does not fire during tests, even on the last day of a year.
const never = "0 0 1 1 * 2099"

// open opens a node's dashboard and waits until it shows the jobs.
func open(t testing.TB, n *testcluster.Node, o browser.Options) *browser.Page {
	t.Helper()
	return openAt(t, n, "/", o)
}

// openAt is like open, with a path.
func openAt(t testing.TB, n *testcluster.Node, path string, o browser.Options) *browser.Page {
	t.Helper()
	p := browser.Open(t, o)
	awaitReady(t, n)
	p.Visit(n.API() + path)
	p.See(".may-operate " + browser.TestID("link-state") + ".is-ok") // shortcuts do nothing until the scope is known
	if !strings.Contains(path, "#") {
		p.See(anyRow)
	}
	return p
}

// awaitReady waits until an agent is ready. Its API answers earlier, but a page then gets a 503.
func awaitReady(t testing.TB, n *testcluster.Node) {
	t.Helper()
	testcluster.Eventually(t, n.NodeName+" is ready", func() error {
		_, err := n.Get("/ready")
		return err
	})
}

// command waits until the agent is ready and runs a CLI command, which must succeed.
func command(t testing.TB, n *testcluster.Node, args ...string) {
	t.Helper()
	awaitReady(t, n)
	if _, stderr, code := n.Command(args...); code != 0 {
		t.Fatalf("%q: exit code %d: %s", args, code, stderr)
	}
}

// alone starts one agent without a cluster.
func alone(t testing.TB, jobs ...testcluster.Job) *testcluster.Node {
	t.Helper()
	return start(t, testcluster.Options{Names: []string{"solo"}}, jobs...).Nodes[0]
}

// three starts three agents that agree.
func three(t testing.TB, jobs ...testcluster.Job) *testcluster.Cluster {
	t.Helper()
	c := start(t, testcluster.Options{Interval: 1}, jobs...)
	c.AwaitAgreement("yacron-a")
	return c
}

func start(t testing.TB, o testcluster.Options, jobs ...testcluster.Job) *testcluster.Cluster {
	t.Helper()
	browser.Require(t)
	if len(jobs) > 0 {
		o.Jobs = func(testcluster.Journal) []testcluster.Job { return jobs }
	}
	c := testcluster.New(t, o)
	c.Start()
	for _, n := range c.Nodes {
		awaitReady(t, n)
	}
	return c
}

// gate is a file that a job waits for.
type gate string

func newGate(t testing.TB) gate {
	t.Helper()
	return gate(filepath.Join(t.TempDir(), "gate"))
}

// wait is the shell command that waits; it gives up once the test's folder is gone.
func (g gate) wait() string {
	return fmt.Sprintf("while [ -d %s ] && [ ! -e %s ]; do sleep 0.25; done", filepath.Dir(string(g)), g)
}

// open releases the job.
func (g gate) open(t testing.TB) {
	t.Helper()
	if err := os.WriteFile(string(g), nil, 0o600); err != nil {
		t.Fatal(err)
	}
}
