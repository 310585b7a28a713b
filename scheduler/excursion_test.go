package scheduler

import (
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

const oneDay = 24 * time.Hour

// boot starts an agent whose clock is wrong by so much, and lets a minute pass. Without a store it is a single agent.
func (h *harness) boot(wrong time.Duration, s *sharedStore, jobs ...*jobspec.Job) {
	var co Coordinator
	if s != nil {
		co = s.connect(leading())
	}
	h.begins(time.Now().Add(wrong))
	h.begin(s != nil, co, jobs...)
	wait(time.Minute)
}

// setClock makes the clock wrong by so much, and lets a minute pass.
func (h *harness) setClock(wrong time.Duration) {
	h.offset.Store(int64(wrong))
	h.wakeLoop()
	wait(time.Minute)
}

// afterWrongClock runs jobs for a while, then for a minute with a wrong clock, and calls check a minute later. It does
// so for a single agent and a cluster, with steps of the clock and with restarts.
func afterWrongClock(t *testing.T, before, wrong time.Duration, jobs []*jobspec.Job, check func(h *harness)) {
	for i, s := range []*sharedStore{nil, nil, newSharedStore(), newSharedStore()} {
		t.Run(fmt.Sprintf("cluster %t, restarts %t", s != nil, i%2 == 1), func(t *testing.T) {
			begin := func(h *harness) { h.boot(0, s, jobs...); wait(before) }
			if i%2 == 1 {
				agents(t, 0, begin, func(h *harness) { h.boot(wrong, s, jobs...) }, func(h *harness) { h.boot(0, s, jobs...); check(h) })
			} else {
				agents(t, 0, func(h *harness) { begin(h); h.setClock(wrong); h.setClock(0); check(h) })
			}
		})
	}
}

// The firings that the clock has passed over run at their true time, and one that has run meanwhile says so.
func TestFiringsRunAfterTheClockWasAhead(t *testing.T) {
	const ahead = 50 * time.Hour
	jobs := []*jobspec.Job{testJob(t, "daily", "30 1 * * *", leader), testJob(t, "monthly", "30 1 1 * *", leader), testJob(t, "early", "2 2 3 * *", leader)}
	afterWrongClock(t, 0, ahead, jobs, func(h *harness) {
		t := h.t
		if s, _ := h.Job("daily"); !s.NextAt.Equal(oneOClock.Add(30 * time.Minute)) {
			t.Errorf("the next firing is shown as %s", s.NextAt)
		}
		wait(ahead)
		equal(t, "daily", h.startsOf(t, "daily"), []string{"Jan 1 01:30:00", "Jan 2 01:30:00", "Jan 3 01:30:00"})
		equal(t, "monthly", h.startsOf(t, "monthly"), []string{"Jan 1 01:30:00"})
		if v := h.lastDecision("daily"); v.Outcome != DecidedRun || v.Count != 3 {
			t.Errorf("decisions: %v", h.verdicts("daily"))
		}
		if h.lastDecision("early").Code != CodeAlreadyClaimed || len(h.history.of("early")) != 1 {
			t.Errorf("decisions: %v", h.verdicts("early"))
		}
	})
}

func TestNothingIsCaughtUpAfterTheClockWasBehind(t *testing.T) {
	jobs := []*jobspec.Job{testJob(t, "all", "0 2 * * *", leader, onMissed(jobspec.MissedRunAll)), testJob(t, "once", "0 2 * * *", leader, onMissed(jobspec.MissedRunOnce)),
		testJob(t, "skip", "0 2 * * *", leader), testJob(t, "wildcard", "0 */14 * * *", leader, onMissed(jobspec.MissedRunAll))}
	afterWrongClock(t, oneDay, -10_000*oneDay, jobs, func(h *harness) {
		wait(3 * time.Hour)
		for _, j := range jobs {
			equal(h.t, j.Name, append(h.history.of(j.Name), h.history.missedOf(j.Name)...), []string{"success 1", "success 1"})
		}
	})
}

func TestCutOffNodeWithAFastClockDoesNotStopTheOthers(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "j", "0 * * * *", prefer))
		wait(50 * time.Minute)
		c.cut(c.c)
		wait(time.Minute)
		c.c.setClock(3 * time.Hour)
		wait(20 * time.Minute)
		c.c.setClock(0)
		c.cut()
		wait(4 * time.Hour)
		equal(t, "the node", c.c.firings("j"), []string{"04:00/1"})
		equal(t, "the leader", c.a.firings("j"), []string{"01:00/1", "02:00/1", "03:00/1", "05:00/1"})
	})
}

