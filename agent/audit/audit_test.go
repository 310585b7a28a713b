package audit

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// at returns a time in minutes after a midnight.
func at(minutes float64) time.Time {
	return time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC).Add(time.Duration(minutes * float64(time.Minute)))
}

func every(minutes int) Definition {
	return Definition{Schedule: schedule.Saved{Text: fmt.Sprintf("@every %dm", minutes)}, Zone: "UTC", Backend: "gossip", Leader: true, Deadline: time.Minute}
}

// world is a cluster of a, b and c. Each has had the Leader job "tick" since minute 0.5, and a has run it each minute
// from 1 to 20. It is asked at 20.5.
type world struct {
	loads    []ConfigLoad
	sets     map[string]ScheduleSet
	records  map[string][]Record
	progress *scheduler.Progress
	gaps     []Gap
	now      float64
}

func newWorld() *world {
	w := &world{sets: map[string]ScheduleSet{}, records: map[string][]Record{}, now: 20.5}
	w.progress = &scheduler.Progress{Shared: true, Since: at(0.5), Pending: []history.Span{{First: at(20.1), Last: at(1e6)}}}
	w.load(0.5, Fresh, every(1), "a", "b", "c")
	for minute := 1; minute <= 20; minute++ {
		w.run("tick", float64(minute), "a")
	}
	return w
}

// load gives nodes a definition of tick, and a step after it.
func (w *world) load(minute float64, event string, d Definition, nodes ...string) {
	id := fmt.Sprint(d)
	w.sets[id] = ScheduleSet{{d, []string{"tick"}}, {Definition{After: "tick", Backend: d.Backend, Leader: d.Leader}, []string{"step"}}}
	for _, node := range nodes {
		w.loads = append(w.loads, ConfigLoad{Node: node, ReplicaID: node, At: at(minute), SetID: id, Event: event})
	}
}

// recordAbout adds what another node has recorded about a node.
func (w *world) recordAbout(node string, minute float64, event string) {
	w.loads = append(w.loads, ConfigLoad{Node: node, At: at(minute), Event: event})
}

func (w *world) run(job string, minute float64, node string) *Record {
	w.records[job] = append(w.records[job], Record{First: at(minute), Last: at(minute), Node: node, Attempt: 1, ID: fmt.Sprint(minute, node, len(w.records[job]))})
	return &w.records[job][len(w.records[job])-1]
}

// backfill adds a run of tick that was requested without -again.
func (w *world) backfill(minute, asked float64) {
	r := w.run("tick", minute, "a")
	r.Manual, r.Backfill, r.RepeatedAt = true, true, at(asked)
}

// remove removes the records of tick from one minute to another.
func (w *world) remove(first, last float64) {
	w.records["tick"] = slices.DeleteFunc(w.records["tick"], func(r Record) bool { return !r.Last.Before(at(first)) && !r.Last.After(at(last)) })
}

func (w *world) pass(kind Kind, cause string, first, last float64) {
	w.records["tick"] = append(w.records["tick"], Record{Kind: kind, Cause: cause, First: at(first), Last: at(last), Node: "a"})
}

// timeline returns the timeline for an audit up to a minute.
func (w *world) timeline(until float64) *Timeline {
	setOf := func(id string) (ScheduleSet, bool) {
		set, known := w.sets[id]
		return set, known
	}
	return NewTimeline(w.loads, setOf, at(until), at(w.now))
}

func (w *world) period() Period { return Period{at(-100), at(w.now)} }

func (w *world) evidence(p Part) Evidence {
	var records []Record
	for _, job := range p.Jobs() {
		for _, r := range w.records[job] {
			r.Job = job
			records = append(records, r)
		}
	}
	return Evidence{
		Period: w.period(), Now: at(w.now), Node: "a", Progress: w.progress,
		Gaps: func(string) []Gap { return w.gaps }, Records: slices.Values(records),
	}
}

func (w *world) audit(job string) api.JobAudit {
	timeline := w.timeline(w.now)
	var results []api.JobAudit
	for _, part := range timeline.Parts(job, w.period()) {
		results = append(results, timeline.Audit(part, w.evidence(part)))
	}
	return Sum(job, results)
}

