package replication

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A node that was away learns what happened meanwhile, also from a node that did not do it.
func TestCatchUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, "a", "b", "c")
		a, b, c := net.nodes[0], net.nodes[1], net.nodes[2]
		a.run("1")
		b.knows(t, "1")
		c.knows(t, "1")

		net.set(c, true)
		a.run("2")
		b.run("3")
		b.knows(t, "1", "2", "3")
		c.knows(t, "1")
		net.set(a, true) // for good
		net.set(c, false)
		c.knows(t, "1", "2", "3")
		output, err := c.Output(t.Context(), history.Run{ID: "2", Job: "j", Node: "a"})
		require.NoError(t, err)
		require.Len(t, output, 1, "output of a run whose node is gone")
		assert.Equal(t, "output of 2", output[0].Text, "output of a run whose node is gone")

		b.db.AddRun(history.Run{ID: "4", Job: "k", Node: "former", FinishedAt: time.Now(), Outcome: history.Success, Output: []history.Line{{Text: "x"}}})
		if lines, err := c.Output(t.Context(), history.Run{ID: "4", Job: "k", Node: "former", Outcome: history.Success}); err != nil || len(lines) != 1 {
			t.Errorf("the output of a run whose node has another name now: %v, %v", lines, err)
		}

		late := net.start(t, "d")
		late.knows(t, "1", "2", "3")
	})
}

// Pauses reach a node that was down when they were made.
func TestPauseWhileAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, "a", "b", "c")
		a, b, c := net.nodes[0], net.nodes[1], net.nodes[2]
		synctest.Wait()
		net.set(c, true)
		if told, err := a.Pause(t.Context(), history.Pause{Job: "j"}, false, nil); err != nil || !slices.Equal(told, []string{"b"}) {
			t.Errorf("told %v, %v", told, err)
		}
		net.set(a, true)
		net.set(c, false)
		wait(time.Second)
		for _, n := range []*node{b, c} {
			if p, paused := n.db.Pause("j"); !paused || !p.Everywhere {
				t.Errorf("%s has the pause %+v", n.name, p)
			}
		}
	})
}

// A starting node knows when the records of a reachable node are missing. It does not wait for a node that
// is away.
func TestSynced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, "a", "slow", "away")
		slow, away := net.nodes[1], net.nodes[2]
		net.set(away, true)
		net.mu.Lock()
		slow.answers = func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
		net.mu.Unlock()
		d := net.start(t, "d")
		wait(time.Second)
		if d.Synced() {
			t.Error("synced before a reachable node has answered")
		}
		net.mu.Lock()
		slow.answers = nil
		net.mu.Unlock()
		wait(time.Minute)
		if !d.Synced() {
			t.Error("not synced after all answers")
		}
	})
}

// Only what peers have confirmed counts as shared, however long ago it was sent.
func TestShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, "a", "b", "slow")
		a, slow := net.nodes[0], net.nodes[2]
		a.run("first")
		wait(time.Second)
		_, first := a.db.ReplicaID()
		net.mu.Lock()
		slow.answers = func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
		net.mu.Unlock()
		a.run("second")
		wait(time.Minute)
		_, second := a.db.ReplicaID()
		if got := []uint64{a.Shared(1), a.Shared(2), a.Shared(3)}; !slices.Equal(got, []uint64{second, first, 0}) || a.Shared(0) < second {
			t.Errorf("one to three peers have %v, and this node %d; want %d, %d, 0", got, a.Shared(0), second, first)
		}
	})
}

func TestSyncedAfterThePages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader := newNetwork(t, "reader").nodes[0]
		reader.Post(board{make(chan []byte, 1)})
		if reader.Synced() {
			t.Error("synced before the pages were read")
		}
		reader.PagesRead()
		if !reader.Synced() {
			t.Error("not synced in a store without pages")
		}
	})
}

// A node that does not answer, and one that refuses, delay no other.
func TestSlowPeers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, "a", "b", "silent", "refuses")
		a, b, silent, refuses := net.nodes[0], net.nodes[1], net.nodes[2], net.nodes[3]
		answers := func(n *node, how func(context.Context) error) {
			net.mu.Lock()
			defer net.mu.Unlock()
			n.answers = how
		}
		answers(silent, func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() })
		answers(refuses, func(context.Context) error { return errRefused })
		all := names("", 40)
		for i, id := range all {
			a.run(id)
			b.knows(t, all[:i+1]...)
		}
		net.mu.Lock()
		if n := net.asked["refuses"]; n > 30 { // by three nodes
			t.Errorf("a node that refuses was asked %d times within %d seconds", n, len(all))
		}
		net.mu.Unlock()
		answers(silent, nil)
		answers(refuses, nil)
		wait(retryMax)
		silent.knows(t, all...)
		refuses.knows(t, all...)
	})
}

