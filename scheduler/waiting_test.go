package scheduler

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// joined is a chain of two hourly first jobs and a step.
func joined(t *testing.T, dump, assets func(*jobspec.Job), all ...func(*jobspec.Job)) []*jobspec.Job {
	return []*jobspec.Job{
		testJob(t, "dump", everyHour, append(all, dump)...),
		testJob(t, "assets", everyHour, append(all, assets)...),
		testJob(t, "ship", everyHour, append(all, after("dump", "assets"))...),
	}
}

func TestBacklogNamesTheFirstJobThatHoldsItUp(t *testing.T) {
	jobs := joined(t, onMissed(jobspec.MissedRunAll), onMissed(jobspec.MissedRunAll))
	agents(t, 3*time.Hour, func(h *harness) {
		h.begin(false, nil, jobs...)
		wait(90 * time.Minute)
	}, func(h *harness) {
		h.lasts("assets", 10*time.Minute)
		h.begin(false, nil, jobs...)
		wait(time.Minute)
		status, _ := h.Job("dump")
		require.NotNil(h.t, status.Owed, "backlog")
		assert.Equal(h.t, int64(2), status.Owed.Count, "owed firings")
		assert.Equal(h.t, "assets has not ended in the round of 2000-01-01T02:00:00Z", status.Owed.Waits, "reason for the backlog")
	})
}

func TestEveryNodeJobWaitsForTheSlotOfTheSameFiring(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		for _, h := range c.nodes() {
			h.lasts("j", 10*time.Minute)
		}
		c.begin(testJob(t, "j", atOne, policy(election.EveryNode), uses("db", 1)))
		wait(61 * time.Minute)
		for _, h := range c.nodes() {
			if s, _ := h.Job("j"); s.Running == (s.Waiting != "") {
				t.Errorf("running %v, waiting %q", s.Running, s.Waiting)
			}
		}
	})
}
