package scheduler

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

const (
	minuteOne    = "1 * * * *"
	everyTwoOfIt = "0-8/2 1 * * * * *" // five firings from 00:01:00
)

// loseMajority starts an agent that loses its majority at 00:00:59, and lets the given time pass after that.
func (h *harness) loseMajority(outage time.Duration, jobs ...*jobspec.Job) *fakeCoordinator {
	co := newFakeCoordinator(leading())
	h.begin(true, co, jobs...)
	wait(59 * time.Second)
	co.set(cutOff())
	wait(outage)
	return co
}

func TestStoppingAgentStartsDelayedFirings(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.loseMajority(4*time.Second, testJob(t, "j", minuteOne, prefer), testJob(t, "leader", minuteOne, leader))
		h.started("")
		require.NoError(t, h.Stop(t.Context()))
		h.started("j@00:01:03")
	})
}

func TestStoppingAgentStartsDelayedFiringsInTurn(t *testing.T) {
	for _, p := range []jobspec.ConcurrencyPolicy{jobspec.Forbid, jobspec.Replace} {
		t.Run(string(p), func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.lasts("j", time.Second)
				h.loseMajority(6*time.Second, testJob(t, "j", everyTwoOfIt, prefer, concurrency(p)))
				require.NoError(t, h.Stop(t.Context()))
				h.started("j@00:01:05 j@00:01:06 j@00:01:07") // 00:01:06 became due after the signal.
				assert.Empty(t, h.history.missedOf("j"), "missed firings")
			})
		})
	}
}

// The agent calls CancelAll as soon as AwaitJobs returns.
func TestAwaitJobsOutlastsTheGapsBetweenDelayedFirings(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("j", time.Second)
		h.loseMajority(9500*time.Millisecond, testJob(t, "j", everyTwoOfIt, prefer, concurrency(jobspec.Forbid)))
		h.Quiesce()
		require.NoError(t, h.AwaitJobs(t.Context(), func([]string) {}))
		h.CancelAll()
		assert.Len(t, h.history.Runs("j"), 5, "finished runs")
	})
}

func TestStopDoesNotWaitForAPausedFiring(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.loseMajority(4*time.Second, testJob(t, "j", minuteOne, prefer, startsWithin(5*time.Minute)))
		signalled := time.Now()
		require.NoError(t, h.PauseJob(history.Pause{Job: "j", Since: signalled, Until: signalled.Add(24 * time.Hour)}))
		require.NoError(t, h.Stop(t.Context()))
		assert.Zero(t, time.Since(signalled), "duration of the stop")
		assert.Equal(t, []string{"00:01:00 stopping"}, h.history.missedOf("j"), "missed firings")
	})
}

func TestStoppingAgentStartsDelayedFiringsThatQueue(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("j", time.Second)
		h.loseMajority(6*time.Second, testJob(t, "j", everyTwoOfIt, prefer, concurrency(jobspec.Forbid), onMissed(jobspec.MissedRunAll)))
		require.NoError(t, h.Stop(t.Context()))
		h.started("j@00:01:05 j@00:01:06 j@00:01:07")
		assert.Empty(t, h.history.missedOf("j"), "missed firings")
	})
}

func TestUpgradeLeavesDelayedFiringsToTheNextAgent(t *testing.T) {
	job := testJob(t, "j", everyTwoOfIt, prefer, concurrency(jobspec.Forbid))
	agents(t, 0, func(h *harness) {
		h.lasts("j", time.Second)
		h.loseMajority(10500*time.Millisecond, job)
		h.Suspend(h.t.Context())
		h.HandOver()
		h.started("j@00:01:09")
		assert.Empty(h.t, h.history.missedOf("j"), "missed firings")
	}, func(h *harness) {
		h.begin(true, newFakeCoordinator(cutOff()), job)
		wait(time.Minute)
		assert.Len(h.t, h.history.Runs("j"), 5, "runs of both agents")
	})
}

func TestNewScheduleDoesNotDropDelayedFirings(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		unchanged := testJob(t, "unchanged", minuteOne, prefer)
		h.loseMajority(4*time.Second, testJob(t, "j", minuteOne, prefer), unchanged)
		h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{testJob(t, "j", "2 * * * *", prefer), unchanged}})
		wait(2 * time.Minute)
		h.started("j@00:01:03 unchanged@00:01:09 j@00:02:00")
	})
}

