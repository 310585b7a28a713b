package scheduler

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestRetries(t *testing.T) {
	const failed = "failsWhen=nonzeroReturn and retcode=1"
	t.Run("back off, then fail for good", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.runner.behave = fails
			h.begin(false, nil, testJob(t, "j", "0 * * * *", retries(4, 2*time.Second, 10*time.Second)))
			wait(time.Hour + time.Minute)
			equal(t, "starts", h.runner.of("j"), []string{"01:00:00", "01:00:02", "01:00:06", "01:00:14", "01:00:24"})
			for i, s := range h.runner.all() {
				if s.attempt != string(rune('1'+i)) || s.firing != "2000-01-01T01:00:00Z" {
					t.Errorf("start %d: %+v", i, s)
				}
			}
			equal(t, "history", h.history.of("j"), []string{
				"failure 1 " + failed, "failure 2 " + failed, "failure 3 " + failed, "failure 4 " + failed, "failure 5 " + failed})
			var permanent, promised int
			for _, e := range h.events {
				if e.Kind == RunFinished && e.Permanent {
					permanent++
				}
				if e.Kind == RunFinished && !e.RetryAt.IsZero() {
					promised++
				}
			}
			if permanent != 1 || promised != 4 {
				t.Errorf("%d permanent failures, %d retries promised", permanent, promised)
			}
		})
	})
	t.Run("success ends them", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.runner.behave = func(_ string, n int) behaviour { return behaviour{code: max(0, 3-n)} }
			h.begin(false, nil, testJob(t, "j", "0 * * * *", retries(-1, time.Second, 10*time.Second)))
			wait(time.Hour + time.Minute)
			equal(t, "starts", h.runner.of("j"), []string{"01:00:00", "01:00:01", "01:00:03"})
			if s, _ := h.Job("j"); s.Retry != nil {
				t.Errorf("retry %+v", s.Retry)
			}
		})
	})
	t.Run("the next firing takes the place of a pending one", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.runner.behave = fails
			h.begin(false, nil, testJob(t, "j", "* * * * *", concurrency(jobspec.Forbid),
				func(j *jobspec.Job) {
					j.Retry = jobspec.Retry{Maximum: 20, InitialDelay: 7 * time.Second, MaximumDelay: 7 * time.Second, Multiplier: 1}
				}))
			wait(2*time.Minute + 10*time.Second)
			equal(t, "starts", h.runner.of("j"), []string{"00:01:00", "00:01:07", "00:01:14", "00:01:21", "00:01:28",
				"00:01:35", "00:01:42", "00:01:49", "00:01:56", "00:02:00", "00:02:07"})
		})
	})
	t.Run("a firing that Forbid keeps from starting leaves them alone", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.runner.behave = func(_ string, n int) behaviour { return behaviour{code: 1, lasts: 70 * time.Second} }
			h.begin(false, nil, testJob(t, "j", "* * * * *", concurrency(jobspec.Forbid), retries(3, 5*time.Second, 5*time.Second)))
			wait(2*time.Minute + 20*time.Second)
			equal(t, "starts", h.runner.of("j"), []string{"00:01:00", "00:02:15"})
		})
	})
	t.Run("a retry that Forbid keeps from starting waits", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.runner.behave = func(_ string, n int) behaviour {
				if n == 2 {
					return behaviour{code: 1, lasts: 30 * time.Second} // started manually
				}
				return behaviour{code: 1}
			}
			h.begin(false, nil, testJob(t, "j", "0 * * * *", concurrency(jobspec.Forbid), retries(1, 10*time.Second, 10*time.Second)))
			wait(time.Hour + 5*time.Second)
			must(t, h.StartJob(context.Background(), "j"))
			wait(10 * time.Second) // 01:00:15: the retry was due at :10
			s, _ := h.Job("j")
			require.NotNil(t, s.Retry, "pending retry")
			assert.Equal(t, 2, s.Retry.Attempt, "attempt")
			assert.Less(t, s.Retry.At, time.Now(), "the retry should be overdue")
			assert.Equal(t, "the job is still running", s.Retry.Deferred, "reason for the delay")
			wait(time.Minute)
			equal(t, "starts", h.runner.of("j"), []string{"01:00:00", "01:00:05", "01:00:35"})
			equal(t, "history", h.history.of("j"), []string{"failure 1 " + failed, "failure 1 " + failed, "failure 2 " + failed})
		})
	})
	t.Run("a manual start begins none", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.runner.behave = fails
			h.begin(false, nil, testJob(t, "j", "0 * * * *", retries(3, time.Second, time.Second)))
			must(t, h.StartJob(context.Background(), "j"))
			wait(time.Minute)
			if got := h.runner.of("j"); len(got) != 1 {
				t.Errorf("starts %v", got)
			}
		})
	})
	t.Run("a manual start joins what is going on", func(t *testing.T) {
		for name, c := range map[string]struct {
			code   int // of the manual run
			starts []string
		}{
			// It fails: the pending retry stays the only one. It succeeds: none is needed.
			"and fails":    {1, []string{"01:00:00", "01:00:05", "01:00:10", "01:00:30"}},
			"and succeeds": {0, []string{"01:00:00", "01:00:05"}},
		} {
			t.Run(name, func(t *testing.T) {
				bubble(t, func(t *testing.T, h *harness) {
					h.runner.behave = func(_ string, n int) behaviour {
						if n == 2 {
							return behaviour{code: c.code}
						}
						return behaviour{code: 1}
					}
					h.begin(false, nil, testJob(t, "j", "0 * * * *", retries(2, 10*time.Second, time.Minute)))
					wait(time.Hour + 5*time.Second)
					must(t, h.StartJob(context.Background(), "j"))
					wait(5 * time.Minute)
					equal(t, "starts", h.runner.of("j"), c.starts)
				})
			})
		}
	})
	t.Run("a cancelled job has none", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.runner.behave = func(_ string, n int) behaviour {
				return behaviour{code: 1, lasts: time.Duration(n-1) * time.Hour}
			}
			h.begin(false, nil, testJob(t, "j", "0 1 * * *", retries(2, 10*time.Second, time.Minute)))
			wait(time.Hour + 5*time.Second) // the first run failed
			must(t, errors.Join(h.StartJob(context.Background(), "j"), h.CancelJob(context.Background(), "j")))
			wait(5 * time.Minute)
			equal(t, "starts", h.runner.of("j"), []string{"01:00:00", "01:00:05"})
		})
	})
	t.Run("a cancelled older run ends them as well", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.runner.behave = func(_ string, n int) behaviour {
				if n == 1 {
					return behaviour{lasts: time.Hour}
				}
				return behaviour{code: 1}
			}
			h.begin(false, nil, testJob(t, "j", "1,2 0 * * *", retries(2, 10*time.Second, time.Minute)))
			wait(2*time.Minute + time.Second)
			must(t, h.CancelJob(context.Background(), "j"))
			wait(5 * time.Minute)
			equal(t, "starts", h.runner.of("j"), []string{"00:01:00", "00:02:00"})
		})
	})
	t.Run("none begins while the agent stops", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.runner.behave = func(string, int) behaviour { return behaviour{code: 1, lasts: time.Minute} }
			h.begin(false, nil, testJob(t, "j", "0 * * * *", retries(2, 10*time.Second, time.Minute)))
			wait(time.Hour + time.Second)
			h.Quiesce()
			wait(5 * time.Minute)
			equal(t, "starts", h.runner.of("j"), []string{"01:00:00"})
			if s, _ := h.Job("j"); s.Retry != nil {
				t.Errorf("retry %+v", s.Retry)
			}
			for _, e := range h.events {
				if e.Kind == RunFinished {
					assert.True(t, e.Permanent, "the failure should be permanent")
					assert.Zero(t, e.RetryAt, "time of the retry")
				}
			}
		})
	})
	t.Run("the job's end is theirs", func(t *testing.T) {
		for name, c := range map[string]struct {
			end  func(*harness, *jobspec.Job)
			want string
		}{
			"disabled": {func(h *harness, j *jobspec.Job) {
				off := *j
				off.Enabled = false
				h.Apply(Plan{Jobs: []*jobspec.Job{&off}})
			}, "cancelled 2 retry abandoned: the job was disabled"},
			"removed": {func(h *harness, _ *jobspec.Job) { h.Apply(Plan{}) },
				"cancelled 2 retry abandoned: the job was removed from the configuration"},
			"stopping": {func(h *harness, _ *jobspec.Job) { h.Quiesce() }, "cancelled 2 retry abandoned: the agent is stopping"},
		} {
			t.Run(name, func(t *testing.T) {
				bubble(t, func(t *testing.T, h *harness) {
					h.runner.behave = fails
					j := testJob(t, "j", "0 * * * *", retries(3, 30*time.Second, 30*time.Second))
					h.begin(false, nil, j)
					wait(time.Hour + time.Second)
					c.end(h, j)
					wait(time.Minute)
					equal(t, "starts", h.runner.of("j"), []string{"01:00:00"})
					equal(t, "history", h.history.of("j"), []string{"failure 1 " + failed, c.want})
					if h.kinds(RunAbandoned, "j") != 1 {
						t.Error("nobody was told")
					}
					if name == "disabled" && h.lastDecision("j").Outcome != DecidedAbandoned {
						t.Errorf("why: %v", h.verdicts("j"))
					}
				})
			})
		}
	})
	t.Run("a reload keeps them, with the new definition", func(t *testing.T) {
		bubble(t, func(t *testing.T, h *harness) {
			h.runner.behave = fails
			j := testJob(t, "j", "0 * * * *", retries(1, 30*time.Second, 30*time.Second))
			h.begin(false, nil, j)
			wait(time.Hour + time.Second)
			changed := *j
			changed.Retry.Maximum = 3
			h.Apply(Plan{Jobs: []*jobspec.Job{&changed}})
			wait(5 * time.Minute)
			if got := len(h.runner.of("j")); got != 4 {
				t.Errorf("%d starts", got)
			}
		})
	})
}

