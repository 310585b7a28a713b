package scheduler

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// A receiver that hangs delays nothing, costs bounded memory, and gets what was kept.
func TestSlowReceiver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		got := 0
		r := newEventQueue(func(Event) { <-release; got++ })
		go r.run(hclog.NewNullLogger())
		r.add(Event{})
		synctest.Wait() // the receiver has it in hand
		for range eventLimit + 100 {
			r.add(Event{})
		}
		if r.dropped != 100 {
			t.Errorf("%d dropped", r.dropped)
		}
		close(release)
		r.stop()
		if got != eventLimit+1 {
			t.Errorf("%d received", got)
		}
	})
}

func TestNewDispatcherNeeds(t *testing.T) {
	if _, err := NewDispatcher(DispatcherConfig{History: history.NewMemory()}); err == nil {
		t.Error("no runner")
	}
	if _, err := NewDispatcher(DispatcherConfig{Runner: newFakeRunner()}); err == nil {
		t.Error("no history")
	}
}

func TestDecidedFiringIsNoLongerPending(t *testing.T) {
	var r decisionRing
	r.add(new(jobspec.Job), Decided{Firing: oneOClock, Trigger: TriggerSchedule, Outcome: DecidedPending})
	r.add(new(jobspec.Job), Decided{Firing: oneOClock.Add(time.Hour), Trigger: TriggerSchedule, Outcome: DecidedSkipped})
	r.add(new(jobspec.Job), Decided{Firing: oneOClock, Trigger: TriggerLate, Outcome: DecidedRun})
	require.Len(t, r.rows, 2, "decisions")
	assert.Equal(t, DecidedSkipped, r.rows[0].Outcome, "oldest decision")
}

func TestDecisionsCoalesce(t *testing.T) {
	var r decisionRing
	at := time.Unix(1_900_000_000, 0)
	step := func(n int) time.Time { return at.Add(time.Duration(n) * time.Minute) }
	for i := range 100 {
		r.add(new(jobspec.Job), Decided{Firing: step(i), At: step(i), Outcome: DecidedSkipped, Code: "not-leader", Owner: "a"})
	}
	r.add(new(jobspec.Job), Decided{Firing: step(100), Outcome: DecidedSkipped, Code: "not-leader", Owner: "c"})
	r.add(new(jobspec.Job), Decided{Firing: step(101), Outcome: DecidedPending, Code: "unsettled"})
	r.add(new(jobspec.Job), Decided{Firing: step(101), Outcome: DecidedPending, Code: "conflict"})
	r.add(new(jobspec.Job), Decided{Firing: step(101), Outcome: DecidedRun, Code: "granted"})
	require.Len(t, r.rows, 3, "decisions")
	oldest, newest := r.rows[0], r.newest()
	assert.Equal(t, 100, oldest.Count, "firings of the oldest decision")
	assert.WithinDuration(t, at, oldest.First, 0, "first firing of the oldest decision")
	assert.WithinDuration(t, step(99), oldest.Firing, 0, "last firing of the oldest decision")
	assert.WithinDuration(t, step(99), oldest.At, 0, "time of the oldest decision")
	assert.Equal(t, "granted", newest.Code, "code of the newest decision")
	assert.Equal(t, 1, newest.Count, "firings of the newest decision")

	for i := range 100 {
		r.add(new(jobspec.Job), Decided{Firing: step(200 + i), Outcome: DecidedRun, Code: time.Duration(i).String()})
	}
	if len(r.rows) != decisionsKept || r.rows[0].Code != "84ns" {
		t.Errorf("%d rows from %+v", len(r.rows), r.rows[0])
	}
	if (&decisionRing{}).newest() != nil {
		t.Error("newest of nothing")
	}
}

// A busy node writes its page every four seconds. If it loses its disk before, only the state can tell of its runs.
func TestOutcomeOnALeaseOutlastsTheDelayOfAPage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, co := newHarness(t, me, history.NewMemory()), newFakeCoordinator(heldBy(me))
		h.begin(true, co, testJob(t, "tick", "* * * * * * *", leader))
		wait(30 * time.Second)
		var value []byte
		co.locked(func() { value = co.values["tick"] })
		s, err := core.Decode("tick", value)
		must(t, err)
		if len(s.Outbox) < 5 || len(s.Outbox) > 8 {
			t.Errorf("the state has the outcomes of %d seconds", len(s.Outbox))
		}
	})
}

// A power failure has taken the record of a run, and another node has since run a job of that name many times.
func TestRunsOfOtherNodesHideNoMissingRecord(t *testing.T) {
	own, other, now := history.NewMemory(), history.NewMemory(), time.Now()
	for i := range history.DefaultLimits().RunsPerJob {
		err := other.AddRun(history.Run{ID: strconv.Itoa(i), Job: "j", Node: "b", Firing: now, FinishedAt: now, Outcome: history.Success})
		if err != nil {
			t.Fatal(err)
		}
	}
	replicaID, _ := other.ReplicaID()
	own.Replica.Merge(other.Replica.Batch(replicaID, 0, 1<<20))
	for lane, want := range map[core.Lane]bool{core.Shared: true, core.Local: false} {
		o := core.Outcome{Result: core.Succeeded, Holder: 1}
		o.Chain, o.Job, o.Firing = lane.Key("j"), "j", millis(now.Add(-time.Hour))
		action, _ := outcome.Complete(&outcome.Input{Outcome: o, Known: outcome.LookUp(own, o, "a", "")}, 0)
		if got := action == outcome.Release; got != want {
			t.Errorf("lane %q: recorded is %t, want %t", lane, got, want)
		}
	}
}
