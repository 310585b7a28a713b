package agent

import (
	"context"
	"fmt"
	"net/http"
	"os/user"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// actionLines returns all actions, oldest first, from pages of two.
func actionLines(t *testing.T, c *api.Client, q api.ActionQuery) (lines []string) {
	t.Helper()
	for q.Limit = 2; ; {
		page, err := c.Actions(t.Context(), q)
		require.NoError(t, err)
		require.LessOrEqual(t, len(page.Actions), q.Limit, "actions on one page")
		if q.Cursor != "" {
			require.NotEmpty(t, page.Actions, "actions after the cursor %q", q.Cursor)
		}
		for _, a := range page.Actions {
			names := strings.NewReplacer("[]", "").Replace(fmt.Sprint(a.Added, a.Changed, a.Removed))
			lines = append(lines, strings.Join(strings.Fields(fmt.Sprintln(a.Node, a.Who, a.Claimed, a.Action, a.Job, a.Match, a.Target, names)), " "))
		}
		if q.Cursor = page.NextCursor; q.Cursor == "" {
			slices.Reverse(lines)
			return lines
		}
	}
}

func TestActions(t *testing.T) {
	t.Parallel()
	jobs := func(more string) string {
		return `jobs: [{name: long, command: exec sleep 600, schedule: "@yearly"}, {name: first, command: "true", schedule: "@yearly"},
  {name: ask, approval: true, after: [first]}` + more + "]\n"
	}
	a := startNode(t, "a", jobs(`, {name: old, command: "true", schedule: "@yearly"}`),
		"  tokens: [{name: alice, scope: operate, value: secret}, {name: team, scope: read, value: limited, jobs: [n*]}]\n",
		map[string]string{"data.yaml": "dataDir: " + t.TempDir()})
	ctx := t.Context()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(nil, a.client.Start(ctx, "long"))
	must(nil, a.client.Cancel(ctx, "long"))
	must(a.client.Pause(ctx, "long", api.PauseRequest{By: "mallory"}))
	must(nil, a.client.Resume(ctx, "long"))
	if a.client.Resume(ctx, "long") == nil || a.client.Start(ctx, "none") == nil {
		t.Error("not refused")
	}
	a.request("POST", "/pause?match=o*", http.Header{"Authorization": {"Bearer secret"}})
	must(a.client.StartChain(ctx, "first"))
	testutil.Await(t, "the approval waits", func() bool { return a.client.Decide(ctx, "ask", api.DecisionRequest{Decision: api.Reject}) == nil })
	must(a.client.Reload(ctx))

	a.write("jobs.yaml", jobs(`, {name: new, command: "true", schedule: "@yearly", environment: [{key: A, value: b}]}`))
	testutil.Await(t, "the file is loaded", func() bool { return len(actionLines(t, a.client, api.ActionQuery{Job: "new"})) == 1 })
	a.write("jobs.yaml", jobs(`, {name: new, command: "true", schedule: "@yearly", environment: [{key: A, value: c}]}`))
	testutil.Await(t, "the file is loaded again", func() bool { return len(actionLines(t, a.client, api.ActionQuery{Job: "new"})) == 2 })
	must(nil, a.Stop(ctx))
	a.write("jobs.yaml", jobs(""))
	a.startAgain()
	t.Cleanup(func() { _ = a.Stop(context.Background()) })

	all := []string{
		"a alice start long a", "a alice cancel long a", "a alice mallory pause long a", "a alice resume long a", "a alice pause o*",
		"a alice start first a", "a alice reject ask", "a alice reload", "a reload [new] [old]", "a reload [new]", "a reload [new]",
	}
	team, err := api.NewClient(api.ClientConfig{Address: "unix://" + a.socket, Token: "limited"})
	must(nil, err)
	defer team.Close()
	for _, c := range []struct {
		client *api.Client
		q      api.ActionQuery
		want   []string
	}{
		{a.client, api.ActionQuery{}, all},
		{a.client, api.ActionQuery{Job: "l*"}, all[:4]},
		{a.client, api.ActionQuery{Job: "old"}, []string{all[4], all[8]}},
		{a.client, api.ActionQuery{Action: "reload", Who: "alice"}, all[7:8]},
		{a.client, api.ActionQuery{Who: "mallory"}, nil},
		{a.client, api.ActionQuery{Node: "b"}, nil},
		{a.client, api.ActionQuery{To: time.Now().Add(-time.Hour)}, nil},
		{team, api.ActionQuery{}, []string{"a reload [new]", "a reload [new]", "a reload [new]"}},
		{team, api.ActionQuery{Job: "old"}, nil},
	} {
		if got := actionLines(t, c.client, c.q); !slices.Equal(got, c.want) {
			t.Errorf("%+v:\n%q, want\n%q", c.q, got, c.want)
		}
	}
}

// Without a token, the account on the socket is recorded. Each node has the actions of all.
func TestActionsInCluster(t *testing.T) {
	t.Parallel()
	account, err := user.Current()
	if err != nil || runtime.GOOS == "windows" {
		t.Skip("sockets have no account here")
	}
	agents := startCluster(t, 3, scopeJobs, "")
	awaitLeader(t, agents)
	if _, err := agents[0].client.StartWith(t.Context(), "fail", "node-b", nil); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "the third node has the action", func() bool {
		return slices.Equal(actionLines(t, agents[2].client, api.ActionQuery{}), []string{"node-a " + account.Username + " start fail node-b"})
	})
}

// A change of more jobs than an annotation can name is recorded all the same.
func TestActionWithManyJobs(t *testing.T) {
	t.Parallel()
	a := startAgent(t, scopeJobs, "")
	a.actions.Add(api.Action{Action: "reload", Added: slices.Repeat([]string{strings.Repeat("<", 128)}, 10_000), Removed: []string{"one"}})
	page, err := a.client.Actions(t.Context(), api.ActionQuery{})
	require.NoError(t, err)
	require.Len(t, page.Actions, 1, "actions")
	reload := page.Actions[0]
	assert.NotEmpty(t, reload.Added, "added jobs")
	assert.Len(t, reload.Removed, 1, "removed jobs")
	assert.Contains(t, reload.Detail, "10000 added", "detail")
}
