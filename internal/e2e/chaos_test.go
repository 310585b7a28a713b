package e2e

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/internal/testcluster"
)

// TestChaos kills, stops, freezes and restores agents at random. No Leader firing may run twice, and the
// cluster must agree afterwards. YACRON2_CHAOS_TIME sets the duration, and YACRON2_CHAOS_SEED repeats a run.
func TestChaos(t *testing.T) {
	t.Parallel()
	duration := 20 * time.Second
	if testing.Short() {
		duration = 8 * time.Second
	}
	chaos := testcluster.NewChaos(t, "YACRON2_CHAOS_TIME", "YACRON2_CHAOS_SEED", duration)

	c := testcluster.New(t, testcluster.Options{Jobs: ticks})
	c.Start()
	c.AwaitAgreement("yacron-a")
	awaitLeaderRun(t, c)
	from := testcluster.NextSecond()

	chaos.Run(chaos.Duration, 1500*time.Millisecond, func() { toggleFault(chaos, chaos.Pick(c.Nodes)) })
	for _, n := range c.Nodes {
		n.Restore()
	}
	c.AwaitAgreement("yacron-a")
	awaitLeaderRun(t, c)
	mustNotRunTwice(t, c, leaderJob)
	ran, lost := 0, 0
	for _, times := range c.Entries().Of(leaderJob).Times(from, time.Now().Add(-time.Second), time.Second) {
		if times > 0 {
			ran++
		} else {
			lost++
		}
	}
	t.Logf("faults %v; %d firings ran, %d did not", chaos.Count, ran, lost)
	if ran == 0 {
		t.Error("no firing ran at all")
	}
}

// toggleFault restores a node that is down, and otherwise injects a random fault.
func toggleFault(chaos *testcluster.Chaos, n *testcluster.Node) {
	if n.Down() {
		n.Restore()
		return
	}
	switch chaos.Rand.IntN(3) {
	case 0:
		n.Kill()
		chaos.Count["killed"]++
	case 1:
		if _, err := n.Cluster(); err != nil {
			return // it may not have a signal handler yet
		}
		n.Terminate()
		chaos.Count["stopped"]++
	case 2:
		n.Pause()
		chaos.Count["frozen"]++
	}
}
