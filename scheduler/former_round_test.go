package scheduler

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// These tests have rounds that nodes with other jobs began, or that are left in the former state of their chain.

// The round begins under the new jobs. Node b reloads after that, and then takes it over.
func TestRoundOfTheNewJobsGoesOnAfterALateReload(t *testing.T) {
	for name, first := range map[string]string{"a step is removed": "dump", "the first job is renamed": "export"} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				c.begin(testJob(t, "dump", atOne, leader), testJob(t, "check", atOne, leader, after("dump")),
					testJob(t, "ask", atOne, leader, after("check"), asApproval), testJob(t, "send", atOne, leader, after("ask")))
				next := Plan{Elect: true, Jobs: []*jobspec.Job{testJob(t, first, atOne, leader),
					testJob(t, "ask", atOne, leader, after(first), asApproval), testJob(t, "send", atOne, leader, after("ask"))}}
				wait(59 * time.Minute)
				c.a.Apply(next)
				c.c.Apply(next)
				wait(2 * time.Minute)
				c.b.Apply(next)
				c.cut(c.a)
				wait(time.Minute)
				_, err := c.b.Chains.Decide(t.Context(), Approval{Job: "ask", Granted: true})
				wantError(t, err, nil)
				wait(time.Minute)
				c.ran("send", "b 01:00/1")
			})
		})
	}
}

// Node b reloads early. The others begin two rounds in the old state before it takes over.
func TestRoundsOfAnOldStateAreRecordedAsRemoved(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		jobs := []*jobspec.Job{testJob(t, "dump", everyHour, leader), testJob(t, "ask", everyHour, leader, after("dump"), asApproval), testJob(t, "send", everyHour, leader, after("ask"))}
		c.begin(jobs...)
		next := Plan{Elect: true, Jobs: append(jobs, testJob(t, "assets", everyHour, leader), testJob(t, "tidy", everyHour, leader, after("assets", "send")))}
		wait(59 * time.Minute)
		c.b.Apply(next)
		wait(62 * time.Minute)
		c.cut(c.a)
		wait(time.Minute)
		equal(t, "missed", c.b.history.missedOf("ask"), []string{"01:00:00 removed", "02:00:00 removed"})
	})
}

// A job is put in front of the chain while a round waits for its approval.
func TestClosedRoundStillNeedsItsApproval(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		ask, send := testJob(t, "ask", atOne, leader, after("dump"), asApproval), testJob(t, "send", atOne, leader, after("ask"))
		begin(testJob(t, "dump", atOne, leader), ask, send)
		wait(65 * time.Minute)
		reload(testJob(t, "begin", atOne, leader), testJob(t, "dump", atOne, leader, after("begin")), ask, send)
		wait(time.Minute)
		equal(t, "missed", h.history.missedOf("send"), []string{"01:00:00 removed"})
		equal(t, "send", h.firings("send"), nil)

		_, err := h.Chains.Decide(t.Context(), Approval{Job: "ask", Granted: true, Again: true, At: oneOClock})
		must(t, err)
		wait(time.Minute)
		equal(t, "send", h.firings("send"), []string{"01:00/1"})
	})
}
