package scheduler

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// These reloads change jobs that have a backlog or an open round.

func disabled(j *jobspec.Job) { j.Enabled = false }

// unaccounted returns the hours whose firings have no record.
func unaccounted(h *harness, job string, hours ...int) (lost []int) {
	for _, n := range hours {
		at := oneOClock.Add(time.Duration(n-1) * time.Hour)
		if !slices.ContainsFunc(h.history.Records(), func(r history.Record) bool { return accountsFor(r, job, at) }) {
			lost = append(lost, n)
		}
	}
	return lost
}

func TestDisabledJobRecordsItsBacklog(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		hog := testJob(t, "hog", "30 0 1 1 *", leader, uses("db", 1))
		h.lasts("hog", 5*time.Hour)
		begin(hog, testJob(t, "j", everyHour, leader, uses("db", 1)))
		wait(4*time.Hour + 5*time.Minute)
		reload(hog, testJob(t, "j", everyHour, leader, uses("db", 1), disabled))
		wait(3 * time.Hour)
		equal(t, "hours without a record", unaccounted(h, "j", 1, 2, 3, 4), nil)
	})
}

func TestDisabledFirstJobRecordsItsPartOfASharedBacklog(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		hog, b := testJob(t, "hog", "30 0 1 1 *", leader, uses("db", 1)), testJob(t, "b", everyHour, leader, uses("db", 1))
		h.lasts("hog", 5*time.Hour)
		begin(hog, testJob(t, "a", everyHour, leader, uses("db", 1)), b, testJob(t, "step", everyHour, leader, after("a", "b")))
		wait(4*time.Hour + 5*time.Minute)
		reload(hog, testJob(t, "a", everyHour, leader, uses("db", 1), disabled), b, testJob(t, "step", everyHour, leader, after("a", "b"), disabled))
		wait(3 * time.Hour)
		equal(t, "hours without a record", unaccounted(h, "a", 1, 2, 3, 4), nil)
	})
}

func TestJobThatIsDisabledWhileItCatchesUpCanBeBackfilled(t *testing.T) {
	j := testJob(t, "j", everyHour, onMissed(jobspec.MissedRunAll))
	agents(t, 4*time.Hour+5*time.Minute, func(h *harness) { h.begin(false, nil, j); wait(time.Minute) }, func(h *harness) {
		h.lasts("j", 10*time.Minute)
		h.begin(false, nil, j)
		wait(time.Minute)
		h.Apply(Plan{Jobs: []*jobspec.Job{testJob(t, "j", everyHour, onMissed(jobspec.MissedRunAll), disabled)}})
		wait(30 * time.Minute)
		h.Apply(Plan{Jobs: []*jobspec.Job{j}})
		wait(time.Minute)
		equal(h.t, "hours without a record", unaccounted(h, "j", 1, 2, 3, 4), nil)
		_, err := h.StartFiring(h.t.Context(), "j", oneOClock.Add(time.Hour), false, StartOptions{})
		must(h.t, err)
	})
}

func TestRemovedStepDoesNotKeepALimitHigh(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: 10 * time.Minute} }
		jobs := func(n int) []*jobspec.Job {
			return []*jobspec.Job{testJob(t, "x", "0 5 * * *", leader, uses("db", n)), testJob(t, "y", "0 5 * * *", leader, uses("db", n)), testJob(t, "dump", "0 1 * * *", leader)}
		}
		begin(append(jobs(2), testJob(t, "step", "0 1 * * *", leader, after("dump"), uses("db", 2)))...)
		wait(65 * time.Minute)
		reload(jobs(1)...)
		wait(5 * time.Hour)
		equal(t, "x and y", append(h.runner.of("x"), h.runner.of("y")...), []string{"05:00:00", "05:10:00"})
	})
}

func TestNewLimitAppliesToOpenRounds(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.runner.behave = func(job string, _ int) behaviour {
			return behaviour{lasts: map[string]time.Duration{"hog": 50 * time.Minute, "dump": 10 * time.Minute}[job]}
		}
		hog, dump := testJob(t, "hog", everyHour, leader, uses("db", 1)), testJob(t, "dump", everyHour, leader)
		begin(hog, dump, testJob(t, "step", everyHour, leader, after("dump")))
		wait(65 * time.Minute)
		reload(hog, dump, testJob(t, "step", everyHour, leader, after("dump"), uses("db", 1)))
		wait(50 * time.Minute)
		equal(t, "step", h.runner.of("step"), []string{"01:50:00"})
	})
}