// summary has the numbers of a result that are not 0.
func summary(a api.JobAudit) string {
	numbers := map[string]int64{"ran": a.Ran, "unknown": a.Unknown, "UNACCOUNTED": a.Unaccounted, "TWICE": a.Twice}
	maps.Copy(numbers, a.Missed)
	maps.Copy(numbers, a.Skipped)
	for _, p := range a.NotJudged {
		numbers["not judged"] += p.Count
	}
	maps.DeleteFunc(numbers, func(_ string, n int64) bool { return n == 0 })
	return fmt.Sprint(a.Due, " ", numbers)
}

func TestAudit(t *testing.T) {
	perNode := every(1)
	perNode.Backend, perNode.Leader = "", false
	everyNode := func(w *world) {
		w.loads, w.progress.Shared = nil, false
		w.load(0.5, Fresh, perNode, "a", "b")
		for minute := 1; minute <= 20; minute++ {
			w.run("tick", float64(minute), "b")
		}
	}
	for _, c := range []struct {
		name, want string
		change     func(*world)
	}{
		{"all ran", "20 map[ran:20]", func(*world) {}},
		{"a record is removed", "20 map[UNACCOUNTED:1 ran:19]", func(w *world) { w.remove(7, 7) }},
		{"the first", "20 map[UNACCOUNTED:1 ran:19]", func(w *world) { w.remove(1, 1) }},
		{"the newest", "20 map[UNACCOUNTED:1 ran:19]", func(w *world) { w.remove(20, 20) }},
		{"all", "20 map[UNACCOUNTED:20]", func(w *world) { w.remove(0, 20) }},
		{"one under an earlier schedule", "19 map[UNACCOUNTED:1 ran:18]", func(w *world) {
			w.load(18.5, "", every(2), "a", "b", "c")
			w.progress.Since = at(18.5)
			w.remove(7, 7)
		}},
		{"one before a retry", "20 map[UNACCOUNTED:1 ran:19]", func(w *world) { w.records["tick"][6].Attempt = 2 }},
		{"one of a downtime", "20 map[UNACCOUNTED:5 ran:15]", func(w *world) {
			w.load(5.5, Stopped, every(1), "a", "b", "c")
			w.load(10.5, Started, every(1), "a", "b", "c")
			w.remove(6, 10)
		}},
		{"a record is doubled", "20 map[TWICE:1 ran:20]", func(w *world) { w.run("tick", 7, "a") }},
		{"three runs", "20 map[TWICE:1 ran:20]", func(w *world) { w.run("tick", 7, "b"); w.run("tick", 7, "c").Kind = Lost }},
		{"an inferred run of another node", "20 map[TWICE:1 ran:20]", func(w *world) { w.run("tick", 7, "b").Inferred = true }},
		{"a backfill of a firing that has run", "20 map[TWICE:1 ran:20]", func(w *world) { w.backfill(7, 9) }},
		{"also if that run is inferred", "20 map[TWICE:1 ran:20]", func(w *world) { w.records["tick"][6].Inferred = true; w.backfill(7, 9) }},
		{"two backfills", "20 map[TWICE:1 ran:20]", func(w *world) { w.remove(7, 7); w.backfill(7, 9); w.backfill(7, 10) }},

		{"a backfill of a missed firing, and again", "20 map[ran:20]", func(w *world) {
			w.records["tick"][6].Kind = Missed
			w.backfill(7, 9)
			w.run("tick", 7, "b").RepeatedAt = at(10)
		}},
		{"a retry", "20 map[ran:20]", func(w *world) { w.run("tick", 7, "b").Attempt = 2 }},
		{"again", "20 map[ran:20]", func(w *world) { w.run("tick", 7, "b").RepeatedAt = at(9) }},
		{"an inferred record of the same run", "20 map[ran:20]", func(w *world) { w.run("tick", 7, "a").Inferred = true }},
		{"a run that ends during the audit", "20 map[ran:20]", func(w *world) { w.records["tick"] = append(w.records["tick"], w.records["tick"][6]) }},
		{"PreferLeader on both sides", "20 map[ran:20]", func(w *world) {
			d := every(1)
			d.Leader, w.loads = false, nil
			w.load(0.5, Fresh, d, "a", "b", "c")
			w.run("tick", 7, "b")
		}},
		{"two nodes that got the job later", "20 map[ran:20]", func(w *world) {
			w.loads, w.sets["empty"] = w.loads[:1], ScheduleSet{}
			for _, node := range []string{"b", "c"} {
				w.loads = append(w.loads, ConfigLoad{Node: node, ReplicaID: node, At: at(0.5), SetID: "empty", Event: Fresh})
			}
			w.load(10.5, "", every(1), "b", "c")
		}},
		{"nodes without a vote have another schedule", "20 map[TWICE:1 UNACCOUNTED:1 ran:19]", func(w *world) {
			w.loads = w.loads[:1]
			w.load(0.5, Fresh, Definition{Schedule: schedule.Saved{Text: "@every 30s"}, Zone: "UTC", Backend: "gossip"}, "b", "c")
			w.loads[1].NoVote, w.loads[2].NoVote = true, true
			w.remove(7, 7)
			w.run("tick", 9, "a")
		}},
		{"only a node that has lost its vote keeps the job", "5 map[ran:5]", func(w *world) {
			w.load(5.5, "", every(1), "c")
			w.loads[3].NoVote, w.progress = true, nil
			w.load(5.5, "", Definition{}, "a", "b")
			w.remove(6, 20)
		}},
		{"a node that was a single agent", "21 map[ran:21]", func(w *world) {
			w.loads = w.loads[:2]
			w.load(6.5, Fresh, perNode, "c")
			w.load(7.5, Stopped, perNode, "c")
			w.run("tick", 7, "c")
		}},
		{"causes", "20 map[down:3 paused:2 ran:12 unknown:3]", func(w *world) {
			w.remove(2, 9)
			w.pass(Missed, "down", 2, 5)
			w.pass(Missed, "late", 3, 4)
			w.run("tick", 3, "b").Kind = Lost
			w.pass(Skipped, "paused", 6, 7.7)
			w.pass(Fenced, "fenced", 8, 12)
		}},
		{"pending", "17 map[not judged:3 ran:17]", func(w *world) {
			w.remove(7, 9)
			w.progress.Pending = append(w.progress.Pending, history.Span{First: at(7), Last: at(9)})
		}},
		{"a gap", "19 map[UNACCOUNTED:2 not judged:1 ran:17]", func(w *world) {
			w.remove(3, 3)
			w.remove(7, 7)
			w.remove(15, 15)
			w.gaps = []Gap{{Period{at(7.5), at(7.6)}, "gap"}}
		}},
		{"a gap after an outage, when the missed firings were recorded", "17 map[not judged:3 ran:17]", func(w *world) {
			w.remove(7, 10)
			w.run("tick", 10, "a").Written = at(10.9)
			w.gaps = []Gap{{Period{at(10.8), at(10.9)}, "gap"}}
		}},
		{"the cluster takes time to switch", "11 map[not judged:2 ran:11]", func(w *world) {
			w.load(5.5, "", every(2), "a")
			w.load(6.5, "", every(2), "b", "c")
			w.progress.Since = at(8.5)
			w.remove(6, 9)
		}},
		{"a backfill does not show when it switched", "12 map[not judged:1 ran:12]", func(w *world) {
			w.load(5.5, "", every(2), "a", "b", "c")
			w.progress.Since = at(8.5)
			w.remove(6, 9)
			w.run("tick", 6, "a").RepeatedAt = at(15)
		}},
		{"a reload just before a stop", "13 map[ran:13]", func(w *world) {
			w.load(5.5, "", every(2), "a", "b", "c")
			w.load(5.501, Stopped, every(2), "a", "b", "c")
			w.load(12.5, Started, every(2), "a", "b", "c")
			w.progress.Since = at(5.5)
			w.records["tick"] = slices.DeleteFunc(w.records["tick"], func(r Record) bool { return r.Last.After(at(5)) && r.Last.Minute()%2 == 1 })
		}},
		{"a leader with another schedule", "18 map[not judged:2 ran:18]", func(w *world) {
			w.load(5.5, "", every(2), "c")
			w.load(10.5, "", every(1), "c")
			w.progress.Since = at(10.5)
			w.remove(7, 7)
			w.remove(9, 9)
		}},
		{"its schedules are unknown", "19 map[not judged:1 ran:19]", func(w *world) {
			w.loads[2].SetID = "unknown"
			w.remove(7, 7)
		}},
		{"a removed job", "5 map[ran:5]", func(w *world) {
			w.load(5.5, "", Definition{}, "a", "b", "c")
			w.progress = nil
			w.remove(6, 20)
		}},
		{"a schedule that this version can't read", "0 map[]", func(w *world) {
			w.loads = nil
			w.load(0.5, Fresh, Definition{Schedule: schedule.Saved{Text: "@new"}, Backend: "gossip"}, "a")
		}},
		{"every node", "40 map[ran:40]", everyNode},
		{"one node's record is removed", "40 map[UNACCOUNTED:1 ran:39]", func(w *world) {
			everyNode(w)
			w.records["tick"] = slices.Delete(w.records["tick"], 26, 27)
		}},
		{"another node has crashed", "30 map[not judged:10 ran:30]", func(w *world) {
			everyNode(w)
			w.records["tick"] = w.records["tick"][:30]
		}},
		{"a crashed node is removed", "30 map[not judged:2 ran:30]", func(w *world) {
			everyNode(w)
			w.records["tick"] = w.records["tick"][:30]
			w.recordAbout("b", 12.5, Removed)
			w.recordAbout("b", 14.5, Removed)
		}},
		{"a stopped node is removed, and joins again", "35 map[ran:35]", func(w *world) {
			everyNode(w)
			w.records["tick"] = slices.Delete(w.records["tick"], 30, 35)
			w.load(10.5, Stopped, perNode, "b")
			w.recordAbout("b", 12.5, Removed)
			w.load(15.5, Started, perNode, "b")
		}},
		{"a removed node returns without a restart", "35 map[ran:35]", func(w *world) {
			everyNode(w)
			w.records["tick"] = slices.Delete(w.records["tick"], 30, 35)
			w.recordAbout("b", 10.5, Removed)
			w.recordAbout("b", 15.5, Returned)
		}},
		{"the removal of a voter excuses no Leader firing", "20 map[UNACCOUNTED:1 ran:19]", func(w *world) {
			w.recordAbout("c", 6.5, Removed)
			w.remove(7, 7)
		}},
		{"a wiped node runs a firing just before it notes its start", "37 map[not judged:3 ran:37]", func(w *world) {
			everyNode(w)
			w.load(10.001, Fresh, perNode, "b")
			w.loads[2].ReplicaID = "new"
			w.records["tick"] = slices.Delete(w.records["tick"], 26, 29)
		}},
		{"a node with a new name", "20 map[ran:20]", func(w *world) {
			w.loads, w.progress.Shared = nil, false
			w.load(0.5, Fresh, perNode, "old")
			w.load(10.5, Started, perNode, "a")
			w.loads[0].ReplicaID = "a"
			w.recordAbout("old", 10.6, Removed)
			for i := range 10 {
				w.records["tick"][i].Node = "old"
			}
		}},
		{"a downgrade", "39 map[not judged:1 ran:39]", func(w *world) {
			everyNode(w)
			w.load(3.5, Stopped, perNode, "b")
			w.load(10.5, Fresh, perNode, "b")
			w.records["tick"] = slices.Delete(w.records["tick"], 26, 27)
		}},
	} {
		w := newWorld()
		c.change(w)
		if got := w.audit("tick"); summary(got) != c.want {
			t.Errorf("%s: got %s, want %s\n%+v", c.name, summary(got), c.want, got)
		}
	}
}

