package scheduler

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestApproval(t *testing.T) {
	agents(t, 0, func(h *harness) {
		const hourly = "0 * * * *"
		h.begin(false, nil, testJob(t, "prepare", hourly), testJob(t, "ask", hourly, after("prepare"), func(j *jobspec.Job) { j.Approval = true }),
			testJob(t, "send", hourly, after("ask")))
		if _, err := h.Chains.Decide(h.t.Context(), Approval{Job: "ask", Granted: true}); !errors.Is(err, ErrNotWaiting) {
			t.Errorf("before it waits: %v", err)
		}
		wait(2*time.Hour + time.Minute)
		equal(t, "before anybody has decided", h.firings("send"), nil)
		if at, err := h.Chains.Decide(h.t.Context(), Approval{Job: "ask", By: "anna", Reason: "a mistake"}); err != nil || at.Hour() != 1 {
			t.Errorf("rejected %v, %v", at, err)
		}
		wait(time.Second)
		equal(t, "after a rejection", h.firings("send"), nil)
		if _, err := h.Chains.Decide(h.t.Context(), Approval{Job: "ask", Granted: true}); err != nil {
			t.Error(err)
		}
		wait(time.Second)
		equal(t, "after an approval", h.firings("send"), []string{"02:00/1"})
		equal(t, "what was run for it", h.firings("ask"), nil)
		if runs := h.cfg.History.ClusterRuns("ask", 2); len(runs) != 2 || runs[0].FailReason != "rejected by anna: a mistake" {
			t.Errorf("on record: %+v", runs)
		}
	})
}

func TestAcceptedDecisionSurvivesACrash(t *testing.T) {
	decide := func(want error) func(*harness) {
		return func(h *harness) {
			h.begin(false, nil, testJob(t, "prepare", "1 0 * * *"), testJob(t, "ask", "1 0 * * *", after("prepare"), func(j *jobspec.Job) { j.Approval = true }))
			wait(2 * time.Minute)
			_, err := h.Chains.Decide(h.t.Context(), Approval{Job: "ask"})
			wantError(h.t, err, want)
		}
	}
	crashing(t, decide(nil), decide(ErrNotWaiting))
}

// By the time of the decisions, the history has dropped the first runs of prepare.
func TestApprovalAfterManyRounds(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.cfg.ClockSet = make(chan struct{}) // so that the loop does not poll the clock
		h.begin(false, nil, testJob(t, "prepare", everyHour), testJob(t, "send", everyHour, after("ask")),
			testJob(t, "ask", everyHour, after("prepare"), func(j *jobspec.Job) { j.Approval, j.OnReject = true, jobspec.RejectSkip }))
		wait(60 * time.Hour)
		for _, want := range []StepState{StepSkipped, StepSucceeded} {
			_, err := h.Chains.Decide(h.t.Context(), Approval{Job: "ask", At: oneOClock, Granted: want == StepSucceeded, Again: want == StepSucceeded})
			wait(time.Second)
			if c, _ := h.Chains.Round("send", oneOClock); err != nil || slices.ContainsFunc(c.Steps[1:], func(s Step) bool { return s.State != want }) {
				t.Errorf("want %s: %v, %+v", want, err, c.Steps)
			}
		}
		equal(t, "send", h.firings("send"), []string{"01:00/1"})
	})
}

func TestFirstDecisionInAClusterWins(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "prepare", everyHour, leader), testJob(t, "send", everyHour, leader, after("ask")),
			testJob(t, "ask", everyHour, leader, after("prepare"), func(j *jobspec.Job) { j.Approval = true }))
		wait(61 * time.Minute)
		c.cut(c.c)
		_, err := c.c.Chains.Decide(t.Context(), Approval{Job: "ask", Granted: true})
		wantError(t, err, ErrUnconfirmed)
		wait(2 * time.Second)
		c.cut()
		wait(2 * time.Second)
		_, err = c.b.Chains.Decide(t.Context(), Approval{Job: "ask", By: "anna"})
		must(t, err)
		for _, h := range c.nodes() { // the first one has not heard of it yet
			if _, err := h.Chains.Decide(t.Context(), Approval{Job: "ask", At: oneOClock, Granted: true}); !errors.Is(err, ErrNotWaiting) || !strings.HasSuffix(err.Error(), "rejected by anna") {
				t.Errorf("a later decision on %s: %v", h.node(), err)
			}
		}
		wait(time.Minute)
		c.ran("send")
		equal(t, "records", c.c.history.of("ask"), []string{"failure 1 rejected by anna"})
		_, err = c.c.Chains.Decide(t.Context(), Approval{Job: "ask", At: oneOClock, Granted: true, Again: true})
		must(t, err)
		wait(time.Second)
		c.ran("send", "a 01:00/1")
	})
}

// A script approves as soon as it sees that the job before has succeeded, and the store is slower than the history.
func TestApprovalAheadOfTheState(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.lasts("prepare", time.Minute)
		c.begin(testJob(t, "prepare", everyHour, leader), testJob(t, "send", everyHour, leader, after("ask")),
			testJob(t, "ask", everyHour, leader, after("prepare"), func(j *jobspec.Job) { j.Approval = true }))
		wait(time.Until(oneOClock) + time.Minute - time.Millisecond)
		c.a.co.stall(true)
		wait(100 * time.Millisecond)
		equal(t, "records", c.b.history.of("prepare"), []string{"success 1"})
		time.AfterFunc(100*time.Millisecond, func() { c.a.co.stall(false) })
		_, err := c.b.Chains.Decide(t.Context(), Approval{Job: "ask", Granted: true})
		must(t, err)
		wait(time.Second)
		c.ran("send", "a 01:00/1")
	})
}
