package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/testcluster"
)

// fence is the time after its start in which an agent without stored votes grants no firing.
const fence = 2 * time.Second

// A firing does not run twice when its voters restart and another node claims it. With stored votes they
// answer that it was granted; without them they abstain.
func TestRestartedVoters(t *testing.T) {
	t.Parallel()
	t.Run("durable", func(t *testing.T) {
		t.Parallel()
		testRestartedVoters(t, true, "had voted for another process", "denied", "holds it")
	})
	t.Run("memory", func(t *testing.T) {
		t.Parallel()
		testRestartedVoters(t, false, "had started too recently", "missed", "had started too recently")
	})
}

// testRestartedVoters expects a pending claim with the reason one while one voter has restarted. After
// both have restarted, it expects the outcome end with the reason both on the current leader.
func testRestartedVoters(t *testing.T, durable bool, one, end, both string) {
	for range 8 {
		if askRestartedVoters(t, durable, one, end, both) {
			return
		}
		t.Log("the record of the run arrived before the kill: repeating")
	}
	t.Fatal("no restarted voter was ever asked")
}

// askRestartedVoters returns false if the record of the run reached the frozen node, which then has no
// reason to ask.
func askRestartedVoters(t *testing.T, durable bool, one, end, both string) bool {
	const every = 5 * time.Second
	c := testcluster.New(t, testcluster.Options{Durable: durable, Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: leaderJob, Policy: "Leader", Schedule: "*/5 * * * * * *", Command: j.Write()}}
	}})
	claimant, asking, voter := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	c.Start()
	c.AwaitAgreement(claimant.NodeName)
	awaitLeaderRun(t, c)

	// Freeze the later claimant across the due time, so that it does not vote.
	var firing time.Time
	testcluster.Eventually(t, "the seconds before a firing", func() error {
		firing = time.Now().Truncate(every).Add(every)
		if left := time.Until(firing); left > 2*time.Second || left < time.Second/2 {
			return fmt.Errorf("%v to go", left)
		}
		asking.Pause()
		if late := time.Since(firing); late > 0 {
			asking.Resume()
			return fmt.Errorf("%v too late", late)
		}
		return nil
	})
	if err := testcluster.Poll(testcluster.Patience, 2*time.Millisecond, c.Journal.RanOn(leaderJob, claimant.NodeName, firing)); err != nil {
		t.Fatal(err)
	}
	voter.Kill()
	claimant.Kill()
	voter.Start()
	asking.Resume()
	refused := func(n *testcluster.Node, outcome, reason string) error {
		d, err := decision(n, leaderJob, firing)
		if err == nil && (d.Outcome != outcome || !strings.Contains(d.Reason, reason)) {
			err = fmt.Errorf("%s decided %+v, want %s with %q", n.NodeName, d, outcome, reason)
		}
		return err
	}
	informed := false
	testcluster.Eventually(t, "the refusal of a restarted voter", func() error {
		job, err := asking.Client.AllNodes().Job(t.Context(), leaderJob)
		informed = err == nil && (job.LastRun != nil && job.LastRun.Firing.Equal(firing) ||
			slices.ContainsFunc(job.RunningOn, func(r api.RunningRun) bool { return r.Firing.Equal(firing) }))
		if informed {
			return nil
		}
		return refused(asking, "pending", one)
	})
	if informed {
		c.Kill()
		mustNotRunTwice(t, c, leaderJob)
		return false
	}
	claimant.Start()
	testcluster.Eventually(t, "the refusal of both", func() error {
		err := refused(asking, end, both)
		if err != nil && refused(claimant, end, both) == nil {
			return nil // it leads again and has repeated the claim
		}
		return err
	})

	testcluster.Eventually(t, "later firings", c.Journal.RanOn(leaderJob, claimant.NodeName, firing.Add(every)))
	if ran := c.Entries().Of(leaderJob).Between(firing, firing); len(ran) != 1 {
		t.Errorf("the firing ran %d times, want once: %v", len(ran), ran)
	}
	mustNotRunTwice(t, c, leaderJob)
	return true
}

