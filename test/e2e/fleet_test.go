package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A job runs on the first node with its tag, moves with the tag, and is missed without such a node.
func TestJobFollowsItsTag(t *testing.T) {
	testutil.Long(t, "a cluster runs for 10 s")
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: "vacuum", Command: j.Write(), More: "nodes: [db]\nstartingDeadline: 2"}}
	}})
	a, b, last := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	for _, n := range c.Nodes[1:] {
		n.Settings.Tags = []string{"db"}
		n.WriteConfig()
	}
	c.Start()
	c.AwaitAgreement("yacron-a")
	testcluster.Eventually(t, "a run on the first node with the tag", c.Journal.RanOn("vacuum", "yacron-b", testcluster.NextSecond()))
	if out, hint, code := a.Command("run", "vacuum", "-node", a.NodeName); code != 1 || !strings.Contains(out+hint, "yacron2 run vacuum starts") {
		t.Errorf("run on another node: exit status %d\n%s%s", code, out, hint)
	}

	b.Settings.Tags = nil
	b.WriteConfig()
	b.Reload()
	testcluster.Eventually(t, "a run on the other one", c.Journal.RanOn("vacuum", "yacron-c", testcluster.NextSecond()))

	last.Kill()
	testcluster.Eventually(t, "a record of a missed firing", func() error {
		runs, err := a.Client.AllNodes().Runs(t.Context(), "vacuum")
		if err == nil && !slices.ContainsFunc(runs.Missed, func(m api.Missed) bool { return m.Code == "no-node" }) {
			err = fmt.Errorf("missed: %+v", runs.Missed)
		}
		return err
	})
	if wrong := append(c.Entries().On("yacron-a"), c.Entries().Duplicates()...); len(wrong) > 0 {
		t.Errorf("ran twice or on the wrong node: %+v", wrong)
	}
}

// A killed node keeps its slot, also through a restart of all others, until it is back or removed.
func TestUnreachableNodeKeepsItsSlot(t *testing.T) {
	testutil.Long(t, "it restarts two whole clusters")
	t.Parallel()
	for name, free := range map[string]func(c *testcluster.Cluster){
		"it is back": func(c *testcluster.Cluster) { c.Nodes[2].Start() },
		"it is replaced": func(c *testcluster.Cluster) {
			d, ports := c.Nodes[2], testcluster.FreePorts(t, 1)
			d.Settings.NodeName, d.Settings.Listen, d.Settings.DataDir = "yacron-d", fmt.Sprint("127.0.0.1:", ports[0]), ""
			d.WriteConfig()
			d.Start()
			for i, n := range c.Nodes[:2] {
				n.Settings.Peers = []string{c.Nodes[1-i].Settings.PeerAddress(), d.Settings.PeerAddress()}
				n.WriteConfig()
				n.Reload()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			hold := filepath.Join(t.TempDir(), "hold")
			if err := os.WriteFile(hold, nil, 0o600); err != nil {
				t.Fatal(err)
			}
			c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
				return []testcluster.Job{
					{Name: "long", Schedule: "0 0 0 1 1 * 2099", Command: j.Write() + "; while test -e " + hold + "; do sleep 0.1; done", More: "uses: [db]"},
					{Name: "tick", Command: j.Write(), More: "uses: [db]"},
				}
			}})
			for _, n := range c.Nodes {
				n.WriteFile("limits.yaml", "limits: {db: 1}\n")
			}
			waits := func(text string) func() error {
				return func() error {
					job, err := c.Nodes[1].Job("tick")
					if err != nil {
						return err
					}
					return testcluster.Expect("waiting", job.Waiting, "waiting for a slot of limit db, in use by "+text)
				}
			}
			c.Start()
			c.AwaitAgreement("yacron-a")
			testcluster.Eventually(t, "a first run", c.Journal.RanOn("tick", "yacron-a", testcluster.NextSecond()))
			if out, hint, code := c.Nodes[2].Command("run", "long", "-node", "yacron-c"); code != 0 {
				t.Fatalf("exit status %d\n%s%s", code, out, hint)
			}
			testcluster.Eventually(t, "the long run", func() error { return testcluster.Expect("runs", len(c.Entries().Of("long")), 1) })
			testcluster.Eventually(t, "a waiting firing", waits("long on yacron-c"))

			c.Nodes[2].Kill()
			for _, n := range c.Nodes[:2] {
				n.Stop()
			}
			for _, n := range c.Nodes[:2] {
				n.Start()
			}
			testcluster.Eventually(t, "a majority", c.Nodes[0].Sees(3, 2, "yacron-a"))
			testcluster.Eventually(t, "a firing that still waits", waits("long on yacron-c (unreachable)"))
			var waiting time.Time
			testcluster.Eventually(t, "a firing in the leader's queue", func() error {
				job, err := c.Nodes[0].Job("tick")
				if err != nil {
					return err
				}
				if job.Owed != nil {
					waiting = job.Owed.Last.Time
				}
				return testcluster.Expect("owed", job.Owed != nil, true)
			})
			if entries := c.Entries(); entries[len(entries)-1].Job != "long" {
				t.Fatalf("a job ran without a slot: %+v", entries)
			}

			if err := os.Remove(hold); err != nil {
				t.Fatal(err)
			}
			free(c)
			testcluster.Eventually(t, "the firing that waited", func() error {
				ran := slices.ContainsFunc(c.Entries(), func(e testcluster.Entry) bool { return e.Firing.Equal(waiting) })
				return testcluster.Expect("it ran", ran, true)
			})
			if twice := c.Entries().Duplicates(); len(twice) > 0 {
				t.Errorf("ran twice: %+v", twice)
			}
		})
	}
}
