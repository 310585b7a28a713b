package e2e

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// Each agent is upgraded during its run, first the agent to which the command is connected.
func TestRollUnderNohupSurvivesUpgradesAndAHangup(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	script := "cd " + dir + "; echo before; touch $YACRON2_NODE; while test -e $YACRON2_NODE; do sleep 0.1; done; echo after"
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: func(testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: "upgrade", Schedule: "manual", Policy: "EveryNode", Command: script, More: "captureStdout: true"}}
	}})
	c.Start()
	c.AwaitAgreement("yacron-a")

	roll := exec.CommandContext(t.Context(), "nohup", testcluster.Binary(t),
		"job", "run", "upgrade", "-node", "all", "-batch", "1", "-max-failures", "1", "-wait", "-address", c.Nodes[0].API())
	var out, warnings strings.Builder
	roll.Stdout, roll.Stderr = &out, &warnings
	require.NoError(t, roll.Start())

	for _, n := range c.Nodes {
		mark := dir + "/" + n.NodeName
		testcluster.Eventually(t, "the run on "+n.NodeName, func() error {
			_, err := os.Stat(mark)
			return err
		})
		require.NoError(t, roll.Process.Signal(syscall.SIGHUP))
		upgrade(t, n)
		running, err := os.ReadDir(dir)
		require.NoError(t, err)
		assert.Len(t, running, 1, "runs in progress after the upgrade of %s", n.NodeName)
		require.NoError(t, os.Remove(mark))
	}

	require.NoError(t, roll.Wait(), "the roll:\n%s%s", &out, &warnings)
	for _, n := range c.Nodes {
		for _, line := range []string{"before", "after"} {
			assert.Equal(t, 1, strings.Count(out.String(), n.NodeName+": "+line+"\n"), "copies of the line %q of %s in:\n%s%s", line, n.NodeName, &out, &warnings)
		}
	}
}