// The hardware clock is in local time at the first start. Later the agent is down until after that wrong time.
func TestDowntimeIsCaughtUpAfterTheClockWasAhead(t *testing.T) {
	jobs := []*jobspec.Job{testJob(t, "wildcard", "0 */3 * * *", onMissed(jobspec.MissedRunAll)), testJob(t, "fixed", "0 3,6 * * *", onMissed(jobspec.MissedRunAll))}
	agents(t, 7*time.Hour, func(h *harness) {
		h.boot(8*time.Hour, nil, jobs...)
		h.setClock(0)
		wait(time.Hour)
	}, func(h *harness) {
		h.boot(0, nil, jobs...)
		for _, j := range jobs {
			equal(t, j.Name, h.firings(j.Name), []string{"03:00/1", "06:00/1"})
		}
	})
}

func TestBacklogOfAFastClockWaitsForItsTime(t *testing.T) {
	job := testJob(t, "j", "0 2 * * *", onMissed(jobspec.MissedRunAll))
	agents(t, 0, func(h *harness) { h.boot(0, nil, job) }, func(h *harness) {
		h.lasts("j", time.Hour)
		h.boot(60*oneDay, nil, job)
		h.setClock(0)
		wait(3 * oneDay)
		equal(t, "starts", h.runner.of("j"), []string{"00:01:00", "02:00:00", "02:00:00"})
	})
}

// The job has missed a firing, and is edited before or just after a start with a clock that is behind.
func TestSlowClockAndAnEditInventNoMisses(t *testing.T) {
	before, edited := testJob(t, "j", "0 2 * * *"), testJob(t, "j", "0 3 * * *")
	for _, job := range []*jobspec.Job{before, edited} {
		agents(t, 0, func(h *harness) { h.boot(0, nil, before); h.stop(); wait(3 * oneDay) },
			func(h *harness) { h.boot(0, nil, before); h.Apply(Plan{Jobs: []*jobspec.Job{job}}); wait(oneDay) },
			func(h *harness) { h.boot(-1000*oneDay, nil, job) },
			func(h *harness) {
				h.boot(0, nil, edited)
				equal(t, "missed", h.history.missedOf("j"), []string{"02:00:00 down x3"})
			})
	}
}

func TestPauseOutlastsAClockThatIsSetBack(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.boot(0, nil, testJob(t, "j", everyHour))
		must(t, h.PauseJob(history.Pause{Job: "j", Since: h.now()}))
		h.setClock(-oneDay)
		wait(time.Hour)
		must(t, h.ResumeJob("j"))
		wait(time.Hour)
		equal(t, "starts", h.firings("j"), []string{"02:00/1"})
	})
}

func TestSuccessOfAFastClockHidesNoFailure(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.b.runner.behave = fails
		c.begin(testJob(t, "j", "* * * * *", leader, func(j *jobspec.Job) { j.OnlyIfLastSucceeded = true }))
		wait(70 * time.Second)
		at := time.Now().Add(oneDay)
		must(t, c.a.history.AddRun(history.Run{ID: "x", Job: "j", Node: "a", Attempt: 1, Firing: at, StartedAt: at, FinishedAt: at, Outcome: history.Success}))
		wait(time.Minute)
		c.cut(c.a)
		wait(4 * time.Minute)
		equal(t, "starts", c.b.firings("j"), []string{"00:03/1"})
	})
}

func TestStepThatRanEarlyDoesNotRepeatOnItsOwn(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		first := testJob(t, "first", "2 2 * * *")
		h.boot(0, nil, first, testJob(t, "step", "2 2 * * *", after("first")))
		h.setClock(2 * time.Hour)
		h.setClock(0)
		h.Apply(Plan{Jobs: []*jobspec.Job{first, testJob(t, "step", "2 2 * * *")}})
		wait(3 * time.Hour)
		equal(t, "starts", h.runner.of("step"), []string{"00:02:00"})
	})
}

func TestBacklogOutlastsTwoWrongClocks(t *testing.T) {
	job := testJob(t, "j", "0 2 * * *", leader, onMissed(jobspec.MissedRunAll))
	agents(t, 3*oneDay, func(h *harness) { h.boot(0, nil, job) }, func(h *harness) {
		h.lasts("j", time.Hour)
		h.boot(0, nil, job)
		for _, wrong := range []time.Duration{400 * oneDay, 0, -1000 * oneDay, 0} {
			h.setClock(wrong)
		}
		wait(5 * time.Hour)
		equal(t, "starts", h.runner.of("j"), []string{"00:01:00", "01:01:00", "02:00:00", "02:01:00"})
		for _, wrong := range []time.Duration{-100 * oneDay, -50 * oneDay, 0} { // that backlog is done
			h.setClock(wrong)
		}
		equal(t, "further starts", h.runner.of("j")[4:], nil)
	})
}
