package e2e

import (
	"math/rand/v2"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// repetitions is the number of samples in one benchmark iteration. Their median and maximum are
// reported.
const repetitions = 9

// failoverGoal is the target for the median time without a leader.
const failoverGoal = time.Second

// From the SIGKILL of the leader until both other nodes see the next one. It also reports the mean
// number of lost firings of a job that fires every second.
func BenchmarkKilledLeader(b *testing.B) {
	benchmarkFailover(b, syscall.SIGKILL)
}

// The same for a graceful stop.
func BenchmarkStoppedLeader(b *testing.B) {
	benchmarkFailover(b, syscall.SIGTERM)
}

func benchmarkFailover(b *testing.B, end os.Signal) {
	for b.Loop() {
		c := testcluster.New(b, testcluster.Options{Jobs: ticks})
		leader := c.Nodes[0]
		next := testcluster.All(leaderIs(c.Nodes[1], "yacron-b"), leaderIs(c.Nodes[2], "yacron-b"))
		c.Start()
		c.AwaitAgreement("yacron-a")
		awaitLeaderRun(b, c)
		from := testcluster.NextSecond()
		var times []time.Duration
		for range repetitions {
			awaitLeaderRun(b, c)
			// Vary the phase, so that the signal does not always come just after a firing.
			<-time.After(rand.N(time.Second))
			leader.Signal(end)
			times = append(times, testcluster.Measure(b, "the next leader", next))
			leader.Await()
			leader.Start()
			c.AwaitAgreement("yacron-a")
		}
		testcluster.Report(b, times, failoverGoal)
		awaitLeaderRun(b, c)
		lost := 0
		for _, ran := range c.Entries().Of(leaderJob).Times(from, time.Now().Add(-time.Second), time.Second) {
			if ran == 0 {
				lost++
			}
		}
		b.ReportMetric(float64(lost)/repetitions, "lost-firings")
		if doubled := c.Entries().Of(leaderJob).Duplicates(); len(doubled) > 0 {
			b.Errorf("doubled firings: %v", doubled)
		}
	}
}
