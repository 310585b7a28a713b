package e2e

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/netcluster"
	"github.com/yacron2/yacron2/test/testcluster"
	"github.com/yacron2/yacron2/test/testutil"
)

// A cluster of each released version is upgraded node by node, and downgraded again. No Leader firing runs twice,
// and each has a run or a record. After the upgrade, all nodes know all runs, including the old ones.
func TestUpgrade(t *testing.T) {
	testutil.Long(t, "builds the released versions")
	t.Parallel()
	for version, binary := range map[string]func(testing.TB) string{"0.1.0": testcluster.ReleasedBinary, "0.2.0": testcluster.BinaryOf020} {
		for name, order := range map[string][]int{"leader first": {0, 1, 2}, "leader last": {2, 1, 0}} {
			t.Run(version+" "+name, func(t *testing.T) {
				t.Parallel()
				testUpgrade(t, binary(t), order)
			})
		}
	}
}

func testUpgrade(t *testing.T, old string, order []int) {
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: reported})
	released := func(cmd *exec.Cmd) { cmd.Path = old }
	for _, n := range c.Nodes {
		n.Prepare = released
	}
	c.Start()
	c.AwaitAgreement("yacron-a")
	awaitLeaderRun(t, c)
	from := time.Now().Truncate(everyThree).Add(everyThree)
	w := netcluster.NewWatch(c, time.Second/2, leaderJob)
	defer w.Stop()

	for _, version := range []func(*exec.Cmd){nil, released} {
		var settled time.Time // from then on, this version has a majority that works
		for _, i := range order {
			settled = time.Now()
			awaitPhase(t, 3*time.Second/2, 5*time.Second/2) // a released leader can lose a firing as it stops
			c.Nodes[i].Stop()
			c.Nodes[i].Prepare = version
			c.Nodes[i].Start()
			leader := awaitSides(t, c)
			testcluster.Eventually(t, "a firing on the side with the majority", c.Journal.RanOn(leaderJob, leader, time.Now()))
		}
		to := time.Now().Truncate(everyThree)
		var report netcluster.Report
		testcluster.Eventually(t, "a run or a record of each firing", func() error {
			audit, err := w.Audit(from, to, everyThree)
			if err != nil {
				return err
			}
			if report = audit.Report(); len(report.Unexplained()) > 0 {
				return fmt.Errorf("none of %v", report.Unexplained())
			}
			return nil
		})
		t.Logf("%s", &report)
		if version == nil {
			mustKnowAllRuns(t, c)
			if slices.ContainsFunc(report.Lost, func(l netcluster.Loss) bool { return l.Firing.After(settled) }) {
				t.Errorf("the upgrade of the last node, from %v on, has cost a firing: %v", settled, report.Lost)
			}
		}
	}
	mustNotRunTwice(t, c, leaderJob)
}

// awaitSides waits until the nodes of different versions see each other as drifted, and those of one version agree.
// It returns the leader of the side with the majority.
func awaitSides(t *testing.T, c *testcluster.Cluster) (leader string) {
	t.Helper()
	for _, n := range slices.Backward(c.Nodes) {
		for _, other := range c.Nodes {
			switch isOld := other.Prepare != nil; {
			case other == n:
			case isOld == (n.Prepare != nil):
				testcluster.Eventually(t, "agreement within a version", n.SeesPeer(other, api.PeerAgreed))
				leader = n.NodeName
			case isOld:
				testcluster.Eventually(t, "drift from the old version", n.SeesPeer(other, api.PeerDrifted))
				if out, _, _ := n.Command("members"); !strings.Contains(out, "is being upgraded") || strings.Contains(out, "different jobs") {
					t.Errorf("members on %s:\n%s", n.NodeName, out)
				}
				testcluster.Eventually(t, "the loop of the upgrade guide goes on", func() error {
					if out, _, code := n.Command("leader"); code != 0 {
						return errors.New(out)
					}
					return nil
				})
			default:
				testcluster.Eventually(t, "drift from the new version", n.SeesPeer(other, api.PeerDrifted))
			}
		}
	}
	return leader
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
