package scheduler

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

func TestConcurrencyPolicies(t *testing.T) {
	for policy, c := range map[jobspec.ConcurrencyPolicy]struct {
		starts []string
		peak   int
	}{
		jobspec.Allow:   {[]string{"00:01:00", "00:02:00", "00:03:00", "00:04:00"}, 3},
		jobspec.Forbid:  {[]string{"00:01:00", "00:04:00"}, 1},
		jobspec.Replace: {[]string{"00:01:00", "00:02:05", "00:03:05", "00:04:05"}, 1},
	} {
		t.Run(string(policy), func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.runner.behave = func(string, int) behaviour {
					return behaviour{lasts: 150 * time.Second, stubborn: 5 * time.Second}
				}
				h.begin(false, nil, testJob(t, "j", "* * * * *", concurrency(policy)), testJob(t, "k", "* * * * *"))
				wait(4*time.Minute + 10*time.Second)
				equal(t, "starts", h.runner.of("j"), c.starts)
				if h.runner.peak["j"] != c.peak {
					t.Errorf("%d at a time", h.runner.peak["j"])
				}
				equal(t, "the other job", h.runner.of("k"), []string{"00:01:00", "00:02:00", "00:03:00", "00:04:00"})
			})
		})
	}
}

func TestReplacedRunsLeaveNoRecord(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(_ string, n int) behaviour {
			return behaviour{lasts: time.Hour, code: 1, stubborn: time.Second}
		}
		h.begin(false, nil, testJob(t, "j", "* * * * *", concurrency(jobspec.Replace), retries(3, 2*time.Second, 2*time.Second)))
		wait(3*time.Minute + 30*time.Second)
		equal(t, "starts", h.runner.of("j"), []string{"00:01:00", "00:02:01", "00:03:01"})
		equal(t, "history", h.history.of("j"), nil)
		if running := h.history.Started(); len(running) != 1 {
			t.Errorf("in progress: %+v", running)
		}
		if n := h.kinds(RunReplaced, "j"); n != 2 {
			t.Errorf("%d events", n)
		}
	})
}

// A run that waits for the end of the one it replaces is itself replaced.
func TestReplaceTwiceWhileWaiting(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(_ string, n int) behaviour {
			return behaviour{lasts: time.Hour, stubborn: 150 * time.Second}
		}
		h.begin(false, nil, testJob(t, "j", "* * * * *", concurrency(jobspec.Replace)))
		wait(5 * time.Minute) // 00:01 runs until 00:04:30; those of 00:02 to 00:04 wait
		equal(t, "starts", h.runner.of("j"), []string{"00:01:00", "00:04:30"})
		if !h.IsRunning("j") || h.runner.peak["j"] != 1 {
			t.Error("not exactly one runs")
		}
		for _, s := range h.runner.all()[1:] {
			if s.firing != "2000-01-01T00:04:00Z" {
				t.Errorf("firing %s", s.firing)
			}
		}
	})
}

func TestCancelAlsoEndsTheFiringThatWaitsToReplace(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour, stubborn: 30 * time.Second} }
		h.begin(false, nil, testJob(t, "j", "* * * * *", concurrency(jobspec.Replace)))
		wait(2*time.Minute + 10*time.Second) // 00:02 waits for the end of 00:01
		must(t, h.Dispatcher.CancelJob(t.Context(), "j", "the test"))
		wait(45 * time.Second)
		equal(t, "starts", h.runner.of("j"), []string{"00:01:00", "00:03:00"})
		if last, _ := h.history.LastRun("j"); last.FailReason != "cancelled via the test" || last.Firing.Minute() != 2 {
			t.Errorf("record: %+v", last)
		}
	})
}

func TestManualStart(t *testing.T) {
	ctx := context.Background()
	t.Run("errors", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.begin(false, nil, testJob(t, "j", "0 * * * *"), testJob(t, "off", "0 * * * *", func(j *jobspec.Job) { j.Enabled = false }))
			for job, want := range map[string]error{"j": nil, "off": ErrDisabled, "none": ErrUnknownJob} {
				assert.ErrorIs(t, h.StartJob(ctx, job), want, "starting job %q", job)
			}
			h.Quiesce()
			if err := h.StartJob(ctx, "j"); !errors.Is(err, ErrStopping) {
				t.Errorf("stopping: %v", err)
			}
			synctest.Wait()
			equal(t, "starts", h.runner.of("j"), []string{"00:00:00"})
			manual := h.runner.all()[0]
			assert.Empty(t, manual.firing, "firing of a manual start")
			assert.Equal(t, "1", manual.attempt, "attempt")
		})
	})
	t.Run("replace waits", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour, stubborn: 7 * time.Second} }
			h.begin(false, nil, testJob(t, "j", "0 * * * *", concurrency(jobspec.Replace)))
			begin := time.Now()
			for range 3 {
				must(t, h.StartJob(ctx, "j"))
			}
			if took := time.Since(begin); took != 14*time.Second {
				t.Errorf("took %s", took)
			}
			if h.runner.peak["j"] != 1 {
				t.Error("two at a time")
			}
		})
	})
	t.Run("an impatient caller", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour, stubborn: 7 * time.Second} }
			h.begin(false, nil, testJob(t, "j", "0 * * * *", concurrency(jobspec.Replace)))
			must(t, h.StartJob(ctx, "j"))
			short, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			wantError(t, h.StartJob(short, "j"), context.DeadlineExceeded)
			wait(10 * time.Second)
			equal(t, "starts", h.runner.of("j"), []string{"00:00:00", "00:00:07"})
		})
	})
}

