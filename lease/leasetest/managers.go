package leasetest

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// RunManagers checks leadership with a healthy Store, on many records in parallel. brief creates short leases, which
// can expire at any time on a busy machine. Tests that need a stable leader use the long leases from lasting.
func RunManagers(t *testing.T, brief, lasting New) {
	t.Helper()
	lasting.runParallel(t, []test{
		{"HandOver", testHandOver},
		{"Reboot", testManagerReboot},
	})
	brief.runParallel(t, []test{
		{"LeaderCut", isolateLeader((*Node).Cut)},
		{"LeaderBlocked", isolateLeader((*Node).Block)},
		{"LeaderDeaf", isolateLeader((*Node).BlockAnswers)},
		{"ClockAhead", wrongClocks(time.Hour, 0, -time.Hour)},
		{"ClockBehind", wrongClocks(-time.Hour, time.Hour, 0)},
		{"Heartbeats", testHeartbeats},
	})
}

// After each graceful stop, the next leader has a higher token.
func testHandOver(t *testing.T, s *Setup) {
	c := Start(t, s, 5, nil)
	var token uint64
	for range len(c.Nodes) {
		leader, took := c.AwaitLeader()
		c.AwaitFirings()
		now := c.token(leader)
		if now <= token {
			t.Errorf("%s leads with the token %d after one with %d", leader.NodeName, now, token)
		}
		token = now
		t.Logf("%s leads after %v", leader.NodeName, took)
		leader.Stop(t)
	}
	if v := c.Nodes[0].Manager.View(); !v.Stopping() || v.IsLeader() {
		t.Errorf("a stopped node: stopping %t, leads %t", v.Stopping(), v.IsLeader())
	}
}

// AwaitHold waits for a leader. It also returns a check that this node still leads with the same hold.
func (c *Cluster) AwaitHold() (leader *Node, unchanged func()) {
	c.t.Helper()
	leader, _ = c.AwaitLeader()
	token := c.token(leader)
	return leader, func() {
		c.t.Helper()
		if now, _ := c.AwaitLeader(); now != leader || c.token(now) != token {
			c.t.Errorf("the hold of %s has ended; %s leads", leader.NodeName, now.NodeName)
		}
	}
}

// token returns the token of the leader's grants.
func (c *Cluster) token(leader *Node) uint64 {
	c.t.Helper()
	var token uint64
	c.eventually(leader.NodeName+" writes under its hold", func() error {
		err := leader.Manager.Update(c.t.Context(), []string{"token"}, func(_ string, read store.Read) ([]byte, error) {
			token = read.Token
			return nil, nil
		})[0]
		if err == nil && token == 0 {
			err = errors.New("there is no token")
		}
		return err
	})
	return token
}

// isolateLeader disconnects the leader from the store. It stops leading before another node starts, and
// keeps running PreferLeader jobs.
func isolateLeader(lose func(*Node)) func(*testing.T, *Setup) {
	return func(t *testing.T, s *Setup) {
		c := Start(t, s, 3, nil)
		// On a busy machine a renewal can be late, so that any node may take over, but not every time.
		for range 3 {
			leader, _ := c.AwaitLeader()
			c.AwaitFirings()
			lose(leader)
			next, took := c.AwaitLeader(c.Others(leader)...)
			t.Logf("%s leads after %v", next.NodeName, took)
			c.AwaitNone(leader)
			c.AwaitFirings()
			leader.Heal()
			after, _ := c.AwaitLeader()
			c.AwaitFirings()
			if after != leader {
				return
			}
			t.Logf("%s took the lead back", leader.NodeName)
		}
		t.Error("it was taken back each time")
	}
}

// Others returns all nodes except the given node.
func (c *Cluster) Others(but *Node) []*Node {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return n == but })
}

