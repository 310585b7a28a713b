package e2e

import (
	"errors"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/testcluster"
)

// A node with a different job set is drifted after driftAfter rounds, and agreed again with the right one.
func TestDrift(t *testing.T) {
	t.Parallel()
	const driftAfter = 3
	c := testcluster.New(t, testcluster.Options{Jobs: ticks, Interval: 1, DriftAfter: driftAfter})
	a, other := c.Nodes[0], c.Nodes[2]
	other.WriteJobs(ticks(c.Journal)[:2]...)
	c.Start()

	testcluster.Eventually(t, "drifted", func() error {
		p, err := a.Peer(other)
		if p.Status == api.PeerSyncing && p.MismatchStreak >= driftAfter || p.Status == api.PeerDrifted && p.MismatchStreak < driftAfter {
			t.Errorf("%s with a streak of %d", p.Status, p.MismatchStreak)
		}
		return errors.Join(err, testcluster.Expect("status", p.Status, api.PeerDrifted))
	})
	// The two that agree are a majority without it.
	testcluster.Eventually(t, "a leader of the majority", testcluster.All(leaderIs(a, "yacron-a"), isQuorate(other, false)))

	other.WriteJobs(ticks(c.Journal)...)
	other.Reload()
	c.AwaitAgreement("yacron-a")
}
