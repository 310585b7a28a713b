package nettest

import (
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/netcluster"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// logsSince returns a function that returns what a node has logged since this call.
func logsSince(c *netcluster.Cluster) func(*testcluster.Node) string {
	offsets := map[*testcluster.Node]int{}
	for _, n := range c.Nodes {
		offsets[n] = len(n.Log())
	}
	return func(n *testcluster.Node) string { return n.Log()[offsets[n]:] }
}

// mustKeepLeader fails the test if a node loses a peer during a fault, or if another node than the leader runs a
// Leader job.
func mustKeepLeader(t *testing.T, c *netcluster.Cluster, fault func()) {
	t.Helper()
	leader, from, logged := c.Nodes[0], testcluster.NextSecond(), logsSince(c)
	fault()
	to := testcluster.NextSecond()
	testcluster.Eventually(t, "each firing on the leader", func() error {
		return c.Entries().Of(leaderJob).On(leader.NodeName).Each(from, to, 1, nil)
	})
	for _, n := range c.Nodes {
		if log := logged(n); strings.Contains(log, "peer status changed") || strings.Contains(log, "leads") {
			t.Errorf("%s has seen a failure:\n%s", n.NodeName, log)
		}
	}
}

// A leader whose link suddenly has 200 ms of delay in each direction keeps leading. A cut is still noticed.
func TestDelayedLink(t *testing.T) {
	t.Parallel()
	const delay = 200 * time.Millisecond
	c := start(t, testcluster.Options{})
	leader := c.Nodes[0]
	mustKeepLeader(t, c, func() {
		c.Net.Line(leader.NodeName).Delay(delay)
		testcluster.SleepUntil(time.Now().Add(20 * time.Second))
	})
	took, _ := cutOff(t, c)
	t.Logf("the next leader started a job after %v", took)
	c.Net.Heal()
	mustLeadAgain(t, c)
}

// A leader that gets no CPU time for two seconds keeps leading, although a cut is noticed sooner than that.
func TestStarvedLeader(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{})
	leader := c.Nodes[0]
	mustKeepLeader(t, c, func() {
		for range 3 {
			thaw := time.Now().Add(2 * time.Second)
			leader.Pause()
			testcluster.SleepUntil(thaw)
			leader.Resume()
			testcluster.Eventually(t, "its runs", c.Journal.RanOn(leaderJob, leader.NodeName, testcluster.NextSecond()))
		}
	})
}

// A node that is frozen while it waits for the answers to its pings does not count that time against its peers.
func TestFrozenNodeKeepsItsPeers(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{})
	peers, frozen, logged := c.Nodes[:2], c.Nodes[2], logsSince(c)
	for range 3 {
		for _, n := range peers {
			n.Pause()
		}
		testcluster.SleepUntil(time.Now().Add(1200 * time.Millisecond)) // longer than the pause between two pings
		frozen.Pause()
		for _, n := range peers {
			n.Resume()
		}
		for _, n := range peers {
			testcluster.Eventually(t, "the loss of the frozen node", n.SeesPeer(frozen, "unreachable"))
		}
		frozen.Resume()
		c.AwaitAgreement(peers[0].NodeName)
	}
	if log := logged(frozen); strings.Contains(log, "timed out") {
		t.Errorf("it blames its peers:\n%s", log)
	}
}
