package scheduler

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func uses(name string, slots int) func(*jobspec.Job) {
	return func(j *jobspec.Job) { j.Uses = append(j.Uses, history.Limit{Name: name, Slots: slots}) }
}

// takesTenMinutes begins with jobs whose runs all take ten minutes.
func (h *harness) takesTenMinutes(jobs ...*jobspec.Job) {
	h.runner.behave = func(string, int) behaviour { return behaviour{lasts: 10 * time.Minute} }
	h.begin(false, nil, jobs...)
}

func TestLimitServesFiringsInTheOrderOfTheirDueTime(t *testing.T) {
	agents(t, 0, func(h *harness) {
		db := uses("db", 2)
		h.takesTenMinutes(testJob(t, "a", "4 0 * * *", db), testJob(t, "b", "3 0 * * *", db),
			testJob(t, "c", "2 0 * * *", db), testJob(t, "d", "1 0 * * *", db), testJob(t, "free", "5 0 * * *"))
		wait(6 * time.Minute)
		if s, _ := h.Job("a"); s.Running || s.Waiting != "waiting for a slot of limit db, in use by c on b, d on b" {
			t.Errorf("running %v, %q", s.Running, s.Waiting)
		}
		wait(time.Hour)
		h.started("d@00:01:00 c@00:02:00 free@00:05:00 b@00:11:00 a@00:12:00")
		status, _ := h.Job("a")
		assert.Empty(h.t, status.Waiting, "the job should no longer wait")
		assert.Nil(h.t, status.Owed, "backlog")
		require.NotNil(h.t, status.LastRun, "last run")
		assert.Equal(h.t, "schedule", status.LastRun.Trigger, "trigger of the delayed run")
		assert.Equal(h.t, 4, status.LastRun.Firing.Minute(), "minute of the delayed firing")
	})
}

func TestJobWithTwoLimitsIsNotOvertaken(t *testing.T) {
	agents(t, 0, func(h *harness) {
		db, net := uses("db", 1), uses("net", 1)
		h.takesTenMinutes(testJob(t, "db", "1 0 * * *", db), testJob(t, "both", "2 0 * * *", db, net), testJob(t, "net", "3 0 * * *", net))
		wait(time.Hour)
		h.started("db@00:01:00 both@00:11:00 net@00:21:00")
	})
}

func TestWaitingFiringsFollowTheKeysOfTheirJob(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*jobspec.Job)
		want   []string
	}{
		"Allow":                   {concurrency(jobspec.Allow), []string{"00:02/1", "00:03/1", "00:04/1", "00:15/1"}},
		"Forbid":                  {concurrency(jobspec.Forbid), []string{"00:02/1"}},
		"Replace":                 {concurrency(jobspec.Replace), []string{"00:04/1", "00:15/1"}},
		"run-once":                {onMissed(jobspec.MissedRunOnce), []string{"00:04/1", "00:15/1"}},
		"startingDeadlineSeconds": {func(j *jobspec.Job) { j.MissedWithin = 5 * time.Minute }, []string{"00:15/1"}},
	} {
		t.Run(name, func(t *testing.T) {
			agents(t, 0, func(h *harness) {
				h.takesTenMinutes(testJob(t, "first", "1 0 * * *", uses("db", 1)), testJob(t, "j", "2-4,15 0 * * *", uses("db", 1), c.change))
				wait(time.Hour)
				equal(t, "firings", h.firings("j"), c.want)
			})
		})
	}
}

func TestLimitedJobRunsBesideItself(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.takesTenMinutes(testJob(t, "j", "1-3 0 * * *", uses("db", 2)))
		wait(time.Hour)
		h.started("j@00:01:00 j@00:02:00 j@00:11:00")
	})
}

