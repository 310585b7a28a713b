package scheduler

import (
	"slices"
	"testing"
	"time"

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
