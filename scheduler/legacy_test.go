package scheduler

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/display"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// oldWork returns jobs, and records what version 0.2 on node a has left of them when it stopped at 03:00:30.
func oldWork(t *testing.T, db *history.DB) ([]*jobspec.Job, *history.Legacy) {
	wait(3*time.Hour + 30*time.Second)
	job := func(name string, change ...func(*jobspec.Job)) *jobspec.Job {
		return testJob(t, name, everyHour, append(change, leader)...)
	}
	again := retries(3, time.Hour, time.Hour)
	jobs := []*jobspec.Job{
		job("done"), job("backlog", onMissed(jobspec.MissedRunAll)), job("retry later", again), job("retry now", again),
		job("first"), job("ready", after("first")),
		job("prepare"), job("ask", after("prepare"), func(j *jobspec.Job) { j.Approval = true }), job("send", after("ask")),
		job("running"), job("next", after("running")),
	}
	three := oneOClock.Add(2 * time.Hour)
	for _, r := range []history.Run{
		{Job: "done", Outcome: history.Success}, {Job: "first", Outcome: history.Success}, {Job: "prepare", Outcome: history.Success},
		{Job: "retry later", Outcome: history.Failure, RetryAt: three.Add(10 * time.Minute)},
		{Job: "retry now", Outcome: history.Failure, RetryAt: three.Add(40 * time.Second)},
	} {
		r.ID, r.Node, r.Firing, r.Attempt, r.Trigger, r.StartedAt, r.FinishedAt = r.Job, "a", three, 1, "schedule", three, three
		must(t, db.AddRun(r))
	}
	old := &history.Legacy{Until: time.Now()}
	for _, j := range jobs {
		old.Jobs = append(old.Jobs, j.ScheduleSum())
		if first, owes := map[string]time.Time{"backlog": three.Add(-time.Hour), "ready": three, "ask": three, "send": three}[j.Name]; owes {
			old.Owed = append(old.Owed, history.Owed{Job: j.Name, Schedule: j.ScheduleSum(), Spans: []history.Span{{First: first, Last: three}}})
		}
	}
	return append(jobs, job("new", onMissed(jobspec.MissedRunAll))), old
}

// stillRunning records a run of the old version, and returns the function that ends it.
func stillRunning(t *testing.T, db *history.DB) (end func()) {
	r := history.Run{ID: "running", Job: "running", Node: "a", Firing: oneOClock.Add(2 * time.Hour), Attempt: 1, Trigger: "schedule", StartedAt: time.Now()}
	must(t, db.AddStarted(r))
	return func() {
		r.Outcome, r.FinishedAt = history.Success, time.Now()
		must(t, db.AddRun(r))
	}
}

func TestUpgradeOfASingleAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := history.NewMemory()
		jobs, old := oldWork(t, db)
		end := stillRunning(t, db)
		text, err := json.Marshal(old)
		must(t, err)
		db.LocalKV.Set("legacy", text) // as history.OpenFile does
		for _, want := range []map[string][]string{
			{"backlog": {"02:00/1", "03:00/1"}, "ready": {"03:00/1"}, "retry now": {"03:00/2"}},
			{"retry later": {"03:00/2"}, "send": {"03:00/1"}, "next": {"03:00/1"}}, // after a restart
		} {
			h := newHarness(t, "a", db)
			h.durable = true
			h.begin(false, nil, jobs...)
			if wait(5 * time.Minute); want["send"] != nil {
				end()
				_, err = h.Chains.Decide(t.Context(), Approval{Job: "ask", Granted: true})
				must(t, err)
				wait(5 * time.Minute)
			}
			for _, j := range jobs {
				equal(t, j.Name, h.firings(j.Name), want[j.Name])
				equal(t, j.Name+", missed", h.history.missedOf(j.Name), nil)
			}
			h.stop()
		}
		if db.LocalKV.Legacy() != nil {
			t.Error("the progress of the old version is still kept")
		}
	})
}

