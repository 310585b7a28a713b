package history

import (
	"math"
	"testing"
	"time"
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
