package testcluster

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// DrainJobs returns the jobs of a cluster for CheckDrain.
func DrainJobs(j Journal) []Job {
	return []Job{
		{Name: "leader", Policy: "Leader", Command: j.Write()},
		{Name: "prefer", Policy: "PreferLeader", Command: j.Write()},
		{Name: "long", Policy: "Leader", More: "concurrencyPolicy: Forbid",
			Command: fmt.Sprintf("[ -e %[2]s.hold ] || exit 0; %[1]s; while [ -e %[2]s.hold ]; do sleep 0.1; done", j.Write(), string(j))},
	}
}

// CheckDrain drains the nodes of a running cluster of three with data directories. All backends behave alike.
func CheckDrain(t *testing.T, c *Cluster, leader *Node) {
	t.Helper()
	others := c.Others(leader)
	says := func(n *Node, want int, text string, args ...string) func() error {
		return func() error {
			if stdout, stderr, code := n.Command(args...); code != want || !strings.Contains(stdout+stderr, text) {
				return fmt.Errorf("%v on %s exited with %d, want %d and %q:\n%s%s", args, n.NodeName, code, want, text, stdout, stderr)
			}
			return nil
		}
	}
	must := func(check func() error) {
		t.Helper()
		testutil.Must(t, check())
	}
	name, hold := leader.NodeName, string(c.Journal)+".hold"
	must(func() error { return os.WriteFile(hold, nil, 0o600) })
	Eventually(t, "the long job runs", c.Journal.RanOn("long", name, time.Time{}))
	Eventually(t, "the drain waits for it", says(others[0], 1, "it still runs long", "node", "drain", "-deadline=1s", name))
	must(says(others[0], 0, "not done yet: it runs long", "members"))
	must(says(others[0], 1, "does not know that node", "node", "drain", "nobody"))
	must(func() error { return os.Remove(hold) })
	must(says(others[0], 0, "Drained "+name, "node", "drain", name))
	drained := time.Now()

	leader.Stop()
	leader.Start()
	Eventually(t, "it stays drained", says(leader, 0, "this node is drained", "why", "leader"))
	if !strings.Contains(leader.MustGet("/metrics"), "yacron2_cluster_drained 1") {
		t.Error("the metrics do not show the drain")
	}
	Eventually(t, "the second drain", says(others[0], 0, "Drained", "node", "drain"))
	Eventually(t, "the last node runs the jobs", c.Journal.RanOn("leader", others[1].NodeName, time.Now()))
	must(says(others[0], 1, "is the last node that can run leader, prefer, long", "node", "drain", others[1].NodeName))
	if late := c.Entries().On(name).Between(drained, NextSecond()); len(late) > 0 {
		t.Errorf("the drained node has started %+v", late)
	}

	must(says(others[0], 0, "is in service", "node", "undrain", name))
	Eventually(t, "the third drain", says(others[1], 0, "Drained", "node", "drain"))
	Eventually(t, "the first node is back", c.Journal.RanOn("leader", name, time.Now()))
	must(says(leader, 0, "Drained", "node", "drain", "-force"))
	Eventually(t, "a drained node is the last resort", c.Journal.RanOn("leader", name, NextSecond()))
	if twice := c.Entries().Of("leader").Duplicates(); len(twice) > 0 {
		t.Errorf("firings ran twice: %+v", twice)
	}
}