// Retries continue after a restart, and a newer firing ends them with a record.
func TestRetriesOutliveTheAgent(t *testing.T) {
	job := func(t *testing.T) *jobspec.Job {
		return testJob(t, "j", "0 * * * *", retries(9, 50*time.Minute, time.Hour))
	}
	agents(t, time.Minute, func(h *harness) {
		h.runner.behave = fails
		h.begin(false, nil, job(t))
		wait(time.Hour + time.Minute)
	}, func(h *harness) {
		h.runner.behave = fails
		h.begin(false, nil, job(t))
		if s, _ := h.Job("j"); s.Retry == nil || s.Retry.Attempt != 2 {
			t.Errorf("retry %+v", s.Retry)
		}
		wait(time.Hour)
		equal(t, "starts", h.firings("j"), []string{"01:00/2", "02:00/1"})
		if n := h.kinds(RunAbandoned, "j"); n != 1 {
			t.Errorf("%d times abandoned", n)
		}
	})
}

// A run that fails while its agent drains is retried by the next agent.
func TestFailureWhileStoppingIsRetried(t *testing.T) {
	job := testJob(t, "j", "1 0 * * *", retries(2, 10*time.Second, 10*time.Second))
	failWhileStopping := func(want string) func(*harness) {
		return func(h *harness) {
			h.runner.behave = func(string, int) behaviour { return behaviour{code: 1, lasts: 2 * time.Minute} }
			h.begin(false, nil, job)
			wait(90 * time.Second)
			h.Quiesce()
			wait(5 * time.Minute)
			equal(h.t, "starts", h.firings("j"), []string{want})
		}
	}
	agents(t, time.Second, failWhileStopping("00:01/1"), failWhileStopping("00:01/2"), failWhileStopping("00:01/3"))
}

