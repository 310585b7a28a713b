package e2e

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const lostAfter, lostKillTimeout, lostRetryDelay = 40 * time.Second, time.Second, time.Second

// adoptionLimit is the least time that an agent has to make contact for an adopted run.
const adoptionLimit = 10 * time.Second

// startBackup starts three voters and a job with lostAfter, and returns once the job runs on the first voter. Attempt N
// writes its process ID to the file pid-N, and ignores SIGTERM. It ends when the file end exists.
func startBackup(tb testing.TB, options testcluster.Options, lostAfter time.Duration) (*testcluster.Cluster, stage) {
	s := newStage(tb)
	c := testcluster.New(tb, options)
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

// forEachRestart runs a test for each way in which the next agent adopts the backup of the first voter.
func forEachRestart(t *testing.T, test func(t *testing.T, c *testcluster.Cluster, s stage, restart func())) {
	t.Parallel()
	for name, kind := range map[string]struct {
		durable bool
		restart func(*testing.T, *testcluster.Node)
	}{
		"upgrade":                   {true, upgrade},
		"upgrade without a dataDir": {false, upgrade},
		"crash":                     {true, func(_ *testing.T, n *testcluster.Node) { n.Kill(); n.Start() }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, s := startBackup(t, testcluster.Options{Durable: kind.durable}, lostAfter)
			testcluster.Eventually(t, "the start is recorded", seesRunning(t, c.Nodes[1], "backup"))
			if kind.durable {
				testcluster.Eventually(t, "the first contact is saved", hasSavedContact(c.Nodes[0]))
			}
			test(t, c, s, func() { kind.restart(t, c.Nodes[0]) })
		})
	}
}

// hasSavedContact checks that the next agent will know the time of a contact. Until then, it gets only adoptionLimit.
func hasSavedContact(n *testcluster.Node) func() error {
	return func() error {
		log, err := os.ReadFile(filepath.Join(n.DataDir, "history.db.wal"))
		if err != nil {
			return err
		}
		key := base64.StdEncoding.AppendEncode(nil, []byte("last contact"))
		return testcluster.Expect("saved", bytes.Contains(log, key), true)
	}
}

// The next agent makes its first contact well after adoptionLimit, as it would on a busy link.
func TestRestartKeepsARunWithLostAfter(t *testing.T) {
	testutil.Long(t, "it outlasts lostAfter")
	forEachRestart(t, func(t *testing.T, c *testcluster.Cluster, s stage, restart func()) {
		outage := time.Now()
		c.Nodes[1].Pause()
		c.Nodes[2].Pause()
		restart()
		testcluster.SleepUntil(time.Now().Add(adoptionLimit + 3*time.Second))
		c.Nodes[1].Resume()
		c.Nodes[2].Resume()

		testcluster.SleepUntil(outage.Add(lostAfter + 2*lostKillTimeout))
		s.touch("end")
		s.await("done-1")
	})
}

// The restart neither shortens lostAfter to adoptionLimit, nor lets it begin again.
func TestAdoptedRunGetsTheRestOfLostAfter(t *testing.T) {
	testutil.Long(t, "it outlasts lostAfter")
	forEachRestart(t, func(t *testing.T, c *testcluster.Cluster, s stage, restart func()) {
		const restartAfter, tolerance = 12 * time.Second, 8 * time.Second
		outage := time.Now()
		c.Nodes[1].Pause()
		c.Nodes[2].Pause()
		testcluster.SleepUntil(outage.Add(restartAfter))
		restart()
		testcluster.EventuallyWithin(t, 2*lostAfter, "the interruption", c.Nodes[0].Logged("ending a run with lostAfter"))
		assert.WithinDuration(t, outage.Add(lostAfter), time.Now(), tolerance, "time of the interruption")

		c.Nodes[1].Resume()
		c.Nodes[2].Resume()
		if c.Nodes[0].DataDir == "" {
			// The next agent has no copy of the job's state. If it reaches only one peer at first, it sets a fence.
			isFenced := c.Nodes[0].Logged("run lost", "attempt=2", "stored state was lost")
			testcluster.Eventually(t, "the retry, or the record of its fence", func() error {
				return testcluster.Expect("decided", s.read("pid-2") != "" || isFenced() == nil, true)
			})
			if isFenced() == nil {
				return
			}
		}
		s.await("pid-2")
		s.touch("end")
		s.await("done-2")
	})
}

// BenchmarkPowerCut measures the time until the next attempt of a job whose gossip leader has lost power. A stopped
// process stands in for the dead host, because neither closes its connections.
func BenchmarkPowerCut(b *testing.B) {
	const shortestLostAfter = 20 * time.Second
	var total time.Duration
	for b.Loop() {
		c, s := startBackup(b, testcluster.Options{Durable: true}, shortestLostAfter)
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
	b.ReportMetric((mean - shortestLostAfter - lostKillTimeout - lostRetryDelay).Seconds(), "s-beyond-the-settings")
	b.ReportMetric(0, "ns/op")
}
