package history

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// sharedView is what a DB knows about the whole cluster.
func sharedView(m *DB, jobs []string) string {
	view := ""
	for _, job := range jobs {
		view += "\n" + job + " ran:"
		for _, r := range m.ClusterRuns(job, m.limits.RunsPerJob) {
			view += fmt.Sprintf(" %s %s %s,", r.ID, r.Node, r.Outcome)
		}
		view += " missed:"
		for _, x := range m.ClusterMissed(job, m.limits.MissedPerJob) {
			view += fmt.Sprintf(" %d %s %s,", x.Firing.Unix()-epoch.Unix(), x.Node, x.Code)
		}
	}
	for _, a := range m.Alarms.Of("backup") {
		view += fmt.Sprintf("\n%s %d %s %v", a.Check, a.Revision, a.By, a.Notified)
	}
	view += "\nrunning:"
	for _, r := range m.ClusterStarted() {
		view += fmt.Sprintf(" %s %s,", r.ID, r.Node)
	}
	return view
}

// catchUp makes a replica fetch everything that it lacks from another one, in small batches.
func catchUp(t interface{ Fatalf(string, ...any) }, m, from *DB) {
	for replicaID, upto := range from.Replica.Marks() {
		for m.Replica.Marks()[replicaID] < upto {
			b := from.Replica.Batch(replicaID, m.Replica.Marks()[replicaID], 1000)
			if _, missing := m.Replica.Merge(b); missing || b.Upto <= b.After {
				t.Fatalf("a replica that asks for what it lacks gets %+v", b)
			}
		}
	}
}

// Nodes record runs and missed firings, and their batches are lost, duplicated and reordered. After
// catching up, all nodes have the same records.
func TestMergeInAnyOrder(t *testing.T) {
	jobs := []string{"backup", "cleanup"} // one node runs backup, every node runs cleanup
	rapid.Check(t, func(t *rapid.T) {
		limits := DefaultLimits()
		limits.RunsPerJob = rapid.SampledFrom([]int{3, 50}).Draw(t, "runs per job")
		now := func() time.Time { return epoch }
		nodes := make([]*DB, 3)
		running := make([][]Run, len(nodes))
		for i := range nodes {
			nodes[i] = NewMemoryWith(limits, now)
			if rapid.Bool().Draw(t, "connected") {
				nodes[i].Replica.OnChange(func() {})
			}
		}
		observers := []*DB{NewMemoryWith(limits, now), NewMemoryWith(limits, now)}
		var sent []Batch
		for step := range rapid.IntRange(1, 60).Draw(t, "steps") {
			i := rapid.IntRange(0, len(nodes)-1).Draw(t, "node")
			node, name := nodes[i], string(rune('a'+i))
			job := rapid.SampledFrom(jobs).Draw(t, "job")
			at := epoch.Add(time.Duration(step) * time.Second)
			firing := epoch.Add(time.Duration(step/4) * time.Minute)
			switch rapid.SampledFrom([]string{"start", "end", "end", "miss", "alarm", "send", "send", "deliver"}).Draw(t, "what") {
			case "start":
				run := Run{ID: fmt.Sprint(name, step), Job: job, Firing: firing, Node: name, StartedAt: at}
				if step%4 == 0 {
					run.Firing = time.Time{} // started manually
				}
				node.AddStarted(run)
				running[i] = append(running[i], run)
			case "end":
				if len(running[i]) == 0 {
					continue
				}
				run := running[i][0]
				running[i] = running[i][1:]
				run.FinishedAt, run.Outcome = at, Success
				if run.Firing.IsZero() {
					node.DropStarted(run.ID)
				} else {
					node.AddRun(run)
				}
			case "alarm":
				a := node.Alarms.Get("backup", rapid.SampledFrom([]string{"lateAfter", "maxRuntime"}).Draw(t, "check"), "")
				a.By, a.Notified = name, rapid.Bool().Draw(t, "told")
				node.Alarms.Set(a)
			case "miss":
				if limits.RunsPerJob > 3 { // a run that is no longer kept disproves nothing
					node.AddMissed(Missed{Job: job, Firing: firing, At: at, Code: "late", Node: name, Once: job == "backup"})
				}
			case "send":
				replicaID, newest := node.ReplicaID()
				b := node.Replica.Batch(replicaID, rapid.Uint64Range(0, newest).Draw(t, "after"), rapid.SampledFrom([]int{500, 100_000}).Draw(t, "limit"))
				b.Node = name
				sent = append(sent, b)
			case "deliver": // to a node that goes on
				if len(sent) > 0 {
					node.Replica.Merge(rapid.SampledFrom(sent).Draw(t, "batch"))
				}
			}
		}
		for _, m := range observers {
			for _, b := range rapid.Permutation(slices.Concat(sent, sent)).Draw(t, "order") {
				if rapid.Bool().Draw(t, "arrives") {
					m.Replica.Merge(b)
				}
			}
		}
		for _, node := range nodes {
			catchUp(t, observers[0], node)
		}
		catchUp(t, observers[1], observers[0]) // a third node relays all records
		want := sharedView(observers[0], jobs)
		for _, m := range append(observers[1:], nodes...) {
			catchUp(t, m, observers[0])
			if got := sharedView(m, jobs); got != want {
				t.Fatalf("one node knows %s\nanother one %s", want, got)
			}
			for _, b := range sent {
				m.Replica.Merge(b)
			}
			if got := sharedView(m, jobs); got != want {
				t.Fatalf("old batches have changed %s\nto %s", want, got)
			}
		}
	})
}

func TestProblemSurvivesTheRecordsOfAnEarlierEnd(t *testing.T) {
	now := epoch
	clock := func() time.Time { return now }
	away, others := NewMemoryWith(DefaultLimits(), clock), NewMemoryWith(DefaultLimits(), clock)
	others.Replica.OnChange(func() {})
	for range 3 {
		others.Alarms.Set(Alarm{Check: "c", Problem: "old", Resolved: true, By: "z", Notified: true})
	}
	now = now.Add(time.Second)
	away.Alarms.Set(Alarm{Check: "c", Problem: "new", By: "a"})
	catchUp(t, away, others)
	catchUp(t, others, away)
	a := others.Alarms.Get("", "c", "")
	if !a.Open() {
		t.Fatalf("the others have %+v", a)
	}
	a.Resolved, now = true, epoch // their clocks are behind
	others.Alarms.Set(a)
	catchUp(t, away, others)
	if away.Alarms.Get("", "c", "").Open() {
		t.Error("the problem is open after its end")
	}
}

func TestProblemSurvivesReplayedAndLaterRecords(t *testing.T) {
	for _, problem := range []string{"old", ""} {
		now := epoch
		clock := func() time.Time { return now }
		away, others := NewMemoryWith(DefaultLimits(), clock), NewMemoryWith(DefaultLimits(), clock)
		others.Replica.OnChange(func() {})
		theirs := Alarm{Check: "c", Problem: problem, Notified: true}
		others.Alarms.Set(theirs)
		replicaID, _ := others.ReplicaID()
		replayed := others.Replica.Batch(replicaID, 0, 100_000)
		theirs.Resolved = problem != ""
		others.Alarms.Set(theirs)

		now = now.Add(time.Second)
		away.Alarms.Set(Alarm{Check: "c", Problem: "new", By: "a"})
		now = now.Add(time.Second)
		theirs.Since = now
		others.Alarms.Set(theirs)
		away.Replica.Merge(replayed)
		catchUp(t, away, others)
		if !away.Alarms.Get("", "c", "").Open() {
			t.Errorf("after problem %q: no recovery will be sent", problem)
		}
	}
}
