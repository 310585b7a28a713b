package agent

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
)

const jobsOfAnApplication = `
jobs:
  - {name: export, command: "true", schedule: "@yearly"}
  - {name: build, command: "true", schedule: manual}
  - {name: check, command: "true", after: [build]}
  - {name: gate, approval: true, after: [check]}
  - {name: deploy, command: "true", after: [gate]}
  - {name: announce, command: "true", after: [deploy]}
dags:
  - {name: etl, schedule: "@yearly", tasks: [{id: ask, type: approval}, {id: load, command: "true", dependsOn: [ask]}]}
`

func TestScopeRunOnlyReadsAndStarts(t *testing.T) {
	t.Parallel()
	a := startAgent(t, jobsOfAnApplication, `  tokens:
    - {name: all, scope: operate, value: secret}
    - {name: app, scope: run, value: limited}
`)
	const firing = "2026-01-01T00:00:00Z"
	for path, allowed := range map[string]bool{
		"/jobs/export/start":      true,
		"/jobs/check/start":       true,
		"/jobs/build/chain/start": true,
		"/dags/etl/trigger":       true,

		"/jobs/deploy/start":   false,
		"/jobs/announce/start": false,
		"/jobs/etl.load/start": false,

		"/jobs/export/firings/" + firing + "/start":        false,
		"/jobs/export/firings/" + firing + "/repair":       false,
		"/jobs/gate/decision":                              false,
		"/dags/etl/runs/" + firing + "/tasks/ask/decision": false,
		"/jobs/export/pause":                               false,
		"/jobs/export/cancel":                              false,
		"/silence":                                         false,
		"/reload":                                          false,
	} {
		status, body := a.limitedRequest("POST", path)
		if allowed {
			assert.Equal(t, http.StatusOK, status, "POST %s: %s", path, body)
		} else {
			assert.Equal(t, http.StatusForbidden, status, "POST %s: %s", path, body)
		}
	}
	_, body := a.limitedRequest("GET", "/token")
	assert.JSONEq(t, `{"name": "app", "scope": "run"}`, body)
	status, _ := a.limitedRequest("GET", "/snapshot")
	assert.Equal(t, http.StatusForbidden, status, "status of a snapshot")
}

func TestScopeApproveStartsNothing(t *testing.T) {
	t.Parallel()
	a := startAgent(t, jobsOfAnApplication, `  tokens:
    - {name: all, scope: operate, value: secret}
    - {name: boss, scope: approve, value: limited}
`)
	status, body := a.limitedRequest("POST", "/jobs/export/start")
	assert.Equal(t, http.StatusForbidden, status, body)
}
