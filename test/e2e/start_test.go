package e2e

import (
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// Each cluster policy runs its job on the expected number of nodes.
func TestPolicies(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Jobs: steadyTicks})
	c.Start()
	c.AwaitAgreement("yacron-a")
	awaitLeaderRun(t, c)
	from := testcluster.NextSecond()
	testcluster.Eventually(t, "firings of each second", ranExactly(c, 1))
	for _, job := range []string{leaderJob, preferJob} {
		for _, e := range c.Entries().Of(job).Between(from, testcluster.NextSecond()) {
			if e.Node != "yacron-a" {
				t.Errorf("%s ran on %s, not on the leader: %v", job, e.Node, e)
			}
		}
	}
	mustNotRunTwice(t, c, leaderJob)
}

// With distribution spread each job has its own owner.
func TestSpread(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Jobs: steadyTicks, Distribution: "spread"})
	c.Start()
	c.AwaitAgreement("") // spread has no leader
	owners := map[string]string{leaderJob: "yacron-c", preferJob: "yacron-b"}
	for job, owner := range owners {
		for _, n := range c.Nodes {
			testcluster.Eventually(t, "owner of "+job, func() error {
				j, err := n.Job(job)
				if err != nil {
					return err
				}
				got := ""
				if j.ClusterOwner != nil {
					got = string(*j.ClusterOwner)
				}
				return testcluster.Expect(n.NodeName+": owner", got, owner)
			})
		}
	}

	awaitLeaderRun(t, c)
	from := testcluster.NextSecond()
	testcluster.Eventually(t, "firings on the owners", ranExactly(c, 1))
	for job, owner := range owners {
		for _, e := range c.Entries().Of(job).Between(from, testcluster.NextSecond()) {
			if e.Node != owner {
				t.Errorf("%s ran on %s, its owner is %s", job, e.Node, owner)
			}
		}
	}
	mustNotRunTwice(t, c, leaderJob)
}

// Without election a cluster only observes: every node runs every job.
func TestElectionOff(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Jobs: steadyTicks, NoElection: true})
	c.Start()
	for _, n := range c.Nodes {
		for _, other := range c.Nodes {
			if other != n {
				testcluster.Eventually(t, "agreement", n.SeesPeer(other, "agreed"))
			}
		}
	}
	testcluster.Eventually(t, "firings on every node", ranExactly(c, 3))
}
