package nettest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/netcluster"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A leader whose disk hangs stays connected. It hands over, no firing is lost, and all nodes show the problem.
func TestLeaderWithAHungDisk(t *testing.T) {
	t.Parallel()
	netcluster.Require(t, "mkfs.ext4", "fsfreeze")
	c := netcluster.NewCluster(t, testcluster.Options{Jobs: ticks, Durable: true})
	leader, next := c.Nodes[0], c.Nodes[1]
	testutil.MountDisk(t, leader.DataDir, testutil.LargeDisk)
	c.Start()
	mustLeadAgain(t, c)

	from, thaw := testcluster.NextSecond(), testutil.FreezeDisk(t, leader.DataDir)
	testcluster.Eventually(t, "a run on the next node", c.Journal.RanOn(leaderJob, next.NodeName, from))
	for _, n := range c.Nodes {
		testcluster.Eventually(t, "the status of "+n.NodeName, func() error {
			if out, _, code := n.Command("status"); code != 3 || !strings.Contains(out, "does not count toward a majority") {
				return fmt.Errorf("exit code %d:\n%s", code, out)
			}
			return nil
		})
	}
	if !strings.Contains(leader.MustGet("/metrics"), "yacron2_cluster_impaired 1") {
		t.Error("its metrics do not show it")
	}
	thaw()
	mustLeadAgain(t, c)
	to := testcluster.NextSecond()
	testcluster.Eventually(t, "each firing once", func() error { return c.Entries().Of(leaderJob).Each(from, to, 1, nil) })
}
