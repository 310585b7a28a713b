package health

import (
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// at returns an instant some minutes after a firing of a job that is due every ten minutes.
func at(minutes int) time.Time { return noon.Add(time.Duration(minutes) * time.Minute) }

const timesSum = 7

// state is the part of the input that the tests of limits change.
type state struct {
	job                           *jobspec.Job
	delay                         time.Duration
	success, active, firing, held time.Time
	failed                        bool
	running                       *history.Run
}

// evaluate checks a limit every minute from one instant to another, and returns the minutes at which a problem
// began and ended, and the last record.
func evaluate(t *testing.T, name string, s state, r history.Alarm, from, to int, change func(minute int, s *state)) (began, ended []int, last history.Alarm) {
	t.Helper()
	times, err := schedule.Parse("*/10 * * * *", schedule.DayMatchAnd)
	testutil.Must(t, err)
	s.job = &jobspec.Job{Enabled: true, Schedule: times, Location: time.UTC}
	s.job.SLA = jobspec.SLA{MaxTimeSinceSuccess: 30 * time.Minute, LateAfter: 5 * time.Minute, MaxRuntime: 20 * time.Minute}
	var kept LimitState
	before := Passing
	for minute := from; minute <= to; minute++ {
		if change != nil {
			change(minute, &s)
		}
		kept.LastSuccess, kept.LastActive = s.success, s.active
		kept.lastFiring, kept.lastFailed = s.firing, s.failed
		limits := &Limits{State: kept, TimesSum: timesSum, Reachable: true, Records: map[string]history.Alarm{name: r}}
		if s.running != nil {
			limits.Running = []history.Run{*s.running}
		}
		if !s.held.IsZero() {
			limits.Pause = &history.Pause{Job: "j", Since: s.held}
		}
		verdict := Evaluate(Policy{Definition: DefinitionOf(s.job), Splay: s.delay}, Timeline{Limits: limits}, at(minute))
		check := verdict.Limits[0]
		switch check.State {
		case before:
		case Failing:
			began = append(began, minute)
		default:
			ended = append(ended, minute)
		}
		before, r, kept = check.State, check.After, verdict.LimitState
	}
	return began, ended, r
}

func expect(t *testing.T, what string, got []int, want ...int) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s at minute %v, want %v", what, got, want)
	}
}

func TestTimeSinceSuccess(t *testing.T) {
	// A job that never succeeds counts from when it is first seen, also if the history is lost later.
	began, _, r := evaluate(t, "maxTimeSinceSuccess", state{}, history.Alarm{}, 3, 20, nil)
	expect(t, "early", began)
	began, _, _ = evaluate(t, "maxTimeSinceSuccess", state{}, r, 21, 60, nil)
	expect(t, "never succeeded", began, 33)

	// The last success counts, also once the history has forgotten it.
	began, ended, _ := evaluate(t, "maxTimeSinceSuccess", state{success: at(0)}, history.Alarm{}, 1, 60, func(minute int, s *state) {
		switch minute {
		case 5:
			s.success = at(5)
		case 6:
			s.failed = true
		case 10:
			s.success = time.Time{}
		case 50:
			s.success, s.failed = at(50), false
		}
	})
	expect(t, "began", began, 35)
	expect(t, "ended", ended, 50)

	// A pause of 100 minutes does not count, and nothing is reported during it.
	began, _, _ = evaluate(t, "maxTimeSinceSuccess", state{success: at(0)}, history.Alarm{}, 1, 200, func(minute int, s *state) {
		if s.held = (time.Time{}); minute >= 20 && minute < 120 {
			s.held = at(20)
		}
	})
	expect(t, "after a pause", began, 130)
}

func TestFiringThatRanBeforeTheClockWasSetBackIsNotLate(t *testing.T) {
	began, _, _ := evaluate(t, "lateAfter", state{firing: at(10)}, history.Alarm{}, 1, 60, nil)
	expect(t, "began", began, 25)
}

func TestLate(t *testing.T) {
	// The job ran at minute 0. It is due at 10, and late at 15, until a run starts.
	began, ended, _ := evaluate(t, "lateAfter", state{active: at(0)}, history.Alarm{Since: at(-60), Schedule: timesSum}, 1, 60, func(minute int, s *state) {
		if minute >= 33 {
			s.active = at(minute)
		}
	})
	expect(t, "began", began, 15)
	expect(t, "ended", ended, 33)

	// A job is not late while it runs. Firings due meanwhile do not count.
	began, _, _ = evaluate(t, "lateAfter", state{active: at(0)}, history.Alarm{}, 1, 60, func(minute int, s *state) {
		if s.running = nil; minute < 42 {
			s.running = &history.Run{StartedAt: at(0)}
		} else {
			s.active = at(42)
		}
	})
	expect(t, "after a long run", began, 55)

	// A replaced run leaves no record, and the next one may have to wait.
	began, _, _ = evaluate(t, "lateAfter", state{active: at(0)}, history.Alarm{}, 1, 60, func(minute int, s *state) {
		if s.job.ConcurrencyPolicy, s.running = jobspec.Replace, nil; minute >= 10 && minute < 20 {
			s.running = &history.Run{StartedAt: at(10)}
		}
	})
	expect(t, "after a replaced run", began, 25)

	// What was due before the job had this schedule, or while it was paused, does not count.
	began, _, _ = evaluate(t, "lateAfter", state{active: at(-1000)}, history.Alarm{Since: at(-2000), Schedule: 1}, 11, 60, nil)
	expect(t, "with a new schedule", began, 25)
	began, _, _ = evaluate(t, "lateAfter", state{active: at(0)}, history.Alarm{}, 1, 60, func(minute int, s *state) {
		if s.held = (time.Time{}); minute >= 8 && minute < 32 {
			s.held = at(8)
		}
	})
	expect(t, "after a pause", began, 45)
}

func TestOverlongRun(t *testing.T) {
	began, ended, _ := evaluate(t, "maxRuntime", state{}, history.Alarm{}, 0, 60, func(minute int, s *state) {
		if s.running = nil; minute >= 5 && minute < 40 {
			s.running = &history.Run{ID: "r", StartedAt: at(5), Node: "a"}
		}
	})
	expect(t, "began", began, 25)
	expect(t, "ended", ended, 40)
}

func TestLateCountsFromTheEndOfTheSplay(t *testing.T) {
	began, _, _ := evaluate(t, "lateAfter", state{active: at(7), delay: 7 * time.Minute}, history.Alarm{}, 8, 60, nil)
	expect(t, "began", began, 22)
}

func TestLostAttemptAndItsRetryAreOneResult(t *testing.T) {
	firing := time.Unix(60, 0)
	retried := firing.Add(time.Minute)
	results := resultsOf([]*history.Run{
		{Firing: firing, Attempt: 1, Outcome: history.Lost, StartedAt: firing, FinishedAt: firing},
		{Firing: firing, Attempt: 2, Outcome: history.Failure, StartedAt: retried, FinishedAt: retried},
	})
	if len(results) != 1 || !results[0].at.Equal(retried) {
		t.Errorf("results: %+v", results)
	}
}