// Work that was ready may have started on a node that is not reachable, so it does not start again.
func TestUpgradeOfACluster(t *testing.T) {
	for _, reachable := range []bool{true, false} {
		t.Run(fmt.Sprint("reachable=", reachable), func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				jobs, old := oldWork(t, c.b.history.DB)
				end := stillRunning(t, c.a.history.DB)
				wait(time.Minute)
				c.fence = millis(time.Now())
				for _, h := range c.nodes() {
					h.create(h.cfg)
					h.upgrade.clusterProgress = func() *history.Legacy { return old }
				}
				want := map[string][]string{"retry later": {"a 03:00/2"}, "send": {"a 03:00/1"}, "next": {"a 03:00/1"}}
				if reachable {
					maps.Copy(want, map[string][]string{"backlog": {"a 02:00/1", "a 03:00/1"}, "ready": {"a 03:00/1"}, "retry now": {"a 03:00/2"}})
				} else {
					c.cut(c.c)
				}
				c.begin(jobs...)
				wait(5 * time.Minute)
				c.ran("next")
				c.ran("send")
				end()
				_, err := c.b.Chains.Decide(t.Context(), Approval{Job: "ask", Granted: true})
				must(t, err)
				wait(10 * time.Minute)
				for _, j := range jobs {
					c.ran(j.Name, want[j.Name]...)
					missed := map[string][]string{"backlog": {"03:00:00 fenced x2"}, "ready": {"03:00:00 fenced"}}[j.Name]
					if reachable {
						missed = nil
					}
					equal(t, j.Name+", missed", c.b.history.missedOf(j.Name), missed)
				}
				wait(45 * time.Minute)
				c.ran("done", "a 04:00/1")
			})
		})
	}
}

// The owner takes over the work of the old version, also if another node has written the first state of a job.
func TestUpgradeWhileTheOwnerCannotWrite(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		jobs, old := oldWork(t, c.b.history.DB)
		c.fence = millis(time.Now())
		for _, h := range c.nodes() {
			h.create(h.cfg)
			h.upgrade.clusterProgress = func() *history.Legacy { return old }
		}
		c.a.co.stall(true)
		c.begin(jobs...)
		wait(2 * importPatience)
		_, err := c.b.Dispatcher.StartJob(t.Context(), "backlog", 0)
		must(t, err)
		c.a.co.stall(false)
		wait(time.Minute)
		equal(t, "backlog", c.a.firings("backlog"), []string{"02:00/1", "03:00/1"})
	})
}

// While the old version holds the lease, a manual start on an upgraded node writes the state of a job: its first,
// or one that is left from before a downgrade.
func TestUpgradeAfterAManualStartOnAFollower(t *testing.T) {
	for _, downgraded := range []bool{false, true} {
		inCluster(t, func(t *testing.T, c *cluster) {
			if downgraded {
				before := newHarness(t, me, history.NewMemory())
				before.begin(true, c.connect(heldBy(me)), testJob(t, "backlog", everyHour, leader, onMissed(jobspec.MissedRunAll)))
				wait(5 * time.Second)
				before.stop()
			}
			h := c.b
			jobs, old := oldWork(t, h.history.DB)
			c.fence = millis(oneOClock.Add(2 * time.Hour))
			h.create(h.cfg)
			h.upgrade.clusterProgress = func() *history.Legacy { return old }
			h.co.set(heldBy("a"))
			h.begin(true, h.co, jobs...)
			wait(2 * importPatience)
			_, err := h.Dispatcher.StartJob(t.Context(), "backlog", 0)
			must(t, err)
			wait(time.Second)
			manual := h.firings("backlog")
			h.co.set(heldBy(me))
			wait(time.Minute)
			equal(t, fmt.Sprint("downgraded=", downgraded), h.firings("backlog"), append(manual, "02:00/1", "03:00/1"))
		})
	}
}

// A reload gives a job another state while version 0.2 still runs it.
func TestRunOfTheOldVersionEndsInAFormerState(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		h := c.b
		_, old := oldWork(t, h.history.DB)
		end := stillRunning(t, h.history.DB)
		jobs := []*jobspec.Job{testJob(t, "running", everyHour, leader, concurrency(jobspec.Forbid)), testJob(t, "next", everyHour, leader, after("running"))}
		c.fence, h.co.wait = millis(time.Now()), 100*time.Millisecond
		h.create(h.cfg)
		h.upgrade.clusterProgress = func() *history.Legacy { return old }
		h.co.set(leading())
		h.begin(true, h.co, jobs...)
		wait(time.Minute)
		h.Apply(Plan{Elect: true, Jobs: append(jobs, testJob(t, "assets", everyHour, leader), testJob(t, "tidy", everyHour, leader, after("assets", "next")))})
		end()
		wait(time.Hour)
		equal(t, "running", h.firings("running"), []string{"04:00/1"})
		equal(t, "next", h.firings("next"), []string{"04:00/1"})
		equal(t, "hours without a record", unaccounted(h, "next", 3), nil)
		h.co.locked(func() {
			if h.co.writes > 100 {
				t.Errorf("%d writes in an hour", h.co.writes)
			}
		})
	})
}

