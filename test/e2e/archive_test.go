package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// moreThanRecent is a number of runs of one job that only the archive keeps.
const moreThanRecent = 60

func archiveCluster(t *testing.T, names ...string) *testcluster.Cluster {
	return testcluster.New(t, testcluster.Options{Durable: true, NoElection: true, Names: names, Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: "often", Schedule: manualOnly, Command: j.Write()}}
	}})
}

// runOften starts the job "often" n times, and waits until all runs have ended.
func runOften(t *testing.T, c *testcluster.Cluster, node *testcluster.Node, n int) {
	t.Helper()
	node.AwaitAPI()
	want := len(c.Entries()) + n
	for range n {
		if err := node.Client.Start(t.Context(), "often"); err != nil {
			t.Fatal(err)
		}
	}
	testcluster.Eventually(t, "the runs end", func() error {
		started := len(c.Entries()) // first, or the last run could start between the two questions
		job, err := node.Job("often")
		return errors.Join(err, testcluster.Expect("running", job.Running, false), testcluster.Expect("runs", started, want))
	})
}

// awaitListed waits until yacron2 runs lists n runs, and returns their IDs and its notes.
func awaitListed(t *testing.T, node *testcluster.Node, n int) (ids []string, notes string) {
	t.Helper()
	testcluster.Eventually(t, "the runs on "+node.NodeName, func() error {
		out, stderr, _ := node.Command("runs", "-format=json", "-job=of*")
		var records []api.RunRecord
		if err := json.Unmarshal([]byte(out), &records); err != nil {
			return fmt.Errorf("%w: %s", err, stderr)
		}
		ids, notes = nil, stderr
		for _, r := range records {
			ids = append(ids, r.Run.ID)
		}
		return testcluster.Expect("records", len(ids), n)
	})
	return ids, notes
}

func TestArchiveReachesNewNodesAndReturnsFromSnapshot(t *testing.T) {
	t.Parallel()
	c := archiveCluster(t, "yacron-a", "yacron-b")
	a, b := c.Nodes[0], c.Nodes[1]
	a.Start()
	runOften(t, c, a, moreThanRecent)
	want, _ := awaitListed(t, a, moreThanRecent)
	b.Start()
	if got, _ := awaitListed(t, b, moreThanRecent); !slices.Equal(got, want) {
		t.Errorf("the new node lists %v, want %v", got, want)
	}

	snapshot := filepath.Join(c.Dir, "history.snap")
	_, stderr, code := b.Command("snapshot", "save", snapshot)
	require.Zero(t, code, "exit code of snapshot save: %s", stderr)
	for _, n := range c.Nodes {
		n.Kill()
		if err := os.RemoveAll(n.DataDir); err != nil {
			t.Fatal(err)
		}
	}
	a.Start()
	awaitListed(t, a, 0)
	out, stderr, code := a.Command("snapshot", "restore", snapshot)
	require.Zero(t, code, "exit code of snapshot restore: %s", stderr)
	require.Regexp(t, `^Added `, out, "output of snapshot restore")
	b.Start()
	if got, _ := awaitListed(t, b, moreThanRecent); !slices.Equal(got, want) || len(c.Entries()) != moreThanRecent {
		t.Errorf("after the restore, %d runs were made and the other node lists %v", len(c.Entries()), got)
	}
}

func TestArchiveOutlastsADowngrade(t *testing.T) {
	testutil.Long(t, "it builds the previous version")
	t.Parallel()
	c := archiveCluster(t, "yacron-a")
	n := c.Nodes[0]
	n.Start()
	runOften(t, c, n, moreThanRecent)
	awaitListed(t, n, moreThanRecent)
	n.Stop()

	n.UseBinary(testcluster.PreviousBinary(t))
	n.Start()
	runOften(t, c, n, 5)
	awaitListed(t, n, moreThanRecent+5)
	n.Stop()

	n.UseBinary("")
	n.Start()
	if _, notes := awaitListed(t, n, moreThanRecent+5); strings.Contains(notes, "may be missing") {
		t.Errorf("the downgrade has left a gap: %q", notes)
	}
}