func TestCancel(t *testing.T) {
	ctx := context.Background()
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour, stubborn: 3 * time.Second} }
		j := testJob(t, "j", "0 * * * *", retries(5, time.Minute, time.Minute))
		h.begin(false, nil, j)
		wantError(t, h.CancelJob(ctx, "j"), ErrNotRunning)
		wantError(t, h.CancelJob(ctx, "none"), ErrUnknownJob)
		wait(time.Hour)
		must(t, h.StartJob(ctx, "j"))
		if s, _ := h.Job("j"); !s.Running || len(s.PIDs) != 2 {
			t.Errorf("status %+v", s)
		}
		begin := time.Now()
		if err := h.CancelJob(ctx, "j"); err != nil {
			t.Error(err)
		}
		if took := time.Since(begin); took != 3*time.Second {
			t.Errorf("took %s", took)
		}
		equal(t, "history", h.history.of("j"), []string{"cancelled 1 cancelled via web UI", "cancelled 1 cancelled via web UI"})
		if h.IsRunning("j") {
			t.Error("still running")
		}
		wait(10 * time.Minute)
		equal(t, "starts", h.runner.of("j"), []string{"01:00:00", "01:00:00"})

		// Active runs outlive their job's place in the configuration, and can be ended.
		must(t, h.StartJob(ctx, "j"))
		h.Apply(Plan{})
		if _, ok := h.Job("j"); ok || !h.IsRunning("j") {
			t.Error("a removed job runs on, and is no job")
		}
		if err := h.CancelJob(ctx, "j"); err != nil {
			t.Error(err)
		}
		wantError(t, h.CancelJob(ctx, "j"), ErrUnknownJob)
	})
}

// A manual start that waits for the end of the run that it replaces is cancelled, too.
func TestCancelWhileReplacing(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour, stubborn: 90 * time.Second} }
		h.begin(false, nil, testJob(t, "j", "1 * * * *", concurrency(jobspec.Replace)))
		wait(2 * time.Minute)
		go h.StartJob(t.Context(), "j")
		wait(time.Second)
		if err := h.CancelJob(context.Background(), "j"); err != nil {
			t.Error(err)
		}
		equal(t, "starts", h.runner.of("j"), []string{"00:01:00"})
		equal(t, "history", h.history.of("j"), []string{"cancelled 1 cancelled via web UI"})
	})
}

// A process that is being started when its job is cancelled is ended.
func TestCancelWhileStarting(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		release := make(chan struct{})
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour, hang: release} }
		h.begin(false, nil, testJob(t, "j", "* * * * *"))
		wait(time.Minute)
		if s, _ := h.Job("j"); !s.Running || len(s.PIDs) != 0 {
			t.Errorf("status %+v", s)
		}
		time.AfterFunc(time.Second, func() { close(release) })
		if err := h.CancelJob(context.Background(), "j"); err != nil {
			t.Error(err)
		}
		if now := time.Now().UTC().Format("15:04:05"); now != "00:01:01" {
			t.Errorf("it ended at %s", now)
		}
		equal(t, "history", h.history.of("j"), []string{"cancelled 1 cancelled via web UI"})
	})
}

// A job whose starts hang takes no launcher from the others, and only a few threads.
func TestStartThatHangs(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		release := make(chan struct{})
		h.runs.width = 1
		h.runner.behave = func(job string, _ int) behaviour { return map[string]behaviour{"nfs": {hang: release}}[job] }
		h.begin(false, nil, testJob(t, "nfs", "*/6 * * * * * *"), testJob(t, "fine", "*/6 * * * * * *"))
		wait(25 * time.Second)
		equal(t, "fine", h.runner.of("fine"), []string{"00:00:06", "00:00:12", "00:00:18", "00:00:24"})
		close(release)
		wait(6 * time.Second)
		equal(t, "nfs", h.runner.of("nfs"), []string{"00:00:06", "00:00:12", "00:00:30"})
		if got := strings.Join(h.history.of("nfs"), ","); strings.Count(got, "failure") != 2 || strings.Count(got, "success") != 3 {
			t.Errorf("runs: %s", got)
		}
	})
}

