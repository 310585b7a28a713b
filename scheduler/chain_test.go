package scheduler

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// after makes a job a step of a chain.
func after(names ...string) func(*Job) {
	return func(j *Job) { j.After, j.TriggerRule, j.OnMissed = names, AllSuccess, MissedRunAll }
}

func inAnyCase(j *Job) { j.TriggerRule = AllDone }

// chain is a dump every hour, its check, what comes after both, and what comes in any case.
func chain(t *testing.T, change ...func(*Job)) []*Job {
	const hourly = "0 * * * *"
	return []*Job{
		testJob(t, "dump", hourly, change...),
		testJob(t, "check", hourly, append(change, after("dump"))...),
		testJob(t, "upload", hourly, append(change, after("dump", "check"))...),
		testJob(t, "tidy", hourly, append(change, after("upload"), inAnyCase)...),
	}
}

// steps returns the state of each job of a chain in its newest round.
func (h *harness) steps(t *testing.T) string {
	t.Helper()
	c, ok := h.Chain("upload", time.Time{})
	if !ok || c.First != "dump" {
		t.Errorf("the chain %+v", c)
	}
	text := ""
	for _, s := range c.Steps {
		text += s.Job.Name + " " + string(s.State) + ", "
	}
	return text
}

func TestChain(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: 10 * time.Minute} }
		h.begin(false, nil, chain(t)...)
		wait(time.Hour + 15*time.Minute)
		equal(t, "in the middle", []string{h.steps(t)}, []string{"dump succeeded, check running, upload waiting, tidy waiting, "})
		wait(30 * time.Minute)
		for _, job := range []string{"dump", "check", "upload", "tidy"} {
			equal(t, job, h.firings(job), []string{"01:00/1"})
		}
	})
}

// A job that fails is tried again first. What comes after it then does not run, until it has succeeded manually.
func TestChainThatStops(t *testing.T) {
	agents(t, 0, func(h *harness) {
		broken := true
		h.runner.behave = func(job string, _ int) behaviour {
			if job == "check" && broken {
				return behaviour{code: 1}
			}
			return behaviour{}
		}
		h.begin(false, nil, chain(t, retries(1, time.Minute, time.Minute))...)
		wait(time.Hour + 30*time.Second)
		equal(t, "before the retry", h.firings("tidy"), nil)
		wait(time.Minute)
		equal(t, "check", h.firings("check"), []string{"01:00/1", "01:00/2"})
		equal(t, "upload", h.firings("upload"), nil)
		equal(t, "tidy", h.firings("tidy"), []string{"01:00/1"})
		equal(t, "then", []string{h.steps(t)}, []string{"dump succeeded, check failed, upload blocked, tidy succeeded, "})

		broken = false
		if _, err := h.StartFiring(context.Background(), "check", time.Now().Truncate(time.Hour), true, 0); err != nil {
			t.Fatal(err)
		}
		wait(time.Second)
		equal(t, "upload after the repair", h.firings("upload"), []string{"01:00/1"})
		equal(t, "tidy after the repair", h.firings("tidy"), []string{"01:00/1", "01:00/1"})
	})
}

// givesUp is a history in which the retry of a failed run is given up after a number of reads.
type givesUp struct {
	History
	reads int
}

func (g *givesUp) Attempt(job string, at time.Time, node string) *history.Run {
	run := g.History.Attempt(job, at, node)
	if run == nil || run.RetryAt.IsZero() {
		return run
	}
	if g.reads--; g.reads < 0 {
		run.Outcome, run.RetryAt = history.Cancelled, time.Time{}
	}
	return run
}

// The retry before a step is given up while this node looks at the step.
func TestStepDoesNotFollowARetryGivenUp(t *testing.T) {
	for reads := range 12 {
		agents(t, 0, func(h *harness) {
			h.cfg.History = &givesUp{History: h.cfg.History, reads: reads}
			h.runner.behave = func(string, int) behaviour { return behaviour{code: 1} }
			h.begin(false, nil, chain(t, retries(1, time.Minute, time.Minute))...)
			wait(time.Hour + 30*time.Second)
			equal(t, "dump", h.firings("dump"), []string{"01:00/1"})
			equal(t, "check", h.firings("check"), nil)
		})
	}
}

