package e2e

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// All nodes keep the runs of a node that was lost with its data, and receive the records written while they
// were down.
func TestRecordsOutliveTheirNode(t *testing.T) {
	t.Parallel()
	never := func(name, command string) testcluster.Job {
		return testcluster.Job{Name: name, Schedule: "0 0 1 1 * 2099", Policy: "Leader", Command: command, More: "captureStdout: true\n"}
	}
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: func(testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{never("fail", "echo gone wrong; exit 3"), never("fine", "echo all is well")}
	}})
	a, b, third := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	c.Start()
	c.AwaitAgreement("yacron-a")
	ctx := t.Context()

	runs := map[string]string{}
	for _, job := range []string{"fail", "fine"} {
		start, err := a.Client.StartRun(ctx, job)
		if err != nil {
			t.Fatal(err)
		}
		runs[job] = start.RunID
		listed := func(client *api.Client) func() error {
			return func() error {
				answer, err := client.Runs(ctx, job)
				if err == nil && (len(answer.Runs) != 1 || answer.Runs[0].ID != start.RunID || answer.Runs[0].Node != "yacron-a") {
					err = fmt.Errorf("%s has the runs %+v", client.Address(), answer.Runs)
				}
				return err
			}
		}
		testcluster.Eventually(t, "the end of "+job, listed(a.Client))
		testcluster.Eventually(t, "the run on the other nodes",
			testcluster.All(listed(b.Client.AllNodes()), listed(third.Client.AllNodes())))
	}

	third.Stop()
	pause, err := b.Client.PauseAll(ctx, "fine", api.PauseRequest{})
	require.NoError(t, err, "pausing while yacron-c is down")
	assert.Equal(t, []string{"yacron-c"}, pause.Unreached, "nodes that the pause did not reach")
	a.Kill()
	if err := os.RemoveAll(a.DataDir); err != nil {
		t.Fatal(err)
	}
	third.Start()
	testcluster.Eventually(t, "yacron-c to learn of the pause", func() error {
		job, err := third.Job("fine")
		if err == nil && (job.Paused == nil || !job.Paused.Everywhere) {
			err = errors.New("it is not paused")
		}
		return err
	})
	for _, n := range []*testcluster.Node{b, third} {
		output, err := n.Client.Output(ctx, "fail", runs["fail"])
		require.NoError(t, err, "output of the failed run on %s", n.NodeName)
		require.Len(t, output.Lines, 1, "output of the failed run on %s", n.NodeName)
		assert.Equal(t, "gone wrong", output.Lines[0].Line, "output of the failed run on %s", n.NodeName)
		if _, err := n.Client.Output(ctx, "fine", runs["fine"]); api.StatusOf(err) != 503 || !strings.Contains(err.Error(), "yacron-a") {
			t.Errorf("%s: output that only yacron-a had: %v", n.NodeName, err)
		}
		out, hint, code := n.Command("job", "logs", "fail")
		assert.Zero(t, code, "exit code of job logs on %s: %s", n.NodeName, hint)
		assert.Equal(t, "gone wrong\n", out, "output of job logs on %s", n.NodeName)
		assert.Contains(t, hint, "yacron-a", "standard error of job logs on %s", n.NodeName)
	}
}