func TestRetriesAndStepsWaitForASlot(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.runner.behave = func(job string, n int) behaviour {
			if job == "flaky" && n == 1 {
				return behaviour{code: 1}
			}
			return behaviour{lasts: 10 * time.Minute}
		}
		db := uses("db", 1)
		h.begin(false, nil, testJob(t, "flaky", "1 0 * * *", db, retries(1, 5*time.Minute, time.Hour)),
			testJob(t, "other", "2 0 * * *", db), testJob(t, "free", "3 0 * * *"), testJob(t, "step", "3 0 * * *", db, after("free")))
		wait(time.Hour)
		h.started("flaky@00:01:00 other@00:02:00 free@00:03:00 flaky@00:12:00 step@00:22:00")
	})
}

func TestManualStartWaitsForASlot(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		db := uses("db", 1)
		h.takesTenMinutes(testJob(t, "boot", "@reboot", db), testJob(t, "a", "@yearly", db), testJob(t, "b", "@yearly", db), testJob(t, "c", "@yearly", db))
		wait(time.Minute)
		for _, name := range []string{"a", "b", "c"} {
			id, err := h.Dispatcher.StartJob(t.Context(), name, StartOptions{})
			assert.ErrorAs(t, err, new(*WaitingError), "job %s should wait for a slot", name)
			assert.NotEmpty(t, id, "run ID of job %s", name)
		}
		if err := h.Dispatcher.CancelJob(t.Context(), "a", "a test"); err != nil {
			t.Error(err)
		}
		wait(10 * time.Minute)
		h.Quiesce()
		wait(time.Hour)
		h.started("boot@00:00:00 b@00:10:00")
		equal(t, "a", h.history.of("a"), []string{"cancelled 1 cancelled via a test"})
		equal(t, "c", h.history.of("c"), []string{"cancelled 1 cancelled: the agent was stopped"})
	})
}

func TestWaitingManualStartThatIsRefusedHasARecord(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		db := uses("db", 1)
		boot := testJob(t, "boot", "@reboot", db)
		h.takesTenMinutes(boot, testJob(t, "a", "@yearly", db), testJob(t, "b", "@yearly", db))
		wait(time.Minute)
		for _, name := range []string{"a", "b"} {
			_, err := h.Dispatcher.StartJob(t.Context(), name, StartOptions{})
			assert.ErrorAs(t, err, new(*WaitingError), "job %s should wait for a slot", name)
		}
		h.Apply(Plan{Jobs: []*jobspec.Job{boot, testJob(t, "a", "@yearly", db, func(j *jobspec.Job) { j.Enabled = false })}})
		wait(time.Hour)
		for _, name := range []string{"a", "b"} {
			equal(t, name, h.history.of(name), []string{"cancelled 1 the job did not start: " + removedText})
		}
	})
}

func TestWaitingFiringThatIsStartedByHandRunsOnce(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.takesTenMinutes(testJob(t, "a", "1 0 * * *", uses("db", 1)), testJob(t, "b", "1 0 * * *", uses("db", 1)))
		wait(2 * time.Minute)
		_, err := h.StartFiring(h.t.Context(), "b", time.Now().Add(-time.Minute), false, StartOptions{})
		assert.ErrorAs(h.t, err, new(*WaitingError), "the firing should wait for a slot")
		wait(time.Hour)
		h.started("a@00:01:00 b@00:11:00")
	})
}

func TestWaitingFiringSurvivesRestartsAndReloads(t *testing.T) {
	jobs := func(slots int) (jobs []*jobspec.Job) {
		for _, name := range []string{"a", "b", "c"} {
			jobs = append(jobs, testJob(t, name, "1 0 * * *", uses("db", slots)))
		}
		return jobs
	}
	agents(t, time.Minute, func(h *harness) {
		h.takesTenMinutes(jobs(1)...)
		wait(5 * time.Minute)
		h.started("a@00:01:00")
	}, func(h *harness) {
		h.takesTenMinutes(jobs(1)...)
		wait(time.Minute)
		h.Apply(Plan{Jobs: jobs(2)})
		wait(time.Hour)
		h.started("b@00:06:00 c@00:07:00")
	})
}

