package e2e

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"testing"
	"time"

	"github.com/yacron2/yacron2/internal/testcluster"
	"github.com/yacron2/yacron2/internal/testutil"
)

// A cluster of the released version is upgraded node by node. Every firing runs once, except for
// the known faults of that version, and in the end all nodes know all runs, including the old ones.
// Released nodes can report a firing as missed that another node ran, so reports are not checked.
func TestUpgrade(t *testing.T) {
	testutil.Long(t, "builds the released version")
	t.Parallel()
	for name, order := range map[string][]int{"leader first": {0, 1, 2}, "leader last": {2, 1, 0}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testUpgrade(t, order)
		})
	}
}

func testUpgrade(t *testing.T, order []int) {
	old := testcluster.ReleasedBinary(t)
	testcluster.Binary(t)
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: reported})
	for _, n := range c.Nodes {
		n.Prepare = func(cmd *exec.Cmd) { cmd.Path = old }
	}
	c.Start()
	c.AwaitAgreement("yacron-a")
	awaitLeaderRun(t, c)
	from := time.Now()
	leader := c.Nodes[0]
	var faults []exception
	for _, i := range order {
		n := c.Nodes[i]
		testcluster.Eventually(t, "a firing", c.Journal.RanOn(leaderJob, "yacron-a", time.Now()))
		awaitPhase(t, 3*time.Second/2, 5*time.Second/2)
		stopped := time.Now()
		n.Stop()
		n.Prepare = nil
		n.Start()
		c.AwaitAgreement("yacron-a")
		switch {
		case n == leader:
			// A released leader can lose a firing as it stops, and released nodes run
			// PreferLeader jobs without a claim while the leader changes.
			since := stopped.Add(-5 * time.Second / 4)
			faults = append(faults, exception{leaderJob, since, time.Now(), 1}, exception{preferJob, since, time.Now(), 2})
		case leader.Prepare != nil:
			// In its first minute, a released leader skips PreferLeader jobs while a peer joins.
			faults = append(faults, exception{preferJob, stopped, time.Now(), 1})
		}
	}
	testcluster.Eventually(t, "a firing", c.Journal.RanOn(leaderJob, "yacron-a", time.Now()))
	mustRunOnce(t, c, from, faults...)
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
