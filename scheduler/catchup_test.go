package scheduler

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestDowntime(t *testing.T) {
	hourly := func(t *testing.T, change ...func(*jobspec.Job)) *jobspec.Job {
		return testJob(t, "j", "0 * * * *", change...)
	}
	for name, c := range map[string]struct {
		change []func(*jobspec.Job)
		starts []string
		missed string // of the record that the downtime leaves
	}{
		"skip":     {nil, nil, "04:00:00 down x3"},
		"run-once": {[]func(*jobspec.Job){onMissed(jobspec.MissedRunOnce)}, []string{"04:00/1"}, "03:00:00 covered x2"},
		"run-all":  {[]func(*jobspec.Job){onMissed(jobspec.MissedRunAll)}, []string{"02:00/1", "03:00/1", "04:00/1"}, ""},
		"run-all, but not the old ones": {[]func(*jobspec.Job){onMissed(jobspec.MissedRunAll), func(j *jobspec.Job) { j.MissedWithin = time.Hour }},
			[]string{"04:00/1"}, "03:00:00 late x2"},
	} {
		t.Run(name, func(t *testing.T) {
			agents(t, 3*time.Hour, func(h *harness) {
				h.begin(false, nil, hourly(t, c.change...))
				wait(90 * time.Minute)
				equal(t, "before", h.firings("j"), []string{"01:00/1"})
			}, func(h *harness) {
				h.begin(false, nil, hourly(t, c.change...))
				wait(time.Minute)
				equal(t, "made up for", h.firings("j"), c.starts)
				equal(t, "missed", []string{strings.Join(h.history.missedOf("j"), ", ")}, []string{c.missed})
				wait(29 * time.Minute)
				equal(t, "then", h.firings("j"), append(c.starts, "05:00/1"))
			})
		})
	}
}

// What a job does not owe.
func TestNothingIsOwed(t *testing.T) {
	all := onMissed(jobspec.MissedRunAll)
	for name, next := range map[string]func(t *testing.T, h *harness) *jobspec.Job{
		"of a new job":      func(t *testing.T, _ *harness) *jobspec.Job { return testJob(t, "new", "0 * * * *", all) },
		"of a new schedule": func(t *testing.T, _ *harness) *jobspec.Job { return testJob(t, "j", "30 * * * *", all) },
		"during a pause": func(t *testing.T, h *harness) *jobspec.Job {
			must(t, h.cfg.History.Pauses.Set(history.Pause{Job: "j", Since: time.Now().Add(-10 * time.Hour), Until: time.Now()}))
			return testJob(t, "j", "0 * * * *", all)
		},
	} {
		t.Run(name, func(t *testing.T) {
			agents(t, 3*time.Hour, func(h *harness) {
				h.begin(false, nil, testJob(t, "j", "0 * * * *", all))
				wait(90 * time.Minute)
			}, func(h *harness) {
				job := next(t, h)
				h.begin(false, nil, job)
				wait(10 * time.Second)
				equal(t, "starts", h.firings(job.Name), nil)
			})
		})
	}
}

// Owed firings run one after the other, each with its retries, through another restart. What is due
// meanwhile waits for its turn.
func TestOwedFiringsKeepTheirOrder(t *testing.T) {
	job := func(t *testing.T) *jobspec.Job {
		return testJob(t, "j", "* * * * *", onMissed(jobspec.MissedRunAll), concurrency(jobspec.Forbid), retries(1, time.Second, time.Second))
	}
	slow := func(_ string, n int) behaviour { return behaviour{lasts: 40 * time.Second, code: n % 2} } // each second attempt succeeds
	agents(t, 4*time.Minute+30*time.Second, func(h *harness) {
		h.begin(false, nil, job(t))
		wait(90 * time.Second)
	}, func(h *harness) {
		h.runner.behave = slow
		h.begin(false, nil, job(t))
		wait(2*time.Minute + 30*time.Second)
		equal(t, "starts", h.firings("j"), []string{"00:02/1", "00:02/2", "00:03/1", "00:03/2"})
		status, _ := h.Job("j")
		require.NotNil(h.t, status.Owed, "backlog")
		assert.Equal(h.t, int64(5), status.Owed.Count, "owed firings")
		assert.NotEmpty(h.t, status.Owed.Waits, "reason for the backlog")
	}, func(h *harness) {
		h.begin(false, nil, job(t))
		wait(time.Second)
		equal(t, "starts", h.firings("j"), []string{"00:04/1", "00:05/1", "00:06/1", "00:07/1", "00:08/1", "00:09/1", "00:10/1", "00:11/1", "00:12/1", "00:13/1"})
		if s, _ := h.Job("j"); s.Owed != nil {
			t.Errorf("owed %+v", s.Owed)
		}
	})
}

func TestMoreIsOwedThanRuns(t *testing.T) {
	agents(t, 24*time.Hour, func(h *harness) {
		h.begin(false, nil, testJob(t, "j", "* * * * *", onMissed(jobspec.MissedRunAll)))
		wait(time.Minute)
	}, func(h *harness) {
		h.begin(false, nil, testJob(t, "j", "* * * * *", onMissed(jobspec.MissedRunAll)))
		wait(time.Second)
		if n := len(h.firings("j")); n != OwedLimit {
			t.Errorf("%d starts", n)
		}
		missed := h.history.Missed("j", 10)
		require.Len(h.t, missed, 1, "records of missed firings")
		assert.Equal(h.t, int64(440), missed[0].Count, "missed firings")
		assert.Equal(h.t, CodeOwed, missed[0].Code, "code")
	})
}