func TestPausedJobGivesUpItsPlace(t *testing.T) {
	agents(t, 0, func(h *harness) {
		db := uses("db", 1)
		h.takesTenMinutes(testJob(t, "a", "1 0 * * *", db), testJob(t, "b", "2,6 0 * * *", db), testJob(t, "c", "3 0 * * *", db))
		wait(5 * time.Minute)
		if err := h.PauseJob(history.Pause{Job: "b", Since: time.Now(), Until: time.Now().Add(10 * time.Minute)}); err != nil {
			t.Error(err)
		}
		wait(time.Hour)
		h.started("a@00:01:00 c@00:11:00 b@00:21:00")
	})
}

func wantWaiting(t *testing.T, err error) {
	t.Helper()
	if _, ok := errors.AsType[*WaitingError](err); !ok {
		t.Fatalf("it does not wait for a slot: %v", err)
	}
}

// The reload comes while the slot of the old limit is being written.
func TestSlotOfAnOldLimitDoesNotCountForANewOne(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("hog", time.Hour)
		hog, co := testJob(t, "hog", "30 0 * * *", leader, uses("db", 1)), newFakeCoordinator(leading())
		co.wait = 100 * time.Millisecond
		h.begin(true, co, hog, testJob(t, "j", atOne, leader, uses("net", 1)))
		wait(time.Hour + 150*time.Millisecond)
		h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{hog, testJob(t, "j", atOne, leader, uses("db", 1))}})
		wait(time.Hour)
		equal(t, "j", h.runner.of("j"), []string{"01:30:00"})
	})
}

// The manual start ends with its agent, and has never run.
func TestWaitingManualStartIsNoFailureOfItsJob(t *testing.T) {
	jobs := []*jobspec.Job{testJob(t, "hog", "1 0 * * *", uses("db", 1)), testJob(t, "j", everyHour, uses("db", 1), func(j *jobspec.Job) { j.OnlyIfLastSucceeded = true })}
	agents(t, 0, func(h *harness) {
		h.lasts("hog", time.Hour)
		h.begin(false, nil, jobs...)
		wait(2 * time.Minute)
		waitsForASlot(h.t, h, "j")
	}, func(h *harness) {
		h.begin(false, nil, jobs...)
		wait(2 * time.Hour)
		equal(t, "starts", h.firings("j"), []string{"01:00/1", "02:00/1"})
	})
}

// While node c is cut off, the owner runs the job for which c has a waiting request, and ends the round.
func TestManualRoundRunsOnceAfterItsNodeWasCutOff(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.lasts("hog", 10*time.Minute)
		c.begin(testJob(t, "hog", "1 0 * * *", leader, uses("db", 1)), testJob(t, "x", atOne, leader, uses("db", 1)),
			testJob(t, "y", atOne, leader), testJob(t, "step", atOne, leader, after("x", "y")))
		wait(2 * time.Minute)
		at, _, err := c.c.Chains.NewRound("x")
		must(t, err)
		_, err = c.c.Chains.StartRound(t.Context(), "x", at, StartOptions{})
		wantWaiting(t, err)
		_, err = c.c.Chains.StartRound(t.Context(), "y", at, StartOptions{})
		must(t, err)
		wait(time.Minute)
		c.cut(c.c)
		wait(time.Hour) // the next write drops the outcomes of the round
		c.cut()
		wait(time.Minute)
		c.ran("x", "a 00:02/1", "a 01:00/1")
		c.ran("y", "a 01:00/1", "c 00:02/1")
		c.ran("step", "a 00:02/1", "a 01:00/1")
	})
}