// Stop waits until the other nodes have the newest records, but not for one that is silent.
func TestStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, "a", "b")
		a, b := net.nodes[0], net.nodes[1]
		a.knows(t)
		a.run("1")
		a.Stop(t.Context())
		net.set(a, true)
		b.knows(t, "1")

		c := net.start(t, "c")
		c.knows(t, "1")
		net.mu.Lock()
		b.answers = func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
		net.mu.Unlock()
		c.run("2")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began := time.Now()
		c.Stop(ctx)
		if time.Since(began) != time.Second {
			t.Errorf("stopped after %v", time.Since(began))
		}
	})
}

// A node without a data directory is killed and started again: what it had running is lost.
func TestLostWithItsProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, "a", "b", "c")
		a, b := net.nodes[0], net.nodes[1]
		a.knows(t)
		a.db.AddStarted(history.Run{ID: "1", Job: "j", Node: "a", StartedAt: time.Now()})
		wait(time.Second)
		if running := b.db.ClusterStarted(); len(running) != 1 {
			t.Fatalf("b knows of the running jobs %+v", running)
		}
		net.set(a, true)
		net.mu.Lock()
		a.name = "the process before"
		net.mu.Unlock()
		net.start(t, "a")
		for _, n := range net.nodes[1:3] {
			n.knows(t, "1")
			if r := n.db.ClusterRuns("j", 1)[0]; r.Outcome != history.Lost {
				t.Errorf("%s has the run %+v", n.name, r)
			}
		}
	})
}

// What a node had running that is gone for good, and that no other process takes the place of, counts
// as lost after a day.
func TestRunsOfADepartedNodeAreLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, "pod-1", "b")
		pod, b := net.nodes[0], net.nodes[1]
		pod.knows(t)
		pod.db.AddStarted(history.Run{ID: "1", Job: "j", Node: "pod-1", StartedAt: time.Now()})
		wait(time.Second)
		net.set(pod, true)
		wait(goneAfter / 2)
		if running := b.db.ClusterStarted(); len(running) != 1 {
			t.Errorf("after half a day b knows of the running jobs %+v", running)
		}
		wait(goneAfter)
		b.knows(t, "1")
		if r := b.db.ClusterRuns("j", 1)[0]; r.Outcome != history.Lost {
			t.Errorf("b has the run %+v", r)
		}
	})
}

// A node whose data directory was restored from an old copy continues with higher numbers than before.
func TestRestoredCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, "a", "b")
		a, b := net.nodes[0], net.nodes[1]
		a.run("1")
		b.knows(t, "1")
		replicaID, number := a.db.ReplicaID()
		b.db.Replica.Merge(history.Batch{ReplicaID: replicaID, Node: "a", After: number, Upto: number + 1000}) // what the copy lacks
		net.set(b, true)
		wait(time.Minute)
		net.set(b, false)
		wait(time.Minute)
		a.run("2")
		b.knows(t, "1", "2")
	})
}

// Names that the configuration accepts are accepted here as well.
func TestOnlyPrintableNamesAreAccepted(t *testing.T) {
	for name, good := range map[string]bool{"backup\u00a0db": true, "👩‍💻": true, "日\u3000報": true, "a\nb": false, "a\u202eb": false, "": false} {
		if election.Printable(name, maxName) != good {
			t.Errorf("%q: accepted %t", name, !good)
		}
	}
}

// A node without a data directory has a new replica ID after each start.
func TestOldReplicasAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, "a", "b")
		for i, replicaID := range names("origin", history.MarksKept+100) {
			net.nodes[i%2].db.Replica.Merge(history.Batch{ReplicaID: replicaID, Node: replicaID, Upto: 1})
			wait(time.Millisecond)
		}
		for _, n := range net.nodes {
			n.run(n.name)
		}
		net.start(t, "new")
		wait(3 * compareEvery)
		for _, n := range net.nodes {
			n.knows(t, "a", "b")
			for i, replicaID := range names("origin", history.MarksKept+100) {
				switch node := n.db.Replica.NodeOf(replicaID); {
				case i < 100:
					require.Empty(t, node, "%s should have forgotten %s", n.name, replicaID)
				case i > 102:
					require.NotEmpty(t, node, "%s should remember %s", n.name, replicaID)
				}
			}
		}
	})
}

// A node forgets the old pauses of a job that it no longer has, although another node keeps sending them.
func TestPausesOfRemovedJobsAreDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		other, db := newNetwork(t, "other").nodes[0], history.NewMemory()
		cfg := configOf("a", db)
		cfg.Jobs = func() []string { return []string{"kept"} }
		l := New(cfg)
		defer l.Stop(t.Context())
		for _, job := range []string{"kept", "removed"} {
			p, _ := other.db.Pauses.SetEverywhere(history.Pause{Job: job, Since: time.Now().AddDate(0, -2, 0)}, true)
			db.Pauses.Merge([]history.ClusterPause{p})
		}
		wait(2 * compareEvery)
		other.post(boardFunc(func(page []byte) { l.Received(page) }))
		wait(time.Second)
		if left := db.Pauses.Cluster(); len(left) != 1 || left[0].Job != "kept" {
			t.Errorf("the node has %+v", left)
		}
	})
}
