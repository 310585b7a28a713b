package scheduler

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

func readByCron(is bool) func(*jobspec.Job) {
	return func(j *jobspec.Job) { j.Crontab = &jobspec.Crontab{Root: "/etc/cron.d", ReadByCron: is} }
}

func TestEntriesAreSkippedWhileCronRuns(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		var cronRuns atomic.Bool
		h.cfg.CronRuns = cronRuns.Load
		h.begin(false, nil, testJob(t, "both", "* * * * *", readByCron(true)), testJob(t, "own", "* * * * *", readByCron(false)))
		wait(119 * time.Second)
		cronRuns.Store(true)
		wait(2 * time.Second)
		assert.Equal(t, outcome.CodeCron, h.lastDecision("both").Code, "decision")
		cronRuns.Store(false)
		wait(time.Minute)

		equal(t, "starts of the entry that cron reads", h.runner.of("both"), []string{"00:01:00", "00:03:00"})
		equal(t, "starts of the other entry", h.runner.of("own"), []string{"00:01:00", "00:02:00", "00:03:00"})
		assert.Len(t, h.history.Annotations(SkipKind, "both"), 1, "stored skips")
		assert.Empty(t, h.history.missedOf("both"), "missed firings")
	})
}

func TestFiringThatCronMayHaveStartedIsNotCaughtUp(t *testing.T) {
	begin := func(h *harness) {
		h.cfg.CronRuns = func() bool { return false }
		h.begin(false, nil, testJob(t, "j", "* * * * *", readByCron(true), onMissed(jobspec.MissedRunAll)))
	}
	agents(t, 10*time.Second, func(h *harness) {
		begin(h)
		wait(55 * time.Second)
	}, func(h *harness) {
		begin(h)
		wait(time.Minute)
		equal(t, "starts", h.runner.of("j"), []string{"00:02:00"})
		assert.Len(t, h.history.missedOf("j"), 1, "missed firings")
	})
}

func TestEntriesRunAfterTheClockIsSetBackBehindTheStart(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.cfg.CronRuns = func() bool { return false }
		h.begin(false, nil, testJob(t, "j", "* * * * *", readByCron(true)))
		wait(10 * time.Second)
		h.offset.Store(int64(-24 * time.Hour))
		wait(3 * time.Minute)
		assert.NotEmpty(t, h.runner.of("j"), "starts")
		assert.Empty(t, h.history.missedOf("j"), "missed firings")
	})
}
