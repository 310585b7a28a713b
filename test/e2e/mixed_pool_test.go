package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// joinWithoutAgent makes a host that never starts its agent join as a confined worker.
func joinWithoutAgent(c *testcluster.Cluster, binary, name, token string) error {
	dir := filepath.Join(c.Dir, name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "agent.yaml"), []byte("dataDir: "+filepath.Join(dir, "data")), 0o600); err != nil {
		return err
	}
	if output, err := exec.Command(binary, "cluster", "join", "-config-dir", dir, "-name", name, token).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, output)
	}
	return nil
}

// Voters and confined workers of this version and of the previous one choose the same owner in a pool.
func TestPoolWithThePreviousVersion(t *testing.T) {
	testutil.Long(t, "builds the previous version")
	t.Parallel()
	previous := testcluster.PreviousBinary(t)
	c := testcluster.New(t, testcluster.Options{
		Names: []string{"a", "b", "c", "web1", "web2", "web3"}, Joined: true,
		Jobs: func(j testcluster.Journal) []testcluster.Job { return []testcluster.Job{namedJob(j, "web")} },
	})
	voters, workers := c.Nodes[:3], c.Nodes[3:]
	oldVoter, oldWorker := voters[2], workers[1]
	oldVoter.UseBinary(previous)
	oldWorker.UseBinary(previous)
	testcluster.Form(voters...)
	token := strings.TrimSpace(inviteWebHosts(voters[0]))
	for _, n := range workers {
		n.Confined = true
		n.Join(token)
	}

	// Each worker must notice that the one before it has stopped or returned.
	for _, n := range slices.Backward(workers) {
		n.Start()
		awaitRunOn(t, c, "named", n)
	}
	for _, n := range workers {
		awaitRunOn(t, c, "named", n)
		n.Stop()
	}
	mustNotRunTwice(t, c, "named")

	require.NoError(t, joinWithoutAgent(c, previous, "web4", token), "join with the previous command")
}
