package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// Scripts rely on the exit codes of the commands. This checks them against real agents.
func TestCommands(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{})
	a, b := c.Nodes[0], c.Nodes[1]
	closedPort := fmt.Sprintf("127.0.0.1:%d", testcluster.FreePorts(t, 1)[0])
	c.Start()
	c.AwaitAgreement("yacron-a")

	configured := []string{"-config-dir", filepath.Join(c.Dir, "yacron-a", "config")}
	id, _, _ := testcluster.Command(t, append([]string{"validate", "-job-set-id"}, configured...)...)
	loaded, err := a.Client.JobSetID(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	if strings.TrimSpace(id) != loaded.JobSetID {
		t.Errorf("validate says job set %q, the agent %q", id, loaded.JobSetID)
	}

	for _, test := range []struct {
		node *testcluster.Node // nil: no address is given
		args []string
		code int
		says string // in standard output, or in standard error of a failure
	}{
		{a, []string{"leader"}, 0, "yacron-a"},
		{b, []string{"leader"}, 0, "yacron-a"},
		{a, []string{"leader", "-self"}, 0, ""},
		{b, []string{"leader", "-self"}, 2, ""},
		{a, []string{"members"}, 0, "yacron-c"},
		{nil, []string{"leader", "-address", closedPort}, 1, closedPort},
		{nil, []string{"members", "-address", closedPort}, 1, closedPort},
		{nil, []string{"version"}, 0, "."},
		{nil, append([]string{"validate"}, configured...), 0, loaded.JobSetID},
		{nil, []string{"validate", "-config-dir", filepath.Join(c.Dir, "nowhere")}, 1, "nowhere"},
		{nil, []string{"agent", "-config-dir", filepath.Join(c.Dir, "nowhere")}, 1, "nowhere"},
		{nil, []string{"leeder"}, 2, "leader"},
		{nil, []string{"leader", "-nonsense"}, 2, "nonsense"},
	} {
		run := func(args ...string) (string, string, int) { return testcluster.Command(t, args...) }
		if test.node != nil {
			run = test.node.Command
		}
		stdout, stderr, code := run(test.args...)
		output := stdout
		if test.code == 1 || test.code == 2 && test.node == nil {
			output = stderr
		}
		if code != test.code || !strings.Contains(output, test.says) {
			t.Errorf("yacron2 %s: exit code %d, want %d and %q said; standard output %q, error %q",
				strings.Join(test.args, " "), code, test.code, test.says, stdout, stderr)
		}
	}

	stdout, _, _ := a.Command("members", "-format=json")
	var list struct {
		Members []struct{ Node, Status string }
	}
	if err := json.Unmarshal([]byte(stdout), &list); err != nil {
		t.Fatalf("members -format=json: %v: %q", err, stdout)
	}
	var found []string
	for _, m := range list.Members {
		found = append(found, m.Node+" "+m.Status)
	}
	if got, want := strings.Join(found, ", "), "yacron-a self, yacron-b agreed, yacron-c agreed"; got != want {
		t.Errorf("members %q, want %q", got, want)
	}
}

// A manually started job runs on the node that got the request, and can be cancelled there.
func TestManualStart(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{
			{Name: "by-hand", Schedule: manualOnly, Policy: "Leader", Command: j.Write() + "; exec sleep 300"},
			{Name: "off", Schedule: manualOnly, Command: "true", More: "enabled: false"},
			{Name: "seven", Schedule: manualOnly, Command: "echo $WHAT; sleep 0.3; exit 7", More: "captureStdout: true\nparameters: [{name: WHAT, default: idle, pattern: \"[a-z ]+\"}]"},
		}
	}})
	follower := c.Nodes[1]
	c.Start()
	c.AwaitAgreement("yacron-a")
	ctx := t.Context()

	if err := follower.Client.Start(ctx, "by-hand"); err != nil {
		t.Fatal(err)
	}
	testcluster.Eventually(t, "the run on the node asked", c.Journal.RanOn("by-hand", "yacron-b", time.Time{}))
	if err := follower.Client.Cancel(ctx, "by-hand"); err != nil {
		t.Fatal(err)
	}
	runs, err := follower.Client.Runs(ctx, "by-hand")
	if err != nil {
		t.Fatal(err)
	}
	require.Len(t, runs.Runs, 1, "runs of by-hand")
	assert.Equal(t, "cancelled", runs.Runs[0].Outcome, "outcome")
	assert.Equal(t, "manual", runs.Runs[0].Trigger, "trigger")
	for job, want := range map[string]int{"off": http.StatusConflict, "unknown": http.StatusNotFound} {
		if err := follower.Client.Start(ctx, job); api.StatusOf(err) != want {
			t.Errorf("start of %s: %v, want %d", job, err, want)
		}
	}
	if out, hint, code := follower.Command("job", "run", "-node", "yacron-c", "-wait", "-set", "WHAT=far away", "seven"); code != 7 || out != "far away\n" {
		t.Errorf("job run -node: exit status %d, %q, %q", code, out, hint)
	}
	runs, err = c.Nodes[2].Client.Runs(ctx, "seven")
	require.NoError(t, err)
	require.Len(t, runs.Runs, 1, "runs on the node that was named")
	assert.Contains(t, runs.Runs[0].By, "command line", "who started the run")
	if out, hint, code := follower.Command("job", "run", "-node", "all", "by-hand"); code != 0 || strings.Count(out, "Started") != 3 {
		t.Errorf("job run -node all: exit status %d, %q, %q", code, out, hint)
	}
	for _, n := range c.Nodes {
		if out, hint, code := follower.Command("job", "cancel", "-node", n.NodeName, "by-hand"); code != 0 {
			t.Errorf("job cancel -node: exit status %d, %q, %q", code, out, hint)
		}
	}
	out, hint, code := follower.Command("job", "run", "-wait", "-set", "WHAT=working", "seven")
	assert.Equal(t, 7, code, "exit code of job run -wait: %s", hint)
	assert.Equal(t, "working\n", out, "output of job run -wait")
	assert.Contains(t, hint, "failure", "standard error of job run -wait")
	err = follower.Client.Cancel(ctx, "by-hand")
	var answer *api.Error
	require.ErrorAs(t, err, &answer, "cancelling a job that is not running")
	assert.Equal(t, http.StatusConflict, answer.StatusCode, "status of the refusal")
	assert.Equal(t, "job 'by-hand' is not running", answer.Message(), "message of the refusal")
}