func TestCancelledStopRecordsTheDelayedFirings(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("j", time.Second)
		h.loseMajority(4*time.Second, testJob(t, "j", everyTwoOfIt, prefer, concurrency(jobspec.Forbid)))
		h.Quiesce()
		wait(time.Second / 2)
		h.stop()
		h.started("j@00:01:03")
		assert.Equal(t, []string{"00:01:02 stopping"}, h.history.missedOf("j"), "missed firings")
	})
}

func TestNextAgentStartsDelayedFiringsAfterACrash(t *testing.T) {
	job := testJob(t, "j", minuteOne, prefer)
	first := func(h *harness) {
		h.durable = true
		h.loseMajority(4*time.Second, job)
	}
	next := func(job *jobspec.Job, down time.Duration, want string) func(*harness) {
		return func(h *harness) {
			h.durable = true
			wait(down)
			h.begin(true, newFakeCoordinator(cutOff()), job)
			wait(time.Minute)
			h.started(want)
		}
	}
	t.Run("after its own wait", func(t *testing.T) { crashing(t, first, next(job, 0, "j@00:01:13")) })
	t.Run("at once if little time is left", func(t *testing.T) { crashing(t, first, next(job, 20*time.Second, "j@00:01:23")) })
	t.Run("not after the deadline", func(t *testing.T) { crashing(t, first, next(job, 30*time.Second, "")) })
	t.Run("not with a different schedule", func(t *testing.T) {
		crashing(t, first, next(testJob(t, "j", "1,30 * * * *", prefer), 0, ""))
	})
}

func TestNextAgentDoesNotRepeatWhatTheStoppingAgentStarted(t *testing.T) {
	job := testJob(t, "j", minuteOne, prefer)
	agents(t, time.Second, func(h *harness) {
		h.loseMajority(4*time.Second, job)
		require.NoError(h.t, h.Stop(h.t.Context()))
		h.started("j@00:01:03")
	}, func(h *harness) {
		h.begin(true, newFakeCoordinator(cutOff()), job)
		wait(time.Minute)
		h.started("")
	})
}

// The agent starts five seconds after a firing. Only without a dataDir can it not tell whether that firing was delayed.
func TestFiringBeforeTheStartRunsAloneOnlyWithoutADataDir(t *testing.T) {
	for durable, want := range map[bool]string{true: "", false: "j@00:01:15"} {
		t.Run(fmt.Sprint("dataDir=", durable), func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.durable = durable
				wait(65 * time.Second)
				h.begin(true, newFakeCoordinator(cutOff()), testJob(t, "j", minuteOne, prefer))
				wait(time.Minute)
				h.started(want)
			})
		})
	}
}

func TestDelayedFiringsStartInTurn(t *testing.T) {
	for name, c := range map[string]struct {
		outage time.Duration
		want   string
	}{
		"after a stall":             {9 * time.Second, "j@00:01:08 j@00:01:09 j@00:01:10 j@00:01:11 j@00:01:12"},
		"without a majority":        {time.Minute, "j@00:01:09 j@00:01:10 j@00:01:11 j@00:01:12 j@00:01:13"},
		"when the majority is back": {11500 * time.Millisecond, "j@00:01:09 j@00:01:10 j@00:01:11 j@00:01:12 j@00:01:13"},
	} {
		for _, p := range []jobspec.ConcurrencyPolicy{jobspec.Forbid, jobspec.Replace} {
			t.Run(name+"/"+string(p), func(t *testing.T) {
				bubble(t, func(t *testing.T, h *harness) {
					h.lasts("j", time.Second)
					h.loseMajority(c.outage, testJob(t, "j", everyTwoOfIt, prefer, concurrency(p))).set(leading())
					wait(time.Minute)
					h.started(c.want)
					assert.Len(t, h.history.Runs("j"), 5, "runs that were not replaced")
				})
			})
		}
	}
}

func TestFenceDoesNotDropDelayedFirings(t *testing.T) {
	for name, stateSurvives := range map[string]bool{"an outdated state": true, "a lost state": false} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				c.begin(testJob(t, "j", "* * * * *", prefer))
				wait(119 * time.Second)
				c.cut(c.a, c.b)
				c.a.stop()
				wait(4 * time.Second)

				c.locked(func() {
					c.fence, c.outdated = core.TimeOf(time.Now().Add(2*time.Second)), stateSurvives
					if !stateSurvives {
						clear(c.values)
					}
				})
				c.a = c.node("a", c.a.history.DB)
				c.cut()
				c.a.begin(true, c.a.co, c.jobs...)
				wait(30 * time.Second)
				assert.Equal(t, []string{"00:02/1"}, c.a.firings("j"), "starts of the restarted leader")
			})
		})
	}
}
