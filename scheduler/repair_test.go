package scheduler

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func isApproval(j *jobspec.Job) { j.Approval = true }

// failFirst lets the first run of some jobs fail. Their other runs take a minute.
func (h *harness) failFirst(jobs string) {
	h.runner.behave = func(job string, n int) behaviour {
		switch {
		case !strings.Contains(jobs, job):
			return behaviour{}
		case n == 1:
			return behaviour{code: 1}
		}
		return behaviour{lasts: time.Minute}
	}
}

// round checks the states of the round of one o'clock.
func (h *harness) round(job string, want ...StepState) {
	h.t.Helper()
	c, _ := h.Chains.Round(job, oneOClock)
	var got []StepState
	for _, s := range c.Steps {
		got = append(got, s.State)
	}
	equal(h.t, "the round", got, want)
}

// repair starts a job for the round of one o'clock. The error must contain refusal, or be nil if that is "".
func (h *harness) repair(job string, again bool, refusal string, with ...string) {
	h.t.Helper()
	_, err := h.StartFiring(h.t.Context(), job, oneOClock, again, StartOptions{}, with...)
	if (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal) {
		h.t.Errorf("start of %s: %v, want %q", job, err, refusal)
	}
	wait(time.Second)
}

// chain retry repeats what is missed.
func TestDroppedRecordIsNoMiss(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, _ func(...*jobspec.Job)) {
		const often = "* 1 * * *"
		h.failFirst("tidy")
		begin(testJob(t, "dump", often, leader), testJob(t, "pay", often, leader, after("dump")), testJob(t, "tidy", often, leader, after("pay")))
		wait(time.Hour + time.Second)
		must(t, h.PauseJob(history.Pause{Job: "tidy", Since: h.now(), Until: h.now().Add(2 * time.Hour)}))
		wait(time.Hour)
		h.round("tidy", "", "", StepFailed)
		h.repair("tidy", true, "")
		h.round("tidy", "", "", StepRunning)
	})
}

func TestNewFirstJobHasNotMissedEarlierRounds(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		begin(testJob(t, "dump", atOne, leader), testJob(t, "pay", atOne, leader, after("dump")))
		wait(61 * time.Minute)
		reload(testJob(t, "new", atOne, leader), testJob(t, "renamed", atOne, leader, after("new")), testJob(t, "pay", atOne, leader, after("renamed")))
		wait(time.Minute)
		h.round("pay", StepSkipped, StepSkipped, StepSucceeded)
		if at, cause := h.Chains.Unfinished("pay"); !at.IsZero() {
			t.Errorf("unfinished: %s", cause)
		}
	})
}

func TestBackfillPassesNoApprovalAndNoRunningJob(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, _ func(...*jobspec.Job)) {
		const refusal = "-again runs it anyway"
		h.lasts("dump", 2*time.Minute)
		begin(testJob(t, "dump", atOne, leader), testJob(t, "copy", atOne, leader, after("dump")),
			testJob(t, "gate", atOne, leader, after("dump"), isApproval),
			testJob(t, "pay", atOne, leader, after("gate")), testJob(t, "mail", atOne, leader, after("pay")))
		wait(61 * time.Minute)
		h.repair("copy", false, refusal)
		wait(2 * time.Minute)
		h.repair("pay", false, refusal)
		_, err := h.Chains.Decide(t.Context(), Approval{Job: "gate"})
		must(t, err)
		wait(time.Minute)
		h.repair("pay", false, refusal)
		h.repair("mail", false, refusal)
		h.round("pay", StepSucceeded, StepSucceeded, StepFailed, StepBlocked, StepBlocked)
		h.repair("pay", true, "")
		equal(t, "mail", h.firings("mail"), []string{"01:00/1"})
	})
}

func TestRepeatWaitsForItsSlotOnlyOnce(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.lasts("hog", 10*time.Minute)
		c.begin(testJob(t, "hog", "1 1 * * *", leader, uses("db", 1)),
			testJob(t, "dump", atOne, leader), testJob(t, "pay", atOne, leader, after("dump"), uses("db", 1)))
		wait(62 * time.Minute)
		c.b.repair("pay", true, "waiting for a slot")
		for _, h := range c.nodes() {
			h.repair("pay", true, "waiting already")
			if round, _ := h.Chains.Round("pay", oneOClock); !strings.Contains(round.Steps[1].Reason, "a repeat is waiting for a slot of limit db") {
				t.Errorf("%s shows %q", h.node(), round.Steps[1].Reason)
			}
		}
		wait(10 * time.Minute)
		c.ran("pay", "a 01:00/1", "b 01:00/1")
	})
}

// Like a manual start, the second branch ignores its pause and its last failure.
func TestBranchesAreRepeatedTogether(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.failFirst("left right")
		c.begin(testJob(t, "dump", atOne, leader), testJob(t, "left", atOne, leader, after("dump")),
			testJob(t, "right", atOne, leader, after("dump"), uses("db", 1), func(j *jobspec.Job) { j.OnlyIfLastSucceeded = true }),
			testJob(t, "pay", atOne, leader, after("left", "right")), testJob(t, "tidy", atOne, leader, after("left", "right"), inAnyCase))
		wait(61 * time.Minute)
		must(t, c.a.PauseJob(history.Pause{Job: "right", Since: c.a.now(), Until: c.a.now().Add(time.Hour)}))
		c.b.repair("left", true, "", "right")
		c.c.round("pay", StepSucceeded, StepSucceeded, StepRunning, StepWaiting, StepWaiting)
		wait(2 * time.Minute)
		c.ran("right", "a 01:00/1", "a 01:00/1")
		c.ran("pay", "a 01:00/1")
		c.ran("tidy", "a 01:00/1", "a 01:00/1")
	})
}

