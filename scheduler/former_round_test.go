package scheduler

import (
	"testing"
	"time"
)

// These tests have rounds that nodes with other jobs began, or that are left in the former state of their chain.

// The round begins under the new jobs. Node b reloads after that, and then takes it over.
func TestRoundOfTheNewJobsGoesOnAfterALateReload(t *testing.T) {
	for name, first := range map[string]string{"a step is removed": "dump", "the first job is renamed": "export"} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				c.begin(testJob(t, "dump", atOne, leader), testJob(t, "check", atOne, leader, after("dump")),
					testJob(t, "ask", atOne, leader, after("check"), asApproval), testJob(t, "send", atOne, leader, after("ask")))
				next := Plan{Elect: true, Jobs: []*Job{testJob(t, first, atOne, leader),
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

// The chain gets another state, and one of its steps other nodes. This node matches both.
func TestStepWithOtherNodesGoesOnInAFormerState(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*Job)) {
		h.lasts("dump", 10*time.Minute)
		dump := testJob(t, "dump", atOne, leader)
		begin(dump, testJob(t, "send", atOne, leader, after("dump")))
		wait(65 * time.Minute)
		reload(testJob(t, "assets", atOne, leader), dump, testJob(t, "send", atOne, leader, after("dump"), onNodes(me)),
			testJob(t, "tidy", atOne, leader, after("assets", "send")))
		wait(time.Hour)
		equal(t, "send", h.firings("send"), []string{"01:00/1"})
	})
}

// Node b reloads early. The others begin two rounds in the old state before it takes over.
func TestAllRoundsOfAFormerStateAreInherited(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		jobs := []*Job{testJob(t, "dump", everyHour, leader), testJob(t, "ask", everyHour, leader, after("dump"), asApproval), testJob(t, "send", everyHour, leader, after("ask"))}
		c.begin(jobs...)
		next := Plan{Elect: true, Jobs: append(jobs, testJob(t, "assets", everyHour, leader), testJob(t, "tidy", everyHour, leader, after("assets", "send")))}
		wait(59 * time.Minute)
		c.b.Apply(next)
		wait(62 * time.Minute)
		c.cut(c.a)
		wait(time.Minute)
		equal(t, "missed", c.b.history.missedOf("ask"), nil)
	})
}

// Node a can write the new state before it has a copy of the former one, in which b runs the step.
func TestStepWaitsUntilAnEmptyNodeHasAllStates(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		jobs := []*Job{testJob(t, "dump", everyHour, leader), testJob(t, "send", everyHour, leader, after("dump"))}
		c.b.lasts("send", 90*time.Minute)
		c.cut(c.a)
		c.begin(jobs...)
		wait(70 * time.Minute)
		c.reload(append(jobs, testJob(t, "assets", everyHour, leader), testJob(t, "tidy", everyHour, leader, after("assets", "dump"), concurrency(Forbid)))...)
		wait(50*time.Minute - time.Second)
		c.locked(func() { c.a.co.copying = true })
		c.cut()
		c.a.begin(true, c.a.co, c.jobs...)
		wait(3 * time.Second)
		c.ran("dump", "a 02:00/1", "b 01:00/1")
		c.locked(func() { c.a.co.copying = false })
		c.cut()
		wait(time.Second)
		c.ran("tidy", "a 02:00/1")
		c.ran("send", "b 01:00/1")
		wait(31 * time.Minute)
		c.ran("send", "a 02:00/1", "b 01:00/1")

		c.locked(func() { c.a.co.copying = true })
		c.cut()
		wait(time.Second)
		must(t, c.a.StartJob(t.Context(), "tidy"))
	})
}

// Node a stops while it runs the step, which then fails. Node b has it in another chain, and after another job.
func TestStartedStepKeepsItsRetriesInAFormerState(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		dump, again := testJob(t, "dump", atOne, leader), retries(1, time.Minute, time.Minute)
		next := Plan{Elect: true, Jobs: []*Job{testJob(t, "assets", atOne, leader), dump, testJob(t, "lint", atOne, leader, after("assets", "dump")),
			testJob(t, "send", atOne, leader, after("lint"), again)}}
		c.a.runner.behave = func(job string, _ int) behaviour {
			return map[string]behaviour{"send": {lasts: 10 * time.Minute, code: 1}}[job]
		}
		c.begin(dump, testJob(t, "send", atOne, leader, after("dump"), again))
		wait(59 * time.Minute)
		c.b.Apply(next)
		wait(2 * time.Minute)
		c.b.co.set(leading())
		c.a.Quiesce()
		wait(20 * time.Minute)
		c.ran("send", "a 01:00/1", "b 01:00/2")
	})
}
