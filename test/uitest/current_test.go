package uitest

import (
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

func TestSignInKeepsTheLinkAndDiscardsOldData(t *testing.T) {
	t.Parallel()
	n := start(t, testcluster.Options{Names: []string{"solo"}, Token: "to-work", Web: "authToken: {value: to-work}"},
		testcluster.Job{Name: "payroll", Schedule: "0 6 * * *", Command: "true"}).Nodes[0]
	for link, want := range map[string][2]string{
		"/#upcoming":       {browser.TestID("week"), "payroll"},
		"/#sandbox/@daily": {browser.TestID("sandbox"), "Next firings"},
	} {
		p := browser.Open(t, browser.Options{})
		p.Expect(`status (of )?401`)
		p.Visit(n.API() + link)
		p.Click(tokenInput) // Nothing covers it.
		p.Type(tokenInput, "to-work\r")
		p.SeeText(want[0], want[1])

		p.Visit(n.API() + "/#jobs")
		p.See(row("payroll"))
		p.ClickButton("header-bar", "Menu")
		p.ClickButton("header-bar", "API token")
		p.ClickButton(tokenBox, "Forget the token")
		p.SeeText(tokenBox, "requires a token")
		assert.NotContains(t, browser.Eval[string](p, "document.body.textContent"), "payroll", "the page without a token")
		p.Close()
	}
}

func TestSearchFollowsLongLiveOutput(t *testing.T) {
	t.Parallel()
	more, end := newGate(t), newGate(t)
	defer end.open(t)
	n := start(t, testcluster.Options{Names: []string{"solo"}, Durable: true},
		testcluster.Job{Name: "talk", Schedule: never, More: "captureStdout: true",
			Command: "echo needle one; seq 7000; " + more.wait() + "; echo needle two; " + end.wait()},
		testcluster.Job{Name: "other", Schedule: never, Command: "true"}).Nodes[0]
	command(t, n, "job", "run", "talk")
	p := openAt(t, n, "/#job/talk", browser.Options{})
	p.SeeText(logView, "Live", "not shown")
	search := browser.TestID("log-search")
	p.Type(search, "needle")
	p.SeeText(logView, "1 match in the whole output", "needle one")
	more.open(t)
	p.SeeText(logView, "2 matches in the whole output", "needle two", "Live")

	p.Visit(n.API() + "/#job/other")
	p.SeeText(logView, "has not run yet")
	assert.Empty(t, browser.Eval[string](p, "one("+browser.Quote(search)+").value"), "search text on the page of a different job")
}

func TestViewsFollowRunsAndMidnight(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "report", Schedule: never, Command: "true"})
	command(t, n, "job", "run", "-wait", "report")
	p := browser.Open(t, browser.Options{})
	// The page takes the agent's clock from the Date header.
	p.Inject(`window.yacron2TestAhead = 0;
		Headers.prototype.get = ((get) => function (name) {
			const value = get.call(this, name);
			return name === 'Date' ? new Date(Date.parse(value) + yacron2TestAhead).toUTCString() : value;
		})(Headers.prototype.get);`)
	p.Visit(n.API() + "/#runs/summary")
	p.SeeText("runs-page", "1 run of 1 job")
	command(t, n, "job", "run", "-wait", "report")
	p.SeeText("runs-page", "2 runs of 1 job")

	p.Visit(n.API() + "/#job/report")
	p.SeeText(jobPage, "2 of the last 2 succeeded")
	browser.Eval[int](p, "yacron2TestAhead = 864e5")
	p.SeeText(browser.TestID("run-list"), "yesterday")
}

