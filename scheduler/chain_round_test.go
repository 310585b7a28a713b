package scheduler

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

const everyHour = "0 * * * *"

var oneOClock = time.Date(2000, 1, 1, 1, 0, 0, 0, time.UTC)

func (h *harness) startRound(name string) {
	h.t.Helper()
	at, firsts, err := h.NewRound(name)
	for _, job := range firsts {
		_, failure := h.StartRound(h.t.Context(), job.Name, at, 0)
		err = errors.Join(err, failure)
	}
	if err != nil {
		h.t.Error(err)
	}
}

// receive merges runs of another node, as the ledger does.
func (h *harness) receive(node string, runs ...history.Run) {
	store := h.cfg.History.(*history.DB)
	for _, run := range runs {
		n := store.Marks()[node]
		run.Node, run.Attempt, run.StartedAt = node, max(run.Attempt, 1), time.Now()
		if run.Outcome != "" {
			run.FinishedAt = run.StartedAt
		}
		news, _ := store.Merge(history.Batch{Origin: node, Node: node, After: n, Upto: n + 1, Entries: []history.Entry{{Number: n + 1, Run: &run}}})
		h.OnRemoteRecords(news)
	}
	wait(time.Second)
}

func (h *harness) lasts(job string, d time.Duration) {
	h.runner.behave = func(name string, _ int) behaviour {
		if name == job {
			return behaviour{lasts: d}
		}
		return behaviour{}
	}
}

func TestManualRoundsBetweenScheduledOnes(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.lasts("check", 3*time.Hour)
		h.begin(false, nil, chain(t)...)
		wait(90*time.Minute + 30*time.Second)
		h.startRound("dump")
		h.startRound("dump") // in the same second
		wait(12 * time.Hour)
		equal(t, "tidy", h.firings("tidy"), []string{"01:00/1", "01:30/1", "01:30/1", "02:00/1"})
	})
}

func TestManualRoundOfADAGRetriesItsFirstJobs(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.runner.behave = func(_ string, n int) behaviour { return behaviour{code: max(0, 2-n)} }
		task := func(j *Job) { j.DAG = "etl"; retries(1, time.Second, time.Second)(j) }
		h.begin(false, nil, testJob(t, "sensor", everyHour, task), testJob(t, "load", everyHour, task, after("sensor")), testJob(t, "apart", everyHour, task))
		wait(time.Minute)
		h.startRound("etl")
		wait(time.Minute)
		for _, job := range []string{"sensor", "load", "apart"} {
			equal(t, job, h.firings(job), []string{"00:01/1", "00:01/2"})
		}
	})
}

func TestRoundIsRepeatedFromAStepOn(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.lasts("check", time.Minute)
		co := newFakeCoordinator(leading(time.Now()))
		h.begin(true, co, chain(t, policy(election.Leader))...)
		wait(90 * time.Minute)
		if _, err := h.StartFiring(h.t.Context(), "check", oneOClock, true, 0); err != nil {
			t.Error(err)
		}
		wait(time.Second)
		equal(t, "meanwhile", []string{h.steps(t)}, []string{"dump succeeded, check running, upload waiting, tidy waiting, "})
		wait(time.Minute)
		equal(t, "dump", h.firings("dump"), []string{"01:00/1"})
		equal(t, "tidy", h.firings("tidy"), []string{"01:00/1", "01:00/1"})
		equal(t, "claims", co.askedFor("tidy"), []string{"01:00:00", "01:29:59"})
	})
}

// The reload changes the schedule, removes upload, lets tidy follow another job and adds a step.
func TestReloadDuringARound(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.lasts("check", 10*time.Minute)
		h.begin(false, nil, chain(t)...)
		wait(time.Hour + time.Minute)
		const half = "30 * * * *"
		h.Apply(Plan{Jobs: []*Job{testJob(t, "dump", half), testJob(t, "check", half, after("dump")),
			testJob(t, "tidy", half, after("dump")), testJob(t, "new", half, after("check"))}})
		wait(45 * time.Minute)
		equal(t, "upload", h.runner.of("upload"), []string{"01:10:00"})
		equal(t, "tidy", h.runner.of("tidy"), []string{"01:10:00", "01:30:00"})
		equal(t, "new", h.runner.of("new"), []string{"01:40:00"})
		if _, listed := h.Job("upload"); listed || len(h.rounds) > 0 {
			t.Errorf("after the rounds: upload is listed: %v; kept: %v", listed, h.rounds)
		}
	})
}

