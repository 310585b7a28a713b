package scheduler

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// These reloads give jobs another state while the former one still has work or gaps.

// At 03:05 one round of the step runs, and another waits, in the former state.
func TestStepRunsOneRoundAtATimeAcrossStates(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.lasts("step", 90*time.Minute)
		begin(testJob(t, "dump", everyHour, leader), testJob(t, "step", everyHour, leader, after("dump")))
		wait(185 * time.Minute)
		reload(testJob(t, "prepare", everyHour, leader), testJob(t, "dump", everyHour, leader, after("prepare")), testJob(t, "step", everyHour, leader, after("dump")))
		wait(150 * time.Minute)
		equal(t, "starts", h.runner.of("step"), []string{"01:00:00", "02:30:00", "04:00:00", "05:30:00"})
		equal(t, "firings", h.firings("step"), []string{"01:00/1", "02:00/1", "04:00/1", "05:00/1"})
		equal(t, "missed", h.history.missedOf("step"), []string{"03:00:00 removed"})
	})
}

// Node c still runs the job in its former state at 01:00 and 02:00.
func TestForbidAcrossStates(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.c.lasts("j", 2*time.Hour)
		j := testJob(t, "j", everyHour, leader, concurrency(jobspec.Forbid))
		c.begin(j)
		wait(30 * time.Minute)
		_, err := c.c.Dispatcher.StartJob(t.Context(), "j", StartOptions{})
		must(t, err)
		wait(time.Minute)
		for _, h := range c.nodes() {
			h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{j, testJob(t, "a", everyHour, leader), testJob(t, "step", everyHour, leader, after("a", "j"))}})
		}
		wait(150 * time.Minute)
		c.ran("j", "a 03:00/1", "c none/1")
	})
}

// The step runs on node c, and its next round waits for that in another state.
func TestStepWaitsForAnotherNodeAcrossStates(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.c.lasts("step", 50*time.Minute)
		step := testJob(t, "step", everyHour, leader, after("dump"))
		c.begin(testJob(t, "dump", everyHour, leader), step)
		wait(30 * time.Minute)
		_, err := c.c.Dispatcher.StartJob(t.Context(), "step", StartOptions{})
		must(t, err)
		wait(time.Minute)
		for _, h := range c.nodes() {
			h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{testJob(t, "a", everyHour, leader), testJob(t, "dump", everyHour, leader, after("a")), step}})
		}
		wait(55 * time.Minute)
		equal(t, "step", c.a.runner.of("step"), []string{"01:20:00"})
	})
}

func TestMovedJobRecordsItsPendingRetry(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.failsOnce()
		j := testJob(t, "j", everyHour, leader, retries(1, 20*time.Minute, 20*time.Minute))
		begin(j)
		wait(65 * time.Minute)
		reload(j, testJob(t, "a", everyHour, leader), testJob(t, "step", everyHour, leader, after("a", "j")))
		wait(30 * time.Minute)
		equal(t, "records", h.history.of("j")[1:], []string{"cancelled 2 retry abandoned: the job was moved to another chain"})
	})
}

func TestJoiningJobLeavesTheBacklogToTheOthers(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		hog, a, b := testJob(t, "hog", "30 0 1 1 *", leader, uses("db", 1)), testJob(t, "a", everyHour, leader, uses("db", 1), onMissed(jobspec.MissedRunAll)), testJob(t, "b", everyHour, leader)
		h.lasts("hog", 4*time.Hour)
		begin(hog, a, b)
		wait(4*time.Hour + 5*time.Minute)
		reload(hog, a, b, testJob(t, "step", everyHour, leader, after("a", "b")))
		wait(40 * time.Minute)
		equal(t, "b", h.firings("b"), h.firings("a"))
		equal(t, "a", h.firings("a"), []string{"01:00/1", "02:00/1", "03:00/1", "04:00/1"})
	})
}

func TestJobThatReturnsToItsStateAllowsNoSecondBackfill(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		j, p := testJob(t, "j", everyMinute, leader), testJob(t, "p", everyMinute, leader)
		wait(10*time.Minute + time.Second)
		begin(j)
		wait(time.Second)
		at := oneOClock.Add(-55 * time.Minute)
		reload(p, testJob(t, "j", everyMinute, leader, after("p")))
		wait(time.Second)
		_, err := h.StartFiring(t.Context(), "p", at, false, StartOptions{})
		must(t, err)
		wait(time.Hour)
		reload(j)
		wait(time.Second)
		_, err = h.StartFiring(t.Context(), "j", at, false, StartOptions{})
		wantError(t, err, ErrRan)
		equal(t, "j", slices.DeleteFunc(h.firings("j"), func(s string) bool { return s != "00:05/1" }), []string{"00:05/1"})
	})
}

func TestBackfillSkipsAStepThatHadTheFiringBeforeItMoved(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		prepare, dump := testJob(t, "prepare", everyHour, leader), testJob(t, "dump", everyHour, leader)
		begin(dump)
		wait(65 * time.Minute)
		reload(prepare, dump)
		wait(time.Minute)
		reload(prepare, testJob(t, "dump", everyHour, leader, after("prepare")))
		for again, want := range [][]string{{"01:00/1"}, {"01:00/1", "01:00/1"}} {
			_, err := h.StartFiring(t.Context(), "prepare", oneOClock, again > 0, StartOptions{})
			must(t, err)
			wait(time.Minute)
			equal(t, "dump", h.firings("dump"), want)
		}
	})
}

