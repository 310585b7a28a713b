package gossip

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// agreed starts a, b and c and waits until they agree. change applies to all.
func agreed(t testing.TB, change ...func(*Config)) *testCluster {
	t.Helper()
	c := newTestCluster(t, change...)
	for _, h := range []string{"a", "b", "c"} {
		c.node(h, rarely)
	}
	c.startAll()
	c.settled(3, "a", "a", "b", "c")
	return c
}

// A one-shot is granted to one node. All nodes record that, and the record survives the node.
func TestReboot(t *testing.T) {
	c := agreed(t)
	a, b, third := c.nodes["a"], c.nodes["b"], c.nodes["c"]
	claim := func(n *testNode) election.Verdict {
		return n.Claim(context.Background(), []election.Firing{{Job: "boot"}})[0]
	}
	if a.RebootRan("boot") {
		t.Error("ran before it was claimed")
	}
	first := claim(a)
	require.Equal(t, election.Granted, first.Outcome, "outcome of the first claim: %+v", first)
	if a.RebootRan("boot") {
		t.Error("the grant itself counts as having run elsewhere")
	}
	if v := claim(a); v.Outcome != election.Granted {
		t.Errorf("the holder asks again: %+v", v)
	}
	for _, n := range []*testNode{b, third} {
		testutil.Await(t, n.host+" knows that it ran", func() bool { return n.RebootRan("boot") })
		if v := claim(n); v.Outcome != election.Denied {
			t.Errorf("%s claims it too: %+v", n.host, v)
		}
	}
	a.kill()
	c.settled(2, "b", "b", "c")
	if v := claim(b); v.Outcome == election.Granted || !b.RebootRan("boot") {
		t.Errorf("after the death of the one that ran it: %+v", v)
	}
	a.start()
	c.settled(3, "a", "a", "b", "c")
	testutil.Await(t, "the restarted node learns that it ran", func() bool { return a.RebootRan("boot") })

	// PreferLeader one-shots are recorded without a claim. All peers have the record when the call
	// returns.
	if err := b.MarkRebootRan(context.Background(), "prefer"); err != nil {
		t.Fatal(err)
	}
	for h, n := range c.nodes {
		if !n.RebootRan("prefer") {
			t.Errorf("%s does not know", h)
		}
	}
	// Another job set has other one-shots.
	for _, n := range c.nodes {
		n.SetJobSet(JobSet{ID: "v1:next"})
	}
	c.settled(3, "a", "a", "b", "c")
	for h, n := range c.nodes {
		if n.RebootRan("boot") || n.RebootRan("prefer") {
			t.Errorf("%s knows runs of a job set that has not run", h)
		}
	}
	testutil.Await(t, "the one-shot of the next job set is granted", func() bool { return claim(third).Outcome == election.Granted })
}

// An env_file belongs to its host, so its contents neither split the cluster nor repeat a one-shot.
func TestNodesAgreeByThePortableID(t *testing.T) {
	c := agreed(t, func(cfg *Config) { cfg.PortableID = "v1:portable" })
	boot := []election.Firing{{Job: "boot"}}
	require.Equal(t, election.Granted, c.nodes["a"].Claim(t.Context(), boot)[0].Outcome, "outcome of the first claim")
	for host, n := range c.nodes {
		n.SetJobSet(JobSet{ID: "v1:of-" + host, PortableID: "v1:portable"})
	}
	for host, n := range c.nodes {
		testutil.Await(t, host+" has translated the IDs of its peers", func() bool {
			return !slices.ContainsFunc(n.View().Peers(), func(p election.Peer) bool { return p.JobSetID != "v1:of-"+host })
		})
	}
	c.settled(3, "a", "a", "b", "c")

	b := c.nodes["b"]
	assert.Equal(t, election.Denied, b.Claim(t.Context(), boot)[0].Outcome, "outcome of the second claim")
	testutil.Await(t, "a different one-shot is granted", func() bool {
		return b.Claim(t.Context(), []election.Firing{{Job: "other"}})[0].Outcome == election.Granted
	})
}

// A node of version 0.12 sends no portable ID.
func TestNodeWithoutAPortableIDAgreesByItsID(t *testing.T) {
	c := agreed(t)
	a, b := c.nodes["a"], c.nodes["b"]
	boot := []election.Firing{{Job: "boot"}}
	a.SetJobSet(JobSet{ID: "v1:same", PortableID: "v1:portable"})
	testutil.Await(t, "b has heard of the upgrade", func() bool { return b.row("a").PortableID != "" })
	c.settled(3, "a", "a", "b", "c")
	require.Equal(t, election.Granted, b.Claim(t.Context(), boot)[0].Outcome, "outcome of the old node's claim")
	testutil.Await(t, "the new node knows that it ran", func() bool { return a.RebootRan("boot") })
}

