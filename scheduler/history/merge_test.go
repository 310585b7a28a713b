package history

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// Nodes infer the end of a run whose node is silent. All nodes end up with one record, the best that there is,
// in whatever order they record and merge.
func TestInferredRecords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ends := []Outcome{Lost, rapid.SampledFrom([]Outcome{Success, Failure}).Draw(t, "result")}
		started := Run{ID: "real", Job: "j", Firing: epoch, Attempt: 1, Node: "a", StartedAt: epoch}
		runner, observer := NewMemory(), NewMemory()
		others := []*DB{NewMemory(), NewMemory()}
		var sent []Batch
		send := func(h *DB) { sent = append(sent, h.Replica.Batch(h.replicaID, 0, 10_000)) }
		runner.AddStarted(started)
		send(runner)
		ended := started
		ended.Outcome, ended.FinishedAt = rapid.SampledFrom(ends).Draw(t, "end"), time.Now()
		runner.AddRun(ended)
		send(runner)
		want, inferredSaysMore := ended.Outcome, false
		for i, h := range others {
			for _, b := range sent[:rapid.IntRange(0, len(sent)).Draw(t, "known before")] {
				h.Replica.Merge(b)
			}
			r := Run{
				ID: rapid.SampledFrom([]string{"real", fmt.Sprint("new", i)}).Draw(t, "ID"), Node: rapid.SampledFrom([]string{"a", ""}).Draw(t, "node"),
				Job: "j", Firing: epoch, Attempt: 1, Inferred: true, Outcome: rapid.SampledFrom(ends).Draw(t, "inferred"), FinishedAt: time.Now(),
			}
			knowsStart := r.ID == started.ID
			if knowsStart {
				r.StartedAt = started.StartedAt
			}
			h.AddRun(r)
			if r.Outcome != Lost {
				want = r.Outcome
			}
			if ended.Outcome == Lost && r.Outcome != Lost {
				inferredSaysMore = true
			}
			send(h)
		}
		ids := make(map[string]bool)
		for i, h := range append(others, observer, runner) {
			for _, b := range rapid.Permutation(slices.Concat(sent, sent)).Draw(t, "order") {
				h.Replica.Merge(b)
			}
			got := h.ClusterRuns("j", 10)
			require.Len(t, got, 1, "runs on node %d", i)
			require.Equal(t, want, got[0].Outcome, "outcome on node %d", i)
			require.Equal(t, inferredSaysMore, got[0].Inferred, "whether node %d keeps the inferred record", i)
			require.Empty(t, h.Running("j"), "runs in progress on node %d", i)
			ids[got[0].ID] = true
			if len(ids) > 1 {
				t.Fatalf("the nodes keep different records: %v", ids)
			}
		}
	})
}

// An inferred record stands for one attempt on one node.
func TestInferredRecordLeavesOtherRuns(t *testing.T) {
	for name, change := range map[string]func(*Run){
		"firing":  func(r *Run) { r.Firing = r.Firing.Add(time.Minute) },
		"attempt": func(r *Run) { r.Attempt++ },
		"repeat":  func(r *Run) { r.RepeatedAt = epoch },
		"node":    func(r *Run) { r.Node = "b" },
	} {
		here, there := NewMemory(), NewMemory()
		r := Run{ID: "1", Job: "j", Firing: epoch, Attempt: 1, Node: "a", Outcome: Lost, FinishedAt: time.Now(), Inferred: true}
		must(t, here.AddRun(r))
		r.ID, r.Outcome, r.Inferred = "2", Success, false
		change(&r)
		must(t, there.AddRun(r))
		catchUp(t, here, there)
		if len(here.ClusterRuns("j", 10)) != 2 {
			t.Errorf("another %s: %+v", name, here.ClusterRuns("j", 10))
		}
	}
}

// Its FinishedAt is when it was written.
func TestInferredRecordHasNoDuration(t *testing.T) {
	r := finished("j", 1)
	r.Inferred = true
	if took, known := r.Duration(); known {
		t.Errorf("it took %v", took)
	}
}

func TestHandled(t *testing.T) {
	at := func(n int) time.Time { return epoch.Add(time.Duration(n) * time.Second) }
	here, there := NewMemory(), NewMemory()
	alone := finished("j", 8)
	alone.AloneSince = at(5)
	must(t, cmp.Or(here.AddRun(finished("j", 0)), here.AddRun(finished("j", 1)), here.AddRun(finished("other", 2)),
		here.AddStarted(Run{ID: "manual", Job: "j"}), there.AddStarted(Run{ID: "running", Job: "j", Firing: at(3)}), there.AddRun(alone)))
	here.AddMissed(Missed{Job: "j", Firing: at(4), At: at(4)})
	catchUp(t, here, there)
	got := here.Handled("j", at(1), "")
	slices.SortFunc(got, func(a, b Span) int { return a.First.Compare(b.First) })
	if want := []Span{{at(1), at(1)}, {at(3), at(3)}, {at(5).Add(time.Millisecond), at(8)}}; !slices.Equal(got, want) {
		t.Errorf("handled %v, want %v", got, want)
	}
}

// A firing of the cluster is missed once, and one of every node once per node. A firing that ran is not missed.
func TestAddMissedOnlyOnce(t *testing.T) {
	for _, once := range []bool{true, false} {
		here, there := NewMemory(), NewMemory()
		miss := func(h *DB, node string, n int) bool {
			return h.AddMissed(Missed{Job: "j", Firing: finished("j", n).Firing, At: epoch, Node: node, Once: once})
		}
		must(t, there.AddRun(finished("j", 2))) // on node a
		miss(there, "a", 1)
		catchUp(t, here, there)
		got := []bool{miss(here, "b", 0), miss(here, "b", 0), miss(here, "b", 1), miss(here, "b", 2), miss(there, "a", 2)}
		if want := []bool{true, false, !once, !once, false}; !slices.Equal(got, want) {
			t.Errorf("once=%t: added %v, want %v", once, got, want)
		}
	}
}

// A record of many firings outlasts a run for one of them, unless the clocks were ahead when it was written.
func TestRunAmongMissedFirings(t *testing.T) {
	run := finished("j", 0)
	for now, want := range map[time.Duration]int{2 * time.Hour: 1, time.Minute: 0} {
		for _, runFirst := range []bool{true, false} {
			h := NewMemoryWith(DefaultLimits(), func() time.Time { return run.Firing.Add(now) })
			if runFirst {
				must(t, h.AddRun(run))
			}
			h.AddMissed(Missed{Job: "j", First: run.Firing, Firing: run.Firing.Add(time.Hour), Count: 61, At: run.Firing.Add(time.Hour), Once: true})
			must(t, h.AddRun(run))
			if len(h.Missed("j", 9)) != want {
				t.Errorf("after %v, run first %t: %+v", now, runFirst, h.Missed("j", 9))
			}
		}
	}
}
