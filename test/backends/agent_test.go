package backends

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A leader is stopped, killed, or frozen for longer than its lease. Another node takes over and
// nothing runs twice, even after the frozen node resumes.
func TestLeaderFailover(t *testing.T) {
	t.Parallel()
	const rounds = 2
	for name, change := range map[string]struct{ inject, restore func(*testcluster.Node) }{
		"stopped": {(*testcluster.Node).Stop, (*testcluster.Node).Start},
		"killed":  {(*testcluster.Node).Kill, (*testcluster.Node).Start},
		"frozen":  {(*testcluster.Node).Pause, (*testcluster.Node).Resume},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEach(t, false, func(t *testing.T, build builder) {
				f := build(t, steady, ticks)
				f.Start()
				for range rounds {
					leader := f.AwaitLeader()
					f.awaitRuns(t, leaderJob, leader)
					change.inject(leader)
					next := f.AwaitLeader(f.Others(leader)...)
					f.awaitRuns(t, leaderJob, next)
					change.restore(leader)
					if now := f.AwaitLeader(); now != next {
						t.Errorf("%s leads, not %s any more", now.NodeName, next.NodeName)
					}
				}
				f.check(t)
			})
		})
	}
}

// A leader that is cut off from the store loses its Leader jobs to another node and keeps running
// PreferLeader jobs.
func TestLeaderCutOff(t *testing.T) {
	t.Parallel()
	onEach(t, false, func(t *testing.T, build builder) {
		f := build(t, fastest, ticks)
		f.Start()
		leader := f.awaitActiveLeader(t, f.Nodes...)
		f.links[leader.NodeName].Block()
		f.awaitActiveLeader(t, f.Others(leader)...)
		f.awaitRuns(t, preferJob, leader)
		f.links[leader.NodeName].Heal()
		f.AwaitLeader()
		f.check(t)
	})
}

// The store is killed, then frozen. During each outage no Leader job runs and every node runs
// PreferLeader jobs. Afterwards one node leads.
func TestStoreOutage(t *testing.T) {
	t.Parallel()
	onEach(t, true, func(t *testing.T, build builder) {
		f := build(t, fastest, ticks)
		f.Start()
		f.awaitActiveLeader(t, f.Nodes...)
		for i, outage := range []struct{ begin, end func() }{{f.store.Kill, f.store.Start}, {f.store.Pause, f.store.Resume}} {
			outage.begin()
			f.awaitNoStore(t)
			f.awaitRuns(t, preferJob, f.Nodes...)
			if i > 0 { // the first outage may begin before the nodes have heard of each other
				if p, err := f.Nodes[0].Client.PauseAll(t.Context(), leaderJob, api.PauseRequest{Seconds: new(1.0)}); err != nil || len(p.Unreached) == 0 {
					t.Errorf("a pause without the store has reached all nodes: %v", err)
				}
			}
			outage.end()
			f.awaitActiveLeader(t, f.Nodes...)
		}
		f.check(t)
	})
}

// With a store that takes a second for each request, a new leader takes over and jobs run late.
func TestSlowStore(t *testing.T) {
	t.Parallel()
	testutil.Long(t, "each request takes a second")
	onEach(t, false, func(t *testing.T, build builder) {
		f := build(t, byDefault, ticks).durable(2)
		f.Start()
		leader := f.awaitActiveLeader(t, f.Nodes...)
		next := f.Others(leader)[0]
		f.links[next.NodeName].Slow(time.Second, 0)
		leader.Stop()
		for range 3 {
			f.awaitRuns(t, leaderJob, next)
		}
		f.check(t)
	})
}

// Any node accepts a decision.
func TestApprovalOnAFollower(t *testing.T) {
	t.Parallel()
	testutil.Long(t, "it starts three agents for each store")
	onEach(t, false, func(t *testing.T, build builder) {
		f := build(t, steady, ticks)
		for _, n := range f.Nodes {
			n.WriteFile("dag.yaml", "dags: [{name: d, schedule: '* * * * * * *', tasks: [{id: ask, type: approval}]}]")
		}
		f.Start()
		follower := f.Others(f.AwaitLeader())[0]
		testcluster.Eventually(t, "a confirmed decision", func() error {
			_, hint, code := follower.Command("chain", "approve", "d.ask")
			return testcluster.Expect(hint, code, 0)
		})
	})
}

// Rounds of a chain run in order and once, before and after a change of leader.
func TestChain(t *testing.T) {
	t.Parallel()
	testutil.Long(t, "it starts three agents for each store")
	onEach(t, false, func(t *testing.T, build builder) {
		f := build(t, steady, func(j testcluster.Journal) []testcluster.Job {
			return []testcluster.Job{{Name: leaderJob, Command: j.Write()}, {Name: "step", After: leaderJob, Command: j.Write()}}
		})
		f.Start()
		leader := f.AwaitLeader()
		f.awaitRuns(t, "step", leader)
		leader.Stop()
		f.awaitRuns(t, "step", f.AwaitLeader(f.Others(leader)...))
		next := map[int64]string{}
		for _, e := range f.Entries() {
			if want := cmp.Or(next[e.Firing.Unix()], leaderJob); e.Job != want {
				t.Errorf("%+v ran in place of %s", e, want)
			}
			next[e.Firing.Unix()] = map[string]string{leaderJob: "step", "step": "nothing"}[e.Job]
		}
	})
}

// Only the jobs of the holder run, so all nodes must say that another one has more.
func TestDifferentJobsAreTrouble(t *testing.T) {
	t.Parallel()
	testutil.Long(t, "it starts three agents for each store")
	onEach(t, false, func(t *testing.T, build builder) {
		f := build(t, steady, ticks)
		f.Start()
		follower := f.Others(f.AwaitLeader())[0]
		for _, jobs := range []string{"jobs: [{name: more, schedule: '@daily', command: 'true'}]", ""} {
			follower.WriteFile("more.yaml", jobs)
			for _, n := range f.Nodes {
				testcluster.Eventually(t, "the status of "+n.NodeName, func() error {
					out, _, _ := n.Command("status")
					return testcluster.Expect(out, strings.Contains(out, "differ from those of the lease holder"), jobs != "")
				})
			}
		}
	})
}
