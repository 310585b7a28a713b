//go:build unix

package command

import (
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
)

// browse sends a request with some pairs of a header and its value, and returns the status and the body.
func browse(t *testing.T, method, url string, headers ...string) (int, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	require.NoError(t, err)
	r.Close = true
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	response, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return response.StatusCode, string(body)
}

func TestDashboard(t *testing.T) {
	env := runningAgent(t, `jobs: [{name: a/b, command: "true", schedule: manual}]`)
	p := start(t, "dashboard", "-address", env[base.EnvAddress], "-token", "operate")
	p.await("/\n")
	out, _ := p.out.read()
	link := strings.TrimSpace(out)
	require.Regexp(t, `^http://127\.0\.0\.1:\d+/\w{26}/$`, link, "link")
	origin := link[:len(link)-28]
	secret := strings.Trim(link[len(origin):], "/")

	for name, test := range map[string]struct {
		method, url string
		headers     []string
		status      int
		body        string
	}{
		"page":                  {"GET", link, nil, http.StatusOK, "<title>yacron2"},
		"without its slash":     {"GET", strings.TrimSuffix(link, "/"), nil, http.StatusOK, "<title>yacron2"},
		"file":                  {"GET", origin + "/ui/icon.svg", nil, http.StatusOK, "<svg"},
		"job":                   {"GET", link + "jobs/a%2Fb", nil, http.StatusOK, "a/b"},
		"change":                {"POST", link + "reload", []string{"Origin", origin}, http.StatusOK, ""},
		"change by other site":  {"POST", link + "reload", []string{"Origin", "http://other.example"}, http.StatusForbidden, ""},
		"page without a secret": {"GET", origin + "/", nil, http.StatusOK, "<title>yacron2"},
		"secret in the header":  {"GET", origin + "/jobs/a%2Fb", []string{"Yacron2-Dashboard-Secret", secret}, http.StatusOK, "a/b"},
		"wrong header":          {"GET", origin + "/jobs", []string{"Yacron2-Dashboard-Secret", strings.Repeat("A", 26)}, http.StatusForbidden, "open the link"},
		"unknown file":          {"GET", origin + "/ui/../jobs", nil, http.StatusForbidden, "open the link"},
		"API without a secret":  {"GET", origin + "/jobs", nil, http.StatusForbidden, "open the link"},
		"wrong secret":          {"GET", origin + "/" + strings.Repeat("A", 26) + "/jobs", nil, http.StatusForbidden, "open the link"},
	} {
		status, body := browse(t, test.method, test.url, test.headers...)
		assert.Equal(t, test.status, status, "status of %s", name)
		assert.Contains(t, body, test.body, "body of %s", name)
	}

	require.NoError(t, p.cmd.Process.Signal(syscall.SIGINT))
	p.exits(base.ExitOK)
}

func TestDashboardDoesNotStart(t *testing.T) {
	run(t, nil, "dashboard", "-address", nobody).expect(t, base.ExitFailed, nil, []string{"is it running?"})
	run(t, nil, "dashboard", "-listen", "8080").expect(t, base.ExitMisuse, nil, []string{"must be HOST:PORT"})
}
