package history

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// readPage lets a replica read the whole page of another one, and returns what was new.
func readPage(reader, writer *DB) []Entry {
	page := writer.Replica.Page(writer.replicaID, Range{Upto: math.MaxUint64}, 100_000, 10_000)
	page.Paged = true
	news, _ := reader.Replica.Merge(page)
	return news
}

func TestWipedNodeGetsTheRealRecord(t *testing.T) {
	before, wiped, b, c, late := NewMemory(), NewMemory(), NewMemory(), NewMemory(), NewMemory()
	run := Run{ID: "real", Job: "j", Firing: epoch, Attempt: 1, Node: "a", Outcome: Failure, FinishedAt: time.Now()}
	must(t, before.AddRun(run))
	readPage(b, before)
	readPage(c, before)
	run.ID, run.Inferred = "inferred", true
	must(t, wiped.AddRun(run))
	readPage(late, wiped)
	b.Replica.Resume(100) // the numbers of different replicas must not be compared
	readPage(b, wiped)

	readPage(wiped, b)
	readPage(late, b)
	if news := readPage(c, b); len(news) > 0 {
		t.Errorf("a node that had the record takes it for new: %+v", news)
	}
	for name, h := range map[string]*DB{"wiped": wiped, "b": b, "c": c, "late": late} {
		if got := h.ClusterRuns("j", 10); len(got) != 1 || got[0].ID != "real" {
			t.Errorf("%s has %+v", name, got)
		}
	}
}

// The disk of a node hangs while a run succeeds, so only its peer keeps that record. The node is killed and restarts.
func TestKnownEndReplacesTheLossOnTheNodeOfTheRun(t *testing.T) {
	receivers := map[string]func(restarted, peer *DB){
		"voter":           func(restarted, peer *DB) { catchUp(t, restarted, peer) },
		"reader of pages": func(restarted, peer *DB) { readPage(restarted, peer) },
		"confined worker": func(restarted, peer *DB) {
			restarted.Replica.MergeEssentials(peer.Replica.Excerpt(map[string]uint64{"j": 0}).ByJob["j"])
		},
	}
	for name, receive := range receivers {
		t.Run(name, func(t *testing.T) {
			killed, restarted, peer := NewMemory(), NewMemory(), NewMemory()
			run := Run{ID: "run", Job: "j", Firing: epoch, Attempt: 1, Node: "a", StartedAt: time.Now(), FinishedAt: time.Now(), Outcome: Success}
			require.NoError(t, killed.AddRun(run))
			catchUp(t, peer, killed)

			restarted.replicaID = killed.replicaID
			restarted.Replica.Resume(numberGap)
			run.markLost()
			run.FinishedAt = run.StartedAt.Add(time.Second)
			require.NoError(t, restarted.AddRun(run))
			catchUp(t, peer, restarted)
			receive(restarted, peer)

			for node, h := range map[string]*DB{"the node of the run": restarted, "its peer": peer} {
				runs := h.ClusterRuns("j", 10)
				require.Len(t, runs, 1, "runs on %s", node)
				assert.Equal(t, Success, runs[0].Outcome, "outcome on %s", node)
			}
		})
	}
}

// The relay gets a correction before the original. A new node then requests the changes of the original's replica from it.
func TestRelayPassesOnAnOriginalThatFirstCameAsACorrection(t *testing.T) {
	origin, guesser, corrector, relay, fresh := NewMemory(), NewMemory(), NewMemory(), NewMemory(), NewMemory()
	send := func(to, from, of *DB, node string) (news []Entry) {
		batch := from.Replica.Batch(of.replicaID, 0, math.MaxInt)
		batch.Node = node
		news, _ = to.Replica.Merge(batch)
		return news
	}
	run := Run{ID: "run", Job: "j", Firing: epoch, Attempt: 1, Node: "a", StartedAt: time.Now(), FinishedAt: time.Now(), Outcome: Success}
	require.NoError(t, origin.AddRun(run))
	run.Inferred = true
	require.NoError(t, guesser.AddRun(run))
	send(corrector, origin, origin, "a")
	send(corrector, guesser, guesser, "b")

	assert.Len(t, send(relay, corrector, corrector, "c"), 1, "news from the correction")
	assert.Empty(t, send(relay, origin, origin, "a"), "news from the original")
	send(fresh, relay, origin, "a")

	assert.Len(t, relay.ClusterRuns("j", 10), 1, "runs on the relay")
	assert.Len(t, fresh.ClusterRuns("j", 10), 1, "runs on the new node")
}
