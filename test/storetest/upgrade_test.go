package storetest

import (
	"os/exec"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/testcluster"
	"github.com/yacron2/yacron2/test/testutil"
)

// A cluster is upgraded from 0.2.0 node by node, downgraded, and upgraded again. In between, both versions run and
// take turns in leading. No firing runs twice, and each has a run or a record.
func TestUpgradeAndDowngrade(t *testing.T) {
	t.Parallel()
	testutil.Long(t, "it builds version 0.2.0")
	old := testcluster.BinaryOf020(t)
	onEach(t, false, func(t *testing.T, build builder) {
		f := build(t, steady, hasty).durable(2)
		isOld := map[*testcluster.Node]bool{}
		for _, n := range f.Nodes {
			isOld[n] = true
			n.Prepare = func(cmd *exec.Cmd) {
				if isOld[n] {
					cmd.Path = old
				}
			}
		}
		a, b := f.Nodes[0], f.Nodes[1]
		a.Start()
		f.awaitRuns(t, leaderJob, f.AwaitLeader(a))
		b.Start()
		from := testcluster.NextSecond()
		for _, step := range []struct {
			node       *testcluster.Node
			crash, old bool // how it ends, and which version starts
			what       string
		}{
			{b, false, false, "the old version leads a new follower"},
			{a, false, true, "old to new"},
			{b, false, false, "new to old"},
			{a, true, true, "old to new after a crash"},
			{b, true, false, "new to old after a crash"},
			{a, false, false, "all are upgraded"},
			{b, false, true, "new to new"},
			{a, false, true, "all are downgraded"},
			{b, false, false, "old to old"},
			{a, false, false, "all are upgraded again"},
		} {
			f.AwaitLeader()
			t.Logf("%s: %s", time.Now().Format(time.TimeOnly), step.what)
			if step.crash {
				step.node.Kill()
			} else {
				step.node.Stop()
			}
			leader := f.AwaitLeader(f.Others(step.node)...)
			isOld[step.node] = step.old
			step.node.Start()
			f.awaitRuns(t, leaderJob, leader)
			f.awaitRuns(t, catchUpJob, leader)
			// The history keeps 50 records, so they are checked after each step.
			to := time.Now().Truncate(time.Second)
			if !step.crash || !isOld[leader] { // 0.2.0 does not record all that it misses after a crash of any leader
				f.awaitAccounted(t, leaderJob, from, to)
			}
			f.awaitAccounted(t, catchUpJob, from, to)
			from = to
		}
		if doubled := f.Entries().Duplicates(); len(doubled) > 0 {
			t.Errorf("doubled firings: %v", doubled)
		}
	})
}
