package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// fence is the time after its start in which an agent without stored states grants no firing.
const fence = 2 * time.Second

// A firing does not run twice when the nodes that knew of it restart, and a node that has missed it takes over.
// With stored states it reads the grant; without them it finds a fence.
func TestRestartedMajority(t *testing.T) {
	testutil.Long(t, "TestRestartedLeader also restarts a voter")
	t.Parallel()
	for _, durable := range []bool{true, false} {
		t.Run(fmt.Sprintf("durable=%t", durable), func(t *testing.T) {
			t.Parallel()
			c := testcluster.New(t, testcluster.Options{Jobs: ticks, Durable: durable})
			leader, next, other := c.Nodes[0], c.Nodes[1], c.Nodes[2]
			c.Start()
			c.AwaitAgreement(leader.NodeName)
			awaitLeaderRun(t, c)
			next.Pause()
			testcluster.Eventually(t, "the end of its sessions", leader.SeesPeer(next, api.PeerUnreachable))
			testcluster.Eventually(t, "a firing", c.Journal.RanOn(leaderJob, leader.NodeName, testcluster.NextSecond()))
			other.Kill()
			leader.Kill()
			other.Start()
			next.Resume()
			testcluster.Eventually(t, "later firings", c.Journal.RanOn(leaderJob, next.NodeName, testcluster.NextSecond()))
			mustNotRunTwice(t, c, leaderJob)
		})
	}
}

// A leader that is needed for a majority is killed and restarted at once. The firings right after its start run
// only if it has stored states.
func TestRestartedLeader(t *testing.T) {
	t.Parallel()
	for _, durable := range []bool{true, false} {
		t.Run(fmt.Sprintf("durable=%t", durable), func(t *testing.T) {
			t.Parallel()
			c := testcluster.New(t, testcluster.Options{Jobs: ticks, Durable: durable})
			leader := c.Nodes[0]
			c.Start()
			c.AwaitAgreement(leader.NodeName)
			awaitLeaderRun(t, c)
			c.Nodes[2].Stop()

			testcluster.Eventually(t, "a firing", c.Journal.RanOn(leaderJob, leader.NodeName, testcluster.NextSecond()))
			leader.Kill()
			started := time.Now()
			leader.Start()
			c.AwaitAgreement(leader.NodeName)
			// Firings that are due before the leader is back start late, unless they are behind its fence.
			from, to := started.Truncate(time.Second).Add(time.Second), started.Add(fence)
			want := 0
			if durable {
				want = 1
			}
			testcluster.Eventually(t, "firings after the restart", testcluster.All(
				c.Journal.RanOn(leaderJob, leader.NodeName, to.Add(time.Second)),
				func() error { return c.Entries().Of(leaderJob).Each(from, to, want, nil) },
			))
			mustNotRunTwice(t, c, leaderJob)
		})
	}
}

// A single node stores its states too, and resumes from them after a kill.
func TestRestartedSingleNode(t *testing.T) {
	testutil.Long(t, "it counts the firings of real seconds")
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Names: []string{"yacron-a"}, Jobs: ticks, Durable: true})
	a := c.Nodes[0]
	a.Alone = false
	a.WriteConfig()
	c.Start()
	for range 3 {
		c.AwaitAgreement(a.NodeName)
		awaitLeaderRun(t, c)
		a.Kill()
		a.Start()
	}
	c.AwaitAgreement(a.NodeName)
	awaitLeaderRun(t, c)
	mustNotRunTwice(t, c, leaderJob)
}

// An agent does not start if its states file is damaged or belongs to another node. It leaves the file unchanged.
func TestInvalidStatesFilePreventsStart(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Durable: true})
	a, b := c.Nodes[0], c.Nodes[1]
	file := filepath.Join(a.DataDir, "states.db")
	c.Start()
	c.AwaitAgreement(a.NodeName)
	stopAll(a, b)
	foreign, err := os.ReadFile(filepath.Join(b.DataDir, "states.db"))
	if err != nil {
		t.Fatal(err)
	}
	for content, text := range map[string]string{string(foreign): `it belongs to another node, "yacron-b"`, "no states": "damaged"} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		a.Start()
		a.Await()
		log := a.Log()
		assert.NotZero(t, a.ExitCode(), "exit code of an agent that should fail with %q", text)
		assert.Contains(t, log, text, "the log should name the problem")
		assert.Contains(t, log, "move the file away", "the log should name the remedy")
		if now, err := os.ReadFile(file); err != nil || string(now) != content {
			t.Errorf("the file was changed: %v", err)
		}
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	a.Start()
	c.AwaitAgreement(a.NodeName)
}

// regroup makes nodes the whole cluster by editing their peers, and starts those that are not running.
func regroup(nodes ...*testcluster.Node) {
	for _, n := range nodes {
		n.Peers = nil
		for _, other := range nodes {
			if other != n {
				n.Peers = append(n.Peers, other.PeerAddress())
			}
		}
		if n.WriteConfig(); n.Running() {
			n.Reload()
		} else {
			n.Start()
		}
	}
}

// A cluster grows from one node to five, and a dead node is replaced. It then survives the loss of the first ones.
func TestMembersChange(t *testing.T) {
	testutil.Long(t, "it changes the members several times")
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Names: []string{"yacron-a", "yacron-b", "yacron-c", "yacron-d", "yacron-e", "yacron-f"}, Jobs: ticks, Durable: true})
	a, b, dead, d, e, f := c.Nodes[0], c.Nodes[1], c.Nodes[2], c.Nodes[3], c.Nodes[4], c.Nodes[5]
	change := func(nodes ...*testcluster.Node) {
		t.Helper()
		regroup(nodes...)
		var names []string
		for _, n := range nodes {
			names = append(names, n.NodeName)
		}
		slices.Sort(names)
		for _, n := range nodes {
			testcluster.Eventually(t, "the agreed members", func() error {
				lines := regexp.MustCompile(`members of the store have changed: nodes="?([^" ]+)`).FindAllStringSubmatch("members of the store have changed: nodes=none "+n.Log(), -1)
				return testcluster.Expect("members of "+n.NodeName, lines[len(lines)-1][1], strings.Join(names, ","))
			})
		}
		awaitLeaderRun(t, c)
	}
	change(dead)
	change(dead, a, b)
	change(dead, a, b, d, e)
	dead.Kill()
	change(a, b, d, e, f)
	a.Kill()
	b.Kill()
	testcluster.Eventually(t, "a firing", c.Journal.RanOn(leaderJob, d.NodeName, testcluster.NextSecond()))
	mustNotRunTwice(t, c, leaderJob)
}

// Editing the peers of the last node recovers the cluster.
func TestMajorityIsGoneForGood(t *testing.T) {
	testutil.Long(t, "the lost nodes must be silent for 15 seconds")
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Names: []string{"yacron-a", "yacron-b", "yacron-c", "yacron-d", "yacron-e"}, Jobs: ticks, Durable: true})
	regroup(c.Nodes[:3]...)
	last := c.Nodes[2]
	testcluster.Eventually(t, "the agreed members", func() error {
		return testcluster.Expect("agreed", strings.Contains(last.Log(), "members of the store have changed"), true)
	})
	awaitLeaderRun(t, c)
	c.Nodes[0].Kill()
	c.Nodes[1].Kill()
	regroup(c.Nodes[2:]...)
	testcluster.Eventually(t, "a firing", c.Journal.RanOn(leaderJob, last.NodeName, testcluster.NextSecond()))
	mustNotRunTwice(t, c, leaderJob)
}