// The round ends while the request waits for its slot. By then y has succeeded.
func TestWaitingRepeatSeesHowTheOtherStepsHaveEnded(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, _ func(...*jobspec.Job)) {
		h.runner.behave = func(job string, n int) behaviour {
			return map[string]behaviour{"x": {code: max(0, 2-n)}, "y": {lasts: 10 * time.Minute}, "hog": {lasts: 20 * time.Minute}}[job]
		}
		begin(testJob(t, "hog", "1 1 * * *", leader, uses("db", 1)), testJob(t, "dump", atOne, leader), testJob(t, "x", atOne, leader, after("dump"), uses("db", 1)),
			testJob(t, "y", atOne, leader, after("dump")), testJob(t, "last", atOne, leader, after("x", "y")))
		wait(65 * time.Minute)
		_, err := h.StartFiring(t.Context(), "x", oneOClock, true, StartOptions{})
		wantWaiting(t, err)
		wait(time.Hour)
		equal(t, "x", h.runner.of("x"), []string{"01:00:00", "01:21:00"})
		equal(t, "last", h.runner.of("last"), []string{"01:21:00"})
	})
}

func TestFiringsThatWaitWhenUsesIsRemovedAreRecordedAsSuch(t *testing.T) {
	for _, after := range []time.Duration{5 * time.Second, 45 * time.Second} { // the newest can still start, or not
		bubble(t, func(t *testing.T, h *harness) {
			h.lasts("hog", time.Hour)
			hog := testJob(t, "hog", "1 0 * * *", uses("db", 1))
			h.begin(false, nil, hog, testJob(t, "j", "2-5 0 * * *", uses("db", 1)))
			wait(5*time.Minute + after)
			h.Apply(Plan{Jobs: []*jobspec.Job{hog, testJob(t, "j", "2-5 0 * * *")}})
			wait(time.Minute)
			missed := h.history.ClusterMissed("j", 10)
			require.Len(h.t, missed, 1, "records of missed firings")
			assert.Equal(h.t, CodeRemoved, missed[0].Code, "code")
			assert.Len(h.t, h.firings("j"), 4-int(missed[0].Count), "each of the four firings should either run or be missed")
		})
	}
}

// The queue of the other job grows without end, and always has older firings than the newest of j.
func TestSupersededFiringPassesOnItsPlace(t *testing.T) {
	for _, newestOnly := range []func(*jobspec.Job){concurrency(jobspec.Replace), onMissed(jobspec.MissedRunOnce)} {
		agents(t, 0, func(h *harness) {
			h.lasts("busy", 10*time.Minute)
			h.begin(false, nil, testJob(t, "busy", "1-59/6 * * * *", uses("db", 1)), testJob(t, "j", "*/2 * * * *", uses("db", 1), newestOnly))
			wait(25 * time.Minute)
			equal(h.t, "firings", h.firings("j"), []string{"00:10/1", "00:20/1"})
		})
	}
}

// The firings of the backlog are ahead of the manual run in the queue for the slot.
func TestManualRunReplacesOnlyOneRunOfABacklog(t *testing.T) {
	job := testJob(t, "j", everyHour, onMissed(jobspec.MissedRunAll), concurrency(jobspec.Replace), uses("db", 1))
	agents(t, 3*time.Hour, func(h *harness) { h.boot(0, nil, job) }, func(h *harness) {
		h.lasts("j", 5*time.Minute)
		h.boot(0, nil, job)
		must(h.t, h.StartJob(h.t.Context(), "j"))
		wait(30 * time.Minute)
		equal(t, "starts", h.firings("j"), []string{"01:00/1", "none/1", "02:00/1", "03:00/1"})
		equal(t, "records", h.history.of("j"), []string{"success 1", "success 1", "success 1"})
	})
}

func TestOlderFiringDoesNotReplaceAManualRun(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: 30 * time.Minute} }
		h.begin(false, nil, testJob(t, "other", "50 0 * * *", uses("db", 1)), testJob(t, "j", "0 1 * * *", uses("db", 1), concurrency(jobspec.Replace)))
		wait(65 * time.Minute)
		id, _ := h.Dispatcher.StartJob(t.Context(), "j", StartOptions{}) // the error says that it waits
		wait(time.Hour)
		if last, _ := h.history.LastRun("j"); last.ID != id || last.Outcome != history.Success {
			t.Errorf("last run: %+v", last)
		}
	})
}
