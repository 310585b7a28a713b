package uitest

import (
	"fmt"
	"os/exec"
	"path"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// dashboardLink runs yacron2 dashboard until the end of the test, and returns the link that it prints.
func dashboardLink(tb testing.TB, n *testcluster.Node) (link string) {
	cmd := exec.Command(testcluster.Binary(tb), "dashboard", "-address", n.API())
	stdout, err := cmd.StdoutPipe()
	require.NoError(tb, err)
	require.NoError(tb, cmd.Start())
	tb.Cleanup(func() { // This runs after the pages have closed, unlike the end of the context.
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	_, err = fmt.Fscan(stdout, &link)
	require.NoError(tb, err)
	return link
}

func TestLinksOfThePageLackTheSecretOfTheDashboardCommand(t *testing.T) {
	t.Parallel()
	link := dashboardLink(t, alone(t, testcluster.Job{Name: "payroll", Schedule: never, Command: "true"}))
	secret := path.Base(link)
	p := browser.Open(t, browser.Options{})
	p.Inject("navigator.clipboard.writeText = async (text) => { window.copied = text; }")
	// checkLinks checks the address, the links in the page and the copied text, and returns that text.
	checkLinks := func(view string) string {
		assert.NotContains(t, browser.Eval[string](p, "[location.href, ...[...document.links], window.copied].join(' ')"), secret, "links of the %s", view)
		return browser.Eval[string](p, "window.copied ?? ''")
	}

	p.Visit(link + "#job/payroll")
	p.See(button(jobPage, "run-button"))
	p.ClickButton(jobPage, "More")
	p.ClickButton(jobPage, "Copy link")
	p.Await("the link is copied", "window.copied?.includes('payroll')")
	shared := checkLinks("job")

	fromMenu(p, "view-upcoming")
	p.SeeText("upcoming-page", "Download calendar.ics")
	checkLinks("upcoming firings")

	fromMenu(p, "sandbox-button")
	p.Expect(halfTyped)
	p.Type(sandboxText, "@daily")
	p.See(sandboxResult)
	p.ClickButton(sandbox, "as a link")
	p.Await("the link is copied", "window.copied.includes('daily')")
	checkLinks("sandbox")

	// The copied link works only in a browser that has opened the printed link.
	p.Visit(shared)
	p.SeeText(jobPage, "payroll")
	p.See(button(jobPage, "run-button"))
	stranger := browser.Open(t, browser.Options{})
	stranger.Expect(`status 403|status of 403`)
	stranger.Visit(shared)
	stranger.SeeText(banner("locked"), "open the link that yacron2 dashboard has printed")
}
