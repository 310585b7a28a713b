package scheduler

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// retried fails at 01:00, and is retried at 01:10.
func retried(t *testing.T, change ...func(*Job)) *Job {
	return testJob(t, "j", "0 1 * * *", append(change, policy(election.Leader), retries(3, 10*time.Minute, time.Hour))...)
}

func (h *harness) failsOnce() {
	h.runner.behave = func(_ string, n int) behaviour { return behaviour{code: max(0, 2-n)} }
}

func TestRetryWaitsForARunOnAnotherNode(t *testing.T) {
	manual := history.Run{ID: "manual", Job: "j", Trigger: string(TriggerManual)}
	for name, running := range map[string]func(h *harness, co *fakeCoordinator, on bool){
		"by its record": func(h *harness, _ *fakeCoordinator, on bool) {
			run := manual
			if !on {
				run.Outcome = history.Failure
			}
			h.receive("c", run)
		},
		"by the voters": func(_ *harness, co *fakeCoordinator, on bool) {
			v := election.Verdict{Outcome: election.Granted}
			if on {
				v.RunningOn = "c"
			}
			co.answers(func(election.Firing) election.Verdict { return v })
		},
	} {
		t.Run(name, func(t *testing.T) {
			agents(t, 0, func(h *harness) {
				co := newFakeCoordinator(leading(time.Now()))
				h.failsOnce()
				h.begin(true, co, retried(t, concurrency(Forbid)))
				wait(65 * time.Minute)
				running(h, co, true)
				wait(20 * time.Minute)
				equal(t, "meanwhile", h.firings("j"), []string{"01:00/1"})
				running(h, co, false)
				wait(2 * time.Second)
				equal(t, "afterwards", h.firings("j"), []string{"01:00/1", "01:00/2"})
			})
		})
	}
}

func TestManualRunEndsRetriesOnAllNodes(t *testing.T) {
	for outcome, attempts := range map[history.Outcome]int{history.Success: 0, history.Cancelled: 0, history.Failure: 1} {
		manual := history.Run{ID: "manual", Job: "j", Trigger: string(TriggerManual), Outcome: outcome}
		t.Run("on the owner after "+string(outcome), func(t *testing.T) {
			agents(t, 0, func(h *harness) {
				h.failsOnce()
				h.begin(true, newFakeCoordinator(leading(time.Now())), retried(t))
				wait(65 * time.Minute)
				h.receive("c", manual)
				wait(time.Hour)
				equal(t, "runs", h.firings("j"), []string{"01:00/1", "01:00/2"}[:1+attempts])
			})
		})
		t.Run("on its successor after "+string(outcome), func(t *testing.T) {
			agents(t, 0, func(h *harness) {
				co := newFakeCoordinator(following())
				h.begin(true, co, retried(t))
				wait(time.Hour)
				h.receive("a", history.Run{ID: "1", Job: "j", Firing: oneOClock, Outcome: history.Failure, RetryAt: oneOClock.Add(10 * time.Minute)})
				h.receive("a", manual)
				co.set(leading(time.Now()))
				wait(time.Hour)
				equal(t, "runs", h.firings("j"), []string{"01:00/2"}[:attempts])
			})
		})
	}
}

func TestOwnManualRunEndsARetryOfAnotherNode(t *testing.T) {
	agents(t, 0, func(h *harness) {
		co := newFakeCoordinator(following())
		h.begin(true, co, retried(t))
		wait(time.Hour)
		h.receive("a", history.Run{ID: "1", Job: "j", Firing: oneOClock, Outcome: history.Failure, RetryAt: oneOClock.Add(10 * time.Minute)})
		if err := h.StartJob(h.t.Context(), "j"); err != nil {
			t.Fatal(err)
		}
		co.set(leading(time.Now()))
		wait(time.Hour)
		equal(t, "starts", h.runner.of("j"), []string{"01:00:01"})
	})
}

func TestManualStartBetweenRetriesHasNoFiring(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.failsOnce()
		h.begin(false, nil, retried(t))
		wait(65 * time.Minute)
		if err := h.StartJob(h.t.Context(), "j"); err != nil {
			t.Fatal(err)
		}
		if starts := h.runner.all(); len(starts) != 2 || starts[1].firing != "" {
			t.Errorf("starts: %+v", starts)
		}
	})
}
