package backends

import (
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// restart ends one of two nodes, and starts it again when the other one leads.
type restart struct {
	node       int
	crash, old bool // how it ends, and which version starts
	what       string
}

// During the upgrade, both versions run and take turns in leading.
var upgradeSteps = []restart{
	{node: 1, what: "the old version leads a new follower"},
	{node: 0, old: true, what: "old to new"},
	{node: 1, what: "new to old"},
	{node: 0, crash: true, old: true, what: "old to new after a crash"},
	{node: 1, crash: true, what: "new to old after a crash"},
	{node: 0, what: "all are upgraded"},
}

var downgradeSteps = []restart{
	{node: 1, old: true, what: "new to new"},
	{node: 0, old: true, what: "all are downgraded"},
	{node: 1, what: "old to old"},
	{node: 0, what: "all are upgraded again"},
}

func TestUpgradeAndDowngrade(t *testing.T) {
	t.Parallel()
	testutil.Long(t, "it builds the previous version")
	onEach(t, false, upgradeAndDowngrade)
}

// upgradeAndDowngrade starts two nodes of the previous release and restarts them. No firing may run twice, and each
// needs a run or a record.
func upgradeAndDowngrade(t *testing.T, build builder) {
	previous := testcluster.PreviousBinary(t)
	f := build(t, steady, hasty).durable(2)
	start := func(n *testcluster.Node, old bool) {
		if old {
			n.UseBinary(previous)
		} else {
			n.UseBinary("")
		}
		n.Start()
	}
	start(f.Nodes[0], true)
	f.awaitRuns(t, leaderJob, f.AwaitLeader(f.Nodes[0]))
	start(f.Nodes[1], true)
	from := testcluster.NextSecond()
	for _, step := range slices.Concat(upgradeSteps, downgradeSteps) {
		f.AwaitLeader()
		t.Logf("%s: %s", time.Now().Format(time.TimeOnly), step.what)
		n := f.Nodes[step.node]
		if step.crash {
			n.Kill()
		} else {
			n.Stop()
		}
		leader := f.AwaitLeader(f.Others(n)...)
		start(n, step.old)
		f.awaitRuns(t, leaderJob, leader)
		f.awaitRuns(t, catchUpJob, leader)
		// The history keeps 50 records, so they are checked after each step.
		to := time.Now().Truncate(time.Second)
		f.awaitAccounted(t, leaderJob, from, to)
		f.awaitAccounted(t, catchUpJob, from, to)
		from = to
	}
	if doubled := f.Entries().Duplicates(); len(doubled) > 0 {
		t.Errorf("doubled firings: %v", doubled)
	}
}
