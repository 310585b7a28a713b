package history

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// drawRecords draws what some nodes have written about a few firings of one job: each kind of record, by any of them.
func drawRecords(t *rapid.T, nodes int) (byNode [][]Record) {
	byNode = make([][]Record, nodes)
	serial := 0
	write := func(by int, r Record) { byNode[by] = append(byNode[by], r) }
	for minute := range 3 {
		firing := epoch.Add(time.Duration(minute) * time.Minute)
		holder := rapid.IntRange(0, nodes-1).Draw(t, "holder")
		start := Run{ID: fmt.Sprint("run", minute), Job: "j", Node: fmt.Sprint(holder), Firing: firing, Attempt: 1, StartedAt: firing}
		if outcome := rapid.SampledFrom([]Outcome{"", "", Lost, Success, Cancelled}).Draw(t, "own record"); outcome != "" {
			own := start
			own.Outcome, own.FinishedAt = outcome, firing.Add(time.Second)
			write(holder, Record{Run: &own})
		}
		for by := range nodes {
			serial++
			node, at := fmt.Sprint(by), firing.Add(time.Duration(rapid.IntRange(0, 3).Draw(t, "delay"))*time.Second)
			guess := start
			guess.Inferred, guess.FinishedAt = true, at
			guess.Outcome = rapid.SampledFrom([]Outcome{Lost, Success}).Draw(t, "guess")
			miss := Missed{Job: "j", Firing: firing, At: at, Node: node, Once: true, Code: "late"}
			switch rapid.SampledFrom([]string{"nothing", "inferred", "stand-in", "miss", "range", "annotation"}).Draw(t, "kind") {
			case "inferred":
				write(by, Record{Run: &guess})
			case "stand-in":
				guess.ID, guess.StartedAt = fmt.Sprint("guess", serial), time.Time{}
				guess.Node = rapid.SampledFrom([]string{start.Node, ""}).Draw(t, "node")
				write(by, Record{Run: &guess})
			case "miss":
				write(by, Record{Missed: &miss})
			case "range":
				miss.Count = rapid.Int64Range(2, 4).Draw(t, "firings")
				miss.First = firing.Add(time.Duration(1-miss.Count) * time.Minute)
				write(by, Record{Missed: &miss})
			case "annotation":
				write(by, Record{Annotation: &Annotation{ID: fmt.Sprint("skip", minute), Kind: "skip", Job: "j", Node: node, At: firing}})
			}
		}
	}
	return byNode
}

// unreplaced is the specification of the merge: the records that no other one replaces.
func unreplaced(all []Record) []Record {
	return slices.DeleteFunc(slices.Clone(all), func(r Record) bool {
		return slices.ContainsFunc(all, func(other Record) bool { return other.Replaces(r) })
	})
}

func describeRecords(records []Record) (texts []string) {
	for _, r := range records {
		texts = append(texts, fmt.Sprintf("%+v %t\n", r.value(), r.Restored))
	}
	slices.Sort(texts)
	return slices.Compact(texts)
}

// recordsOfCluster returns what a node shows of the job.
func recordsOfCluster(h *DB) (all []Record) {
	for _, r := range h.ClusterRuns("j", 50) {
		all = append(all, Record{Run: &r})
	}
	for _, m := range h.ClusterMissed("j", 50) {
		all = append(all, Record{Missed: &m})
	}
	for _, n := range h.Annotations("skip", "j") {
		all = append(all, Record{Annotation: &n})
	}
	return all
}

func TestAllKindsOfRecordsConvergeThroughRelays(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		written := append(drawRecords(t, 4), nil) // The last node only listens.
		var nodes []*DB
		for _, records := range written {
			h := NewMemoryWith(DefaultLimits(), func() time.Time { return epoch.Add(time.Hour) })
			for _, r := range records {
				switch {
				case r.Run != nil:
					h.AddRun(*r.Run)
				case r.Missed != nil:
					h.AddMissed(*r.Missed)
				default:
					h.AddAnnotation(*r.Annotation)
				}
			}
			nodes = append(nodes, h)
		}
		// In a ring, each node gets most records only from a relay, which may have replaced some.
		ring := rapid.Permutation([]int{0, 1, 2, 3, 4}).Draw(t, "ring")
		for i := range 2 * len(ring) {
			catchUp(t, nodes[ring[(i+1)%len(ring)]], nodes[ring[i%len(ring)]])
		}
		want := describeRecords(unreplaced(slices.Concat(written...)))
		for i, h := range nodes {
			if got := recordsOfCluster(h); len(got) != len(want) || !slices.Equal(describeRecords(got), want) {
				t.Fatalf("node %d has\n%v\nwant\n%v", i, describeRecords(got), want)
			}
		}
	})
}

func TestRestoredRecordsReplaceNoOriginal(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		originals, restored := slices.Concat(drawRecords(t, 3)...), slices.Concat(drawRecords(t, 3)...)
		for _, r := range restored {
			r.Restored = true
			for _, original := range originals {
				if r.Replaces(original) {
					t.Fatalf("the restored record %+v replaces the original %+v", r.value(), original.value())
				}
				if original.IsAboutSameEvent(r) && !original.Replaces(r) {
					t.Fatalf("the restored record %+v is kept beside the original %+v", r.value(), original.value())
				}
			}
		}
	})
}