// No node grants a one-shot before it has synced with a quorum, and an early attempt leaves no vote.
func TestRebootTooEarly(t *testing.T) {
	c := newTestCluster(t)
	for _, h := range []string{"a", "b", "c"} {
		c.node(h, rarely)
	}
	c.nodes["b"].start()
	b := c.nodes["b"]
	b.sees("a", election.StatusUnreachable)
	if v := b.Claim(context.Background(), []election.Firing{{Job: "boot"}})[0]; v.Outcome != election.Pending {
		t.Errorf("alone: %+v", v)
	}
	c.startAll("a", "c")
	c.settled(3, "a", "a", "b", "c")
	testutil.Await(t, "the leader is granted it", func() bool {
		return c.nodes["a"].Claim(context.Background(), []election.Firing{{Job: "boot"}})[0].Outcome == election.Granted
	})
}

func oneShotsOf(prefix string, n int) (firings []election.Firing) {
	for i := range n {
		firings = append(firings, election.Firing{Job: fmt.Sprint(prefix, i)})
	}
	return firings
}

// With competing claimants, each one-shot is granted to at most one. A single claimant is granted all.
func TestClaimOnce(t *testing.T) {
	c := agreed(t)
	firings := oneShotsOf(strings.Repeat("\U0001F600", maxJobLen-4), 2*maxBallot+1)
	verdicts := c.nodes["b"].Claim(t.Context(), firings)
	if len(verdicts) != len(firings) || slices.ContainsFunc(verdicts, func(v election.Verdict) bool { return v.Outcome != election.Granted }) {
		t.Fatalf("%d verdicts, the first %+v", len(verdicts), verdicts[0])
	}
	second := c.nodes["c"].Claim(t.Context(), firings)[2*maxBallot]
	require.Equal(t, election.Denied, second.Outcome, "outcome of a second node's claim: %+v", second)
	require.Equal(t, "b", second.Holder, "holder that the denial names")
	require.NotEmpty(t, second.Reason, "reason for the denial")
}

func TestCompetingClaims(t *testing.T) {
	c := agreed(t)
	var granted [300]atomic.Int32
	var wg sync.WaitGroup
	for _, n := range c.nodes {
		wg.Go(func() {
			for i, v := range n.Claim(t.Context(), oneShotsOf("job-", len(granted))) {
				if v.Outcome == election.Granted && granted[i].Add(1) > 1 {
					t.Errorf("one-shot %d was granted twice", i)
				}
			}
		})
	}
	wg.Wait()
}

func TestClaimRefusals(t *testing.T) {
	c := agreed(t)
	a, firings := c.nodes["a"], oneShotsOf("job-", 1)
	a.SetJobSet(JobSet{ID: "v1:other"})
	if v := a.Claim(t.Context(), firings)[0]; v.Outcome != election.Pending || v.Code != string(election.RefusedJobSet) {
		t.Errorf("under another job set: %+v", v)
	}
	c.nodes["b"].kill()
	c.nodes["c"].kill()
	if v := a.Claim(t.Context(), firings)[0]; v.Outcome != election.Pending || v.Code != election.CodeUnanswered {
		t.Errorf("alone: %+v", v)
	}
}

// A majority is enough: an unresponsive peer causes no delay.
func TestClaimSlowPeer(t *testing.T) {
	c := agreed(t)
	slow := c.nodes["c"].ballots.voter
	slow.mu.Lock()
	defer slow.mu.Unlock()
	ctx, cancel := context.WithTimeout(t.Context(), longTimeout-time.Second)
	defer cancel()
	verdict := c.nodes["a"].Claim(ctx, oneShotsOf("job-", 1))[0]
	assert.Equal(t, election.Granted, verdict.Outcome, "outcome of the claim: %+v", verdict)
	assert.NoError(t, ctx.Err(), "the claim should not wait for the slow peer")
}

// A voter shared by successive managers remembers.
func TestSharedVoter(t *testing.T) {
	c := agreed(t)
	b := c.nodes["b"]
	claimed(t, b, "job")
	c.killAll()
	b.config.Voter = b.ballots.voter
	if !b.start().RebootRan("job") {
		t.Error("the next manager does not know of the grant")
	}
}
