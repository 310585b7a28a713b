package scheduler

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/scheduler/history"
)

// countingHistory counts the lookups of attempts.
type countingHistory struct {
	History
	lookups atomic.Int64
}

func (c *countingHistory) Attempt(job string, at time.Time, node string) *history.Run {
	c.lookups.Add(1)
	return c.History.Attempt(job, at, node)
}

func TestLongChainNeedsFewLookupsPerStep(t *testing.T) {
	const steps = 300
	agents(t, 0, func(h *harness) {
		counted := &countingHistory{History: h.cfg.History}
		h.cfg.History, h.log = counted, hclog.NewNullLogger()
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Millisecond} }
		jobs := []*Job{testJob(t, "0", "1 * * * *")}
		for i := range steps {
			jobs = append(jobs, testJob(t, fmt.Sprint(i+1), "1 * * * *", after(fmt.Sprint(i))))
		}
		h.begin(false, nil, jobs...)
		wait(time.Minute + 2*steps*time.Millisecond)
		equal(t, "the last step", h.firings(fmt.Sprint(steps)), []string{"00:01/1"})
		if n := counted.lookups.Load() / steps; n > 50 {
			t.Errorf("%d lookups per step", n)
		}
	})
}
