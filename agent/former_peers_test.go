package agent

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// loseStaticCluster returns an agent that has lost its cluster section while the port of one peer is open.
func loseStaticCluster(t *testing.T, dataDir string) (a *testAgent, peer net.Listener) {
	t.Helper()
	from := time.Now().Add(-time.Hour)
	ca, err := pki.NewCA(pki.CAOptions{CommonName: "test CA", NotBefore: from, NotAfter: from.Add(24 * time.Hour)})
	require.NoError(t, err)
	peer = listenAsPeer(t, "127.0.0.1:0")
	free := freeAddresses(t, 2)
	m := &member{t: t, dir: t.TempDir(), tls: t.TempDir(), name: "a", keys: map[string]string{"electLeader": "true"},
		listen: free[0], peers: []string{peer.Addr().String(), free[1]}}
	m.issue(ca, "node")
	m.writeCluster(nil)
	section, err := os.ReadFile(filepath.Join(m.dir, "cluster.yaml"))
	require.NoError(t, err)

	a = startNode(t, m.name, fmt.Sprintf("dataDir: %q\n%s", dataDir, jobsOfEachPolicy), "", map[string]string{"cluster.yaml": string(section)})
	require.NoError(t, os.Remove(filepath.Join(a.dir, "cluster.yaml")))
	require.NoError(t, a.Reload(t.Context()))
	a.wantEnabled(enabledHeld)
	return a, peer
}

func listenAsPeer(t *testing.T, address string) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", address)
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func TestJobsAreHeldWhileAFormerPeerRuns(t *testing.T) {
	t.Parallel()
	a, peer := loseStaticCluster(t, t.TempDir())
	a.startAgain()
	a.wantEnabled(enabledHeld)
	assert.Contains(t, notInEffect(a.Agent), peer.Addr().String(), "problems")

	require.NoError(t, peer.Close())
	testutil.Await(t, "the release of the jobs", func() bool { return notInEffect(a.Agent) == "" })
	a.wantEnabled(enabledAlone)
	a.startAgain()
	a.wantEnabled(enabledAlone)

	listenAsPeer(t, peer.Addr().String())
	a.followFormerPeers(t.Context())
	a.wantEnabled(enabledHeld)

	require.NoError(t, os.Remove(filepath.Join(a.DataDir(), peersFile)))
	a.followFormerPeers(t.Context())
	a.wantEnabled(enabledAlone)
}

func TestReturnOfAFormerPeerHoldsTheJobsDespiteInvalidFiles(t *testing.T) {
	t.Parallel()
	a, peer := loseStaticCluster(t, "")
	assert.Contains(t, notInEffect(a.Agent), "restart the agent", "advice without a data directory")
	require.NoError(t, peer.Close())
	a.followFormerPeers(t.Context())
	a.wantEnabled(enabledAlone)

	a.write("invalid.yaml", "surprise: 1")
	listenAsPeer(t, peer.Addr().String())
	a.followFormerPeers(t.Context())
	a.wantEnabled(enabledHeld)
}

func TestLeaseNodeHoldsTheJobsUnlessItWasAlone(t *testing.T) {
	t.Parallel()
	section := onConsul(t)
	start := func(name string) *testAgent {
		return startNode(t, name, fmt.Sprintf("dataDir: %q\n%s", t.TempDir(), jobsOfEachPolicy), "", map[string]string{"cluster.yaml": section(name)})
	}
	awaitOthers := func(a *testAgent, want ...string) {
		testutil.Await(t, "the other nodes of "+a.node(), func() bool {
			nodes, known := a.runningLease().OtherNodes()
			return known && slices.Equal(nodes, want)
		})
	}
	removeSection := func(a *testAgent) { require.NoError(t, os.Remove(filepath.Join(a.dir, "cluster.yaml"))) }
	a, b, c := start("a"), start("b"), start("c")

	awaitOthers(c, "a", "b")
	removeSection(c)
	require.NoError(t, c.Reload(t.Context()))
	c.wantEnabled(enabledHeld)
	file := filepath.Join(c.DataDir(), peersFile)
	assert.Contains(t, notInEffect(c.Agent), "(a, b)", "problems")
	c.startAgain()
	c.wantEnabled(enabledHeld)
	require.NoError(t, os.Remove(file))
	c.followFormerPeers(t.Context())
	c.wantEnabled(enabledAlone)

	awaitOthers(a, "b")
	a.followFormerPeers(t.Context())
	assert.Equal(t, []string{"b"}, storedPeers(a.DataDir()).leaseNodes, "nodes that a would remember after a crash")
	require.NoError(t, b.Stop(t.Context()))
	awaitOthers(a)
	require.NoError(t, a.Stop(t.Context()))
	removeSection(a)
	a.startAgain()
	a.wantEnabled(enabledAlone)
}
