package scheduler

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Retries displace the run of the first backfill, while the step and the pause or the miss keep their records.
func TestNoSecondBackfillAfterItsRecordWasDropped(t *testing.T) {
	testutil.Costly(t)
	for _, how := range []string{"pause", "down"} {
		t.Run(how, func(t *testing.T) {
			jobs := []*jobspec.Job{testJob(t, "dump", everyHour, retries(3, time.Minute, time.Minute)), testJob(t, "step", everyHour, after("dump"))}
			behave := func(job string, n int) behaviour {
				if job == "dump" && n%2 == 0 {
					return behaviour{code: 1}
				}
				return behaviour{}
			}
			second := func(h *harness) {
				_, err := h.StartFiring(h.t.Context(), "dump", oneOClock, false, StartOptions{})
				must(h.t, err)
				wait(time.Minute)
				wait(30 * time.Hour)
				_, err = h.StartFiring(h.t.Context(), "dump", oneOClock, false, StartOptions{})
				wantError(h.t, err, ErrRan)
			}
			if how == "down" {
				agents(t, 150*time.Minute, func(h *harness) { h.begin(false, nil, jobs...); wait(time.Minute) },
					func(h *harness) {
						h.runner.behave = behave
						h.begin(false, nil, jobs...)
						wait(time.Minute)
						second(h)
					})
				return
			}
			withAndWithoutElection(t, func(t *testing.T, h *harness, begin, _ func(...*jobspec.Job)) {
				leader(jobs[0])
				leader(jobs[1])
				h.runner.behave = behave
				begin(jobs...)
				must(t, h.PauseJob(history.Pause{Job: "dump", Since: h.now(), Until: h.now().Add(90 * time.Minute)}))
				wait(100 * time.Minute)
				second(h)
			})
		})
	}
}

func TestWaitingBackfillEndsWhenItsNodeIsCutOff(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.runner.behave = func(job string, _ int) behaviour {
			return map[string]behaviour{"hog": {lasts: 20 * time.Minute}, "dump": {code: 1}}[job]
		}
		c.begin(testJob(t, "hog", "10 1 * * *", leader, uses("db", 1)),
			testJob(t, "dump", everyHour, leader), testJob(t, "step", everyHour, leader, after("dump"), uses("db", 1)))
		wait(75 * time.Minute)
		_, err := c.c.StartFiring(t.Context(), "step", oneOClock, false, StartOptions{})
		require.ErrorAs(t, err, new(*WaitingError), "the backfill should wait for a slot")
		c.cut(c.c)
		wait(20 * time.Minute)
		_, err = c.a.StartFiring(t.Context(), "step", oneOClock, false, StartOptions{})
		must(t, err)
		wait(10 * time.Minute)
		_, err = c.a.Dispatcher.StartJob(t.Context(), "dump", StartOptions{}) // this write drops the outcome from the state
		must(t, err)
		wait(time.Minute)
		c.cut()
		wait(time.Minute)
		c.ran("step", "a 01:00/1")
	})
}