func TestOnlyIfLastSucceeded(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.failsOnce()
		h.begin(false, nil, testJob(t, "j", "* * * * *", func(j *jobspec.Job) { j.OnlyIfLastSucceeded = true }))
		wait(190 * time.Second)
		must(t, h.StartJob(t.Context(), "j"))
		wait(time.Minute)
		equal(t, "starts", h.firings("j"), []string{"00:01/1", "none/1", "00:04/1"})
		equal(t, "why", h.verdicts("j"), []string{"run election-off x1", "skipped last-failed x2", "run election-off x1"})
	})
}

func TestNewFiringEndsTheRetriesInAnotherLane(t *testing.T) {
	for _, joins := range []bool{false, true} {
		t.Run(map[bool]string{false: "the majority returns", true: "the agent joins a cluster"}[joins], func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.runner.behave = func(string, int) behaviour {
					all := h.runner.all()
					return behaviour{code: strings.Count(all[len(all)-1].firing, "T01:00")}
				}
				j, co := testJob(t, "j", everyHour, prefer, retries(-1, 25*time.Minute, 25*time.Minute)), newFakeCoordinator(cutOff())
				h.durable = true
				h.begin(!joins, co, j)
				wait(65 * time.Minute)
				if co.set(leading()); joins {
					h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{j}})
				}
				wait(2 * time.Hour)
				equal(t, "starts", h.firings("j"), []string{"01:00/1", "01:00/2", "01:00/3", "02:00/1", "03:00/1"})
			})
		})
	}
}

func TestShorterRetryDelayStartsNoRetryAtOnce(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.failsOnce()
		begin(testJob(t, "j", atOne, leader, retries(1, time.Hour, time.Hour)))
		wait(61 * time.Minute)
		reload(testJob(t, "j", atOne, leader, retries(1, 30*time.Minute, 30*time.Minute)))
		wait(20 * time.Minute)
		equal(t, "starts", h.runner.of("j"), []string{"01:00:00"})
	})
}

func TestExceptedExitCodeIsNotRetried(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, _ func(...*jobspec.Job)) {
		h.runner.behave = func(_ string, n int) behaviour { return behaviour{code: n} }
		j := testJob(t, "j", atOne, leader, retries(5, time.Minute, time.Minute))
		j.Retry.ExceptCodes = []int{2}
		begin(j)
		wait(2 * time.Hour)
		equal(t, "attempts", h.firings("j"), []string{"01:00/1", "01:00/2"})
		if last, _ := h.history.LastRun("j"); !last.RetryAt.IsZero() {
			t.Errorf("the record announces a retry at %v", last.RetryAt)
		}
	})
}
