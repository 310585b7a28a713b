package e2e

import (
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/testcluster"
	"github.com/yacron2/yacron2/test/testutil"
)

const lostAfter, lostKillTimeout, lostRetryDelay = 20 * time.Second, time.Second, time.Second

// startBackup starts three voters and a job with lostAfter, and returns once the job runs on the first voter. Attempt N
// writes its process ID to the file pid-N, and ignores SIGTERM. It ends when the file end exists.
func startBackup(tb testing.TB) (*testcluster.Cluster, stage) {
	s := newStage(tb)
	c := testcluster.New(tb, testcluster.Options{Durable: true})
	c.Start()
	c.AwaitAgreement(c.Nodes[0].NodeName)
	firing := time.Now().UTC().Add(5 * time.Second)
	for _, n := range c.Nodes {
		n.WriteJobs(testcluster.Job{
			Name: "backup", Schedule: firing.Format("5 4 15 * * * *"),
			Command: s.script(`trap "" TERM; echo $$ >pid; mv pid pid-$YACRON2_ATTEMPT; await end; touch done-$YACRON2_ATTEMPT`),
			More: fmt.Sprintf("lostAfter: %v\nkillTimeout: %v\nonFailure: {retry: {maximumRetries: 1, initialDelay: %v, interrupted: true}}",
				lostAfter, lostKillTimeout, lostRetryDelay),
		})
		n.Reload()
	}
	tb.Cleanup(func() { s.touch("end") })
	s.await("pid-1")
	return c, s
}

func TestRestartKeepsARunWithLostAfter(t *testing.T) {
	testutil.Long(t, "it outlasts lostAfter")
	t.Parallel()
	for name, restart := range map[string]func(*testing.T, *testcluster.Node){
		"upgrade": upgrade,
		"crash":   func(_ *testing.T, n *testcluster.Node) { n.Kill(); n.Start() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, s := startBackup(t)
			restart(t, c.Nodes[0])
			testcluster.SleepUntil(time.Now().Add(lostAfter + 2*lostKillTimeout))
			s.touch("end")
			s.await("done-1")
		})
	}
}

func TestAdoptedRunWithoutContactIsKilled(t *testing.T) {
	testutil.Long(t, "the agent tries to make contact for ten seconds")
	t.Parallel()
	c, s := startBackup(t)
	a := c.Nodes[0]
	testcluster.Eventually(t, "the start is recorded", seesRunning(t, c.Nodes[1], "backup"))
	c.Kill()
	a.Start()
	testcluster.Eventually(t, "the interruption", a.Logged("ending a run with lostAfter"))

	c.Nodes[1].Start()
	s.await("pid-2")
	s.touch("end")
	s.await("done-2")
}

// BenchmarkPowerCut measures the time until the next attempt of a job whose gossip leader has lost power. A stopped
// process stands in for the dead host, because neither closes its connections.
func BenchmarkPowerCut(b *testing.B) {
	var total time.Duration
	for b.Loop() {
		c, s := startBackup(b)
		pid, err := strconv.Atoi(strings.TrimSpace(s.read("pid-1")))
		testutil.Must(b, err)
		cut := time.Now()
		c.Nodes[0].Pause()
		testutil.Must(b, syscall.Kill(pid, syscall.SIGKILL))
		testcluster.EventuallyWithin(b, 2*time.Minute, "the next attempt", func() error {
			return testcluster.Expect("started", s.read("pid-2") != "", true)
		})
		total += time.Since(cut)
		c.Kill()
	}
	mean := total / time.Duration(b.N)
	b.ReportMetric(mean.Seconds(), "s-to-next-attempt")
	b.ReportMetric((mean - lostAfter - lostKillTimeout - lostRetryDelay).Seconds(), "s-beyond-the-settings")
	b.ReportMetric(0, "ns/op")
}
