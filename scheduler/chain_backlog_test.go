package scheduler

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// unequalFirsts returns a chain with the first jobs a and b, of which b has more settings, and the step s.
func unequalFirsts(t *testing.T, schedule string, b ...func(*jobspec.Job)) []*jobspec.Job {
	return []*jobspec.Job{testJob(t, "a", schedule), testJob(t, "b", schedule, b...), testJob(t, "s", schedule, after("a", "b"), inAnyCase)}
}

// afterOutage runs a test in an agent that has been down. The runs of job b last 90 seconds.
func afterOutage(t *testing.T, down time.Duration, jobs []*jobspec.Job, test func(h *harness)) {
	agents(t, down, func(h *harness) {
		h.begin(false, nil, jobs...)
		wait(15 * time.Second)
	}, func(h *harness) {
		h.lasts("b", 90*time.Second)
		h.begin(false, nil, jobs...)
		wait(time.Second)
		test(h)
	})
}

func TestBacklogOfOneFirstJobHoldsUpNoOtherJob(t *testing.T) {
	afterOutage(t, 16*time.Hour, unequalFirsts(t, everyMinute, onMissed(jobspec.MissedRunAll), concurrency(jobspec.Forbid)), func(h *harness) {
		wait(3 * time.Minute)
		equal(t, "a", h.firings("a"), []string{"16:00/1", "16:01/1", "16:02/1", "16:03/1"})
		equal(t, "b", h.firings("b"), []string{"00:01/1", "00:02/1", "00:03/1"})
		equal(t, "s", h.firings("s"), []string{"00:01/1", "00:02/1"})
	})
}

func TestReloadEndsTheCatchUpOfOneFirstJob(t *testing.T) {
	afterOutage(t, 330*time.Minute, unequalFirsts(t, everyHour, onMissed(jobspec.MissedRunAll)), func(h *harness) {
		h.Apply(Plan{Jobs: unequalFirsts(t, everyHour)})
		wait(20 * time.Minute)
		equal(t, "b", h.firings("b"), []string{"01:00/1"})
		equal(t, "hours without a record", unaccounted(h, "b", 2, 3, 4, 5), nil)
	})
}

func TestStepThatReturnsSkipsTheBacklogThatItMissed(t *testing.T) {
	b := testJob(t, "b", everyHour, onMissed(jobspec.MissedRunAll))
	all := []*jobspec.Job{b, testJob(t, "s", everyHour, after("b")), testJob(t, "tidy", everyHour, after("s"), inAnyCase)}
	afterOutage(t, 210*time.Minute, all, func(h *harness) {
		h.Apply(Plan{Jobs: []*jobspec.Job{b, testJob(t, "tidy", everyHour, after("b"), inAnyCase)}})
		wait(time.Second)
		h.Apply(Plan{Jobs: all})
		wait(40 * time.Minute)
		equal(t, "s", h.firings("s"), []string{"01:00/1", "04:00/1"})
		equal(t, "tidy", h.firings("tidy"), []string{"01:00/1", "04:00/1"})
		equal(t, "hours without a record", unaccounted(h, "s", 2, 3), nil)
	})
}

func TestChainShowsAFirstJobThatForbidHasSkipped(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("b", 90*time.Minute)
		h.begin(false, nil, unequalFirsts(t, everyHour, concurrency(jobspec.Forbid))...)
		wait(170 * time.Minute)
		c, _ := h.Chains.Round("b", oneOClock.Add(time.Hour))
		equal(t, "b", []string{string(c.Steps[1].State), c.Steps[1].Reason}, []string{string(StepSkipped), RunningText})
	})
}

// The round of 06:00 opens for job a while b is catching up.
func TestEarlyRoundKeepsItsPlaceAndFollowsAReload(t *testing.T) {
	jobs := func() []*jobspec.Job {
		return unequalFirsts(t, everyHour, onMissed(jobspec.MissedRunAll), concurrency(jobspec.Forbid))
	}
	afterOutage(t, 359*time.Minute, jobs(), func(h *harness) {
		wait(time.Minute)
		next := jobs()
		next[0].OnMissed, next[0].ConcurrencyPolicy, next[1].Command.Line = jobspec.MissedRunAll, jobspec.Forbid, "corrected"
		h.Apply(Plan{Jobs: next})
		wait(20 * time.Minute)
		equal(t, "b", h.firings("b"), []string{"01:00/1", "02:00/1", "03:00/1", "04:00/1", "05:00/1", "06:00/1"})
		h.stop()
		for _, e := range h.events {
			if e.Kind == RunStarted && e.Job.Name == "b" && e.Firing.After(oneOClock) {
				equal(t, "command", []string{e.Job.Command.Line}, []string{"corrected"})
			}
		}
	})
}

func TestFirstJobDoesNotWaitForABacklogThatIsTooOldForIt(t *testing.T) {
	jobs := unequalFirsts(t, everyHour, onMissed(jobspec.MissedRunAll))
	jobs[0] = testJob(t, "a", everyHour, uses("db", 1), func(j *jobspec.Job) { j.MissedWithin = time.Minute })
	afterOutage(t, 359*time.Minute, jobs, func(h *harness) {
		wait(time.Minute)
		equal(t, "a", h.firings("a"), []string{"06:00/1"})
	})
}
