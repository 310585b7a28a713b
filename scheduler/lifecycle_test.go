package scheduler

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// What is granted or reaches a launcher after the running jobs were cancelled does not
// start any more: nothing would cancel it, and the agent would wait for it.
func TestNothingStartsAfterCancelAll(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour} }
		c := newFakeCoordinator(leading())
		c.wait = 3 * time.Second
		h.begin(true, c, testJob(t, "claimed", "0 * * * *", leader))
		wait(time.Hour + time.Millisecond)
		begin := time.Now()
		h.Quiesce()
		h.CancelAll()
		if err := h.Stop(context.Background()); err != nil || time.Since(begin) > 5*time.Second {
			t.Errorf("stopped after %s: %v", time.Since(begin), err)
		}
		equal(t, "starts", h.runner.of("claimed"), nil)
		equal(t, "missed", h.history.missedOf("claimed"), []string{"01:00:00 stopping"})
	})
	bubble(t, func(t *testing.T, h *harness) {
		h.runs.width, h.runs.patience = 1, forever
		release := make(chan struct{})
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour, hang: release} }
		h.begin(false, nil, testJob(t, "slow", "0 * * * *"), testJob(t, "queued", "0 * * * *"))
		wait(time.Hour + time.Millisecond)
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		time.AfterFunc(5*time.Second, func() { close(release) })
		wantError(t, h.Stop(ctx), context.DeadlineExceeded)
		equal(t, "starts", h.runner.of("queued"), nil)
		equal(t, "missed", h.history.missedOf("queued"), []string{"01:00:00 stopping"})
	})
}

// What came due by the old plan while a new one is put into effect is fired by the old.
func TestApplyLosesNothingDue(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		// The minute ends between two looks at the clock.
		var ending atomic.Bool
		h.wallTime = func() time.Time {
			if ending.CompareAndSwap(true, false) {
				defer h.offset.Store(int64(31 * time.Second))
				return time.Now().Add(29 * time.Second)
			}
			return time.Now().Add(time.Duration(h.offset.Load()))
		}
		h.begin(false, nil, testJob(t, "j", "1 * * * *"))
		wait(30 * time.Second)
		ending.Store(true)
		h.Apply(Plan{Jobs: []*jobspec.Job{testJob(t, "j", "2 * * * *")}})
		synctest.Wait()
		equal(t, "starts", h.runner.of("j"), []string{"00:00:30"})
	})
}
