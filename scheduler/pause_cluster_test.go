package scheduler

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// hearOfPause tells the harness what another node knows of a pause that was resumed at until, or that goes
// on if that is zero.
func (h *harness) hearOfPause(pause history.Pause, until time.Time) {
	other := history.NewMemory()
	_, _ = other.PauseEverywhere(pause, false)
	if !until.IsZero() {
		pause.Since = until
		_, _ = other.PauseEverywhere(pause, true)
	}
	h.cfg.History.(*history.DB).MergePauses(other.ClusterPauses())
	h.PausesChanged()
}

// The node is down from 00:01 to 04:01. The others pause the job from 01:30 on, and tell it a second after its start.
func TestReturningNodeRunsNothingOfAPause(t *testing.T) {
	since := oneOClock.Add(30 * time.Minute)
	for name, c := range map[string]struct {
		policy  election.Policy
		pause   history.Pause
		resumed time.Time
		want    []string
	}{
		"in force":        {election.EveryNode, history.Pause{Job: "*", Pattern: true, Since: since}, time.Time{}, nil},
		"resumed":         {election.Leader, history.Pause{Job: "j", Since: since}, since.Add(2 * time.Hour), []string{"01:00/1", "04:00/1"}},
		"resumed pattern": {election.EveryNode, history.Pause{Job: "j*", Pattern: true, Since: since}, since.Add(time.Hour), []string{"01:00/1", "03:00/1", "04:00/1"}},
		"expired pattern": {election.Leader, history.Pause{Job: "*", Pattern: true, Since: since, Until: since.Add(time.Hour)}, time.Time{}, []string{"01:00/1", "03:00/1", "04:00/1"}},
	} {
		t.Run(name, func(t *testing.T) {
			job := testJob(t, "j", everyHour, policy(c.policy), onMissed(MissedRunAll))
			agents(t, 4*time.Hour, func(h *harness) {
				h.begin(true, newFakeCoordinator(leading(time.Now())), job)
				wait(time.Minute)
			}, func(h *harness) {
				var heard atomic.Bool
				h.cfg.Others = func(bool) (history.Seen, bool) { return history.Seen{}, heard.Load() }
				h.begin(true, newFakeCoordinator(leading(time.Now())), job)
				wait(time.Second)
				h.hearOfPause(c.pause, c.resumed)
				heard.Store(true)
				wait(time.Minute)
				equal(t, "runs", h.firings("j"), c.want)
			})
		})
	}
}

func TestFirstFiringWaitsBrieflyForThePausesOfOthers(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.cfg.Others = func(bool) (history.Seen, bool) { return history.Seen{}, false }
		h.begin(true, newFakeCoordinator(following()), testJob(t, "paused", "1 0 0 * * * *"), testJob(t, "other", "1 0 0 * * * *"))
		wait(1500 * time.Millisecond)
		h.hearOfPause(history.Pause{Job: "paused", Since: time.Now().Add(-time.Hour)}, time.Time{})
		wait(time.Minute)
		equal(t, "starts", h.runner.of("paused"), nil)
		equal(t, "starts", h.runner.of("other"), []string{"00:00:02"})
	})
}

// The leader skips the firing at 01:00, and this node hears neither of that nor of the pause before its end.
func TestFollowerDropsFiringsOfAnEndedPause(t *testing.T) {
	for _, missed := range []OnMissed{MissedSkip, MissedRunAll} {
		for _, failover := range []time.Duration{2 * time.Second, 10 * time.Minute} {
			agents(t, 0, func(h *harness) {
				co := newFakeCoordinator(following())
				h.begin(true, co, testJob(t, "j", everyHour, policy(election.Leader), onMissed(missed)))
				wait(time.Hour + time.Second)
				h.hearOfPause(history.Pause{Job: "j", Since: oneOClock.Add(-time.Minute)}, time.Now())
				wait(failover)
				co.set(leading(time.Now()))
				wait(time.Hour)
				equal(t, "runs", h.firings("j"), []string{"02:00/1"})
				if missed := h.cfg.History.ClusterMissed("j", 10); len(missed) > 0 {
					t.Errorf("missed: %+v", missed)
				}
			})
		}
	}
}
