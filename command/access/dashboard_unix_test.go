//go:build unix

package access

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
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

func TestDashboardSendsTheTokenButNoCookies(t *testing.T) {
	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, r.URL.RequestURI()+" "+r.Header.Get("Authorization")+r.Header.Get("Cookie")+r.Header.Get(secretHeader))
	}))
	defer agent.Close()
	client, err := api.NewClient(api.ClientConfig{Address: agent.URL + "/prefix", Token: "own"})
	require.NoError(t, err)
	defer client.Close()
	dashboard := httptest.NewServer(agentProxy(client))
	defer dashboard.Close()

	_, got := browse(t, "GET", dashboard.URL+"/jobs?brief=1", "Cookie", "a=b", secretHeader, "secret")
	assert.Equal(t, "/prefix/jobs?brief=1 Bearer own", got, "request without a token")
	_, got = browse(t, "GET", dashboard.URL+"/jobs", "Authorization", "Bearer entered")
	assert.Equal(t, "/prefix/jobs Bearer entered", got, "request with a token")

	agent.Close()
	status, _ := browse(t, "GET", dashboard.URL+"/jobs")
	assert.Equal(t, http.StatusBadGateway, status, "status without an agent")
}
