package e2e

import (
	"os"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The worker cannot write the end of its run. Without the owner's help, Forbid would stop the job for good.
func TestChainLeavesAConfinedWorkerDuringItsRun(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Names: []string{"z", "web1"}, Joined: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
		command := j.Write() + "; until test -e " + string(j) + ".end; do sleep 0.1; done"
		return []testcluster.Job{{Name: "slow", Command: command, More: "nodes: [web]\nconcurrencyPolicy: Forbid"}}
	}})
	voter, web := c.Nodes[0], c.Nodes[1]
	testcluster.Form(voter)
	joinIfNeeded(t, web, inviteWebHosts(voter), "Joined")
	web.Start()
	testcluster.Eventually(t, "web1 runs the job", func() error { return testcluster.Expect("runs", len(c.Entries().On("web1")), 1) })

	voter.MustCommand("cluster", "tag", "z", "web")
	for _, n := range c.Nodes {
		n.WriteFile("step.yaml", "jobs: [{name: trusted-step, after: [slow], command: 'true'}]")
		n.MustCommand("reload")
	}
	testutil.Must(t, os.WriteFile(string(c.Journal)+".end", nil, 0o600))

	awaitRunOn(t, c, "slow", voter)
	awaitAnswer(t, voter, "/runs?job=slow&node=web1", `"outcome":"success"`)
	mustNotRunTwice(t, c, "slow")
}
