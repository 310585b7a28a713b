package history

import (
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestRunsOfAFastClockDoNotHideLaterOnes(t *testing.T) {
	cfg := DefaultFileConfig(filepath.Join(t.TempDir(), "history.db"))
	leader, err := OpenFile(cfg)
	must(t, err)
	follower, now := NewMemory(), time.Now()
	check := func(h *DB, want string) {
		t.Helper()
		for _, n := range []int{1, 100} {
			if runs := h.ClusterRuns("j", n); runs[len(runs)-1].ID != want {
				t.Errorf("the newest of %d is %s, want %s", n, runs[len(runs)-1].ID, want)
			}
		}
	}
	share := func(to *DB) {
		replicaID, _ := leader.ReplicaID()
		to.Replica.Merge(leader.Replica.Batch(replicaID, to.Replica.Marks()[replicaID], 1<<30))
	}
	for i := range DefaultLimits().RunsPerJob {
		must(t, leader.AddRun(Run{ID: strconv.Itoa(i), Job: "j", Outcome: Success, FinishedAt: now.AddDate(0, 1, i)}))
	}
	next := NewMemory() // takes the job over
	share(next)
	must(t, next.AddRun(Run{ID: "elsewhere", Job: "j", Outcome: Failure, FinishedAt: time.Now()}))
	check(next, "elsewhere")

	share(follower)
	must(t, leader.AddRun(Run{ID: "later", Job: "j", Outcome: Failure, FinishedAt: now.Add(-time.Hour)}))
	share(follower)
	check(follower, "later")
	must(t, leader.Close())
	leader, err = OpenFile(cfg)
	must(t, err)
	defer leader.Close()
	check(leader, "later")
}

func TestRunOfASlowClockIsFiledUnderItsFiring(t *testing.T) {
	soon := epoch.Add(-time.Second)
	for start, want := range map[time.Time]time.Time{time.Unix(60, 0): epoch, soon: soon} {
		if got := (Record{Run: &Run{Firing: epoch, StartedAt: start}}).Time(); !got.Equal(want) {
			t.Errorf("started at %s, filed under %s", start, got)
		}
	}
}

// The last of some runs is the newest on its node, on one that merges them later in any order, and after restarts.
func TestNewestRunAfterWrongClocks(t *testing.T) {
	type step struct {
		node    int
		clock   time.Duration // its error
		outcome Outcome
	}
	const year = 365 * 24 * time.Hour
	for name, steps := range map[string][]step{
		"fast":                 {{0, 2 * time.Hour, Success}, {0, 0, Failure}},
		"a little fast":        {{0, 50 * time.Second, Success}, {0, 0, Failure}},
		"fast on another node": {{0, year, Success}, {1, 0, Failure}},
		"fast twice":           {{0, year, Success}, {1, 0, Success}, {1, time.Hour, Success}, {0, 0, Success}, {1, 0, Failure}},
		"fast, then lost":      {{0, year, Success}, {0, 0, Lost}},
		"slow":                 {{0, 0, Success}, {1, -time.Hour, Success}, {1, -time.Hour, Failure}},
		"slow, then right":     {{0, 0, Success}, {1, -time.Hour, Success}, {0, 0, Failure}},
	} {
		for _, later := range []time.Duration{5 * time.Minute, 3 * time.Hour} {
			var elapsed atomic.Int64 // The goroutine that writes the log reads the clock too.
			o := opener{limits: DefaultLimits(), now: func() time.Time { return epoch.Add(time.Duration(elapsed.Load())) }}
			openers, nodes := []opener{o, o}, make([]*DB, 2)
			for i := range nodes {
				openers[i].path = filepath.Join(t.TempDir(), "history.db")
				nodes[i] = openers[i].open(t)
			}
			for i, s := range steps {
				elapsed.Store(int64(time.Duration(i)*10*time.Second + s.clock))
				catchUp(t, nodes[s.node], nodes[1-s.node])
				must(t, nodes[s.node].AddRun(Run{ID: strconv.Itoa(i), Job: "j", Outcome: s.outcome, FinishedAt: o.now()}))
			}
			elapsed.Store(int64(later))
			check := func(where string, h *DB) {
				if got := ids(h.ClusterRuns("j", 50)); got[len(got)-1] != strconv.Itoa(len(steps)-1) {
					t.Errorf("%s, %v later, %s: the order is %v", name, later, where, got)
				}
			}
			for i, h := range nodes {
				catchUp(t, h, nodes[1-i])
				check("on a writer", h)
				reader := o.open(t)
				for _, from := range []*DB{h, nodes[1-i]} {
					reader.Replica.Merge(from.Replica.Batch(from.replicaID, 0, 1<<20))
				}
				check("on a new node", reader)
			}
			for i, h := range nodes {
				must(t, h.Close())
				h = openers[i].open(t)
				check("after a restart", h)
				must(t, h.Close())
			}
		}
	}
}

// A node that has none of the misdated runs, or an old version, cannot tell others where its runs belong.
func TestRunsOfAnUninformedNodeAreNotHidden(t *testing.T) {
	now := epoch.AddDate(100, 0, 0)
	o := opener{limits: DefaultLimits(), now: func() time.Time { return now }}
	h, uninformed := o.open(t), o.open(t)
	for i, writer := range []*DB{h, uninformed, h, uninformed, uninformed} {
		must(t, writer.AddRun(Run{ID: strconv.Itoa(i), Job: "j", Outcome: Success, FinishedAt: now}))
		now = minute(i)
		catchUp(t, h, uninformed)
		if got := ids(h.ClusterRuns("j", 50)); got[i] != strconv.Itoa(i) {
			t.Errorf("the order is %v", got)
		}
		now = now.Add(30 * time.Second)
	}
}

// An agent that starts with a slow clock records a lost run with the true times of the previous agent.
func TestLossRecordedWithASlowClockIsNotHidden(t *testing.T) {
	var now time.Time
	o := opener{limits: DefaultLimits(), now: func() time.Time { return now }}
	h := o.open(t)
	for _, s := range []struct {
		clock time.Time
		run   Run
	}{
		{epoch.AddDate(1, 0, 0), Run{ID: "misdated", Outcome: Success, FinishedAt: epoch.AddDate(1, 0, 0)}},
		{minute(1), Run{ID: "earlier", Outcome: Success, FinishedAt: minute(1)}},
		{epoch.AddDate(0, 0, -1), Run{ID: "lost", Outcome: Lost, FinishedAt: minute(2)}},
		{minute(3), Run{ID: "later", Outcome: Success, FinishedAt: minute(3)}},
	} {
		now, s.run.Job = s.clock, "j"
		must(t, h.AddRun(s.run))
	}
	assert.Equal(t, []string{"misdated", "earlier", "lost", "later"}, ids(h.ClusterRuns("j", 50)))
}