func TestChainByHand(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.begin(false, nil, chain(t)...)
		wait(30 * time.Minute)
		if _, _, err := h.NewRound("check"); err != ErrNoChain {
			t.Errorf("from the middle: %v", err)
		}
		h.startRound("dump")
		wait(31 * time.Minute)
		equal(t, "tidy", h.firings("tidy"), []string{"00:30/1", "01:00/1"})
	})
}

// Two jobs in each layer follow both of the layer before: there are 2^40 ways through the chain.
func TestChainWithManyWays(t *testing.T) {
	agents(t, 0, func(h *harness) {
		jobs := []*Job{testJob(t, "first", "0 * * * *")}
		before := []string{"first"}
		for i := range 40 {
			a, b := fmt.Sprintf("a%02d", i), fmt.Sprintf("b%02d", i)
			jobs = append(jobs, testJob(t, a, "0 * * * *", after(before...)), testJob(t, b, "0 * * * *", after(before...)))
			before = []string{a, b}
		}
		h.begin(false, nil, jobs...)
		c, _ := h.Chain("b39", time.Time{})
		if len(c.Steps) != len(jobs) {
			t.Fatalf("%d steps", len(c.Steps))
		}
		for i, s := range c.Steps {
			if s.Job != jobs[i] {
				t.Errorf("step %d is %s", i, s.Job.Name)
			}
		}
	})
}

// A round continues after a restart, in its order.
func TestChainOutlivesTheAgent(t *testing.T) {
	agents(t, 10*time.Minute, func(h *harness) {
		h.runner.behave = func(job string, _ int) behaviour {
			if job == "check" {
				return behaviour{code: 1}
			}
			return behaviour{}
		}
		h.begin(false, nil, chain(t, retries(1, 5*time.Minute, 5*time.Minute))...)
		wait(time.Hour + time.Minute)
		equal(t, "tidy", h.firings("tidy"), nil)
	}, func(h *harness) {
		h.begin(false, nil, chain(t, retries(1, 5*time.Minute, 5*time.Minute))...)
		wait(time.Minute)
		for job, want := range map[string][]string{"dump": nil, "check": {"01:00/2"}, "upload": {"01:00/1"}, "tidy": {"01:00/1"}} {
			equal(t, job, h.firings(job), want)
		}
	})
}

// In a cluster a step starts where it belongs, once the cluster has granted it.
func TestChainInACluster(t *testing.T) {
	agents(t, 0, func(h *harness) {
		co := newFakeCoordinator(leading(time.Now()))
		co.answers(func(f election.Firing) election.Verdict {
			if f.Job == "upload" {
				return heldBy("another")
			}
			return election.Verdict{Outcome: election.Granted}
		})
		h.begin(true, co, chain(t, policy(election.Leader))...)
		wait(time.Hour + time.Minute)
		equal(t, "check", h.firings("check"), []string{"01:00/1"})
		equal(t, "claims", co.askedFor("check"), []string{"01:00:00"})
		equal(t, "upload, which another process has", h.firings("upload"), nil)
		equal(t, "tidy, before that one has told", h.firings("tidy"), nil)
	})
}

func TestApproval(t *testing.T) {
	agents(t, 0, func(h *harness) {
		const hourly = "0 * * * *"
		h.begin(false, nil, testJob(t, "prepare", hourly), testJob(t, "ask", hourly, after("prepare"), func(j *Job) { j.Approval = true }),
			testJob(t, "send", hourly, after("ask")))
		if _, err := h.Decide(h.t.Context(), Approval{Job: "ask", Granted: true}); !errors.Is(err, ErrNotWaiting) {
			t.Errorf("before it waits: %v", err)
		}
		wait(2*time.Hour + time.Minute)
		equal(t, "before anybody has decided", h.firings("send"), nil)
		if at, err := h.Decide(h.t.Context(), Approval{Job: "ask", By: "anna", Reason: "a mistake"}); err != nil || at.Hour() != 1 {
			t.Errorf("rejected %v, %v", at, err)
		}
		wait(time.Second)
		equal(t, "after a rejection", h.firings("send"), nil)
		if _, err := h.Decide(h.t.Context(), Approval{Job: "ask", Granted: true}); err != nil {
			t.Error(err)
		}
		wait(time.Second)
		equal(t, "after an approval", h.firings("send"), []string{"02:00/1"})
		equal(t, "what was run for it", h.firings("ask"), nil)
		if runs := h.cfg.History.ClusterRuns("ask", 2); len(runs) != 2 || runs[0].FailReason != "rejected by anna: a mistake" {
			t.Errorf("on record: %+v", runs)
		}
	})
}
