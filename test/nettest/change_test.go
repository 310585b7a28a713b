package nettest

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// A stopping leader cancels its job after shutdownTimeout and logs that. The next leader takes over at once, but
// starts no second copy of a job that must not overlap. No firing is lost.
func TestHandOverDuringARun(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{Jobs: func(j testcluster.Journal) []testcluster.Job {
		return append(ticks(j), testcluster.Job{Name: "long", Policy: "Leader", More: "concurrencyPolicy: Forbid",
			Command: fmt.Sprintf("%s; until [ -e %[2]s.release ] || [ ! -e %[2]s ]; do sleep 0.1; done", j.Write(), string(j))})
	}})
	leader, next := c.Nodes[0], c.Nodes[1]
	w := c.Watch(leaderJob)
	defer w.Stop()
	leader.WriteFile("limit.yaml", "shutdownTimeout: 3\n")
	leader.MustCommand("reload")
	testcluster.Eventually(t, "the long job", c.Journal.RanOn("long", leader.NodeName, time.Time{}))
	from := testcluster.NextSecond()

	leader.Terminate()
	testcluster.Eventually(t, "the next leader", testcluster.Leads(next, true))
	testcluster.Eventually(t, "its runs", c.Journal.RanOn(leaderJob, next.NodeName, testcluster.NextSecond()))
	leader.AwaitExit() // with exit code 0
	testcluster.Eventually(t, "the log of the timeout and the cancelled job", testcluster.All(
		leader.Logged("shutdown wait ended: cancelling the remaining jobs"), leader.Logged("job=long", "cancelled")))
	for _, e := range c.Entries().Of("long") {
		if e.Node != leader.NodeName && e.Firing.Before(from.Add(2*time.Second)) {
			t.Errorf("a second copy was started while the first one ran: %v", e)
		}
	}
	if err := os.WriteFile(string(c.Journal)+".release", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	leader.Restore()
	mustLeadAgain(t, c)
	if b := auditStrictly(t, w, from); len(b.Lost) > 0 {
		t.Errorf("a graceful hand-over lost firings: %v", b.Lost)
	}
}

// Nodes get a new job set one by one. Jobs in both sets never run twice, and keep running while a
// majority has either set. The difference is shown as drift, not as a failure. New jobs start when a
// majority has them.
func TestRollingChange(t *testing.T) {
	t.Parallel()
	var added testcluster.Job
	c := start(t, testcluster.Options{Interval: 1, DriftAfter: 2, Jobs: func(j testcluster.Journal) []testcluster.Job {
		added = testcluster.Job{Name: "added", Policy: "Leader", Command: j.Write()}
		return ticks(j)
	}})
	w := c.Watch(leaderJob)
	defer w.Stop()
	from := testcluster.NextSecond()
	for i, n := range c.Nodes {
		n.WriteJobs(append(ticks(c.Journal), added)...)
		n.Reload()
		switch i {
		case 0: // isolated: the other two continue
			testcluster.Eventually(t, "drift", testcluster.All(
				c.Nodes[1].SeesPeer(n, "drifted"), n.SeesPeer(c.Nodes[1], "drifted"), testcluster.Leads(c.Nodes[1], true)))
			testcluster.Eventually(t, "the job that is in both sets", c.Journal.RanOn(leaderJob, c.Nodes[1].NodeName, testcluster.NextSecond()))
			mustRunNoLeaderJob(t, c, n, 3)
			if ran := c.Entries().Of(added.Name); len(ran) > 0 {
				t.Errorf("the new job ran before a majority had it: %v", ran)
			}
		case 1: // the majority
			testcluster.Eventually(t, "a leader of the new set", testcluster.All(testcluster.Leads(c.Nodes[0], true), testcluster.Leads(c.Nodes[2], false)))
			testcluster.Eventually(t, "both jobs", testcluster.All(
				c.Journal.RanOn(leaderJob, c.Nodes[0].NodeName, testcluster.NextSecond()), c.Journal.RanOn(added.Name, c.Nodes[0].NodeName, testcluster.NextSecond())))
		}
	}
	mustLeadAgain(t, c)
	auditStrictly(t, w, from)
	if doubled := c.Entries().Of(added.Name).Duplicates(); len(doubled) > 0 {
		t.Errorf("firings of the new job ran more than once: %v", doubled)
	}
	for _, n := range c.Nodes {
		if strings.Contains(n.Log(), "unreachable before=agreed") {
			t.Errorf("%s reported a node with another job set as unreachable", n.NodeName)
		}
	}
}
