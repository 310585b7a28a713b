package scheduler

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestPauseSkipsFirings(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.begin(false, nil, testJob(t, "minutely", "* * * * *"), testJob(t, "other", "* * * * *"))
		wait(90 * time.Second)
		until := h.now().Add(10 * time.Minute)
		must(t, h.PauseJob(history.Pause{Job: "minutely", Since: h.now(), Until: until, Note: "full disk", By: "ops"}))
		wait(5 * time.Minute)
		if n := len(h.runner.of("minutely")); n != 1 {
			t.Errorf("%d starts in spite of the pause", n)
		}
		if n := len(h.runner.of("other")); n != 6 {
			t.Errorf("the other job started %d times", n)
		}
		equal(t, "verdicts", h.verdicts("minutely"), []string{"run election-off x1", "skipped paused x5"})
		status, _ := h.Job("minutely")
		if status.Pause == nil || status.Pause.Note != "full disk" {
			t.Errorf("status: %+v", status.Pause)
		}
		if reason := h.lastDecision(status.Job.Name).Reason; reason != "the job is paused on this node until 2000-01-01T00:11:30Z by ops: full disk" {
			t.Errorf("reason: %s", reason)
		}
		// A manual start is still possible.
		must(t, h.StartJob(t.Context(), "minutely"))
		wait(0)
		if n := len(h.runner.of("minutely")); n != 2 {
			t.Errorf("%d starts after one by hand", n)
		}
		wait(6 * time.Minute) // the pause ends by itself at 11:30; the next firing is at 12:00
		if n := len(h.runner.of("minutely")); n != 3 {
			t.Errorf("%d starts after the pause", n)
		}
		if status, _ := h.Job("minutely"); status.Pause != nil {
			t.Errorf("still shown as paused: %+v", status.Pause)
		}
		if err := h.ResumeJob("minutely"); !errors.Is(err, ErrNotPaused) {
			t.Errorf("resume after the end: %v", err)
		}
	})
}

func TestStoredSkipCountsItsFirings(t *testing.T) {
	agents(t, 3*time.Hour, func(h *harness) {
		h.begin(false, nil, testJob(t, "j", "0 * * * *"))
		wait(30 * time.Minute)
		must(t, h.PauseJob(history.Pause{Job: "j", Since: h.now()}))
	}, func(h *harness) {
		h.begin(false, nil, testJob(t, "j", "0 * * * *"))
		wait(time.Minute)
		skips := h.Skips("j", h.history.Annotations(SkipKind, "j"))
		require.Len(h.t, skips, 1, "records of skipped firings")
		assert.Equal(h.t, 3, skips[0].Count, "skipped firings")
		assert.Equal(h.t, 2*time.Hour, skips[0].Firing.Sub(skips[0].First), "time from the first to the last skipped firing")
	})
}

func TestPauseUntilResumed(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.begin(false, nil, testJob(t, "job", "* * * * *"))
		for _, err := range []error{h.PauseJob(history.Pause{Job: "nobody"}), h.ResumeJob("nobody")} {
			if !errors.Is(err, ErrUnknownJob) {
				t.Errorf("an unknown job: %v", err)
			}
		}
		if err := h.ResumeJob("job"); !errors.Is(err, ErrNotPaused) {
			t.Errorf("resume without a pause: %v", err)
		}
		must(t, h.PauseJob(history.Pause{Job: "job", Since: h.now()}))
		wait(2 * time.Hour)
		if n := len(h.runner.of("job")); n != 0 {
			t.Errorf("%d starts in spite of the pause", n)
		}
		must(t, h.ResumeJob("job"))
		wait(time.Minute)
		if n := len(h.runner.of("job")); n != 1 {
			t.Errorf("%d starts in the minute after", n)
		}
	})
}

