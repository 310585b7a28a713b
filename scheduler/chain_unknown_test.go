package scheduler

import (
	"cmp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

func (h *harness) wantState(job string, want StepState) {
	h.t.Helper()
	c, _ := h.Chain(job, oneOClock)
	for _, s := range c.Steps {
		if s.Job.Name == job && s.State != want {
			h.t.Errorf("%s is %s (%s), want %s", job, s.State, s.Reason, want)
		}
	}
}

// Node a wins a claim on "work" and is cut off before it publishes the start.
func TestCleanupWaitsForAnUnpublishedRun(t *testing.T) {
	for _, claim := range []string{"first job", "step", "retry"} {
		for _, backend := range []string{"gossip", "lease"} {
			for _, end := range []string{"result", "restart", "a day"} {
				t.Run(claim+"/"+backend+"/"+end, func(t *testing.T) {
					agents(t, 0, func(h *harness) { unpublishedRun(h, claim, backend, end) })
				})
			}
		}
	}
}

func unpublishedRun(h *harness, claim, backend, end string) {
	job := func(name string, change ...func(*Job)) *Job {
		return testJob(h.t, name, "0 1 1 1 *", append(change, policy(election.Leader))...)
	}
	work, attempt := job("work", after("dump")), 1
	switch claim {
	case "first job":
		work = job("work")
	case "retry":
		work, attempt = job("work", after("dump"), retries(1, time.Minute, time.Minute)), 2
		h.runner.behave = func(job string, _ int) behaviour { return map[string]behaviour{"work": {code: 1}}[job] }
	}
	co := newFakeCoordinator(leading(time.Now()))
	if backend == "lease" {
		co.set(leased(election.Lease{Holder: me, HolderID: "9"}))
	}
	co.answers(func(f election.Firing) election.Verdict {
		if f.Job == "work" && f.At.Equal(oneOClock) == (attempt == 1) {
			return heldBy("ia")
		}
		return heldBy("")
	})
	var published atomic.Int64
	h.cfg.Published = func(string) time.Time { return time.Unix(published.Load(), 0) }
	h.begin(true, co, job("dump"), work, job("tidy", after("dump", "work"), inAnyCase))
	wait(90 * time.Minute)
	equal(h.t, "tidy while the node is away", h.firings("tidy"), nil)
	h.wantState("work", StepUnknown)
	switch {
	case end == "result":
		h.receive("a", history.Run{ID: "1", Job: "work", Firing: oneOClock, Attempt: attempt, Outcome: history.Success})
	case end == "a day":
		h.offset.Store(int64(unreachableLimit))
	case backend == "lease":
		published.Store(time.Now().Unix())
	default:
		co.set(another(clusterOf(time.Now(), nil, []string{"a"})))
	}
	wait(3 * time.Minute)
	equal(h.t, "tidy", h.firings("tidy"), []string{"01:00/1"})
}

func TestStepIsUnknownWhenItsNodeLosesTheLease(t *testing.T) {
	agents(t, 0, func(h *harness) {
		co := newFakeCoordinator(leased(election.Lease{Holder: "a", HolderID: "7"}))
		h.begin(true, co, chain(t, policy(election.Leader))...)
		wait(time.Hour)
		h.receive("a", history.Run{ID: "1", Job: "dump", Firing: oneOClock})
		h.wantState("dump", StepRunning)
		co.set(leased(election.Lease{Holder: me, HolderID: "9"}))
		wait(time.Second)
		h.wantState("dump", StepUnknown)
		h.receive("c", history.Run{ID: "2", Job: "dump", Firing: oneOClock, Trigger: string(TriggerManual), Repeat: time.Now()})
		h.wantState("dump", StepRunning)
	})
}

// One node retries a failed step and dies before it shares the failure. The next one finds the run lost.
func TestFailedAndLostRunShareOneRetry(t *testing.T) {
	var mu sync.Mutex
	votes := map[election.Firing]string{}
	retried := func(instance string, run history.Run, vote func(election.Firing, string) election.Verdict) (starts []string) {
		agents(t, 0, func(h *harness) {
			co := newFakeCoordinator(following())
			co.answers(func(f election.Firing) election.Verdict { return vote(f, instance) })
			h.begin(true, co, chain(t, policy(election.Leader), retries(1, time.Minute, time.Minute))...)
			wait(time.Hour)
			run.ID, run.Job, run.Firing = "2", "check", oneOClock
			h.receive("gone", history.Run{ID: "1", Job: "dump", Firing: oneOClock, Outcome: history.Success}, run)
			co.set(leading(time.Now()))
			wait(10 * time.Minute)
			starts = h.firings("check")
		})
		return starts
	}
	once := func(f election.Firing, instance string) election.Verdict {
		mu.Lock()
		defer mu.Unlock()
		if votes[f] = cmp.Or(votes[f], instance); votes[f] != instance {
			return heldBy(votes[f])
		}
		return heldBy("")
	}
	failed := history.Run{Outcome: history.Failure, RetryAt: oneOClock.Add(time.Minute)}
	equal(t, "after the failure", retried("ia", failed, once), []string{"01:00/2"})
	equal(t, "after the loss", retried("ib", history.Run{Outcome: history.Lost}, once), nil)

	roundClosed := func(f election.Firing, _ string) election.Verdict {
		if f.At.Unix() == oneOClock.Unix() {
			return election.Verdict{Outcome: election.Denied, Code: string(election.RefusedTooOld)}
		}
		return heldBy("")
	}
	equal(t, "when the round's votes have expired", retried("ia", failed, roundClosed), []string{"01:00/2"})
}
