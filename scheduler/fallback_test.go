package scheduler

import (
	"testing"
	"time"
)

// Node a loses its majority after the first attempt, or during it. When that returns, the round goes on.
func TestPreferLeaderRetryNeedsNoMajority(t *testing.T) {
	for name, lostAfter := range map[string]time.Duration{"pending": 63 * time.Minute, "still running": 61 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.runner.behave = func(job string, n int) behaviour {
					if job == "j" && n < 3 {
						return behaviour{lasts: 2 * time.Minute, code: 1}
					}
					return behaviour{}
				}
				co := newFakeCoordinator(leading())
				h.begin(true, co, testJob(t, "j", atOne, prefer, retries(5, 10*time.Minute, 10*time.Minute)), testJob(t, "step", atOne, prefer, after("j")))
				wait(lostAfter)
				co.set(cutOff())
				wait(80*time.Minute - lostAfter)
				equal(t, "without a majority", h.firings("j"), []string{"01:00/1", "01:00/2"})

				co.set(leading())
				wait(time.Hour)
				equal(t, "starts", h.runner.of("j"), []string{"01:00:00", "01:12:00", "01:24:00"})
				equal(t, "attempts", h.firings("j"), []string{"01:00/1", "01:00/2", "01:00/3"})
				equal(t, "step", h.firings("step"), []string{"01:00/1"})
				if records := h.history.of("j"); len(records) != 3 {
					t.Errorf("records: %q", records)
				}
			})
		})
	}
}

// The survivor replaces the members, which fences the next two seconds.
func TestPreferLeaderFiringsOutlastTheFenceOfARecovery(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(leading())
		h.begin(true, co, testJob(t, "j", everyMinute, prefer), testJob(t, "strict", everyMinute, leader))
		wait(70 * time.Second)
		co.set(cutOff())
		wait(109 * time.Second)
		co.locked(func() { co.fence, co.outdated = millis(time.Now())+2000, true })
		co.set(leading())
		wait(70 * time.Second)
		equal(t, "PreferLeader", h.firings("j"), []string{"00:01/1", "00:02/1", "00:03/1", "00:04/1"})
		equal(t, "Leader", h.firings("strict"), []string{"00:01/1", "00:04/1"})
	})
}
