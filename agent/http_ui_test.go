package agent

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/ui"
)

// dashboardPaths are some of the paths that a browser opens before it has a token.
var dashboardPaths = []string{"/", "/ui/index.html", "/ui/app.js", "/ui/app.css"}

// Without a token a browser gets the files that there are, and learns nothing else.
func TestDashboardNeedsNoToken(t *testing.T) {
	a := startAgent(t, someJobs, "  authToken: {value: secret}\n")
	for _, path := range dashboardPaths {
		body := a.wantStatus("GET", path, http.StatusOK)
		assert.NotEmpty(t, body, "body of %s", path)
	}
	for _, path := range []string{"/ui/", "/ui/none.js", "/ui/..", "/ui/%2e%2e/jobs", "/ui/../jobs", "//", "/index.html", "/ui/app%2Ejs", "/jobs", "/version"} {
		body := a.wantStatus("GET", path, http.StatusUnauthorized)
		assert.Equal(t, "401: Unauthorized", body, "body of %s", path)
	}
	if resp, _ := a.request("POST", "/", nil); resp.StatusCode != http.StatusUnauthorized && resp.StatusCode != http.StatusMethodNotAllowed {
		t.Errorf("POST /: %d", resp.StatusCode)
	}
}

func TestDashboardIsOff(t *testing.T) {
	a := startAgent(t, someJobs, "  ui: false\n  authToken: {value: secret}\n")
	for _, path := range dashboardPaths {
		if resp, _ := a.request("GET", path, nil); resp.StatusCode != http.StatusUnauthorized {
			t.Errorf("%s without a token: %d", path, resp.StatusCode)
		}
		if resp, _ := a.request("GET", path, http.Header{"Authorization": {"Bearer secret"}}); resp.StatusCode != http.StatusNotFound {
			t.Errorf("%s with a token: %d", path, resp.StatusCode)
		}
	}
}

// Headers of the configuration win over those of the page, whatever the case of their
// letters, but not over what describes the file.
func TestDashboardHeaders(t *testing.T) {
	a := startAgent(t, someJobs, "  headers: {x-frame-options: SAMEORIGIN, content-type: text/plain, X-Extra: 'yes'}\n")
	resp, _ := a.request("GET", "/", nil)
	h := resp.Header
	assert.Equal(t, []string{"SAMEORIGIN"}, h.Values("X-Frame-Options"), "X-Frame-Options")
	assert.Equal(t, "yes", h.Get("X-Extra"), "X-Extra")
	assert.Equal(t, "text/html; charset=utf-8", h.Get("Content-Type"), "Content-Type")
	assert.Contains(t, h.Get("Content-Security-Policy"), "default-src 'none'", "Content-Security-Policy")
}

// A reload that turns the dashboard on or off has effect at once.
func TestDashboardReload(t *testing.T) {
	a := startAgent(t, someJobs, "")
	status := func() int {
		resp, _ := a.request("GET", "/ui/"+ui.Index, nil)
		return resp.StatusCode
	}
	if got := status(); got != http.StatusOK {
		t.Fatalf("status %d", got)
	}
	a.write("web.yaml", "web:\n  listen:\n    - unix://"+a.socket+"\n  ui: false\n")
	if err := a.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := status(); got != http.StatusNotFound {
		t.Errorf("status %d after the reload", got)
	}
}
