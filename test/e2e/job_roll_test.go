package e2e

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// rollResults rolls a job over all hosts, and returns the exit code and a line for each host.
func rollResults(t *testing.T, n *testcluster.Node, job string, options ...string) (code int, results []string) {
	t.Helper()
	stdout, stderr, code := n.Command(append([]string{"job", "run", job, "-node", "all", "-format=json"}, options...)...)
	var hosts []struct{ Node, Result string }
	require.NoError(t, json.Unmarshal([]byte(stdout), &hosts), "output of the roll:\n%s%s", stdout, stderr)
	for _, host := range hosts {
		results = append(results, host.Node+" "+host.Result)
	}
	return code, results
}

func TestJobRollsOverHosts(t *testing.T) {
	t.Parallel()
	_, wait := untilGone(t)
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: func(testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{
			{Name: "exclusive", Schedule: "manual", Command: "true", More: "concurrencyPolicy: Forbid"},
			{Name: "fails-on-b", Schedule: "manual", Policy: "EveryNode", Command: "test $YACRON2_NODE != yacron-b || exit 7"},
			{Name: "own", Schedule: "manual", Policy: "Local", Command: "true"},
			{Name: "endless", Schedule: "manual", Policy: "EveryNode", Command: wait},
		}
	}})
	c.Start()
	c.AwaitAgreement("yacron-a")
	asked := c.Nodes[0]

	code, results := rollResults(t, asked, "exclusive", "-batch", "1")
	assert.Equal(t, []string{"yacron-a succeeded", "yacron-b succeeded", "yacron-c succeeded"}, results, "a job with Forbid")
	assert.Equal(t, 0, code, "exit code without a failure")

	code, results = rollResults(t, asked, "fails-on-b", "-batch", "1")
	assert.Equal(t, []string{"yacron-a succeeded", "yacron-b failed", "yacron-c not-tried"}, results, "a job that fails on one host")
	assert.Equal(t, 1, code, "exit code after a failure")

	cmd := exec.CommandContext(t.Context(), testcluster.Binary(t), "job", "run", "endless", "-node", "all", "-batch", "1", "-address", asked.API())
	pipe, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	out := bufio.NewReader(pipe)
	for line := ""; !strings.Contains(line, "yacron-a: started"); {
		line, err = out.ReadString('\n')
		require.NoError(t, err, "the progress should name the first host")
	}
	require.NoError(t, cmd.Process.Signal(os.Interrupt))
	summary, err := io.ReadAll(out)
	require.NoError(t, err)
	require.Error(t, cmd.Wait(), "the interrupted roll")
	assert.Contains(t, string(summary), "Still running: yacron-a\nNot tried: yacron-b, yacron-c\n", "output after the interrupt")
	assert.Equal(t, 130, cmd.ProcessState.ExitCode(), "exit code after the interrupt")
	asked.MustCommand("job", "cancel", "endless")

	testcluster.Eventually(t, "the jobs of all hosts", prints(asked, "yacron-c", "job", "list", "-match", "own"))
	testcluster.Eventually(t, "the jobs of all hosts", prints(asked, "yacron-b", "job", "list", "-match", "own"))
	c.Nodes[1].Kill()
	code, results = rollResults(t, asked, "own", "-batch", "2", "-max-failures", "1")
	assert.Equal(t, []string{"yacron-a succeeded", "yacron-b failed", "yacron-c succeeded"}, results, "a Local job while a host is down")
	assert.Equal(t, 1, code, "exit code after a tolerated failure")
}