func TestStepOnANodeThatIsGone(t *testing.T) {
	lose := func(h *harness) {
		h.receive("gone", history.Run{ID: "2", Job: "check", Firing: oneOClock, Outcome: history.Lost})
	}
	for name, c := range map[string]struct {
		retries       int
		then          func(*harness)
		check, upload []string
	}{
		"lost, and retried":        {1, lose, []string{"01:00/2", "02:00/1"}, []string{"01:00/1", "02:00/1"}},
		"lost, and the round ends": {0, lose, []string{"02:00/1"}, []string{"02:00/1"}},
		"it had succeeded": {1, func(h *harness) {
			h.receive("gone", history.Run{ID: "2", Job: "check", Firing: oneOClock, Outcome: history.Success})
		}, []string{"02:00/1"}, []string{"01:00/1", "02:00/1"}},
		"a user repeats it": {0, func(h *harness) {
			if _, err := h.StartFiring(h.t.Context(), "check", oneOClock, true, 0); err != nil {
				h.t.Error(err)
			}
		}, []string{"01:00/1", "02:00/1"}, []string{"01:00/1", "02:00/1"}},
	} {
		t.Run(name, func(t *testing.T) {
			agents(t, 0, func(h *harness) {
				co := newFakeCoordinator(following())
				h.begin(true, co, chain(t, policy(election.Leader), retries(c.retries, time.Second, time.Second))...)
				wait(time.Hour)
				h.receive("gone", history.Run{ID: "1", Job: "dump", Firing: oneOClock, Outcome: history.Success}, history.Run{ID: "2", Job: "check", Firing: oneOClock})
				co.set(leading(time.Now()))
				wait(time.Minute)
				equal(t, "states", []string{h.steps(t)}, []string{"dump succeeded, check unknown, upload waiting, tidy waiting, "})
				wait(time.Hour)
				equal(t, "the next round waits", h.firings("check"), nil)
				if at, cause := h.Unfinished("dump"); !at.Equal(oneOClock) || cause != "check: node gone does not answer" {
					t.Errorf("unfinished: %v, %s", at, cause)
				}
				c.then(h)
				wait(time.Minute)
				equal(t, "check", h.firings("check"), c.check)
				equal(t, "upload", h.firings("upload"), c.upload)
				if at, cause := h.Unfinished("dump"); !at.IsZero() {
					t.Errorf("still unfinished: %v, %s", at, cause)
				}
			})
		})
	}
}

// By the time of the decisions, the history has dropped the first runs of prepare.
func TestApprovalAfterManyRounds(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.cfg.ClockSet = make(chan struct{}) // so that the loop does not poll the clock
		h.begin(false, nil, testJob(t, "prepare", everyHour), testJob(t, "send", everyHour, after("ask")),
			testJob(t, "ask", everyHour, after("prepare"), func(j *Job) { j.Approval, j.OnReject = true, RejectSkip }))
		wait(60 * time.Hour)
		for _, want := range []StepState{StepSkipped, StepSucceeded} {
			_, err := h.Decide(h.t.Context(), Approval{Job: "ask", At: oneOClock, Granted: want == StepSucceeded, Again: want == StepSucceeded})
			wait(time.Second)
			if c, _ := h.Chain("send", oneOClock); err != nil || slices.ContainsFunc(c.Steps[1:], func(s Step) bool { return s.State != want }) {
				t.Errorf("want %s: %v, %+v", want, err, c.Steps)
			}
		}
		equal(t, "send", h.firings("send"), []string{"01:00/1"})
	})
}

func TestCleanupWaitsForBranchesBeforeABlockedStep(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.runner.behave = func(job string, _ int) behaviour {
			return map[string]behaviour{"slow": {lasts: time.Minute}, "broken": {code: 1}}[job]
		}
		h.begin(false, nil, testJob(t, "slow", everyHour), testJob(t, "broken", everyHour),
			testJob(t, "merge", everyHour, after("slow", "broken")), testJob(t, "tidy", everyHour, after("merge"), inAnyCase))
		wait(90 * time.Minute)
		equal(t, "tidy", h.runner.of("tidy"), []string{"01:01:00"})
	})
}

func TestRetainRoundsCountsFinishedRounds(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.lasts("check", 10*time.Minute)
		h.begin(false, nil, chain(t, func(j *Job) { j.RetainRounds = 1 })...)
		wait(3*time.Hour + time.Minute)
		c, _ := h.Chain("dump", time.Time{})
		equal(t, "rounds", c.Rounds, []time.Time{oneOClock.Add(2 * time.Hour), oneOClock.Add(time.Hour)})
	})
}
