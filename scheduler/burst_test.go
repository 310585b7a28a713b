package scheduler

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

func TestRecordsWaitForABurst(t *testing.T) {
	for name, c := range map[string]struct {
		jobs            int
		slow, recordsAt time.Duration
		chained, tick   bool
	}{
		"few jobs":         {burstSize - 1, 10 * time.Second, 0, false, false},
		"a job of a chain": {burstSize, 10 * time.Second, 0, true, false},
		"short burst":      {burstSize, 200 * time.Millisecond, 200 * time.Millisecond, false, false},
		"long burst":       {burstSize, 10 * time.Second, burstLimit, false, false},
		"a firing follows": {burstSize, 10 * time.Second, time.Second - burstMargin, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.runs.width, h.runs.patience = 1, forever
				release := make(chan struct{})
				h.runner.behave = func(job string, _ int) behaviour {
					if job == "j1" {
						return behaviour{hang: release}
					}
					return map[string]behaviour{"j2": {lasts: time.Minute}}[job]
				}
				var jobs []*Job
				for i := range c.jobs {
					jobs = append(jobs, testJob(t, "j"+strconv.Itoa(i), "0 * * * *"))
				}
				if c.chained {
					jobs = append(jobs, testJob(t, "step", "0 * * * *", after("j0")))
				}
				if c.tick {
					jobs = append(jobs, testJob(t, "tick", "1 0 * * * * *"))
				}
				h.begin(false, nil, jobs...)
				time.AfterFunc(time.Hour+c.slow, func() { close(release) })
				wait(time.Hour)
				if begin := time.Now(); c.recordsAt > 0 {
					// It has ended, so this only waits for its record.
					must(t, h.CancelJob(context.Background(), "j0"))
					if took := time.Since(begin); took != c.recordsAt {
						t.Errorf("recorded after %s, want %s", took, c.recordsAt)
					}
				}
				equal(t, "history", h.history.of("j0"), []string{"success 1"})
				if started := slices.ContainsFunc(h.history.Started(), func(r history.Run) bool { return r.Job == "j0" }); started {
					t.Error("its start was recorded after its end")
				}
				<-release
				synctest.Wait()
				equal(t, "history of the last", h.history.of(jobs[c.jobs-1].Name), []string{"success 1"})
				if started := h.history.Started(); len(started) != 1 || started[0].Job != "j2" {
					t.Errorf("in progress: %+v", started)
				}
			})
		})
	}
}

func TestCrashInABurstKeepsResults(t *testing.T) {
	var jobs []*Job
	for i := range burstSize {
		jobs = append(jobs, testJob(t, "j"+strconv.Itoa(i), everyHour))
	}
	for _, crashAfter := range []time.Duration{0, time.Second} { // before and after a commit
		crashing(t, func(h *harness) {
			h.runs.width, h.runs.patience = 1, forever
			release := make(chan struct{})
			h.runner.behave = func(job string, _ int) behaviour {
				return map[string]behaviour{"j1": {code: 1}, "j2": {hang: release}}[job]
			}
			h.begin(false, nil, jobs...)
			time.AfterFunc(time.Hour+burstLimit, func() { close(release) })
			wait(time.Hour + crashAfter)
			if len(h.history.of("j0")) != 0 || len(h.history.of("j1")) != 1 {
				h.t.Errorf("in the burst: success %v, failure %v", h.history.of("j0"), h.history.of("j1"))
			}
		}, func(h *harness) {
			h.begin(false, nil, jobs...)
			wait(time.Minute)
			h.started("")
			equal(h.t, "history", slices.Concat(h.history.of("j0"), h.history.of("j1")), []string{"success 1", "failure 1 failsWhen=nonzeroReturn and retcode=1"})
		})
	}
}