// A step is due when the job before it has run.
func TestStep(t *testing.T) {
	w := newWorld()
	w.remove(3, 4)
	w.pass(Missed, "down", 3, 4)
	for _, minute := range []float64{1, 2, 5, 6, 8} {
		w.run("step", minute, "b")
	}
	w.records["step"] = append(w.records["step"], Record{Kind: Skipped, Cause: "upstream-failed", First: at(9), Last: at(9)})
	w.remove(10, 20)
	got := w.audit("step")
	assert.Equal(t, "7 map[UNACCOUNTED:1 ran:5 upstream-failed:1]", summary(got), "summary of the audit")
	require.Len(t, got.Findings, 1, "findings")
	assert.WithinDuration(t, at(7), got.Findings[0].First.Time, 0, "unaccounted firing")
}

// Any complete record is clean, whatever its gaps and overlaps. Removing what covers a firing is always found.
func TestAuditProperty(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld()
		w.records = map[string][]Record{}
		for minute := 1.0; minute <= 20; minute++ {
			switch kind := Kind(rapid.IntRange(0, int(Fenced)).Draw(t, "kind")); kind {
			case Ran, Lost:
				w.run("tick", minute, "a").Kind = kind
			default:
				first := minute - float64(rapid.IntRange(0, 3).Draw(t, "overlap"))
				minute += float64(rapid.IntRange(0, 3).Draw(t, "length"))
				w.pass(kind, fmt.Sprint(kind), first, minute)
			}
		}
		switch got := w.audit("tick"); {
		case got.Due != 20:
			t.Fatalf("with all records: got %d due firings, want 20: %+v", got.Due, got)
		case got.Unaccounted != 0:
			t.Fatalf("with all records: got %d unaccounted firings, want 0: %+v", got.Unaccounted, got)
		case got.Twice != 0:
			t.Fatalf("with all records: got %d firings that ran twice, want 0: %+v", got.Twice, got)
		case got.NotJudged != nil:
			t.Fatalf("with all records: got the unjudged firings %+v, want none", got.NotJudged)
		}
		w.records["tick"] = slices.DeleteFunc(w.records["tick"], func(Record) bool { return rapid.IntRange(0, 3).Draw(t, "remove") == 0 })
		var absent, ran int64
		for minute := 1.0; minute <= 20; minute++ {
			covers := func(r Record) bool { return !at(minute).Before(r.First) && !at(minute).After(r.Last) }
			if !slices.ContainsFunc(w.records["tick"], covers) {
				absent++
			} else if slices.ContainsFunc(w.records["tick"], func(r Record) bool { return covers(r) && r.Kind == Ran }) {
				ran++
			}
		}
		switch got := w.audit("tick"); {
		case got.Due != 20:
			t.Fatalf("with removed records: got %d due firings, want 20: %+v", got.Due, got)
		case got.Unaccounted != absent:
			t.Fatalf("with removed records: got %d unaccounted firings, want %d: %+v", got.Unaccounted, absent, got)
		case got.Ran != ran:
			t.Fatalf("with removed records: got %d runs, want %d: %+v", got.Ran, ran, got)
		}
	})
}

