package scheduler

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// slowDisk is a history whose journal takes some time to write.
type slowDisk struct {
	History
	takes  time.Duration
	writes atomic.Int32
}

func (s *slowDisk) AddStarting(ctx context.Context, _ []history.Run) error {
	s.writes.Add(1)
	select {
	case <-time.After(s.takes):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (h *harness) slowDisk(takes time.Duration) *slowDisk {
	disk := &slowDisk{History: h.cfg.History, takes: takes}
	h.cfg.History = disk
	return disk
}

func TestBatchIsWrittenOnceBeforeItStarts(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		disk := h.slowDisk(time.Second)
		var jobs []*Job
		for i := range 100 {
			jobs = append(jobs, testJob(t, fmt.Sprint("j", i), "1 0 * * *"))
		}
		h.begin(false, nil, jobs...)
		wait(time.Minute + time.Second - 1)
		equal(t, "starts during the write", h.runner.all(), nil)
		wait(1)
		if starts, writes := len(h.runner.all()), disk.writes.Load(); starts != 100 || writes != 1 {
			t.Errorf("%d starts after %d writes", starts, writes)
		}
	})
}

func TestManualStartAndReplacementAreWrittenFirst(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.slowDisk(time.Second)
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour, stubborn: 10 * time.Second} }
		h.begin(false, nil, testJob(t, "j", "1 0 * * *", concurrency(Replace)))
		if err := h.StartJob(t.Context(), "j"); err != nil {
			t.Fatal(err)
		}
		wait(2 * time.Minute)
		equal(t, "starts", h.runner.of("j"), []string{"00:00:01", "00:01:12"})
	})
}

func TestJobsStartAlthoughTheDiskHangs(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.slowDisk(time.Hour)
		h.begin(false, nil, testJob(t, "patient", "1 0 * * *"), testJob(t, "punctual", "2 0 * * *", startsWithin(0)))
		wait(3 * time.Minute)
		equal(t, "starts", h.runner.of("patient"), []string{"00:01:05"})
		equal(t, "starts", h.runner.of("punctual"), []string{"00:02:00"})
	})
}

// Voters grant a process its own claim again, so they don't prevent a second start here.
func TestReminderBeforeTheTickStartsNothingTwice(t *testing.T) {
	for _, missed := range []OnMissed{MissedSkip, MissedRunOnce, MissedRunAll} {
		agents(t, 0, func(h *harness) {
			co := &lateView{fakeCoordinator: newFakeCoordinator(leading(time.Now())), gate: make(chan struct{}, 1)}
			h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.Leader), onMissed(missed)))
			wait(59 * time.Second)
			co.gate <- struct{}{}
			wait(2 * time.Second)
			h.OnRemoteRecords([]history.Entry{{Open: &history.Missed{Job: "j", Firing: due}}})
			<-co.gate
			wait(time.Minute)
			equal(t, "claims with "+string(missed), co.askedFor("j"), []string{"00:01:00"})
			equal(t, "runs with "+string(missed), h.firings("j"), []string{"00:01/1"})
		})
	}
}

// After a freeze, the newest firing starts while the one before it is on its way to the launchers.
func TestCoveredFiringDoesNotRun(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.lasts("j", time.Minute)
		co := &lateView{fakeCoordinator: newFakeCoordinator(nil), gate: make(chan struct{}, 1)}
		h.begin(false, co, testJob(t, "j", everyHour, onMissed(MissedRunOnce)))
		wait(time.Minute + time.Second)
		co.gate <- struct{}{}
		wait(3*time.Hour - time.Minute)
		<-co.gate
		wait(10 * time.Minute)
		equal(t, "runs", h.firings("j"), []string{"03:00/1"})
	})
}

// slowMisses is a history that takes a minute to record a miss.
type slowMisses struct{ History }

func (s slowMisses) AddMissed(m history.Missed) error {
	<-time.After(time.Minute)
	return s.History.AddMissed(m)
}

// If the agent crashed before the record of its downtime is stored, the next one must find that downtime again.
func TestProgressWaitsForTheRecordOfADowntime(t *testing.T) {
	agents(t, 3*time.Hour, func(h *harness) {
		h.begin(false, nil, testJob(t, "j", everyHour))
		wait(time.Minute)
	}, func(h *harness) {
		h.cfg.History = slowMisses{h.cfg.History}
		h.begin(false, nil, testJob(t, "j", everyHour))
		wait(time.Second)
		if got := h.Watched(); !got.Before(oneOClock) {
			h.t.Errorf("the progress is %v before the record", got)
		}
		wait(time.Minute)
		if got := h.Watched(); !got.Equal(h.now()) {
			h.t.Errorf("the progress is %v after the record", got)
		}
	})
}
