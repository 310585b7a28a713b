package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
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

func TestArchiveTakesOverFromReleasesAndOutlastsADowngrade(t *testing.T) {
	testutil.Long(t, "it builds the released versions")
	t.Parallel()
	for name, binary := range map[string]func(testing.TB) string{
		"0.1.0": testcluster.ReleasedBinary, "0.2.0": testcluster.BinaryOf020, "0.3.0": testcluster.BinaryOf030,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := archiveCluster(t, "yacron-a")
			n := c.Nodes[0]
			start := func(binary string) {
				n.Prepare = nil
				if binary != "" {
					n.Prepare = func(cmd *exec.Cmd) { cmd.Path = binary }
				}
				n.Start()
			}
			start(binary(t))
			runOften(t, c, n, 30)
			n.Stop()

			start("")
			testutil.Await(t, "the start of the migration", func() bool {
				_, err := os.Stat(filepath.Join(n.DataDir, "archive.db"))
				return err == nil
			})
			n.Kill()
			start("")
			awaitListed(t, n, 30)
			runOften(t, c, n, 30)
			awaitListed(t, n, 60)
			n.Stop()

			start(testcluster.PreviousBinary(t))
			runOften(t, c, n, 5)
			if runs, err := n.Client.Runs(t.Context(), "often"); err != nil || len(runs.Runs) != 50 {
				t.Fatalf("the previous version has %d runs: %v", len(runs.Runs), err)
			}
			n.Stop()
			start("")
			if _, notes := awaitListed(t, n, 65); strings.Contains(notes, "may be missing") {
				t.Errorf("the downgrade has left a gap: %q", notes)
			}
		})
	}
}