func TestPauseDefersRetriesAndOneShots(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(job string, n int) behaviour {
			if job == "retried" && n == 1 {
				return behaviour{code: 1}
			}
			return behaviour{}
		}
		h.begin(true, nil,
			testJob(t, "retried", "0 * * * *", retries(3, 10*time.Second, time.Minute)),
			testJob(t, "boot", "@reboot", prefer))
		wait(0)
		before := len(h.runner.of("boot"))
		wait(time.Hour + time.Second) // the first attempt has failed
		must(t, h.PauseJob(history.Pause{Job: "retried", Since: h.now()}))
		wait(10 * time.Minute)
		if n := len(h.runner.of("retried")); n != 1 {
			t.Errorf("%d starts in spite of the pause", n)
		}
		if status, _ := h.Job("retried"); status.Retry == nil || status.Retry.Deferred == "" {
			t.Errorf("the retry is not shown as deferred: %+v", status.Retry)
		}
		must(t, h.ResumeJob("retried"))
		wait(time.Minute)
		if n := len(h.runner.of("retried")); n != 2 {
			t.Errorf("%d starts after the pause", n)
		}
		if before != 1 {
			t.Errorf("the one-shot of a node without a manager ran %d times", before)
		}
	})
}

// hearOfPause tells the harness what another node knows of a pause that was resumed at until, or that goes
// on if that is zero.
func (h *harness) hearOfPause(pause history.Pause, until time.Time) {
	other := history.NewMemory()
	_, _ = other.Pauses.SetEverywhere(pause, false)
	if !until.IsZero() {
		pause.Since = until
		_, _ = other.Pauses.SetEverywhere(pause, true)
	}
	h.history.Pauses.Merge(other.Pauses.Cluster())
	h.PausesChanged()
}

// The node is down from 00:01 to 04:01. The others pause the job from 01:30 on, and tell it a second after its start.
func TestReturningNodeRunsNothingOfAPause(t *testing.T) {
	since := oneOClock.Add(30 * time.Minute)
	for name, c := range map[string]struct {
		policy  election.Policy
		pause   history.Pause
		resumed time.Time
		want    []string
	}{
		"in force":        {election.EveryNode, history.Pause{Job: "*", Pattern: true, Since: since}, time.Time{}, nil},
		"resumed":         {election.Leader, history.Pause{Job: "j", Since: since}, since.Add(2 * time.Hour), []string{"01:00/1", "04:00/1"}},
		"resumed pattern": {election.EveryNode, history.Pause{Job: "j*", Pattern: true, Since: since}, since.Add(time.Hour), []string{"01:00/1", "03:00/1", "04:00/1"}},
		"expired pattern": {election.Leader, history.Pause{Job: "*", Pattern: true, Since: since, Until: since.Add(time.Hour)}, time.Time{}, []string{"01:00/1", "03:00/1", "04:00/1"}},
	} {
		t.Run(name, func(t *testing.T) {
			job := testJob(t, "j", everyHour, policy(c.policy), onMissed(jobspec.MissedRunAll))
			states := newSharedStore()
			agents(t, 4*time.Hour, func(h *harness) {
				h.begin(true, states.connect(leading()), job)
				wait(time.Minute)
			}, func(h *harness) {
				var heard atomic.Bool
				h.cfg.Synced = heard.Load
				h.begin(true, states.connect(leading()), job)
				wait(time.Second)
				h.hearOfPause(c.pause, c.resumed)
				heard.Store(true)
				wait(time.Minute)
				equal(t, "runs", h.firings("j"), c.want)
			})
		})
	}
}

func TestFirstFiringWaitsBrieflyForThePausesOfOthers(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.cfg.Synced = func() bool { return false }
		h.begin(true, newFakeCoordinator(following()), testJob(t, "paused", "1 0 0 * * * *"), testJob(t, "other", "1 0 0 * * * *"))
		wait(1500 * time.Millisecond)
		h.hearOfPause(history.Pause{Job: "paused", Since: time.Now().Add(-time.Hour)}, time.Time{})
		wait(time.Minute)
		equal(t, "starts", h.runner.of("paused"), nil)
		equal(t, "starts", h.runner.of("other"), []string{"00:00:02"})
	})
}

