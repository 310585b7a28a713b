package history

import (
	"testing"
	"time"
)

// relayed lets b's records reach c only through a, and returns all three.
func relayed(t *testing.T, a, b *DB) []*DB {
	c := NewMemory()
	catchUp(t, a, b)
	catchUp(t, c, a)
	catchUp(t, b, a)
	return []*DB{a, b, c}
}

func TestOwnLossAgainstAnInferredRecord(t *testing.T) {
	now := time.Now().Add(-time.Hour)
	for name, test := range map[string]struct {
		outcome      Outcome
		inferredWins bool
	}{
		"the agreed result wins": {Success, true},
		"a guess gives way":      {Lost, false},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := NewMemory(), NewMemory()
			run := Run{ID: "1", Job: "j", Node: "a", Attempt: 1, Firing: now, StartedAt: now, FinishedAt: now.Add(time.Second), Outcome: Lost}
			must(t, a.AddRun(run))
			run.Inferred, run.Outcome = true, test.outcome
			must(t, b.AddRun(run))
			for i, h := range relayed(t, a, b) {
				if got := h.ClusterRuns("j", 9); len(got) != 1 || got[0].Inferred != test.inferredWins {
					t.Errorf("node %d has %+v", i, got)
				}
			}
		})
	}
}

func TestMissOfOneFiringDoesNotReplaceARange(t *testing.T) {
	a, b, now := NewMemory(), NewMemory(), time.Now()
	a.AddMissed(Missed{Job: "j", Firing: now, At: now, Once: true, Node: "a"})
	b.AddMissed(Missed{Job: "j", Firing: now, First: now.Add(-9 * time.Hour), Count: 10, At: now.Add(time.Second), Once: true, Node: "b"})
	for i, h := range relayed(t, a, b) {
		if got := h.ClusterMissed("j", 9); len(got) != 1 || got[0].Count != 10 {
			t.Errorf("node %d has %+v", i, got)
		}
	}
}

// The owner did not have the start of a run whose node has lost its disk.
func TestLostRunHasOneIDOnAllNodes(t *testing.T) {
	wiped, owner, witness, now := NewMemory(), NewMemory(), NewMemory(), time.Now()
	must(t, wiped.AddStarted(Run{ID: "real", Job: "j", Node: "a", Attempt: 1, Firing: now, StartedAt: now}))
	must(t, owner.AddRun(Run{ID: "made up", Job: "j", Node: "a", Attempt: 1, Firing: now, FinishedAt: now, Outcome: Lost, Inferred: true}))
	catchUp(t, witness, wiped)
	for i, h := range relayed(t, owner, witness) {
		h.Replica.LoseRuns(func(*Run, string) bool { return true })
		if got := h.ClusterRuns("j", 9); len(got) != 1 || got[0].ID != "real" {
			t.Errorf("node %d has %+v", i, got)
		}
	}
}

// The owner has given up a run, which its node has replaced meanwhile.
func TestReplacedRunIsNeitherLostNorMissed(t *testing.T) {
	now := time.Now()
	for name, giveUp := range map[string]func(owner, holder *DB){
		"after its start": func(owner, holder *DB) {
			catchUp(t, owner, holder)
			owner.Replica.LoseRuns(func(*Run, string) bool { return true })
		},
		"after its grant": func(owner, _ *DB) {
			owner.AddRun(Run{ID: "made up", Job: "j", Node: "a", Attempt: 1, Firing: now, FinishedAt: now, Outcome: Lost, Inferred: true})
		},
		"as fenced": func(owner, _ *DB) { owner.AddMissed(Missed{Job: "j", Firing: now, At: now, Once: true, Node: "b"}) },
	} {
		t.Run(name, func(t *testing.T) {
			owner, holder := NewMemory(), NewMemory()
			must(t, holder.AddStarted(Run{ID: "real", Job: "j", Node: "a", Attempt: 1, Firing: now, StartedAt: now}))
			giveUp(owner, holder)
			must(t, holder.DropStarted("real"))
			for i, h := range relayed(t, holder, owner) {
				if got := recordsOfCluster(h); len(got) > 0 {
					t.Errorf("node %d has %v", i, describeRecords(got))
				}
			}
		})
	}
}
