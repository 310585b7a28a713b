package scheduler

import (
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

func TestCauseOfAMissDoesNotDependOnOtherFirstJobs(t *testing.T) {
	causes := func(h *harness) (codes []string) {
		for _, m := range h.history.Missed("dump", 10) {
			codes = append(codes, m.Code)
		}
		return slices.Compact(codes)
	}
	for name, other := range map[string]func(*Job){
		"skip": onMissed(MissedSkip), "run-once": onMissed(MissedRunOnce), "run-all": onMissed(MissedRunAll),
		"no node": func(j *Job) { onNodes("gone")(j); j.StartingDeadline = time.Minute },
	} {
		jobs := joined(t, onMissed(MissedSkip), other, leader)
		agents(t, 3*time.Hour, func(h *harness) {
			h.begin(false, nil, jobs...)
			wait(90 * time.Minute)
		}, func(h *harness) {
			h.begin(false, nil, jobs...)
			wait(time.Minute)
			equal(t, name, causes(h), []string{CodeDown})
		})
		inCluster(t, func(t *testing.T, c *cluster) {
			c.begin(jobs...)
			wait(90 * time.Minute)
			c.cut(c.nodes()...)
			wait(3 * time.Hour)
			c.cut()
			wait(time.Minute)
			equal(t, name, causes(c.a), []string{election.CodeNoQuorum})
		})
	}
}

func TestBlockedStepHasAReasonBeforeTheRecordsArrive(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("ship", time.Hour) // its state has no reason, like that of a step whose obstacle has no record yet
		h.begin(false, nil, joined(t, leader, leader)...)
		wait(61 * time.Minute)
		h.Dispatcher.mu.Lock()
		defer h.Dispatcher.mu.Unlock()
		o := core.Outcome{Run: core.Run{Job: "ship", Firing: millis(oneOClock)}, Result: core.Blocked, Cause: core.Upstream}
		if why := h.outcomes.whySkipped(h.plan.configured("ship"), o); why.Reason == "" {
			t.Errorf("%+v", why)
		}
	})
}
