package e2e

import (
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// Three agents run a Leader job, and two go on without the first. It does not matter which of them leads when.
func TestClusterSmoke(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Smoke: true, Durable: true, Jobs: steadyTicks})
	c.Start()
	awaitLeaderRun(t, c)
	c.Nodes[0].Kill()
	awaitLeaderRun(t, c)
	mustNotRunTwice(t, c, leaderJob)
}