func TestRunsNamesAMissingHost(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	defer g.open(t)
	c := three(t, testcluster.Job{Name: "export", Schedule: never, More: "captureStdout: true", Command: "echo at work; " + g.wait()})
	_, err := c.Nodes[2].Client.StartRun(t.Context(), "export")
	require.NoError(t, err)
	p := openAt(t, c.Nodes[0], "/#job/export", browser.Options{})
	p.SeeText(logView, "at work")
	p.Press("7")
	p.SeeText("runs-page", "No run matches")
	c.Nodes[2].Kill()
	p.SeeText("runs-page", "yacron-c is not responding, so recent runs may be missing", "without a known result: export")
	p.Press("/")
	p.Press("work")
	p.SeeText("output-search", "Not found in the output that could be searched", "yacron-c was not searched")
}

func TestBehindAnHTTPSProxy(t *testing.T) {
	t.Parallel()
	n := start(t, testcluster.Options{Names: []string{"solo"}, Token: "to-work", Web: "authToken: {value: to-work}"},
		testcluster.Job{Name: "hello", Schedule: never, Command: "echo hi there", More: "captureStdout: true"}).Nodes[0]
	target, err := url.Parse(n.API())
	require.NoError(t, err)
	site := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(target))
	t.Cleanup(func() {
		site.CloseClientConnections()
		site.Close()
	})
	p := browser.Open(t, browser.Options{})
	p.Expect(`status (of )?401|SSL certificate`)
	p.Visit(site.URL + "/#job/hello")
	p.Type(tokenInput, "to-work\r")
	p.SeeText(browser.TestID("link-state"), "live")
	confirm(p, "run-button")
	p.SeeText(logView, "hi there")
}

func TestWideContentFitsAPhone(t *testing.T) {
	t.Parallel()
	n := durable(t, `jobs:
  - {name: export-all-customer-orders-to-the-warehouse, schedule: manual, command: "true"}
  - {name: check-totals, after: export-all-customer-orders-to-the-warehouse, command: "echo totals differ >&2; exit 1"}
  - {name: index-orders, after: export-all-customer-orders-to-the-warehouse, command: "false"}
  - {name: copy-to-archive, after: export-all-customer-orders-to-the-warehouse, command: "true"}
  - {name: trim-archive, after: copy-to-archive, command: "true"}
  - {name: publish, after: [check-totals, index-orders], command: "true"}
  - {name: mail-summary, after: [publish, export-all-customer-orders-to-the-warehouse], command: "true"}
  - {name: synchronise_the_inventory_of_all_regional_warehouses_with_the_shop, schedule: "0 6 * * *", command: "exit 3"}
`)
	command(t, n, "chain", "run", "export-all-customer-orders-to-the-warehouse")
	command(t, n, "job", "run", "synchronise_the_inventory_of_all_regional_warehouses_with_the_shop")
	p := openAt(t, n, "/#chain/publish", browser.Options{})
	p.See(step("publish", "blocked"))
	p.ClickButton(step("check-totals", "failed"), "Retry from here")
	p.SeeText("dialog", "publish, mail-summary will stay blocked by index-orders")
	p.ClickButton("dialog", "Cancel")

	// fits waits until the content of all matching elements is inside them, and inside the screen.
	fits := func(view, selector string) {
		p.See(selector)
		picture(t, p, "wide-"+view, "light")
		p.Resize(browser.Size{Width: 360, Height: 740})
		picture(t, p, "narrow-"+view, "light")
		p.Await(view+" fits", "all("+browser.Quote(selector)+`).filter(visible).every((e) =>
			e.scrollWidth <= e.clientWidth + 1 && e.scrollHeight <= e.clientHeight + 1 && e.getBoundingClientRect().right <= innerWidth)`)
		p.Resize(browser.Desktop)
	}
	fits("graph", "chain-graph")
	p.Visit(n.API() + "/#runs/summary")
	fits("summary", ".run-totals .scrolled")
	p.Press("1")
	p.See(row("publish"))
	p.Await("no status is cut off", "all('.row .text').every((e) => e.scrollWidth <= e.clientWidth && e.scrollHeight <= e.clientHeight + 1)")
	picture(t, p, "long-names", "light")
	p.Press("w")
	fits("wallboard", ".wall-tile, .wall-tile .name")
}
