package e2e

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Three voters with 20 workers run each firing once while 15 workers and the leader are killed. With -v, the test shows
// what the idle nodes cost.
func TestTwentyWorkers(t *testing.T) {
	names := []string{"a", "b", "c"}
	for i := range 20 {
		names = append(names, fmt.Sprintf("w%02d", i))
	}
	c := testcluster.New(t, testcluster.Options{Names: names, Joined: true})
	voters, workers := c.Nodes[:3], c.Nodes[3:]
	testcluster.Form(voters...)
	for _, w := range workers {
		w.Join(voters[0].Invite(w, "-worker"))
	}
	for _, w := range workers {
		w.Start() // One at a time, because all handshakes share the CPU of one machine.
		testcluster.Eventually(t, w.NodeName+" is connected", w.Sees(3, 3, "a"))
	}
	for _, n := range c.Nodes {
		testcluster.Eventually(t, n.NodeName+" is healthy", says(n, "status", "All is well"))
	}
	logIdleCost(t, voters[0], voters[1], workers[0], workers[19])

	for _, n := range c.Nodes {
		n.WriteJobs(joinJobs(c.Journal)[0], namedJob(c.Journal, "w00, w19"))
	}
	awaitRunOn(t, c, "leader", voters[0])
	awaitRunOn(t, c, "named", workers[0])
	from := testcluster.NextSecond()
	for _, w := range workers[1:15] {
		w.Kill()
	}
	// A node that dies between a grant and the start loses that firing, so each owner is killed just after a run.
	awaitRunOn(t, c, "named", workers[0])
	workers[0].Kill()
	awaitRunOn(t, c, "leader", voters[0])
	voters[0].Kill()

	to := testcluster.NextSecond().Add(10 * time.Second)
	testcluster.SleepUntil(to)
	for _, job := range []string{"leader", "named"} {
		testcluster.Eventually(t, "each firing of "+job+" runs once", func() error { return c.Entries().Of(job).Each(from, to, 1, nil) })
	}
	testcluster.Eventually(t, "the workers follow the new leader", workers[19].Sees(3, 2, "b"))
}

// logIdleCost measures some nodes for one gossip interval.
func logIdleCost(t *testing.T, nodes ...*testcluster.Node) {
	t.Helper()
	const period = 30 * time.Second
	testcluster.SleepUntil(time.Now().Add(period / 2)) // The work that follows the last join is not idle cost.
	cpu, written := make([]time.Duration, len(nodes)), make([]int64, len(nodes))
	for i, n := range nodes {
		cpu[i], written[i] = n.CPU(), bytesWritten(t, n)
	}
	testcluster.SleepUntil(time.Now().Add(period))
	for i, n := range nodes {
		t.Logf("%s: %.2f%% of a core, %d MiB resident, %d MiB without the program, %.0f bytes written per second", n.NodeName,
			100*(n.CPU()-cpu[i]).Seconds()/period.Seconds(), n.RSS()>>20, n.DataRSS()>>20, float64(bytesWritten(t, n)-written[i])/period.Seconds())
	}
}

// bytesWritten returns how much an agent has written to sockets and files.
func bytesWritten(t *testing.T, n *testcluster.Node) (written int64) {
	t.Helper()
	counters, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", n.PID()))
	testutil.Must(t, err)
	_, err = fmt.Sscanf(string(counters), "rchar: %d\nwchar: %d", new(int64), &written)
	testutil.Must(t, err)
	return written
}
