package history

import (
	"math"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// Node c has one more change of the dead node a than b has, and is the first to mark its run as lost.
func TestRelayedBatchKeepsRunsUntilTheyAreMarkedLost(t *testing.T) {
	a, b, c := NewMemory(), NewMemory(), NewMemory()
	replicaID, _ := a.ReplicaID()
	fetch := func(to, from *DB) {
		to.Replica.Merge(from.Replica.Batch(replicaID, to.Replica.Marks()[replicaID], 1<<20))
	}
	all := func(*Run, string) bool { return true }
	must(t, a.AddStarted(Run{ID: "open", Job: "j", Node: "a", StartedAt: time.Now()}))
	fetch(b, a)
	must(t, a.AddRun(finished("other", 0)))
	fetch(c, a)
	c.Replica.LoseRuns(all)
	fetch(b, c)
	if lost := b.Replica.LoseRuns(all); len(lost) != 1 {
		t.Errorf("b has lost %+v, and has the records %+v", lost, b.ClusterRuns("j", 1))
	}
}

// Node b asks two nodes at once. The answer of d has the start of a run, and that of c has the same run as lost.
func TestSlowRelayedBatchKeepsRunsUntilTheyAreMarkedLost(t *testing.T) {
	a, b, c, d := NewMemory(), NewMemory(), NewMemory(), NewMemory()
	replicaID, _ := a.ReplicaID()
	fetchAll := func(to, from *DB) { to.Replica.Merge(from.Replica.Batch(replicaID, 0, 1<<20)) }
	all := func(*Run, string) bool { return true }
	must(t, a.AddStarted(Run{ID: "open", Job: "j", Node: "a", StartedAt: time.Now()}))
	fetchAll(c, a)
	fetchAll(d, a)
	c.Replica.LoseRuns(all)
	fetchAll(b, d)
	fetchAll(b, c)
	b.Replica.LoseRuns(all)
	if runs := b.ClusterRuns("j", 1); len(runs) != 1 || runs[0].Outcome != Lost {
		t.Errorf("b has the records %+v, want the lost run", runs)
	}
}

// The partial node has missed that a run was dropped. Its answer neither ends the request nor revives that run.
func TestEachRelayAnswersOnce(t *testing.T) {
	lost, complete, partial, reader := NewMemory(), NewMemory(), NewMemory(), NewMemory()
	read := func(after uint64, readers ...*DB) {
		page := lost.Replica.Page(lost.replicaID, Range{after, math.MaxUint64}, 1<<20, 1<<20)
		page.Paged = true
		for _, h := range readers {
			h.Replica.Merge(page)
		}
	}
	must(t, lost.AddStarted(Run{ID: "dropped", Job: "k"}))
	read(0, partial)
	must(t, lost.DropStarted("dropped"))
	for i := range 5 {
		must(t, lost.AddRun(Run{ID: strconv.Itoa(i), Job: "j", Outcome: Success, FinishedAt: time.Now()}))
	}
	read(0, complete)
	last := Batch{ReplicaID: lost.replicaID, After: lost.number, Upto: lost.number, Paged: true}
	for _, h := range []*DB{partial, reader} {
		h.Replica.Merge(last)
	}
	for _, relay := range []*DB{complete, partial} {
		answers := 0
		for of, ok := relay.Replica.Relayable(reader.Replica.Request(lost.replicaID)); ok && answers < 10; answers++ {
			b := relay.Replica.Page(lost.replicaID, of, 1000, 1000)
			b.Paged, b.Asked, b.Relay = true, true, relay.replicaID
			reader.Replica.Merge(b)
			of, ok = relay.Replica.Relayable(reader.Replica.Request(lost.replicaID))
		}
		assert.NotZero(t, answers, "answers of the relay")
		assert.Less(t, answers, 10, "answers of the relay")
		assert.Len(t, reader.ClusterRuns("j", 9), 5, "finished runs")
		assert.Empty(t, reader.ClusterStarted(), "runs in progress")
		assert.True(t, reader.Replica.Request(lost.replicaID).Settled, "the request should be settled")
	}
}