// The watchdog is late, as it is if the agent was frozen during a start. That start must not count as hanging at once.
func TestStartThatWasFrozenDoesNotFailTheNextOne(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		release := make(chan struct{})
		h.runs.patience = 29 * time.Second
		h.runner.behave = func(string, int) behaviour { return behaviour{hang: release} }
		h.begin(false, nil, testJob(t, "j", "*/30 * * * * * *"))
		wait(61 * time.Second)
		close(release)
		wait(5 * time.Second)
		equal(t, "starts", h.runner.of("j"), []string{"00:00:30", "00:01:00"})
	})
}

// What waits for a launcher when its job is disabled or its deadline passes is not started.
func TestQueuedTooLong(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runs.width, h.runs.patience = 1, forever
		release := make(chan struct{})
		h.runner.behave = func(job string, _ int) behaviour {
			if job == "slow" {
				return behaviour{hang: release}
			}
			return behaviour{}
		}
		jobs := []*jobspec.Job{testJob(t, "slow", "0 * * * *"), testJob(t, "off", "0 * * * *"),
			testJob(t, "late", "0 * * * *", startsWithin(5*time.Second)), testJob(t, "fine", "0 * * * *")}
		h.begin(false, nil, jobs...)
		wait(time.Hour + 10*time.Second)
		off := *jobs[1]
		off.Enabled = false
		h.Apply(Plan{Jobs: []*jobspec.Job{jobs[0], &off, jobs[2], jobs[3]}})
		close(release)
		synctest.Wait()
		for job, want := range map[string][]string{"off": nil, "late": nil, "fine": {"01:00:10"}} {
			equal(t, job, h.runner.of(job), want)
		}
		equal(t, "off", h.history.missedOf("off"), []string{"01:00:00 removed"})
		equal(t, "late", h.history.missedOf("late"), []string{"01:00:00 late"})
	})
}

func TestStop(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: 30 * time.Second, stubborn: time.Second} }
		h.begin(false, nil, testJob(t, "j", "* * * * *"))
		wait(time.Minute)
		begin := time.Now()
		if err := h.Stop(context.Background()); err != nil || time.Since(begin) != 30*time.Second {
			t.Errorf("%v after %s", err, time.Since(begin))
		}
		if err := h.Stop(context.Background()); err != nil {
			t.Error(err)
		}
		equal(t, "history", h.history.of("j"), []string{"success 1"})
		wait(10 * time.Minute)
		equal(t, "starts", h.runner.of("j"), []string{"00:01:00"})
	})
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour, stubborn: time.Second} }
		ctx, cancel := context.WithCancel(context.Background())
		h.Apply(Plan{Jobs: []*jobspec.Job{testJob(t, "j", "* * * * *")}})
		must(t, h.Start(ctx))
		wait(time.Minute)
		cancel() // of Start's context: no new firings
		wait(2 * time.Minute)
		equal(t, "starts", h.runner.of("j"), []string{"00:01:00"})
		limit, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		begin := time.Now()
		if err := h.Stop(limit); !errors.Is(err, context.DeadlineExceeded) || time.Since(begin) != 11*time.Second {
			t.Errorf("%v after %s", err, time.Since(begin))
		}
		equal(t, "history", h.history.of("j"), []string{"cancelled 1 cancelled: the agent was stopped"})
	})
	bubble(t, func(t *testing.T, h *harness) {
		if err := h.Stop(context.Background()); err != nil {
			t.Error(err)
		}
		if err := h.Start(context.Background()); err == nil {
			t.Error("started after Stop")
		}
	})
}

func TestReplaceKeepsARunThatHasTimedOut(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour {
			return behaviour{lasts: 2 * time.Hour, stubborn: time.Second, result: run.Result{TimedOut: true}}
		}
		h.begin(false, nil, testJob(t, "j", everyHour, concurrency(jobspec.Replace), retries(1, 0, 0)))
		wait(121 * time.Minute)
		if runs := h.history.Runs("j"); len(runs) != 1 || runs[0].Outcome != history.Failure {
			t.Errorf("runs %+v", runs)
		}
		equal(t, "starts", h.firings("j"), []string{"01:00/1", "02:00/1"})
	})
}
