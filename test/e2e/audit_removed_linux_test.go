package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

func TestAuditExpectsNothingOnARemovedWorker(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Names: []string{"a", "gone"}, Joined: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: "tidy", Policy: "EveryNode", Command: j.Write()}}
	}})
	voter := c.Node("a")
	worker := c.Node("gone")
	testcluster.Form(voter)
	worker.Join(voter.Invite(worker, "-worker"))
	worker.Start()
	testcluster.Eventually(t, "the voter has a run of the worker", says(voter, "runs", "gone"))
	dueOnWorker := func(want bool) func() error {
		return func() error {
			from := time.Now().Add(-3 * time.Second).UTC().Format(time.RFC3339)
			out := voter.MustCommand("audit", "-format=json", "-from", from)
			if strings.Contains(out, `"gone"`) != want {
				return fmt.Errorf("the audit is %s", out)
			}
			return nil
		}
	}

	worker.Kill()
	testcluster.Eventually(t, "firings are due on the dead worker", dueOnWorker(true))
	voter.MustCommand("cluster", "remove", "gone")
	testcluster.Eventually(t, "nothing is due on the removed worker", dueOnWorker(false))
}
