package nettest

import (
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/netcluster"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// The jobs of most tests: each fires every second.
const (
	leaderJob = "tick-leader"
	everyJob  = "tick-every-node"
)

// startingDeadline of the Leader job: after it, a firing that did not run is lost.
const startingDeadline = 10 * time.Second

// recordDelay is the maximum time from the deadline to the record of a missed firing, given a
// majority.
const recordDelay = 15 * time.Second

func ticks(j testcluster.Journal) []testcluster.Job {
	return []testcluster.Job{
		{Name: leaderJob, Policy: "Leader", Command: j.Write(),
			More: fmt.Sprintf("startingDeadline: %d\n", int(startingDeadline.Seconds()))},
		{Name: everyJob, Policy: "EveryNode", Command: j.Write()},
	}
}

// start starts all agents of a new cluster and waits until they agree and the leader has
// run a Leader job.
func start(t testing.TB, o testcluster.Options) *netcluster.Cluster {
	t.Helper()
	if o.Jobs == nil {
		o.Jobs = ticks
	}
	c := netcluster.NewCluster(t, o)
	c.Start()
	c.AwaitAgreement(c.Nodes[0].NodeName)
	testcluster.Eventually(t, "the first Leader firing", c.Journal.RanOn(leaderJob, c.Nodes[0].NodeName, testcluster.NextSecond()))
	return c
}

// leaders returns the responding nodes that report themselves as the leader.
func leaders(c *netcluster.Cluster) []string {
	var names []string
	for _, n := range c.Running() {
		if testcluster.Leads(n, true)() == nil {
			names = append(names, n.NodeName)
		}
	}
	return names
}

// auditStrictly is like audit, but also fails the test if a firing was lost without an explanation.
func auditStrictly(t testing.TB, w *netcluster.Watch, from time.Time) netcluster.Report {
	t.Helper()
	b := audit(t, w, from)
	if lost := b.Unexplained(); len(lost) > 0 {
		t.Errorf("%d firings were lost without an explanation: %v", len(lost), lost)
	}
	return b
}

// audit waits until all past firings are settled, and fails the test if one ran twice.
func audit(t testing.TB, w *netcluster.Watch, from time.Time) netcluster.Report {
	t.Helper()
	to := time.Now().Truncate(time.Second)
	settled := to.Add(startingDeadline + recordDelay)
	testcluster.SleepUntil(settled)
	a, err := w.Audit(from, to, time.Second)
	if err != nil {
		t.Fatal(err)
	}
	b := a.Report()
	t.Logf("%s", &b)
	if len(b.Duplicates) > 0 {
		t.Errorf("firings ran more than once: %v", b.Duplicates)
	}
	if b.Ran == 0 {
		t.Error("no firing ran at all")
	}
	return b
}
