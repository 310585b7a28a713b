package e2e

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// One job of each policy; each fires every second.
const (
	leaderJob = "tick-leader-only"
	preferJob = "tick-prefer-leader"
	everyJob  = "tick-every-node"
)

func ticks(j testcluster.Journal) []testcluster.Job {
	return []testcluster.Job{
		{Name: leaderJob, Policy: "Leader", Command: j.Write()},
		{Name: preferJob, Policy: "PreferLeader", Command: j.Write()},
		{Name: everyJob, Policy: "EveryNode", Command: j.Write()},
	}
}

// catchUp are the keys of a job that starts late rather than not at all, even if its agent stalls.
const catchUp = "onMissed: run-all\n"

// steadyTicks are ticks that catch up, for tests that count each firing of a cluster without faults.
func steadyTicks(j testcluster.Journal) []testcluster.Job {
	jobs := ticks(j)
	for i := range jobs {
		jobs[i].More = catchUp
	}
	return jobs
}

// ranExactly returns the condition that each firing of steadyTicks in five seconds from now has run: once on each
// of three nodes for the EveryNode job, and n times for the others.
func ranExactly(c *testcluster.Cluster, n int) func() error {
	from := testcluster.NextSecond()
	return func() error {
		ran, to := c.Entries(), from.Add(4*time.Second)
		return errors.Join(ran.Of(leaderJob).Each(from, to, n, nil), ran.Of(preferJob).Each(from, to, n, nil), ran.Of(everyJob).Each(from, to, 3, nil))
	}
}

// awaitLeaderRun waits for a run of the Leader job. Agreement is not enough: agents grant no claims in
// their first two seconds, because they may have lost their data in a restart.
func awaitLeaderRun(t testing.TB, c *testcluster.Cluster) {
	t.Helper()
	from := time.Now()
	testcluster.Eventually(t, "a firing of "+leaderJob, func() error {
		entries, err := c.Journal.Read()
		if err != nil {
			return err
		}
		if len(entries.Of(leaderJob).Between(from, testcluster.NextSecond())) == 0 {
			return fmt.Errorf("none since %s", from.Format(time.TimeOnly))
		}
		return nil
	})
}

// awaitStored returns when the node's history is on disk. A start is written in the background,
// while a pause waits for everything before it.
func awaitStored(t *testing.T, n *testcluster.Node, job string) {
	t.Helper()
	for _, verb := range []string{"pause", "resume"} {
		if out, hint, code := n.Command(verb, job, "-cluster=false"); code != 0 {
			t.Fatalf("%s: exit status %d\n%s%s", verb, code, out, hint)
		}
	}
}

// ranEach returns the condition that each firing in the given seconds after from has run n times.
func ranEach(c *testcluster.Cluster, job string, from time.Time, seconds, n int) func() error {
	return func() error { return each(c, job, from, from.Add(time.Duration(seconds-1)*time.Second), n) }
}

// each returns an error unless every firing of the job in a time range ran n times. A minority may be
// recorded as superseded instead, which happens when a busy machine stalls the agent.
func each(c *testcluster.Cluster, job string, from, to time.Time, n int) error {
	if time.Now().Before(to) {
		return fmt.Errorf("%s: the firing at %s is not due yet", job, to.Format(time.TimeOnly))
	}
	entries, err := c.Journal.Read()
	if err != nil {
		return err
	}
	superseded := map[time.Time]int{}
	most := (int(to.Sub(from)/time.Second) + 1) * n / 2
	for _, node := range c.Running() {
		runs, err := node.Client.Runs(context.Background(), job)
		if err != nil {
			return err
		}
		for _, m := range runs.Missed {
			for back := range max(m.Count, 1) { // the firings of one stall share a record
				if at := m.Firing.Add(-time.Duration(back) * time.Second); m.Code == "superseded" && !at.Before(from) && !at.After(to) {
					superseded[at.UTC()]++
					most--
				}
			}
		}
	}
	if most < 0 {
		return fmt.Errorf("%s: most firings were superseded: %v", job, superseded)
	}
	if err := entries.Of(job).Each(from, to, n, superseded); err != nil {
		return fmt.Errorf("%s: %w", job, err)
	}
	return nil
}

// mustNotRunTwice fails the test if a firing of a Leader job ran twice.
func mustNotRunTwice(t testing.TB, c *testcluster.Cluster, job string) {
	t.Helper()
	if doubled := c.Entries().Of(job).Duplicates(); len(doubled) > 0 {
		t.Errorf("firings of %s ran more than once: %v", job, doubled)
	}
}

// mustRunNoLeaderJob fails the test if the Leader job runs on any node in the next few seconds. It
// measures that time by the node's EveryNode job.
func mustRunNoLeaderJob(t testing.TB, c *testcluster.Cluster, node *testcluster.Node) {
	t.Helper()
	const seconds = 5
	from := testcluster.NextSecond()
	testcluster.Eventually(t, everyJob+" continues", c.Journal.RanOn(everyJob, node.NodeName, from.Add(seconds*time.Second)))
	if ran := c.Entries().Of(leaderJob).Between(from, time.Now()); len(ran) > 0 {
		t.Errorf("%s ran although no node may run it: %v", leaderJob, ran)
	}
}
