package backends

import (
	"errors"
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

// A Leader job runs on the first matching node, unless the leader matches.
func TestNodes(t *testing.T) {
	t.Parallel()
	onEach(t, false, func(t *testing.T, build builder) {
		f := build(t, steady, func(j testcluster.Journal) []testcluster.Job {
			return []testcluster.Job{{Name: leaderJob, Command: j.Write(), More: "nodes: [db]\nstartingDeadline: 2"}}
		})
		a, b, c := f.Nodes[0], f.Nodes[1], f.Nodes[2]
		tag := func(n *testcluster.Node) {
			n.Tags = []string{"db"}
			n.WriteConfig()
		}
		tag(a)
		tag(b)
		c.Start()
		f.AwaitLeader(c)
		testcluster.Eventually(t, "a miss for lack of a node", func() error {
			runs, err := c.Client.Runs(t.Context(), leaderJob)
			if err == nil && !slices.ContainsFunc(runs.Missed, func(m api.Missed) bool { return m.Code == "no-node" }) {
				err = fmt.Errorf("missed: %+v", runs.Missed)
			}
			return err
		})
		b.Start()
		f.awaitRuns(t, leaderJob, b)
		a.Start()
		f.awaitRuns(t, leaderJob, a)
		a.Kill()
		f.awaitRuns(t, leaderJob, b)
		tagged := time.Now()
		tag(c)
		c.Reload()
		f.awaitRuns(t, leaderJob, c)
		if early := f.Entries().On(c.NodeName).Between(time.Time{}, tagged.Add(-3*time.Second)); len(early) > 0 {
			t.Errorf("it ran on a node that did not match: %+v", early)
		}
		f.check(t)
	})
}

// The runs of all nodes share the slot of a limit.
func TestUses(t *testing.T) {
	t.Parallel()
	onEach(t, false, func(t *testing.T, build builder) {
		f := build(t, steady, func(j testcluster.Journal) []testcluster.Job {
			command := fmt.Sprintf("echo begin >> %[1]s.slot; %s; sleep 0.2; echo end >> %[1]s.slot", string(j), j.Write())
			const more = "uses: [db]\nconcurrencyPolicy: Forbid"
			return []testcluster.Job{{Name: leaderJob, Command: command, More: more}, {Name: "each", Policy: "EveryNode", Command: command, More: more}}
		}).durable(3)
		for _, n := range f.Nodes {
			n.WriteFile("limits.yaml", "limits: {db: 1}")
		}
		f.Start()
		f.awaitRuns(t, leaderJob, f.AwaitLeader())
		f.awaitRuns(t, "each", f.Nodes...)
		events, err := os.ReadFile(string(f.Journal) + ".slot")
		if err != nil || strings.Contains(string(events), "begin\nbegin") {
			t.Errorf("runs overlap: %q, %v", events, err)
		}
		f.check(t)
	})
}

func TestDrain(t *testing.T) {
	t.Parallel()
	onEach(t, false, func(t *testing.T, build builder) {
		f := build(t, steady, testcluster.DrainJobs).durable(3)
		f.Start()
		testcluster.CheckDrain(t, f.Cluster, f.AwaitLeader())
	})
}

// A pod that is killed during a step never returns under its name.
func TestRemoveFreesTheWorkOfADeadNode(t *testing.T) {
	testutil.Long(t, "it waits for a heartbeat to expire")
	t.Parallel()
	onEach(t, false, func(t *testing.T, build builder) {
		f := build(t, steady, func(j testcluster.Journal) []testcluster.Job {
			hangs := `; while [ $YACRON2_NODE = yacron-a ] && kill -0 $PPID; do sleep 0.2; done`
			return []testcluster.Job{{Name: leaderJob, Command: j.Write()}, {Name: "step", After: leaderJob, Command: j.Write() + hangs, More: "uses: [db]"}}
		})
		a, b := f.Nodes[0], f.Nodes[1]
		b.Socket = filepath.Join(f.Dir, "api.sock") // for the scope admin
		b.WriteConfig()
		var err error
		b.Client, err = api.NewClient(api.ClientConfig{Address: b.API()})
		testutil.Must(t, err)
		for _, n := range []*testcluster.Node{a, b} {
			n.WriteFile("limits.yaml", "limits: {db: 1}")
			n.Start()
			f.AwaitLeader(a)
		}
		awaitOutput(t, b, "still sending heartbeats", "cluster", "remove", a.NodeName)
		awaitOutput(t, b, "no node of that name", "cluster", "remove", "typo")
		testcluster.Eventually(t, "the step", func() error { return testcluster.Expect("starts", len(f.Entries().Of("step")), 1) })
		awaitOutput(t, b, `"running": true`, "job", "show", "-format=json", "-cluster", "step")
		a.Kill()
		awaitOutput(t, b, "yacron2 cancel step -lost", "status")
		awaitOutput(t, b, `"unreachable": true`, "job", "show", "-format=json", "-cluster", "step")
		b.MustCommand("cluster", "remove", a.NodeName)
		f.awaitRuns(t, "step", b)
		awaitOutput(t, b, "lost", "runs", "-status=lost")
		f.check(t)
	})
}

// The node has not noticed yet that its link to the store is down.
func TestPauseIsConfirmedOnlyOnceItIsStored(t *testing.T) {
	t.Parallel()
	f := onEtcd(t, steady, ticks).durable(2)
	f.Start()
	n := f.Others(f.AwaitLeader())[0]
	f.awaitRuns(t, leaderJob, f.Others(n)...)
	unreached := func(want int) error {
		p, err := n.Client.PauseAll(t.Context(), leaderJob, api.PauseRequest{Note: "<a & b>"})
		return errors.Join(err, testcluster.Expect("unreached", len(p.Unreached), want))
	}
	testcluster.Eventually(t, "a confirmed pause", func() error { return unreached(0) })
	f.links[n.NodeName].Block()
	defer f.links[n.NodeName].Heal()
	testutil.Must(t, unreached(1))
}
