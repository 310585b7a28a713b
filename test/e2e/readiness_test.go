package e2e

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// A job leaves a node without its secret, and returns when the file appears.
func TestJobLeavesANodeThatIsNotReady(t *testing.T) {
	t.Parallel()
	const jobs = `jobs: [{name: export, schedule: "* * * * * * *", command: %q, nodes: [a, b], environment: [{key: DB, fromFile: %q}]}]`
	c := testcluster.New(t, testcluster.Options{Names: []string{"a", "b", "c"}, Durable: true})
	secrets := t.TempDir()
	for _, n := range c.Nodes {
		n.WriteFile("export.yaml", fmt.Sprintf(jobs, c.Journal.Write(), filepath.Join(secrets, n.NodeName)))
	}
	write(t, filepath.Join(secrets, "b"), "test value", 0o600)
	c.Start()
	c.AwaitAgreement("a")
	testcluster.Eventually(t, "what the node lacks", says(c.Node("c"), "why export", "a is not ready: variable DB"))
	testcluster.Eventually(t, "a run on the ready node", c.Journal.RanOn("export", "b", time.Now()))

	write(t, filepath.Join(secrets, "a"), "test value", 0o600)
	testcluster.Eventually(t, "a run on the repaired node", c.Journal.RanOn("export", "a", time.Now()))
	mustNotRunTwice(t, c, "export")
}
