package scheduler

import (
	"fmt"
	"testing"
	"time"
)

// The clock is two days and two hours ahead for a minute. The firings that it passed over run at their true time,
// and one that has run meanwhile says so.
func TestFiringsRunAfterTheClockWasAhead(t *testing.T) {
	const ahead = 50 * time.Hour
	for _, c := range []struct{ elect, restart bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			shared := newSharedStore()
			begin := func(h *harness) {
				var co Coordinator
				if c.elect {
					co = shared.connect(viewOf(me, "a"))
				}
				h.cfg.ClockSet = make(chan struct{}) // so that the loop does not poll the clock
				h.begin(c.elect, co, testJob(t, "daily", "30 1 * * *", leader), testJob(t, "monthly", "30 1 1 * *", leader),
					testJob(t, "early", "2 2 3 * *", leader))
				wait(time.Minute)
			}
			check := func(h *harness) {
				wait(ahead + time.Minute)
				equal(t, "daily", h.startsOf(t, "daily"), []string{"Jan 1 01:30:00", "Jan 2 01:30:00", "Jan 3 01:30:00"})
				equal(t, "monthly", h.startsOf(t, "monthly"), []string{"Jan 1 01:30:00"})
				if v := h.lastDecision("daily"); v.Outcome != DecidedRun || v.Count != 3 {
					t.Errorf("decisions: %v", h.verdicts("daily"))
				}
				if h.lastDecision("early").Code != CodeAlreadyClaimed || len(h.history.of("early")) != 1 {
					t.Errorf("decisions: %v", h.verdicts("early"))
				}
			}
			agents(t, 0, func(h *harness) {
				begin(h)
				h.offset.Add(int64(ahead))
				h.wakeLoop()
				wait(time.Minute)
				if equal(t, "early", h.firings("early"), []string{"02:02/1"}); !c.restart {
					h.offset.Add(-int64(ahead))
					check(h)
				}
			}, func(h *harness) {
				if c.restart {
					begin(h)
					check(h)
				}
			})
		})
	}
}
