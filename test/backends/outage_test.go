package backends

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const catchUpJob = "catch-up"

// hasty returns two Leader jobs whose deadline is shorter than a failover. One of them catches up.
func hasty(j testcluster.Journal) []testcluster.Job {
	return []testcluster.Job{
		{Name: leaderJob, Command: j.Write(), More: "startingDeadline: 2"},
		{Name: catchUpJob, Command: j.Write(), More: "startingDeadline: 2\nonMissed: run-all"},
	}
}

// While no node leads, each firing gets a record, or runs later if its job catches up.
func TestFiringsWithoutLeaderAreAccountedFor(t *testing.T) {
	t.Parallel()
	// Each fault lasts for longer than the deadline, and returns the node that leads afterwards.
	for name, fault := range map[string]func(*testing.T, *fixture, *testcluster.Node) *testcluster.Node{
		"all agents stop": func(t *testing.T, f *fixture, _ *testcluster.Node) *testcluster.Node {
			for _, n := range f.Nodes {
				n.Stop()
			}
			testcluster.SleepUntil(time.Now().Add(4 * time.Second))
			f.Start()
			return f.AwaitLeader()
		},
		"the leader crashes": func(t *testing.T, f *fixture, leader *testcluster.Node) *testcluster.Node {
			leader.Kill()
			return f.AwaitLeader(f.Others(leader)...)
		},
		"the store crashes": func(t *testing.T, f *fixture, leader *testcluster.Node) *testcluster.Node {
			f.store.Kill()
			testcluster.Eventually(t, "the lease has ended", testcluster.Leads(leader, false))
			f.store.Start()
			return f.AwaitLeader()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onKeyValueStores(t, func(t *testing.T, build builder) {
				f := build(t, steady, hasty).durable(2)
				f.Start()
				leader := f.AwaitLeader()
				f.awaitRuns(t, leaderJob, leader)
				// Between two firings, so that no granted run is lost with its agent.
				from := testcluster.NextSecond()
				testcluster.SleepUntil(from.Add(time.Second / 2))
				f.awaitRuns(t, leaderJob, fault(t, f, leader))
				to := time.Now()
				f.awaitAccounted(t, leaderJob, from, to)
				f.awaitAccounted(t, catchUpJob, from, to)
				testcluster.Eventually(t, "the firings are caught up", func() error { // a run has a record before it writes
					if ran := f.Entries().Of(catchUpJob).Between(from, to); len(ran) < int(to.Sub(from).Seconds())-1 {
						return fmt.Errorf("only %d firings of %v ran", len(ran), to.Sub(from))
					}
					return nil
				})
				f.check(t)
			})
		})
	}
}

// The firings that the leader has skipped during a pause do not run on the next leader.
func TestPausedFiringsStaySkipped(t *testing.T) {
	t.Parallel()
	f := onEtcd(t, steady, hasty).durable(2)
	f.Start()
	leader := f.AwaitLeader()
	f.awaitRuns(t, catchUpJob, leader)
	if _, err := leader.Client.PauseAll(t.Context(), catchUpJob, api.PauseRequest{}); err != nil {
		t.Fatal(err)
	}
	from := testcluster.NextSecond()
	f.awaitRuns(t, leaderJob, leader)
	to := time.Now()
	if _, err := leader.Client.ResumeAll(t.Context(), catchUpJob); err != nil {
		t.Fatal(err)
	}
	f.awaitRuns(t, catchUpJob, leader)
	leader.Stop()
	f.awaitRuns(t, catchUpJob, f.AwaitLeader(f.Others(leader)...))
	if ran := f.Entries().Of(catchUpJob).Between(from, to); len(ran) > 0 {
		t.Errorf("paused firings ran: %+v", ran)
	}
}

// The store keeps an open round, even if no node that remembers its first job is left.
func TestRoundOutlivesAllHistory(t *testing.T) {
	t.Parallel()
	f := onEtcd(t, steady, func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: leaderJob, Command: j.Write()}, {Name: "step", After: leaderJob, Command: j.Write()}}
	}).durable(1)
	n := f.Nodes[0]
	n.Start()
	f.awaitRuns(t, "step", n)
	if _, err := n.Client.PauseAll(t.Context(), "step", api.PauseRequest{}); err != nil {
		t.Fatal(err)
	}
	from := testcluster.NextSecond()
	f.awaitRuns(t, leaderJob, n)
	waiting := f.Entries().Of(leaderJob).Between(from, time.Now())[0].Firing
	n.Stop()
	testutil.Must(t, os.RemoveAll(n.DataDir))
	n.Start()
	f.AwaitLeader(n)
	testcluster.Eventually(t, "the step runs", func() error {
		_, _ = n.Client.ResumeAll(t.Context(), "step") // it fails until the node has read the pause, and once that is over
		return testcluster.Expect("runs", len(f.Entries().Of("step").Between(waiting, waiting)), 1)
	})
	f.check(t)
}

// While Consul's lock delay lasts, each node would run PreferLeader jobs. The store still grants each firing once.
func TestLockDelayDoesNotRepeatPreferLeader(t *testing.T) {
	t.Parallel()
	f := onConsul(t, steady, ticks)
	f.Start()
	leader := f.AwaitLeader()
	f.awaitRuns(t, preferJob, leader)
	// A node whose write takes a second runs PreferLeader jobs without the store. Its metrics show that, unless the
	// node itself has stalled, which does not happen every time.
	for clean, stalled := 0, 0; clean < 2; {
		before, waited := len(f.Entries().Duplicates()), f.waitedForStore(t)
		v, err := leader.Cluster()
		testutil.Must(t, err)
		f.consul.Destroy(fmt.Sprint(v.Lease.Detail["session"]))
		testcluster.Eventually(t, "the session is gone", func() error {
			now, err := leader.Cluster()
			if err == nil && now.Lease.Detail["session"] == v.Lease.Detail["session"] {
				err = fmt.Errorf("%s still has it", leader.NodeName)
			}
			return err
		})
		leader = f.AwaitLeader()
		f.awaitRuns(t, preferJob, leader)
		if doubled := f.Entries().Duplicates(); len(doubled) == before || f.waitedForStore(t)-waited >= time.Second {
			clean++
		} else if stalled++; stalled > 1 {
			t.Fatalf("doubled firings: %v", doubled)
		}
	}
	f.check(t)
}
