package e2e

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	refusedAsTooOld = "is refused, because it runs a version before 0.12"
	upgradeStep     = "upgrade all nodes to 0.12 first, or stop all nodes"
)

// An operator skips a release. Whichever side has the majority runs each Leader firing once.
func TestReleaseBeforeThePreviousOneIsRefused(t *testing.T) {
	testutil.Long(t, "builds two earlier versions")
	t.Parallel()
	tooOld, previous := testcluster.ReleaseBinary(t, "0.11.0"), testcluster.PreviousBinary(t)

	t.Run("static peers", func(t *testing.T) {
		t.Parallel()
		cluster := testcluster.New(t, testcluster.Options{Names: []string{"a", "b", "c"}, Durable: true, Jobs: joinJobs})
		a, b, c := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
		restartWith(tooOld, a, b, c)
		awaitRunOn(t, cluster, "leader", a)

		restartWith("", c)
		namesAsTooOld(t, c, a.PeerAddress(), b.PeerAddress()) // A static peer sends its name only after the hello.
		awaitRunOn(t, cluster, "leader", a)

		restartWith(previous, b) // It connects to both sides.
		testcluster.Eventually(t, "b agrees with both", testcluster.All(b.SeesPeer(a, "agreed"), b.SeesPeer(c, "agreed")))
		awaitRunOn(t, cluster, "leader", a)

		restartWith("", b)
		awaitRunOn(t, cluster, "leader", b)
		restartWith("", a)
		cluster.AwaitAgreement("a")
		awaitRunOn(t, cluster, "leader", a)
		mustNotRunTwice(t, cluster, "leader")
	})

	t.Run("roster", func(t *testing.T) {
		t.Parallel()
		cluster := newJoined(t, "a", "b", "c", "worker", "web1")
		a, b, c, worker, confined := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2], cluster.Nodes[3], cluster.Nodes[4]
		for _, n := range cluster.Nodes {
			n.UseBinary(previous)
		}
		testcluster.Form(a, b, c)
		addWorker(a, worker)
		token := strings.TrimSpace(inviteWebHosts(a))
		confined.Confined = true
		confined.Join(token)
		confined.Start()
		testcluster.Eventually(t, "all nodes are connected", says(c, "status", "All is well"))

		restartWith(tooOld, a, b, worker, confined)
		restartWith("", c)
		namesAsTooOld(t, c, "a", "b")
		awaitRunOn(t, cluster, "leader", a)
		isRefused(t, c, upgradeStep, "cluster", "recover", "-yes")

		restartWith("", b)
		awaitRunOn(t, cluster, "leader", b)
		namesAsTooOld(t, b, "a", "worker", "web1")
		recovery := exec.Command(tooOld, "cluster", "recover", "-yes")
		recovery.Env = append(recovery.Environ(), "YACRON2_HTTP_ADDR="+a.API())
		output, err := recovery.CombinedOutput()
		require.Error(t, err, "recovery of the old voter: %s", output)
		assert.Contains(t, string(output), "nothing to recover", "recovery of the old voter")
		assert.ErrorContains(t, joinWithoutAgent(cluster, tooOld, "web2", token), upgradeStep, "join of an old node")

		restartWith("", a, worker, confined)
		testcluster.Eventually(t, "all nodes agree", says(b, "status", "All is well"))
		awaitRunOn(t, cluster, "leader", a)
		mustNotRunTwice(t, cluster, "leader")
	})
}

// restartWith starts each node with a binary; "" is the current one.
func restartWith(binary string, nodes ...*testcluster.Node) {
	for _, n := range nodes {
		if n.Running() {
			n.Stop()
		}
		n.UseBinary(binary)
		n.Start()
		n.AwaitAPI()
	}
}

// namesAsTooOld waits until the status and the log of a node name the old peers and the upgrade step.
func namesAsTooOld(t *testing.T, n *testcluster.Node, old ...string) {
	t.Helper()
	for _, name := range old {
		testcluster.Eventually(t, n.NodeName+" names "+name, testcluster.All(
			says(n, "status", "The node "+name+" ", refusedAsTooOld, upgradeStep),
			n.Logged("[WARN]", "="+name+" ", upgradeStep),
		))
	}
}
