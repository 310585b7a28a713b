package config

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// "config show" prints no secret of a valid configuration.
func TestExplanationHidesSecrets(t *testing.T) {
	const text = `
defaults:
  environment: [{key: A, value: hunter2}]
jobs:
  - name: a
    command: x
    schedule: "@daily"
    environment: [{key: B, value: hunter2}]
    onFailure:
      report:
        sentry: {dsn: {value: "https://hunter2@sentry.example/1"}, extra: {api_key: hunter2}}
        mail: {from: a@example.com, to: b@example.com, username: u, password: {value: hunter2}}
        webhook: {url: {value: "https://example.com/hunter2"}, headers: {X-Any: hunter2}}
web:
  listen: ["unix:///x", "http://u:hunter2@127.0.0.1:1"]
  headers: {X-Any: hunter2}
  authToken: {value: hunter2}
  tokens: [{name: a, scope: read, value: hunter2}]
cluster: {backend: consul, consul: {token: {value: hunter2}}}
logging:
  version: 1
  handlers: {h: {class: logging.handlers.HTTPHandler, credentials: hunter2, url: "http://u:hunter2@h"}}
`
	cfg, ds := Load(Sources{Inline: []Inline{{Name: "a.yaml", Text: text}}, Host: testHost{}, Explain: true})
	requireLoaded(t, cfg, ds)
	require.NotContains(t, ds.Error(), hunter, "diagnostics")
	shown, err := json.Marshal(cfg.Explanation)
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range strings.SplitAfter(string(shown), "}") {
		if strings.Contains(part, hunter) {
			t.Errorf("shown: %s", part)
		}
	}
}
