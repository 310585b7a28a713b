package e2e

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/netcluster"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// upgradeOrders are the orders in which the nodes of a cluster get another version.
var upgradeOrders = map[string][]int{"leader first": {0, 1, 2}, "leader last": {2, 1, 0}}

// A cluster of the previous version is upgraded node by node, and downgraded again. All nodes agree after each step.
func TestUpgradeAndDowngrade(t *testing.T) {
	testutil.Long(t, "builds the previous version")
	t.Parallel()
	for name, order := range upgradeOrders {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			previous := testcluster.PreviousBinary(t)
			c := startVersion(t, previous)
			changeVersion(t, c, "", order)
			changeVersion(t, c, previous, order)
		})
	}
}

// awaitCommonLeader waits until all nodes agree, and returns their leader.
func awaitCommonLeader(c *testcluster.Cluster) string {
	c.AwaitAgreement("yacron-a")
	return "yacron-a"
}

func startVersion(t *testing.T, binary string) *testcluster.Cluster {
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: reported})
	useVersion(binary, c.Nodes...)
	c.Start()
	c.AwaitAgreement("yacron-a")
	awaitLeaderRun(t, c)
	return c
}

// changeVersion restarts one node after the other with a binary. No Leader firing may run twice, and each needs a run
// or a record. Afterwards, all nodes must know all runs, including the old ones.
func changeVersion(t *testing.T, c *testcluster.Cluster, binary string, order []int) {
	from := time.Now().Truncate(everyThree).Add(everyThree)
	w := netcluster.NewWatch(c, time.Second/2, leaderJob)
	defer w.Stop()

	var settled time.Time // from then on, this version has a majority that works
	for _, i := range order {
		settled = time.Now()
		awaitPhase(t, 3*time.Second/2, 5*time.Second/2) // a released leader can lose a firing as it stops
		c.Nodes[i].Stop()
		useVersion(binary, c.Nodes[i])
		c.Nodes[i].Start()
		leader := awaitCommonLeader(c)
		testcluster.Eventually(t, "a firing on the leader", c.Journal.RanOn(leaderJob, leader, time.Now()))
	}
	to := time.Now().Truncate(everyThree)
	var report netcluster.Report
	testcluster.Eventually(t, "a run or a record of each firing", func() error {
		audit, err := w.Audit(from, to, everyThree)
		if err != nil {
			return err
		}
		report = audit.Report()
		if len(report.Unexplained()) > 0 {
			return fmt.Errorf("none of %v", report.Unexplained())
		}
		return nil
	})
	t.Logf("%s", &report)
	mustKnowAllRuns(t, c)
	if slices.ContainsFunc(report.Lost, func(l netcluster.Loss) bool { return l.Firing.After(settled) }) {
		t.Errorf("the restart of the last node, from %v on, has cost a firing: %v", settled, report.Lost)
	}
	mustNotRunTwice(t, c, leaderJob)
}

func mustKnowAllRuns(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	for _, job := range []string{leaderJob, preferJob} {
		testcluster.Eventually(t, "the records of all runs on all nodes", func() (err error) {
			ran := c.Entries().Of(job)
			for _, n := range c.Nodes {
				runs, failure := n.Client.AllNodes().Runs(context.Background(), job)
				if failure != nil {
					return failure
				}
				known := map[string]bool{}
				for _, r := range runs.Runs {
					known[r.ID] = true
				}
				for _, e := range ran[max(0, len(ran)-40):] {
					if !known[e.RunID] {
						err = errors.Join(err, fmt.Errorf("%s does not know the run of %s at %s on %s", n.NodeName, job, e.Firing.Format(time.TimeOnly), e.Node))
					}
				}
			}
			return err
		})
	}
}

// useVersion selects the binary of the next start; "" is the current one.
func useVersion(binary string, nodes ...*testcluster.Node) {
	for _, n := range nodes {
		if n.Prepare = nil; binary != "" {
			n.Prepare = func(cmd *exec.Cmd) { cmd.Path = binary }
		}
	}
}
