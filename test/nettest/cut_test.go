package nettest

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/netcluster"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// An isolated leader stops running Leader jobs and the majority continues. After the partition heals
// there is one leader again. Nothing runs twice, and missed firings are recorded.
func TestLeaderCutOff(t *testing.T) {
	t.Parallel()
	for _, size := range []int{3, 5} {
		t.Run(fmt.Sprintf("nodes=%d", size), func(t *testing.T) {
			t.Parallel()
			c := start(t, testcluster.Options{Names: netcluster.Names(size)})
			old, next := c.Nodes[0], c.Nodes[1]
			w := c.Watch(leaderJob)
			defer w.Stop()
			from := testcluster.NextSecond()
			for range 3 {
				took, down := cutOff(t, c)
				t.Logf("a new leader after %v, the old one stood down after %v", took, down)
				testcluster.Eventually(t, "the new leader's runs", c.Journal.RanOn(leaderJob, next.NodeName, testcluster.NextSecond()))
				mustRunNoLeaderJob(t, c, old, 5)
				c.Net.Heal()
				mustLeadAgain(t, c)
			}
			if err := next.Logged("does not acknowledge packets")(); err != nil {
				t.Errorf("the cut was noticed only by the slower timeout: %v", err)
			}
			auditStrictly(t, w, from)
		})
	}
}

// cutOff isolates the leader. It returns the times until the next node has started a Leader job and until the
// old leader steps down.
func cutOff(t testing.TB, c *netcluster.Cluster) (took, down time.Duration) {
	t.Helper()
	runs := func() int { return len(c.Entries().Of(leaderJob).On(c.Nodes[1].NodeName)) }
	before, cut := runs(), time.Now()
	c.Net.Isolate(c.Nodes[0].NodeName)
	for took == 0 || down == 0 {
		testcluster.Measure(t, "the new leader, and the end of the old one", func() error {
			if took == 0 && runs() > before {
				took = time.Since(cut)
				return nil
			}
			if down == 0 && testcluster.Leads(c.Nodes[0], false)() == nil {
				down = time.Since(cut)
				return nil
			}
			return fmt.Errorf("a new leader after %v, the old one's end after %v", took, down)
		})
	}
	return took, down
}

// mustRunNoLeaderJob fails the test if the node runs a Leader job during a few seconds in which its other
// jobs run.
func mustRunNoLeaderJob(t testing.TB, c *netcluster.Cluster, n *testcluster.Node, seconds int) {
	t.Helper()
	from := testcluster.NextSecond()
	testcluster.Eventually(t, "the node's other jobs", c.Journal.RanOn(everyJob, n.NodeName, from.Add(time.Duration(seconds)*time.Second)))
	if ran := c.Entries().Of(leaderJob).On(n.NodeName).Between(from, time.Now()); len(ran) > 0 {
		t.Errorf("Leader jobs ran on %s, which may not run them: %v", n.NodeName, ran)
	}
}

// mustLeadAgain waits until all nodes agree that the first one leads, and it runs Leader jobs.
func mustLeadAgain(t testing.TB, c *netcluster.Cluster) {
	t.Helper()
	first := c.Nodes[0].NodeName
	c.AwaitAgreement(first)
	testcluster.Eventually(t, "its runs", c.Journal.RanOn(leaderJob, first, testcluster.NextSecond()))
	if all := leaders(c); len(all) != 1 || all[0] != first {
		t.Errorf("leaders are %v, want %s alone", all, first)
	}
}

// With one-way links or a cut between two nodes, no firing runs twice, most run, and the rest are
// recorded.
func TestPartialPartitions(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name string
		cut  func(c *netcluster.Cluster, n *netcluster.Net)
	}{
		{"leader receives nothing", func(c *netcluster.Cluster, n *netcluster.Net) {
			for _, other := range c.Nodes[1:] {
				n.CutOneWay(other.NodeName, c.Nodes[0].NodeName)
			}
		}},
		{"leader sends nothing", func(c *netcluster.Cluster, n *netcluster.Net) {
			for _, other := range c.Nodes[1:] {
				n.CutOneWay(c.Nodes[0].NodeName, other.NodeName)
			}
		}},
		{"leader receives nothing from its successor", func(c *netcluster.Cluster, n *netcluster.Net) {
			n.CutOneWay(c.Nodes[1].NodeName, c.Nodes[0].NodeName)
		}},
		{"no link between the leader and its successor", func(c *netcluster.Cluster, n *netcluster.Net) {
			n.Cut(c.Nodes[0].NodeName, c.Nodes[1].NodeName)
		}},
		{"two pairs are connected only through a fifth node", func(c *netcluster.Cluster, n *netcluster.Net) {
			for _, a := range c.Nodes[:2] {
				for _, b := range c.Nodes[2:4] {
					n.Cut(a.NodeName, b.NodeName)
				}
			}
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			c := start(t, testcluster.Options{Names: netcluster.Names(5)})
			w := c.Watch(leaderJob)
			defer w.Stop()
			from := testcluster.NextSecond()
			test.cut(c, c.Net)
			testcluster.SleepUntil(from.Add(25 * time.Second))
			testcluster.Eventually(t, "recent Leader firings", func() error {
				if len(c.Entries().Of(leaderJob).Between(time.Now().Add(-5*time.Second), time.Now())) == 0 {
					return fmt.Errorf("none in 5 s; leaders are %v", leaders(c))
				}
				return nil
			})
			c.Net.Heal()
			mustLeadAgain(t, c)
			auditStrictly(t, w, from)
		})
	}
}