// BenchmarkLargeCluster audits a job after a rolling restart of 97 nodes.
func BenchmarkLargeCluster(b *testing.B) {
	w := newWorld()
	for n := range 97 {
		w.load(0.5, Fresh, every(1), fmt.Sprint(n))
		w.load(1+float64(n)/10, Stopped, every(1), fmt.Sprint(n))
		w.load(1.05+float64(n)/10, Started, every(1), fmt.Sprint(n))
	}
	timeline := w.timeline(w.now)
	for b.Loop() {
		timeline.eras("tick", timeline.cluster)
	}
}

func TestRefusedManualStartIsNoFiring(t *testing.T) {
	w := newWorld()
	w.records["step"] = append(slices.Clone(w.records["tick"]),
		MissedRecord(&history.Missed{Firing: at(7.51), At: at(7.51), Code: scheduler.CodeRunning, Manual: true}))
	assert.Equal(t, "20 map[ran:20]", summary(w.audit("step")), "summary of the audit")
}

func TestFiringsOfAnOutvotedJobAreNotPending(t *testing.T) {
	w := newWorld()
	w.loads, w.records = w.loads[:1], nil
	w.progress.Pending[0].First = at(0.5)
	w.sets["none"] = ScheduleSet{}
	for _, node := range []string{"b", "c"} {
		w.loads = append(w.loads, ConfigLoad{Node: node, ReplicaID: node, At: at(0.5), SetID: "none", Event: Fresh})
	}
	got := w.audit("tick").NotJudged
	require.Len(t, got, 1, "periods that were not judged")
	assert.Equal(t, int64(20), got[0].Count, "firings that were not judged")
	assert.Equal(t, reasonOutvoted, got[0].Reason, "reason")
}