func TestCancelRetriesThroughAnotherNode(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.failFirst("plain step")
		endless := retries(-1, time.Hour, time.Hour)
		c.begin(testJob(t, "plain", atOne, leader, endless), testJob(t, "dump", "0,1 1 * * *", leader), testJob(t, "step", atOne, leader, after("dump"), endless))
		wait(62 * time.Minute)
		c.cut(c.c)
		wantError(t, c.c.CancelRetries(t.Context(), "plain"), ErrUnconfirmed)
		for _, job := range []string{"plain", "step"} {
			must(t, c.b.CancelRetries(t.Context(), job))
			wantError(t, c.a.CancelRetries(t.Context(), job), ErrNoRetry)
		}
		wait(61 * time.Minute)
		c.ran("plain", "a 01:00/1")
		c.ran("step", "a 01:00/1", "a 01:01/1") // its next round was waiting
		equal(t, "records", records{c.a.Dispatcher.history}.of("plain")[1:], []string{"cancelled 2 retry abandoned: a user cancelled it"})
	})
}

func TestRenamedApprovalCanBeGivenAfterARestart(t *testing.T) {
	jobs := func(gate string) []*jobspec.Job {
		return []*jobspec.Job{testJob(t, "dump", atOne), testJob(t, gate, atOne, after("dump"), isApproval), testJob(t, "pay", atOne, after(gate))}
	}
	approve := func(gate string, want error, runs ...string) func(*harness) {
		return func(h *harness) {
			h.begin(false, nil, jobs(gate)...)
			wait(time.Minute)
			if _, err := h.Chains.Decide(h.t.Context(), Approval{Job: gate, At: oneOClock, Granted: true, Again: true}); !errors.Is(err, want) {
				h.t.Errorf("%s: %v, want %v", gate, err, want)
			}
			wait(time.Minute)
			equal(h.t, "pay", h.firings("pay"), runs)
		}
	}
	agents(t, 0, func(h *harness) { h.begin(false, nil, jobs("gate")...); wait(61 * time.Minute) },
		approve("renamed", nil, "01:00/1"), approve("renamed twice", ErrNotWaiting))
}

func TestBranchDoesNotWaitForTheSlotOfAnother(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.lasts("hog", 10*time.Minute)
		c.begin(testJob(t, "hog", "1 1 * * *", leader, uses("db", 1)), testJob(t, "dump", atOne, leader),
			testJob(t, "left", atOne, leader, after("dump"), uses("db", 1)), testJob(t, "right", atOne, leader, after("dump")))
		wait(62 * time.Minute)
		c.b.repair("left", true, "its owner starts it", "right")
		c.c.round("dump", StepSucceeded, StepWaiting, StepSucceeded)
		c.ran("right", "a 01:00/1", "a 01:00/1")
		wait(10 * time.Minute)
		c.ran("left", "a 01:00/1", "a 01:00/1")
	})
}

func TestRetriesThatDisplaceASuccessLeaveItsRoundFinished(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(job string, n int) behaviour { return map[string]behaviour{"poll": {code: n - 1}}[job] }
		h.begin(false, nil, testJob(t, "dump", everyHour), testJob(t, "poll", everyHour, after("dump"), retries(-1, time.Second, time.Second)))
		wait(122 * time.Minute)
		if at, cause := h.Chains.Unfinished("dump"); !at.Equal(oneOClock.Add(time.Hour)) {
			t.Errorf("unfinished: %v, %s", at, cause)
		}
	})
}

// A crash can leave the record of a run on disk, but not the end of its journal entry.
func TestRecordOfAFailureDecidesTheRetryAfterACrash(t *testing.T) {
	for _, isFinal := range []bool{false, true} {
		bubble(t, func(t *testing.T, h *harness) {
			record := history.Run{ID: "r", Job: "j", Attempt: 1, Outcome: history.Failure, FinishedAt: h.now()}
			if !isFinal {
				record.RetryAt = h.now().Add(time.Minute)
			}
			must(t, h.history.AddRun(record))
			h.history.LocalKV.Set(history.JournalPrefix+"j", []byte(`{"Job": "j", "ID": "r"}`))
			if _, journal := h.runs.load(); len(journal) != 1 || journal[0].NoRetry != isFinal {
				t.Errorf("the journal is %+v, want one entry with NoRetry %v", journal, isFinal)
			}
		})
	}
}

func TestCancelledRunThatIsLostIsNotRetried(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		must(t, h.history.AddRun(history.Run{ID: "r", Job: "j", Attempt: 1, Outcome: history.Lost, FinishedAt: h.now()}))
		h.history.LocalKV.Set(history.JournalPrefix+"j", []byte(`{"Job": "j", "ID": "r", "Cancelled": "cancelled via API", "CancelCode": "requested"}`))
		if _, journal := h.runs.load(); len(journal) != 1 || journal[0].Result != core.Cancelled {
			t.Errorf("journal %+v", journal)
		}
	})
}
