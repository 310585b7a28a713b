package e2e

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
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
		switch p.Status {
		case api.PeerSyncing:
			assert.Less(t, p.MismatchStreak, driftAfter, "mismatches of a syncing peer")
		case api.PeerDrifted:
			assert.GreaterOrEqual(t, p.MismatchStreak, driftAfter, "mismatches of a drifted peer")
		}
		return errors.Join(err, testcluster.Expect("status", p.Status, api.PeerDrifted))
	})
	// The two that agree are a majority without it.
	testcluster.Eventually(t, "a leader of the majority", testcluster.All(leaderIs(a, "yacron-a"), isQuorate(other, false)))

	other.WriteJobs(ticks(c.Journal)...)
	other.Reload()
	c.AwaitAgreement("yacron-a")
}