func TestFirstFiringWaitsBrieflyForAnUntriedWorker(t *testing.T) {
	agents(t, 0, func(h *harness) {
		state := following().State()
		state.Peers = append(state.Peers, election.Peer{Host: "w", NodeName: "w", Worker: true, Status: election.StatusUnknown})
		h.begin(true, newFakeCoordinator(election.NewView(state)), testJob(t, "j", "1 0 0 * * * *"))
		wait(time.Minute)
		equal(t, "starts", h.runner.of("j"), []string{"00:00:02"})
	})
}

func TestFiringsDuringAPauseWithoutMajorityAreNotOwed(t *testing.T) {
	agents(t, 0, func(h *harness) {
		co := newFakeCoordinator(cutOff())
		h.begin(true, co, testJob(t, "j", everyHour, leader, onMissed(jobspec.MissedRunAll)))
		wait(time.Hour + time.Second/2)
		if _, err := h.history.Pauses.SetEverywhere(history.Pause{Job: "j", Since: time.Now(), Until: time.Now().Add(90 * time.Minute)}, false); err != nil {
			t.Error(err)
		}
		wait(150 * time.Minute)
		co.set(leading())
		wait(time.Minute)
		equal(t, "runs", h.firings("j"), []string{"01:00/1", "03:00/1"})
	})
}

func TestResumeJustAfterAStartDoesNotCatchUpOnThePause(t *testing.T) {
	job := testJob(t, "j", everyHour, onMissed(jobspec.MissedRunAll))
	agents(t, 3*time.Hour, func(h *harness) {
		h.boot(0, nil, job)
		must(h.t, h.PauseJob(history.Pause{Job: "j", Since: time.Now()}))
	}, func(h *harness) {
		h.begin(false, nil, job)
		must(h.t, h.ResumeJob("j"))
		wait(time.Hour)
		equal(t, "starts", h.firings("j"), []string{"04:00/1"})
	})
}

// The firings are decided after the pauses have ended, by an agent that has not seen them.
func TestEndedPausesAreNotCaughtUp(t *testing.T) {
	s, job := newSharedStore(), testJob(t, "j", everyHour, leader, onMissed(jobspec.MissedRunAll))
	agents(t, time.Hour, func(h *harness) {
		co := s.connect(leading())
		h.begin(true, co, job)
		wait(time.Minute)
		co.set(cutOff())
		for range 2 {
			must(t, h.PauseJob(history.Pause{Job: "j", Since: time.Now(), Until: time.Now().Add(time.Hour)}))
			wait(2 * time.Hour)
		}
		must(t, h.PauseJob(history.Pause{Job: "j", Since: time.Now()}))
		wait(time.Hour)
		must(t, h.ResumeJob("j"))
	}, func(h *harness) {
		h.begin(true, s.connect(leading()), job)
		wait(time.Minute)
		equal(t, "starts", h.firings("j"), []string{"02:00/1", "04:00/1", "06:00/1"})
	})
}

// That would allow a backfill without -again while the record of a run is on its way.
func TestPauseOfAFollowerDoesNotShowThatAFiringWasPassedOver(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "on a", everyHour, leader), testJob(t, "on b", everyHour, leader, onMissed(jobspec.MissedRunAll)))
		must(t, c.a.PauseJob(history.Pause{Job: "on a", Since: time.Now()}))
		must(t, c.b.PauseJob(history.Pause{Job: "on b", Since: time.Now()}))
		wait(time.Minute)
		c.cut(c.nodes()...)
		wait(3 * time.Hour) // these firings share one record
		c.cut()
		wait(time.Minute)
		c.b.Dispatcher.mu.Lock()
		defer c.b.Dispatcher.mu.Unlock()
		for job, want := range map[string]bool{"on a": true, "on b": false} {
			e := c.b.plan.configured(job)
			if got := c.b.plan.pastRound(e.chain, oneOClock).recordShowsNoStart(e.job); got != want {
				t.Errorf("paused %s: %t", job, got)
			}
		}
	})
}
