package uitest

import (
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// The page loads without a token, asks for one, keeps it per tab, and shows its scope.
func TestToken(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{
		Names: []string{"solo"}, Token: "to-work",
		Web: "tokens:\n  - {name: look, scope: read, value: tö-look-€}\n  - {name: work, scope: operate, value: to-work}",
	}, testcluster.Job{Name: "guarded", Schedule: never, Command: "true"})
	n := c.Nodes[0]
	p := browser.Open(t, browser.Options{})
	p.Expect(`(status 40[13]|status of 40[13])`)
	p.Visit(n.API() + "/")
	p.See(tokenBox)
	p.Gone(anyRow)
	examine(t, p, "token", "light")

	p.Type(tokenInput, "wrong")
	p.Press("\r")
	p.See(tokenBox)
	p.Type(tokenInput, "tö-look-€")
	p.Press("\r")
	p.See(row("guarded"))
	p.Gone(tokenBox)

	p.SeeText("header-bar", "Token: read")
	p.Click(row("guarded"))
	p.ClickButton(jobPage, "More")
	p.SeeText(jobPage, "Copy link")
	p.Press("\x1b")
	p.Gone(button(jobPage, "run-button"))
	p.Press("1")
	p.Reload()
	p.See(row("guarded"))
	p.Gone(tokenBox)
	if browser.Eval[bool](p, "Object.values(localStorage).concat(document.cookie, location.href).join().includes('tö-look-€')") {
		t.Error("the token is kept beyond the tab")
	}

	// The token can be removed.
	p.ClickButton("header-bar", "Menu")
	p.ClickButton("header-bar", "API token")
	p.ClickButton(tokenBox, "Forget the token")
	p.SeeText(tokenBox, "requires a token")
	p.Press("\x1b")
	p.Gone(tokenBox)
	p.See(banner("locked"))
	p.ClickButton(banner("locked"), "Enter token")
	p.Type(tokenInput, "tö-look-€\r")
	p.Gone(banner("locked"))

	other := browser.Open(t, browser.Options{})
	other.Expect(`(status 401|status of 401)`)
	other.Visit(n.API() + "/")
	other.See(tokenBox)
	other.Type(tokenInput, "to-work")
	other.Press("\r")
	press(other, "guarded", "run-button")
	testcluster.Eventually(t, "the run", lastOutcome(n, "guarded", "success"))

	// The run and the events name the token.
	other.Click(row("guarded"))
	other.SeeText(jobPage+" aside dl", "work")
	command(t, n, "job", "pause", "-token", "to-work", "-for", "1h", "guarded")
	command(t, n, "reload", "-token", "to-work")
	other.Press("2")
	for _, event := range []string{"guarded started", "guarded paused", "configuration loaded"} {
		other.Await(event, "/"+event+" by .*work/.test(text('recent-events'))")
	}
}

// An agent without tokens refuses a request that a proxy has forwarded. No token can help, so the page shows the fix.
func TestAgentWithoutTokensExplainsItsRefusal(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{Names: []string{"solo"}}, testcluster.Job{Name: "guarded", Schedule: never, Command: "true"})
	target, err := url.Parse(c.Nodes[0].API())
	require.NoError(t, err)
	forwarding := httptest.NewServer(httputil.NewSingleHostReverseProxy(target)) // which adds X-Forwarded-For
	t.Cleanup(forwarding.Close)

	p := browser.Open(t, browser.Options{})
	p.Expect(`(status 401|status of 401)`)
	p.Visit(forwarding.URL + "/")
	p.SeeText("alert-bar", "yacron2 token create")
	p.Gone(tokenBox)
	p.Gone(anyRow)
}