// decision returns a node's newest decision about a firing.
func decision(n *testcluster.Node, job string, firing time.Time) (api.Decision, error) {
	why, err := n.Why(job)
	if err != nil {
		return api.Decision{}, err
	}
	for _, d := range slices.Backward(why.Decisions) {
		if !d.First.After(firing) && !d.Firing.Before(firing) {
			return d, nil
		}
	}
	return api.Decision{}, fmt.Errorf("%s has decided nothing about %s: %+v", n.NodeName, firing.Format(time.TimeOnly), why.Decisions)
}

// A leader whose vote is needed for a majority is killed and restarted at once. It votes on firings
// right after its start only if it has stored votes.
func TestRestartedLeader(t *testing.T) {
	t.Parallel()
	for _, durable := range []bool{true, false} {
		t.Run(fmt.Sprintf("durable=%t", durable), func(t *testing.T) {
			t.Parallel()
			c := testcluster.New(t, testcluster.Options{Jobs: ticks, Durable: durable})
			leader := c.Nodes[0]
			c.Start()
			c.AwaitAgreement(leader.NodeName)
			awaitLeaderRun(t, c)
			c.Nodes[2].Stop()

			testcluster.Eventually(t, "a firing", c.Journal.RanOn(leaderJob, leader.NodeName, testcluster.NextSecond()))
			leader.Kill()
			started := time.Now()
			leader.Start()
			c.AwaitAgreement(leader.NodeName)
			// Firings that are due before the leader is back start late, if it may vote on them.
			from, to := started.Truncate(time.Second).Add(time.Second), started.Add(fence)
			want := 0
			if durable {
				want = 1
			}
			testcluster.Eventually(t, "firings after the restart", testcluster.All(
				c.Journal.RanOn(leaderJob, leader.NodeName, to.Add(time.Second)),
				func() error { return c.Entries().Of(leaderJob).Each(from, to, want, nil) },
			))
			mustNotRunTwice(t, c, leaderJob)
		})
	}
}

// A single node stores its votes too, and resumes from them after a kill.
func TestRestartedSingleNode(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Names: []string{"yacron-a"}, Jobs: ticks, Durable: true})
	a := c.Nodes[0]
	a.Alone = false
	a.WriteConfig()
	c.Start()
	for range 3 {
		c.AwaitAgreement(a.NodeName)
		awaitLeaderRun(t, c)
		a.Kill()
		a.Start()
	}
	c.AwaitAgreement(a.NodeName)
	awaitLeaderRun(t, c)
	mustNotRunTwice(t, c, leaderJob)
}

// An agent does not start if its vote file is damaged, belongs to another node or is in use. It leaves
// the file unchanged.
func TestInvalidVoteFilePreventsStart(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Durable: true})
	a, b := c.Nodes[0], c.Nodes[1]
	file := filepath.Join(a.DataDir, "grants.db")
	c.Start()
	c.AwaitAgreement(a.NodeName)
	a.Stop()
	refuses := func(n *testcluster.Node, text string) {
		t.Helper()
		n.Start()
		n.Await()
		if log := n.Log(); n.ExitCode() == 0 || !strings.Contains(log, text) || !strings.Contains(log, "grants.db") {
			t.Errorf("exit code %d; the log does not say %q:\n%s", n.ExitCode(), text, log)
		}
	}

	// The history of a running agent is locked as well, so only its votes are borrowed.
	if err := os.Rename(file, file+".own"); err != nil {
		t.Fatal(err)
	}
	if err := os.Link(filepath.Join(b.DataDir, "grants.db"), file); err != nil {
		t.Fatal(err)
	}
	refuses(a, "in use by another process")
	b.Stop()
	refuses(a, `it belongs to "yacron-b", not to "yacron-a"`)
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	damaged := []byte("no votes")
	if err := os.WriteFile(file, damaged, 0o600); err != nil {
		t.Fatal(err)
	}
	refuses(a, "move the file away")
	if now, err := os.ReadFile(file); err != nil || string(now) != string(damaged) {
		t.Errorf("the file was changed: %v", err)
	}
	if err := os.Rename(file+".own", file); err != nil {
		t.Fatal(err)
	}
	a.Start()
	b.Start()
	c.AwaitAgreement(a.NodeName)
}