func TestImportedRoundKeepsItsOrderWithOtherDefinitions(t *testing.T) {
	agents(t, 0, func(h *harness) {
		jobs, old := oldWork(h.t, h.history.DB)
		text, err := json.Marshal(old)
		must(h.t, err)
		h.history.LocalKV.Set("legacy", text)
		h.Apply(Plan{Node: "a"})
		h.begin(false, nil, jobs...)
		wait(5 * time.Minute)
	}, func(h *harness) {
		h.Apply(Plan{Node: "a"})
		h.begin(false, nil, testJob(t, "prepare", everyHour), testJob(t, "send", everyHour, after("prepare")))
		wait(time.Minute)
		equal(t, "send without approval", h.firings("send"), nil)
	})
}

// The states are left from an upgrade at 00:00 to 01:01. Only if a majority has run the old version since, the
// fence does not mean that data was lost.
func TestSecondUpgradeOnGossip(t *testing.T) {
	for _, x := range []struct{ nodes, approvals int }{{1, 0}, {2, 0}, {2, history.DefaultLimits().RunsPerJob}} {
		nodes, want := x.nodes, []string{"a 04:00/1"}[:x.nodes-1]
		inCluster(t, func(t *testing.T, c *cluster) {
			jobs := []*jobspec.Job{testJob(t, "first", everyHour, leader), testJob(t, "ready", everyHour, leader, after("first")),
				testJob(t, "ask", everyHour, leader, after("first"), func(j *jobspec.Job) { j.Approval = true })}
			before := newHarness(t, me, history.NewMemory())
			before.begin(true, c.connect(leading()), jobs...)
			wait(61 * time.Minute)
			before.stop()
			wait(3 * time.Hour)
			four := oneOClock.Add(3 * time.Hour)
			must(t, c.a.history.AddRun(history.Run{ID: "1", Job: "first", Node: "a", Firing: four, Attempt: 1, Outcome: history.Success, FinishedAt: four}))
			for i := range x.approvals { // that of 01:00 may be among those that they displace
				must(t, c.a.history.AddRun(history.Run{ID: fmt.Sprint("ask", i), Job: "ask", Node: "a", Outcome: history.Success, FinishedAt: four}))
			}
			old := &history.Legacy{Until: time.Now(), Ends: slices.Repeat([]time.Time{time.Now()}, nodes),
				Owed: []history.Owed{{Job: "ready", Schedule: jobs[1].ScheduleSum(), Spans: []history.Span{{First: four, Last: four}}}}}
			c.fence, c.outdated = millis(time.Now()), true
			for _, h := range c.nodes() {
				h.create(h.cfg)
				h.upgrade.clusterProgress = func() *history.Legacy { return old }
			}
			c.begin(jobs...)
			wait(time.Minute)
			c.ran("ready", want...)
			equal(t, "hours without a record", unaccounted(c.a, "first", 2, 3, 4), nil)
			if _, err := c.b.Chains.Decide(t.Context(), Approval{Job: "ask", At: oneOClock, Granted: true}); (err == nil) != (nodes == 2 && x.approvals == 0) {
				t.Errorf("%+v: the approval from before the downgrade: %v", x, err)
			}
		})
	}
}

func TestRoundOfTheOldVersionIsShownAsWaiting(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		jobs, old := oldWork(t, h.history.DB)
		h.upgrade.clusterProgress = func() *history.Legacy { return old }
		h.begin(true, newFakeCoordinator(heldBy("a")), jobs...)
		wait(time.Minute)
		_, err := h.Chains.Decide(t.Context(), Approval{Job: "ask"})
		require.Error(t, err, "the approval should be refused")
		assert.Regexp(t, regexp.QuoteMeta(display.LegacyText)+"$", err.Error(), "reason for the refusal")
		round, _ := h.Chains.Round("ask", time.Time{})
		assert.Equal(t, display.LegacyText, round.Steps[1].Reason, "reason of the second step")
		assert.Equal(t, StepWaiting, round.Steps[2].State, "state of the third step")
	})
}

// The old nodes lost their majority while they were agreeing on the firing at 01:00.
func TestLastFiringOfTheOldVersionGetsARecord(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		wait(time.Hour + 5*time.Second)
		h, j := c.b, testJob(t, "j", everyHour, leader)
		old := &history.Legacy{Until: time.Now(), Jobs: []uint64{j.ScheduleSum()}}
		c.fence = millis(time.Now())
		h.create(h.cfg)
		h.upgrade.clusterProgress = func() *history.Legacy { return old }
		h.co.set(leading())
		h.begin(true, h.co, j)
		wait(time.Minute)
		equal(t, "missed", h.history.missedOf("j"), []string{"01:00:00 fenced"})
	})
}
