package storetest

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/yacron2/yacron2/internal/testcluster"
	"github.com/yacron2/yacron2/internal/testutil"
)

// A leader is stopped, killed, or frozen for longer than its lease. Another node takes over and
// nothing runs twice, even after the frozen node resumes.
func TestLeaderGoes(t *testing.T) {
	t.Parallel()
	rounds := 2
	if testing.Short() {
		rounds = 1
	}
	for name, change := range map[string]struct{ away, back func(*testcluster.Node) }{
		"stopped": {(*testcluster.Node).Stop, (*testcluster.Node).Start},
		"killed":  {(*testcluster.Node).Kill, (*testcluster.Node).Start},
		"frozen":  {(*testcluster.Node).Pause, (*testcluster.Node).Resume},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEach(t, false, func(t *testing.T, build maker) {
				w := build(t, steady, ticks)
				w.Start()
				for range rounds {
					leader := w.awaitLeader(t, w.Nodes...)
					w.awaitRuns(t, leaderJob, leader)
					change.away(leader)
					next := w.awaitLeader(t, w.others(leader)...)
					w.awaitRuns(t, leaderJob, next)
					change.back(leader)
					if now := w.awaitLeader(t, w.Nodes...); now != next {
						t.Errorf("%s leads, not %s any more", now.NodeName, next.NodeName)
					}
				}
				w.check(t)
			})
		})
	}
}

// A leader that is cut off from the store loses its Leader jobs to another node and keeps running
// PreferLeader jobs.
func TestLeaderCutOff(t *testing.T) {
	t.Parallel()
	onEach(t, false, func(t *testing.T, build maker) {
		w := build(t, fastest, ticks)
		w.Start()
		leader := w.awaitLeader(t, w.Nodes...)
		w.awaitRuns(t, leaderJob, leader)
		for _, link := range w.links[leader.NodeName] {
			link.Block()
		}
		next := w.awaitLeader(t, w.others(leader)...)
		w.awaitRuns(t, leaderJob, next)
		w.awaitRuns(t, preferJob, leader, next)
		for _, link := range w.links[leader.NodeName] {
			link.Heal()
		}
		w.awaitLeader(t, w.Nodes...)
		w.check(t)
	})
}

// The store is killed, then frozen. While it is away no Leader job runs and every node
// runs PreferLeader jobs; when it is back one node leads.
func TestStoreGoes(t *testing.T) {
	t.Parallel()
	onEach(t, true, func(t *testing.T, build maker) {
		w := build(t, fastest, ticks)
		w.Start()
		for _, outage := range []struct{ begin, end func() }{{w.kill, w.start}, {w.pause, w.resume}} {
			leader := w.awaitLeader(t, w.Nodes...)
			w.awaitRuns(t, leaderJob, leader)
			outage.begin()
			for _, n := range w.Nodes {
				testcluster.Eventually(t, n.NodeName+" is without a store", func() error {
					v, err := n.Cluster()
					if err == nil && (v.IsLeader || v.Quorate) {
						err = fmt.Errorf("leads %t, quorate %t", v.IsLeader, v.Quorate)
					}
					return err
				})
			}
			w.awaitRuns(t, preferJob, w.Nodes...)
			outage.end()
			w.awaitRuns(t, leaderJob, w.awaitLeader(t, w.Nodes...))
		}
		w.check(t)
	})
}

// Only the holder of the lease can claim, but any node accepts a decision.
func TestApprovalOnAFollower(t *testing.T) {
	t.Parallel()
	testutil.Long(t, "it starts three agents for each store")
	onEach(t, false, func(t *testing.T, build maker) {
		w := build(t, steady, ticks)
		for _, n := range w.Nodes {
			n.WriteFile("dag.yaml", "dags: [{name: d, schedule: '* * * * * * *', tasks: [{id: ask, type: approval}]}]")
		}
		w.Start()
		follower := w.others(w.awaitLeader(t, w.Nodes...))[0]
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
	onEach(t, false, func(t *testing.T, build maker) {
		w := build(t, steady, func(j testcluster.Journal) []testcluster.Job {
			return []testcluster.Job{{Name: leaderJob, Command: j.Write()}, {Name: "step", After: leaderJob, Command: j.Write()}}
		})
		w.Start()
		leader := w.awaitLeader(t, w.Nodes...)
		w.awaitRuns(t, "step", leader)
		leader.Stop()
		w.awaitRuns(t, "step", w.awaitLeader(t, w.others(leader)...))
		next := map[int64]string{}
		for _, e := range w.Entries() {
			if want := cmp.Or(next[e.Firing.Unix()], leaderJob); e.Job != want {
				t.Errorf("%+v ran in place of %s", e, want)
			}
			next[e.Firing.Unix()] = map[string]string{leaderJob: "step", "step": "nothing"}[e.Job]
		}
	})
}
