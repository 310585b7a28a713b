package scheduler

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/core"
)

func TestBadStateStopsOnlyItsChain(t *testing.T) {
	for want, damage := range map[string]func(*fakeCoordinator){
		"is damaged": func(co *fakeCoordinator) { co.values["bad"] = []byte{99} },
		"too large":  func(co *fakeCoordinator) { co.noRoomFor = "bad" },
	} {
		bubble(t, func(t *testing.T, h *harness) {
			co := newFakeCoordinator(leading())
			damage(co)
			h.begin(true, co, testJob(t, "bad", everyHour, leader), testJob(t, "step", everyHour, leader, after("bad")),
				testJob(t, "other", everyHour, prefer, uses("db", 1)))
			wait(90 * time.Minute)
			equal(t, "other", h.firings("other"), []string{"01:00/1"})
			must(t, h.FailingWrites(0))
			for job, stopped := range map[string]bool{"bad": true, "step": true, "other": false} {
				status, _ := h.Job(job)
				if stopped {
					assert.Contains(t, status.StateError, want, "state error of job %q", job)
				} else {
					assert.NotContains(t, status.StateError, want, "state error of job %q", job)
				}
			}

			co.locked(func() { co.noRoomFor, co.values["bad"] = "", nil })
			wait(time.Hour)
			equal(t, "step", h.firings("step"), []string{"02:00/1"})
			if s, _ := h.Job("bad"); s.StateError != "" {
				t.Errorf("after the repair: %q", s.StateError)
			}
		})
	}
}

// The job ran under lease 7 in another state. A follower has no token of its own.
func TestTokenDoesNotFallInANewState(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(heldBy("a"))
		co.values["old"] = core.State{Progress: core.Progress{Timetable: core.Never.Sum}, Token: 7}.Encode("old")
		h.begin(true, co, testJob(t, "j", everyHour, leader))
		co.Watch(watcher{h.stores, h.runs, co})
		h.lasts("j", time.Minute)
		wait(time.Minute)
		must(t, h.StartJob(t.Context(), "j"))
		if running := h.history.Running("j"); len(running) != 1 || running[0].Token <= 7 {
			t.Errorf("running: %+v", running)
		}
	})
}
