package history

import (
	"testing"
	"time"
)

// Node c has one more change of the dead node a than b has, and is the first to mark its run as lost.
func TestRelayedBatchDropsNoRunThatIsYetToBeLost(t *testing.T) {
	a, b, c := NewMemory(), NewMemory(), NewMemory()
	origin, _ := a.Origin()
	fetch := func(to, from *DB) { to.Replica.Merge(from.Replica.Batch(origin, to.Replica.Marks()[origin], 1<<20)) }
	all := func(_, _ string) bool { return true }
	must(t, a.AddStarted(Run{ID: "open", Job: "j", Node: "a", StartedAt: time.Now()}))
	fetch(b, a)
	must(t, a.AddRun(finished("other", 0)))
	fetch(c, a)
	c.Replica.Lose(all)
	fetch(b, c)
	if lost := b.Replica.Lose(all); len(lost) != 1 {
		t.Errorf("b has lost %+v, and has the records %+v", lost, b.ClusterRuns("j", 1))
	}
}