// A leader that resumes after a freeze of ten seconds repeats no firing that another node ran.
func TestFrozenLeader(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{})
	leader, next := c.Nodes[0], c.Nodes[1]
	w := c.Watch(leaderJob)
	defer w.Stop()
	from := testcluster.NextSecond()
	for range 2 {
		thaw := time.Now().Add(10 * time.Second)
		leader.Pause()
		t.Logf("a new leader after %v", testcluster.Measure(t, "the next leader", testcluster.Leads(next, true)))
		testcluster.Eventually(t, "its runs", c.Journal.RanOn(leaderJob, next.NodeName, testcluster.NextSecond()))
		testcluster.SleepUntil(thaw)
		leader.Restore()
		mustLeadAgain(t, c)
	}
	auditStrictly(t, w, from)
}

// With 30% packet loss nothing runs twice, and the cluster recovers afterwards.
func TestPacketLoss(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{})
	w := c.Watch(leaderJob)
	defer w.Stop()
	from := testcluster.NextSecond()
	for _, n := range c.Nodes {
		c.Net.DropPackets(n.NodeName, 30)
	}
	testcluster.SleepUntil(from.Add(25 * time.Second))
	c.Net.Heal()
	mustLeadAgain(t, c)
	audit(t, w, from)
}

// Links of 64 kbit/s cause no duplicate and no unexplained loss.
func TestThrottledLinks(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{})
	w := c.Watch(leaderJob)
	defer w.Stop()
	from := testcluster.NextSecond()
	for _, n := range c.Nodes {
		if !c.Net.Throttle(n.NodeName, 64) {
			testutil.Missing(t, "a kernel with the tbf qdisc")
		}
	}
	testcluster.SleepUntil(from.Add(20 * time.Second))
	testcluster.Eventually(t, "firings over throttled links", c.Journal.RanOn(leaderJob, c.Nodes[0].NodeName, testcluster.NextSecond()))
	for _, n := range c.Nodes {
		c.Net.Unthrottle(n.NodeName)
	}
	mustLeadAgain(t, c)
	auditStrictly(t, w, from)
}

// If the leader is killed right before a firing, the next leader runs it late. Its return loses no
// firing either.
func TestLeaderKilledBeforeAFiring(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{})
	leader, next := c.Nodes[0], c.Nodes[1]
	w := c.Watch(leaderJob)
	defer w.Stop()
	from := testcluster.NextSecond()
	for range 5 {
		testcluster.SleepUntil(testcluster.NextSecond().Add(900 * time.Millisecond))
		killed := time.Now()
		leader.Kill()
		testcluster.Measure(t, "the next leader", testcluster.Leads(next, true))
		t.Logf("a new leader after %v", time.Since(killed))
		testcluster.Eventually(t, "its runs", c.Journal.RanOn(leaderJob, next.NodeName, testcluster.NextSecond()))
		leader.Restore()
		mustLeadAgain(t, c)
	}
	// On a busy machine the kill can come after the due time. The audit explains such a loss by the
	// crash.
	auditStrictly(t, w, from)
}

// A partition longer than all membership timeouts heals like a short one, and a crash loop leaves no
// stale members.
func TestLongCutAndCrashLoop(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{})
	last := c.Nodes[2]
	w := c.Watch(leaderJob)
	defer w.Stop()
	from := testcluster.NextSecond()
	c.Net.Isolate(last.NodeName)
	until := time.Now().Add(45 * time.Second)
	testcluster.Eventually(t, "the loss of the peer", c.Nodes[0].SeesPeer(last, "unreachable"))
	mustRunNoLeaderJob(t, c, last, 10)
	testcluster.SleepUntil(until)
	c.Net.Heal()
	mustLeadAgain(t, c)

	for range 20 {
		last.Kill()
		last.Restore()
		testcluster.Eventually(t, "its return", c.Nodes[0].SeesPeer(last, "agreed"))
	}
	for _, n := range c.Nodes {
		testcluster.Eventually(t, "three members and no more", n.Sees(3, 3, c.Nodes[0].NodeName))
	}
	auditStrictly(t, w, from)
}

// Measures the time until an isolated leader steps down and until another node starts a Leader job. The cuts are
// spread over the second between two firings and two pings.
func BenchmarkCutOff(b *testing.B) {
	for _, size := range []int{3, 5} {
		b.Run(fmt.Sprintf("nodes=%d", size), func(b *testing.B) {
			c := start(b, testcluster.Options{Names: netcluster.Names(size)})
			var took, worst, down time.Duration
			for b.Loop() {
				testcluster.SleepUntil(time.Now().Add(rand.N(time.Second)))
				t, d := cutOff(b, c)
				took, worst, down = took+t, max(worst, t), down+d
				c.Nodes[0].Kill() // If the same process returned, the next cut would meet longer timeouts.
				c.Net.Heal()
				c.Nodes[0].Restore()
				mustLeadAgain(b, c)
			}
			b.ReportMetric(took.Seconds()/float64(b.N), "s-to-new-leader")
			b.ReportMetric(worst.Seconds(), "s-to-new-leader-max")
			b.ReportMetric(down.Seconds()/float64(b.N), "s-to-stand-down")
			b.ReportMetric(0, "ns/op")
		})
	}
}
