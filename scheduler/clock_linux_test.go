package scheduler

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The clock is set by a billionth of a second: the system reports that like any step.
func TestClockWatch(t *testing.T) {
	w, err := WatchClock()
	must(t, err)
	defer w.Close()
	// Usec holds nanoseconds here. A negative step is a whole second back and the rest forward.
	for _, offset := range []unix.Timeval{{Usec: 1}, {Sec: -1, Usec: 1e9 - 1}} {
		step := unix.Timex{Modes: unix.ADJ_SETOFFSET | unix.ADJ_NANO, Time: offset}
		if _, err := unix.Adjtimex(&step); errors.Is(err, unix.EPERM) {
			testutil.Missing(t, "the right to set the clock")
		} else if err != nil {
			t.Fatal(err)
		}
		select {
		case <-w.C():
		case <-time.After(30 * time.Second):
			t.Fatal("not told that the clock was set")
		}
	}
}

// A timer that is set relative to a late date overflows on 32-bit systems.
func TestClockWatchDoesNotDependOnTheDate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2037, 1, 1, 0, 0, 0, 0, time.UTC))) //nolint:forbidigo // nothing else moves the clock of a bubble
		w, err := WatchClock()
		must(t, err)
		w.Close()
	})
}

func TestClockWatchCloses(t *testing.T) {
	w, err := WatchClock()
	must(t, err)
	w.Close()
	w.Close()
}

// An agent that is notified of clock changes looks at the clock at once after one, and
// hardly ever otherwise.
func TestClockChangesAreTold(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		told := make(chan struct{}, 1)
		h.cfg.ClockSet = told
		h.begin(false, nil, testJob(t, "j", "0 * * * *"))
		wait(10 * time.Minute)
		h.offset.Add(int64(50 * time.Minute)) // now 01:00
		wait(2 * clockCheck)
		equal(t, "starts before it was told", h.runner.of("j"), nil)
		told <- struct{}{}
		synctest.Wait()
		if got := h.runner.of("j"); len(got) != 1 {
			t.Errorf("starts after it was told: %v", got)
		}
	})
}