func TestStepWithANewLimitStillWaitsForItsApproval(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		build, check := testJob(t, "build", everyHour, leader), testJob(t, "check", everyHour, leader, after("build"), func(j *jobspec.Job) { j.Approval = true })
		begin(build, check, testJob(t, "deploy", everyHour, leader, after("check")))
		wait(65 * time.Minute)
		reload(build, check, testJob(t, "backup", everyHour, leader, after("check")), testJob(t, "deploy", everyHour, leader, after("backup"), uses("db", 1)))
		wait(10 * time.Minute)
		equal(t, "deploy without approval", h.runner.of("deploy"), nil)
	})
}

func TestSwappedStepsWithANewLimitEndTheirRound(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.lasts("dump", 10*time.Minute)
		dump := testJob(t, "dump", everyHour, leader)
		begin(dump, testJob(t, "x", everyHour, leader, after("dump")), testJob(t, "y", everyHour, leader, after("x")))
		wait(65 * time.Minute)
		reload(dump, testJob(t, "y", everyHour, leader, after("dump")), testJob(t, "x", everyHour, leader, after("y"), uses("db", 1)))
		wait(130 * time.Minute)
		equal(t, "x", h.firings("x"), []string{"01:00/1", "02:00/1", "03:00/1"})
		equal(t, "no record", unaccounted(h, "x", 1), nil)
	})
}

func TestStepStartsWhenItsRunInAFormerStateEnds(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		const daily = "0 1 * * *"
		c.c.lasts("step", 50*time.Minute)
		c.begin(testJob(t, "dump", daily, leader), testJob(t, "step", daily, leader, after("dump")))
		wait(30 * time.Minute)
		_, err := c.c.Dispatcher.StartJob(t.Context(), "step", StartOptions{})
		must(t, err)
		wait(time.Minute)
		for _, h := range c.nodes() {
			h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{testJob(t, "dump2", daily, leader), testJob(t, "step", daily, leader, after("dump2"))}})
		}
		wait(23 * time.Hour)
		equal(t, "step", c.a.runner.of("step"), []string{"01:20:00"})
	})
}

func TestRepeatedRoundEndsTheRetriesInAFormerState(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.runner.behave = func(job string, n int) behaviour { return behaviour{code: map[string]int{"dump": max(0, 2-n)}[job]} }
		dump, step := testJob(t, "dump", atOne, leader, retries(1, 20*time.Minute, 20*time.Minute)), testJob(t, "step", atOne, leader, after("dump"))
		begin(dump, step)
		wait(65 * time.Minute)
		reload(testJob(t, "assets", atOne, leader), dump, step, testJob(t, "tidy", atOne, leader, after("assets", "step")))
		wait(time.Minute)
		_, err := h.StartFiring(t.Context(), "dump", oneOClock, true, StartOptions{})
		must(t, err)
		wait(time.Hour)
		equal(t, "dump", h.runner.of("dump"), []string{"01:00:00", "01:06:00"})
		equal(t, "step", h.runner.of("step"), []string{"01:06:00"})
		if c, _ := h.Chains.Round("step", oneOClock); c.Steps[2].Job.Name != "step" || c.Steps[2].State != StepSucceeded {
			t.Errorf("the round shows %s as %s", c.Steps[2].Job.Name, c.Steps[2].State)
		}
	})
}

// Generated jobs may get new names every day.
func TestRemovedJobsAreForgotten(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.cfg.ClockSet = make(chan struct{})
		begin(testJob(t, "old", atOne, leader))
		wait(2 * time.Hour)
		reload()
		wait(8 * 24 * time.Hour)
		reload()
		h.Dispatcher.mu.Lock()
		defer h.Dispatcher.mu.Unlock()
		equal(t, "keys", h.loop.Keys(), nil)
	})
}

// The chain runs its pending firing with the job, whose former state cannot know that.
func TestMissOfAJobThatJoinsAChainAdmitsARun(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co, dump := newFakeCoordinator(leading()), testJob(t, "dump", everyHour, leader)
		h.begin(true, co, dump, testJob(t, "j", everyHour, leader))
		wait(time.Hour - time.Second)
		co.set(cutOff())
		wait(5 * time.Second)
		h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{dump, testJob(t, "j", everyHour, leader, after("dump"))}})
		co.set(leading())
		wait(time.Minute)
		equal(t, "j", h.firings("j"), []string{"01:00/1"})
		assert.Equal(t, history.Moved, h.Decisions("j")[1].Doubt, "doubt about the missed firing")
	})
}

// Its own state begins with the reload, and the round of the chain begins without it.
func TestStepThatLeavesAChainRecordsThePendingFiring(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co, dump := newFakeCoordinator(leading()), testJob(t, "dump", everyHour, leader)
		h.begin(true, co, dump, testJob(t, "j", everyHour, leader, after("dump")))
		wait(time.Hour - time.Second)
		co.set(cutOff())
		wait(5 * time.Second)
		h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{dump, testJob(t, "j", everyHour, leader)}})
		co.set(leading())
		wait(time.Hour)
		equal(t, "dump", h.firings("dump"), []string{"01:00/1", "02:00/1"})
		equal(t, "hours without a record", unaccounted(h, "j", 1, 2), nil)
	})
}
