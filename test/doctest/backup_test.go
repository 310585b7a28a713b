package doctest

import (
	"errors"
	"os"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// After each loss that the guide covers, all nodes have their vote, the applied jobs and a run from before the backup.
func TestBackupAndRestore(t *testing.T) {
	t.Parallel()
	c := buildCluster(t, testcluster.Binary(t), readClusterWithJobs(t))
	started, err := c.client(nodes[0]).StartRun(t.Context(), "tick")
	testutil.Must(t, err)
	c.awaitRestored(started.RunID)
	c.follow(workstation, readSection(t, "backup.md", "Make a backup")...)

	for _, loss := range []struct {
		section string
		nodes   []string
	}{
		{"One node is lost", nodes[:1]},
		{"A majority is lost", nodes[1:]},
		{"All nodes are lost", nodes},
	} {
		t.Log(loss.section)
		for _, node := range loss.nodes {
			c.replaceMachine(node)
		}
		c.follow(workstation, readSection(t, "backup.md", loss.section)...)
		c.awaitRestored(started.RunID)
	}

	testutil.Must(t, os.Remove(c.path(workstation, "deploy-key")))
	c.follow(workstation, readSection(t, "backup.md", "The signing key is lost")...)
	// A new node verifies the applied version, and has only the new key.
	c.follow(workstation, readSection(t, "backup.md", "Make a backup")...)
	c.replaceMachine(nodes[0])
	c.follow(workstation, readSection(t, "backup.md", "One node is lost")...)
	c.awaitRestored(started.RunID)
}

// replaceMachine kills the agent of a node, and deletes its configuration and its data.
func (m *machines) replaceMachine(node string) {
	m.kill(node)
	for _, dir := range []string{"/etc", "/var", "/run"} {
		testutil.Must(m.t, os.RemoveAll(m.path(node, dir)))
		testutil.Must(m.t, os.Mkdir(m.path(node, dir), 0o700))
	}
}

// awaitRestored waits until the cluster works, and each node has an applied job and a certain successful run of tick.
func (c cluster) awaitRestored(runID string) {
	c.awaitAgreement("gossip")
	c.awaitVotes()
	c.awaitFiring()
	for _, node := range nodes {
		client := c.client(node)
		c.await(node+" has the applied jobs", func() error {
			_, err := client.Job(c.t.Context(), "invoices")
			return err
		})
		c.await(node+" has the old run", func() error {
			run, err := client.RunRecord(c.t.Context(), "tick", runID)
			return errors.Join(err, testcluster.Expect("its outcome", run.Status, "success"))
		})
	}
}
