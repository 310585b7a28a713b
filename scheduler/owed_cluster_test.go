package scheduler

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

func TestForbidCoversManualStartsOnOtherNodes(t *testing.T) {
	agents(t, 0, func(h *harness) {
		leader := func(name string) *Job {
			return testJob(t, name, everyHour, policy(election.Leader), concurrency(Forbid))
		}
		h.begin(true, newFakeCoordinator(following()), leader("held"), leader("orphan"), testJob(t, "each", everyHour, concurrency(Forbid)))
		h.receive("a", history.Run{ID: "1", Job: "held"}, history.Run{ID: "2", Job: "each"})
		h.receive("gone", history.Run{ID: "3", Job: "orphan"})
		for job, starts := range map[string]bool{"held": false, "each": true, "orphan": true} {
			if _, err := h.Dispatcher.StartJob(h.t.Context(), job, 0); (err == nil) != starts {
				t.Errorf("%s: %v", job, err)
			}
		}
	})
}

func TestOwedFiringsOfEveryNodeAreNotSettledByOthers(t *testing.T) {
	job := testJob(t, "j", everyHour, onMissed(MissedRunAll))
	agents(t, 2*time.Hour, func(h *harness) {
		h.begin(false, nil, job)
		wait(time.Minute)
	}, func(h *harness) {
		h.lasts("j", time.Minute)
		h.begin(false, nil, job)
		wait(time.Second)
		h.receive("a", history.Run{ID: "1", Job: "j", Firing: oneOClock.Add(time.Hour), Owed: true, Outcome: history.Success})
		wait(5 * time.Minute)
		equal(t, "runs", h.firings("j"), []string{"01:00/1", "02:00/1"})
	})
}

func TestFiringsDuringAPauseWithoutMajorityAreNotOwed(t *testing.T) {
	agents(t, 0, func(h *harness) {
		co := newFakeCoordinator(alone(time.Now()))
		h.begin(true, co, testJob(t, "j", everyHour, policy(election.Leader), onMissed(MissedRunAll)))
		wait(time.Hour + time.Second/2)
		if _, err := h.cfg.History.(*history.DB).PauseEverywhere(history.Pause{Job: "j", Since: time.Now(), Until: time.Now().Add(90 * time.Minute)}, false); err != nil {
			t.Error(err)
		}
		wait(150 * time.Minute)
		co.set(leading(time.Now()))
		wait(time.Minute)
		equal(t, "runs", h.firings("j"), []string{"01:00/1", "03:00/1"})
	})
}

// Several nodes may lead in turn when a cluster starts.
func TestRunOnceThatAnotherNodeHasClaimed(t *testing.T) {
	agents(t, 0, func(h *harness) {
		co := newFakeCoordinator(alone(time.Now()))
		co.answers(func(f election.Firing) election.Verdict {
			if f.At.Hour() == 3 {
				return heldBy("ic")
			}
			return heldBy("")
		})
		h.begin(true, co, testJob(t, "j", everyHour, policy(election.Leader), onMissed(MissedRunOnce)))
		wait(210 * time.Minute)
		co.set(leading(time.Now()))
		wait(time.Minute)
		equal(t, "claims", co.askedFor("j"), []string{"03:00:00"})
		equal(t, "runs", h.firings("j"), nil)
	})
}

// The claimant may be killed before the firing has a record, and a node that started later would never know of it.
func TestStartingNodesLearnOfFiringsThatAreBeingClaimed(t *testing.T) {
	agents(t, 0, func(h *harness) {
		co := newFakeCoordinator(leading(time.Now()))
		co.wait = 2 * time.Second
		h.begin(true, co, testJob(t, "j", everyHour, policy(election.Leader)))
		wait(time.Hour + time.Second)
		equal(t, "during the claim", h.Seen().Open["j"], []time.Time{oneOClock})
		wait(time.Minute)
		equal(t, "after the run", h.Seen().Open["j"], nil)
	})
}

// The firing of 01:00 awaits its record in the memory of this node only, so the others must keep owing it.
func TestOwedRunDoesNotSettleAnOlderOpenFiring(t *testing.T) {
	for holder, settles := range map[string]bool{"": true, "ia": false} {
		agents(t, 0, func(h *harness) {
			co := newFakeCoordinator(alone(time.Now()))
			co.answers(func(f election.Firing) election.Verdict { return heldBy(map[int]string{1: holder}[f.At.Hour()]) })
			h.begin(true, co, testJob(t, "j", everyHour, policy(election.Leader), onMissed(MissedRunAll)))
			wait(150 * time.Minute)
			co.set(leading(time.Now()))
			wait(10 * time.Second)
			if run := h.cfg.History.Attempt("j", oneOClock.Add(time.Hour), ""); run == nil || run.Owed != settles {
				t.Errorf("holder %q: the run of 02:00 is %+v", holder, run)
			}
		})
	}
}