func TestRenamedLimitAppliesToOpenRounds(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: 10 * time.Minute} }
		jobs := func(limit string) []*jobspec.Job {
			return []*jobspec.Job{testJob(t, "dump", everyHour, leader), testJob(t, "x", everyHour, leader, after("dump"), uses(limit, 1)), testJob(t, "y", everyHour, leader, after("dump"), uses(limit, 1))}
		}
		begin(jobs("db")...)
		wait(65 * time.Minute)
		reload(jobs("pg")...)
		wait(50 * time.Minute)
		equal(t, "x and y", append(h.runner.of("x"), h.runner.of("y")...), []string{"01:10:00", "01:20:00"})
	})
}

func TestApprovalBecomesACommandInOpenRounds(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		dump, send := testJob(t, "dump", everyHour, leader), testJob(t, "send", everyHour, leader, after("check"))
		begin(dump, testJob(t, "check", everyHour, leader, after("dump"), func(j *jobspec.Job) { j.Approval = true }), send)
		wait(65 * time.Minute)
		reload(dump, testJob(t, "check", everyHour, leader, after("dump")), send)
		wait(2 * time.Hour)
		equal(t, "send", h.firings("send"), []string{"01:00/1", "02:00/1", "03:00/1"})
	})
}

// The second agent can load only the first job of the chain.
func TestIncompletePlanRemovesNothing(t *testing.T) {
	jobs := []*jobspec.Job{testJob(t, "dump", everyHour, onMissed(jobspec.MissedRunAll)), testJob(t, "step", everyHour, after("dump")),
		testJob(t, "plain", everyHour), testJob(t, "flaky", atOne, retries(1, time.Hour, time.Hour))}
	agents(t, 0, func(h *harness) {
		h.failFirst("flaky")
		h.begin(false, nil, jobs...)
		wait(90 * time.Minute)
	}, func(h *harness) {
		h.Apply(Plan{Jobs: jobs[:1], Incomplete: true})
		must(h.t, h.Start(h.t.Context()))
		wait(time.Hour)
		h.Apply(Plan{Jobs: jobs})
		wait(time.Minute)
		equal(h.t, "step", h.firings("step"), []string{"02:00/1"})
		equal(h.t, "flaky", h.firings("flaky"), []string{"01:00/2"})
		equal(h.t, "plain", h.history.missedOf("plain"), []string{"02:00:00 late"})
	})
}

// The second agent has never had the old schedule, as after a rolling update. Firings are at noon in January 2000.
func TestNextAgentHasAnotherSchedule(t *testing.T) {
	daily := func(text string, except ...int) *jobspec.Job {
		var days schedule.DateSet
		for _, day := range except {
			must(t, days.Add(fmt.Sprintf("2000-01-%02d", day)))
		}
		return testJob(t, "j", text, uses("db", 1), onMissed(jobspec.MissedRunAll), func(j *jobspec.Job) { j.Schedule = j.Schedule.Except(days.Dates()) })
	}
	const noon = "0 12 * * *"
	for name, c := range map[string]struct {
		old, next   *jobspec.Job
		ran, missed []int // days; the agents are down on 8 to 10
	}{
		"another time": {daily(noon, 4), daily("0 13 * * *"), []int{1, 2, 3, 5, 6, 7}, []int{8, 9, 10}},
		"more dates":   {daily(noon), daily(noon, 3, 4, 8, 10), []int{1, 2, 3, 4, 5, 6, 7, 9}, []int{8, 10}},
		"fewer dates":  {daily(noon, 4, 6, 7), daily(noon), []int{1, 2, 3, 5, 8, 9, 10}, nil},
	} {
		agents(t, 3*24*time.Hour, func(h *harness) {
			h.cfg.ClockSet = make(chan struct{})
			h.lasts("hog", 30*24*time.Hour)
			h.begin(false, nil, c.old, testJob(t, "hog", "30 0 1 1 *", uses("db", 1)))
			wait(7 * 24 * time.Hour)
		}, func(h *harness) {
			h.begin(false, nil, c.next)
			wait(time.Minute)
			var ran, missed []int
			for _, r := range h.history.Runs("j") {
				ran = append(ran, r.Firing.Day())
			}
			for at := oneOClock.Add(11 * time.Hour); at.Before(time.Now()); at = at.AddDate(0, 0, 1) {
				if slices.ContainsFunc(h.history.Missed("j", 50), func(m history.Missed) bool { return m.Covers(at) }) {
					missed = append(missed, at.Day())
				}
			}
			equal(h.t, name+", ran", ran, c.ran)
			equal(h.t, name+", missed", missed, c.missed)
		})
	}
}
