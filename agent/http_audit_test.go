package agent

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
)

// Each accepted request about a job is one event in the log, which names the token. The
// token itself is not logged, and neither are refused requests.
func TestLogNamesToken(t *testing.T) {
	a := startAgent(t, `
jobs:
  - name: long
    command: sleep 600
    schedule: "@yearly"
`, "  tokens:\n    - {name: alice, scope: operate, value: secret}\n    - {name: bob, scope: operate, value: secret-2}\n")
	ctx := t.Context()
	bob, err := api.NewClient(api.ClientConfig{Address: "unix://" + a.socket, Token: "secret-2"})
	if err != nil {
		t.Fatal(err)
	}
	defer bob.Close()
	pause := func(c *api.Client) error {
		_, err := c.Pause(ctx, "long", api.PauseRequest{})
		return err
	}
	for _, c := range []struct {
		action, token string
		err           error
	}{
		{"start", "alice", a.client.Start(ctx, "long")},
		{"cancel", "bob", bob.Cancel(ctx, "long")},
		{"pause", "alice", pause(a.client)},
		{"resume", "bob", bob.Resume(ctx, "long")},
	} {
		require.NoError(t, c.err, "action %s", c.action)
		want := `API request: action=` + c.action + ` job=long via="HTTP API with token '` + c.token + `'"`
		if n := strings.Count(a.log.String(), want); n != 1 {
			t.Errorf("%d events like %s", n, want)
		}
	}
	runs, err := a.client.Runs(ctx, "long")
	require.NoError(t, err)
	require.Len(t, runs.Runs, 1, "runs")
	assert.Equal(t, "HTTP API with token 'alice'", runs.Runs[0].By, "who started the run")
	assert.Equal(t, api.NullString("cancelled via HTTP API with token 'bob'"), runs.Runs[0].FailReason, "reason")
	if status, err := bob.Reload(ctx); err != nil || status.By != "HTTP API with token 'bob'" {
		t.Errorf("the reload has %+v, %v", status, err)
	}
	if err := bob.Resume(ctx, "long"); api.StatusOf(err) != 409 {
		t.Errorf("a second resume: %v", err)
	}
	log := a.log.String()
	if n := strings.Count(log, "API request"); n != 5 {
		t.Errorf("%d events for 5 accepted requests", n)
	}
	if strings.Contains(log, "secret") {
		t.Error("the log has a token")
	}
}
