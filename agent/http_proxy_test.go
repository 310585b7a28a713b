package agent

import (
	"maps"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
)

const proxySettings = `  proxy:
    secret: {value: proxy-secret}
    userHeader: Remote-User
    groupsHeader: Remote-Groups
    groupsSeparator: "|"
    groups:
      - {name: staff, scope: read}
      - {name: team, scope: operate, jobs: [mine-*]}
      - {name: ops, scope: operate}
`

func TestSignInThroughProxy(t *testing.T) {
	t.Parallel()
	a := startAgent(t, limitedJobs, limitedTokens+proxySettings)
	for _, tt := range []struct {
		groups, request string
		header          http.Header // replaces those of the proxy
		status          int
		has             string
	}{
		{"staff", "GET /jobs", nil, 200, "hidden-job"},
		{"staff", "POST /jobs/mine-job/pause", nil, 403, "none of your groups"},
		{"team", "GET /jobs/hidden-job", nil, 404, ""},
		{"team", "POST /jobs/hidden-job/pause", nil, 404, ""},
		{"staff | team|other", "GET /token", nil, 200, `"name":"ada","scope":"operate","limited":true,"jobs":["mine-*"],"proxy":true`},
		{"staff|team", "GET /jobs/hidden-job", nil, 200, ""},
		{"staff|team", "POST /jobs/mine-job/pause", nil, 200, `"by":"ada"`},
		{"staff|team", "POST /jobs/hidden-job/pause", nil, 403, "none of your groups"},
		{"staff|team", "POST /jobs/mine-first/chain/start", nil, 403, ""},
		{"staff|team", "POST /pause?match=*", nil, 403, ""},
		{"staff|team", "POST /reload", nil, 403, ""},
		{"staff|team", "GET /snapshot", nil, 403, ""},
		{"team|ops", "POST /reload", nil, 200, "as 'ada'"},
		{"ops", "GET /cluster/invitations", nil, 403, ""},
		{"", "GET /jobs", nil, 403, "none of the groups"},
		{"Ops|other,ops", "GET /jobs", nil, 403, "none of the groups"},
		{"ops", "GET /jobs", http.Header{"Remote-User": nil}, 403, "Remote-User"},
		{"", "GET /jobs", http.Header{"Remote-Groups": {"ops", "other"}}, 403, "overwrite"},
		{"ops", "GET /jobs", http.Header{"Authorization": nil}, 401, ""},
		{"ops", "GET /jobs", http.Header{"Authorization": {"Bearer wrong"}}, 401, ""},
		{"ops", "GET /token", http.Header{"Authorization": {"Bearer limited"}}, 200, `"name":"team"`},
		{"ops", "POST /reload", http.Header{"Origin": {"https://other.example"}}, 403, "cross-origin"},
		{"ops", "GET /jobs", http.Header{"Sec-Fetch-Site": {"cross-site"}}, 403, "cross-origin"},
		{"ops", "GET /jobs", http.Header{"Sec-Fetch-Site": {"cross-site"}, "Sec-Fetch-Dest": {"document"}}, 200, ""},
		{"ops", "POST /reload", http.Header{"Sec-Fetch-Site": {"cross-site"}, "Sec-Fetch-Dest": {"document"}}, 403, "cross-origin"},
	} {
		header := http.Header{"Authorization": {"Bearer proxy-secret"}, "Remote-User": {"ada"}, "Remote-Groups": {tt.groups}}
		maps.Copy(header, tt.header)
		method, path, _ := strings.Cut(tt.request, " ")
		if resp, body := a.request(method, path, header); resp.StatusCode != tt.status || !strings.Contains(body, tt.has) {
			t.Errorf("%s in %q with %v: %d %s", tt.request, tt.groups, tt.header, resp.StatusCode, body)
		}
	}
	page, err := a.client.Actions(t.Context(), api.ActionQuery{Action: "pause", Who: "ada"})
	require.NoError(t, err)
	require.Len(t, page.Actions, 1, "pauses by ada")
	assert.Equal(t, "proxy", page.Actions[0].Auth, "authentication method")
}