// wrongClocks skews the clocks of three nodes; the first offset is the first leader's. There is no
// early takeover, and failover works.
func wrongClocks(off ...time.Duration) func(*testing.T, *Setup) {
	return func(t *testing.T, s *Setup) {
		c := Start(t, s, len(off), func(i int, cfg *lease.Config) {
			cfg.Now = func() time.Time { return time.Now().Add(off[i]) }
		})
		leader, _ := c.AwaitLeader()
		c.AwaitFirings()
		leader.Cut()
		c.AwaitLeader(c.Others(leader)...)
		c.AwaitFirings()
		leader.Heal()
		c.AwaitLeader()
	}
}

// Later leaders know which @reboot jobs have run, per job set.
func testManagerReboot(t *testing.T, s *Setup) {
	c := Start(t, s, 3, func(_ int, cfg *lease.Config) { cfg.Timing.Observe = time.Second }) // followers learn by reading
	leader, _ := c.AwaitLeader()
	f := election.Firing{Job: "one-shot"}
	c.eventually("the one-shot is given", func() error {
		if v := leader.Manager.Claim(t.Context(), []election.Firing{f})[0]; v.Outcome != election.Granted {
			return errors.New(v.Reason)
		}
		return nil
	})
	follower := c.Others(leader)[0]
	testutil.Must(t, follower.Manager.MarkRebootRan(t.Context(), "preferred"))
	c.eventually("the followers know what ran", func() error {
		for _, n := range c.Others(leader) {
			for _, job := range []string{"one-shot", "preferred"} {
				if !n.Manager.RebootRan(job) {
					return fmt.Errorf("%s does not know that %s ran", n.NodeName, job)
				}
			}
		}
		return nil
	})
	leader.Stop(t)
	next, _ := c.AwaitLeader()
	if !next.Manager.RebootRan("one-shot") || !next.Manager.RebootRan("preferred") {
		t.Errorf("%s leads and does not know what ran", next.NodeName)
	}
	var v election.Verdict
	c.eventually("the next leader's claim is settled", func() error {
		v = next.Manager.Claim(t.Context(), []election.Firing{f})[0]
		if v.Outcome == election.Pending {
			return errors.New(v.Reason)
		}
		return nil
	})
	if v.Outcome != election.Denied {
		t.Errorf("the next leader's claim: %+v", v)
	}
	next.Manager.SetJobSet(lease.JobSet{ID: "v1:another"})
	if next.Manager.RebootRan("one-shot") {
		t.Error("it is said to have run under a job set that is new")
	}
}

// All nodes agree on the owner of a job with a selector. A node that stops or is cut off is no longer heard.
func testHeartbeats(t *testing.T, s *Setup) {
	c := Start(t, s, 3, func(_ int, cfg *lease.Config) { cfg.JobSet.Placed = true })
	first, _ := c.AwaitLeader()
	a, b := c.Others(first)[0], c.Others(first)[1]
	await := func(owner string, nodes ...*Node) {
		t.Helper()
		c.eventually(fmt.Sprintf("%d nodes are heard, and %q owns the job", len(nodes), owner), func() error {
			for _, n := range nodes {
				heard, _ := n.Manager.Heard()
				view, want := n.Manager.View(), owner
				if leader := view.Leader(); leader != first.NodeName { // a renewal was late
					want = leader
				}
				d := election.Decide(election.Leader, true, view.Among(election.Selector{"!" + first.NodeName}), "job")
				heardAll := len(heard) == len(nodes) && heard[first.holder] == first.NodeName
				onlyOwnerRuns := (d.Action == election.Run) == (n.NodeName == want)
				if !heardAll || d.Owner != want || !onlyOwnerRuns {
					return fmt.Errorf("%s hears %v and decides %+v", n.NodeName, heard, d)
				}
			}
			return nil
		})
	}
	await(a.NodeName, c.Nodes...)
	a.Stop(t)
	await(b.NodeName, first, b)
	b.Cut()
	await("", first)
	b.Heal()
	await(b.NodeName, first, b)
}
