package scheduler

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// A manual start does not wait for a slow store, so no state shows it.
func TestReplaceSkipsAFiringBesideAnUnseenRunOfAnotherNode(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.b.lasts("j", time.Minute)
		c.begin(testJob(t, "j", "* * * * *", leader, concurrency(jobspec.Replace)))
		wait(30 * time.Second)
		c.b.co.stall(true)
		must(t, c.b.StartJob(t.Context(), "j"))
		c.b.co.stall(false)
		wait(100 * time.Second)
		equal(t, "the leader", c.a.verdicts("j"), []string{"skipped running-elsewhere x1", "run granted x1"})
	})
}

// The second manual start waits for the first to end, in the fallback lane. Meanwhile the cluster grants a firing.
func TestReplaceAcrossLanesLeavesOneRun(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour, stubborn: 20 * time.Second} }
		co := newFakeCoordinator(cutOff())
		h.begin(true, co, testJob(t, "j", "1 0 * * *", leader, concurrency(jobspec.Replace)))
		wait(50 * time.Second)
		must(t, h.StartJob(t.Context(), "j"))
		time.AfterFunc(time.Second, func() { co.set(leading()) })
		must(t, h.StartJob(t.Context(), "j"))
		wait(time.Minute)
		if s, _ := h.Job("j"); len(s.PIDs) != 1 {
			t.Errorf("processes: %v", s.PIDs)
		}
	})
}

func TestRunThatIsLeftFromAPartitionDoesNotStopReplace(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.c.lasts("j", time.Hour)
		c.begin(testJob(t, "j", "* * * * *", prefer, concurrency(jobspec.Replace)))
		wait(30 * time.Second)
		c.cut(c.c)
		wait(time.Minute)
		c.cut()
		wait(2 * time.Minute)
		equal(t, "the node", c.c.firings("j"), []string{"00:01/1"})
		equal(t, "the leader", c.a.firings("j"), []string{"00:01/1", "00:02/1", "00:03/1"})
	})
}
