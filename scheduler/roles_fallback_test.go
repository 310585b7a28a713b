package scheduler

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// The job is due at 00:01:00. The node then takes over, but cannot reach the store for some time.
func TestPreferLeaderWaitsForTheStore(t *testing.T) {
	const usual = 30 * time.Second
	for name, c := range map[string]struct {
		deadline, takesOverAfter, outage time.Duration

		start string
		alone bool
	}{
		"a stall":                   {deadline: usual, outage: 9 * time.Second, start: "00:01:09"},
		"a partition":               {deadline: usual, outage: time.Minute, start: "00:01:10", alone: true},
		"a short deadline":          {deadline: 6 * time.Second, outage: time.Minute, start: "00:01:03", alone: true},
		"an outage is noticed late": {deadline: usual, takesOverAfter: 12 * time.Second, outage: time.Minute, start: "00:01:15", alone: true},
		"overdue, store follows":    {deadline: usual, takesOverAfter: 25 * time.Second, outage: storeWait / 2, start: "00:01:25"},
		"overdue, store stays away": {deadline: usual, takesOverAfter: 25 * time.Second, outage: 2 * storeWait, start: "00:01:25", alone: true},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				co := newFakeCoordinator(following())
				h.begin(true, co, testJob(t, "j", "1 * * * *", prefer, func(j *jobspec.Job) { j.StartingDeadline = c.deadline }))
				wait(time.Minute + c.takesOverAfter)
				for _, behind := range []bool{true, false} {
					co.locked(func() { co.behind = behind })
					co.set(leading())
					wait(c.outage)
				}
				wait(time.Minute)

				runs := h.history.Runs("j")
				if len(runs) != 1 {
					t.Fatalf("got %d runs, want 1", len(runs))
				}
				if got := runs[0].StartedAt.UTC().Format(time.TimeOnly); got != c.start {
					t.Errorf("the run started at %s, want %s", got, c.start)
				}
				if got := !runs[0].AloneSince.IsZero(); got != c.alone {
					t.Errorf("the run started without the store: %t, want %t", got, c.alone)
				}
			})
		})
	}
}
