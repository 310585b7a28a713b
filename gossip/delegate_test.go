package gossip

import (
	"sync/atomic"
	"testing"

	"github.com/hashicorp/memberlist"
	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// losses says what a lossyDelegate drops.
type losses struct{ states, messages atomic.Bool }

// install makes a node use a lossyDelegate.
func (l *losses) install(c *Config) {
	c.configureMemberlist = func(c *memberlist.Config) { c.Delegate = lossyDelegate{c.Delegate, l} }
}

// lossyDelegate sends like the real delegate, but can drop what it receives.
type lossyDelegate struct {
	memberlist.Delegate
	drops *losses
}

func (d lossyDelegate) MergeRemoteState(b []byte, join bool) {
	if !d.drops.states.Load() {
		d.Delegate.MergeRemoteState(b, join)
	}
}

func (d lossyDelegate) NotifyMsg(b []byte) {
	if !d.drops.messages.Load() {
		d.Delegate.NotifyMsg(b)
	}
}

// The delegate is the only way into the election, both for a new cluster and for one that has already agreed.
func TestNoAgreementWithoutTheDelegate(t *testing.T) {
	t.Parallel()
	var drops losses
	dropAll := func(drop bool) {
		drops.states.Store(drop)
		drops.messages.Store(drop)
	}
	c := newTestCluster(t, often, drops.install)
	nodes := []*testNode{c.node("a"), c.node("b"), c.node("c")}
	awaitIsolation := func() {
		t.Helper()
		for _, n := range nodes {
			for i := range n.View().Peers() {
				testutil.Await(t, n.host+" completes an exchange without getting a state", func() bool {
					return n.View().Peers()[i].LastError == errNoState.Error()
				})
			}
			v := n.View()
			assert.False(t, v.Quorate(), "%s should not have a quorum", n.host)
			assert.Empty(t, v.Leader(), "leader according to %s", n.host)
			assert.Empty(t, v.MutualAgreeing(), "nodes that agree with %s", n.host)
		}
	}

	dropAll(true)
	c.startAll()
	awaitIsolation()
	for _, n := range nodes {
		for _, p := range n.View().Peers() {
			assert.Empty(t, p.JobSetID, "job-set ID that %s has learned from %s", n.host, p.Host)
			assert.Empty(t, p.InstanceID, "instance ID that %s has learned from %s", n.host, p.Host)
			assert.Empty(t, p.Members, "members that %s has learned from %s", n.host, p.Host)
			assert.Empty(t, p.QuorateVouched, "quorate nodes that %s has learned from %s", n.host, p.Host)
		}
	}

	dropAll(false)
	c.settled(3, "a", "a", "b", "c")

	dropAll(true)
	awaitIsolation()
}

// After the first push/pull, user messages alone carry the changes.
func TestChangesArriveAsUserMessages(t *testing.T) {
	t.Parallel()
	var drops losses
	c := newTestCluster(t, rarely, drops.install)
	a, b := c.node("a"), c.node("b")
	c.startAll()
	c.settled(2, "a", "a", "b")
	a.awaitFirstRound()
	b.awaitFirstRound()

	drops.states.Store(true)
	b.SetJobSet(JobSet{ID: "v1:other"})
	testutil.Await(t, "a sees the new job set", func() bool { return a.row("b").JobSetID == "v1:other" })
	a.SetJobSet(JobSet{ID: "v1:other"})
	a.sees("b", election.StatusAgreed)
	c.settled(2, "a", "a", "b")

	testutil.Await(t, "the tags of all streams are released", func() bool {
		for range a.transport.tagged.Range {
			return false
		}
		return true
	})
}
