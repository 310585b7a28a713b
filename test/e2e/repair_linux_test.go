package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// startHeld starts a single agent with the job export, whose runs go on until the returned file is removed. The journal has the
// start of each run, except for the runs that fail because the file JOURNAL.broken exists. JOURNAL.pid has the process ID of the
// latest run.
func startHeld(t *testing.T) (c *testcluster.Cluster, hold string) {
	t.Helper()
	hold, wait := untilGone(t)
	c = testcluster.New(t, testcluster.Options{Durable: true, Names: []string{"a"}, Jobs: func(j testcluster.Journal) []testcluster.Job {
		command := fmt.Sprintf("echo $$ >%s.pid; test ! -e %[1]s.broken && %s && %s", j, j.Write(), wait)
		return []testcluster.Job{{Name: "export", Schedule: pastSchedule, Command: command}}
	}})
	c.Start()
	c.Nodes[0].AwaitAPI()
	return c, hold
}

func awaitFirstStart(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	testcluster.Eventually(t, "the start of the run", func() error { return testcluster.Expect("starts", len(c.Entries()), 1) })
}

func TestInterruptedRepairLeavesItsRunAlone(t *testing.T) {
	t.Parallel()
	c, hold := startHeld(t)
	n, broken := c.Nodes[0], string(c.Journal)+".broken"
	testutil.Must(t, os.WriteFile(broken, nil, 0o600))
	mustPrint(t, n, "failure", "run", "export", "-at", pastFiring, "-wait")
	testutil.Must(t, os.Remove(broken))

	var out strings.Builder
	cmd := exec.CommandContext(t.Context(), testcluster.Binary(t), "repair", "-address", n.API())
	cmd.Stdin, cmd.Stdout = strings.NewReader("yes\n"), &out
	require.NoError(t, cmd.Start())
	awaitFirstStart(t, c)
	require.NoError(t, cmd.Process.Signal(os.Interrupt))
	require.Error(t, cmd.Wait(), "the interrupted repair")
	assert.Equal(t, 130, cmd.ProcessState.ExitCode(), "exit code")
	assert.Contains(t, out.String(), "left: interrupted")

	mustPrint(t, n, "wait for the repeat that is in progress", "repair", "-from", pastFiring, "-dry-run")
	testutil.Must(t, os.Remove(hold))
	n.MustCommand("repair", "-from", pastFiring, "-auto-approve")
	awaitAllWell(t, c)
	assert.Len(t, c.Entries(), 1, "starts")
}

func TestAdvisedRepairOfALostRun(t *testing.T) {
	t.Parallel()
	c, hold := startHeld(t)
	n := c.Nodes[0]
	n.MustCommand("run", "export", "-at", pastFiring)
	awaitFirstStart(t, c)
	n.Kill()
	killJob(t, string(c.Journal)+".pid")
	testutil.Must(t, os.Remove(hold))
	n.Start()
	testcluster.Eventually(t, "the lost run", prints(n, "it may have run (add -lost)", "repair", "-dry-run"))
	_, _, code := n.Command("repair", "-auto-approve")
	assert.Equal(t, 1, code, "exit code without -lost")
	require.Len(t, c.Entries(), 1, "starts without -lost")

	status, _, _ := n.Command("status")
	advice := regexp.MustCompile(`yacron2 (repair .* -lost)\n`).FindStringSubmatch(status)
	require.NotNil(t, advice, "advice in:\n%s", status)
	n.MustCommand(append(strings.Fields(advice[1]), "-auto-approve")...)
	assert.Len(t, c.Entries(), 2, "starts with -lost")
	awaitAllWell(t, c)
}
