package scheduler

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// after makes a job a step of a chain.
func after(names ...string) func(*jobspec.Job) {
	return func(j *jobspec.Job) {
		j.After, j.TriggerRule, j.OnMissed = names, jobspec.AllSuccess, jobspec.MissedRunAll
	}
}

func inAnyCase(j *jobspec.Job) { j.TriggerRule = jobspec.AllDone }

// chain is a dump every hour, its check, what comes after both, and what comes in any case.
func chain(t *testing.T, change ...func(*jobspec.Job)) []*jobspec.Job {
	const hourly = "0 * * * *"
	return []*jobspec.Job{
		testJob(t, "dump", hourly, change...),
		testJob(t, "check", hourly, append(change, after("dump"))...),
		testJob(t, "upload", hourly, append(change, after("dump", "check"))...),
		testJob(t, "tidy", hourly, append(change, after("upload"), inAnyCase)...),
	}
}

// steps returns the state of each job of a chain in its newest round.
func (h *harness) steps(t *testing.T) string {
	t.Helper()
	c, ok := h.Chains.Round("upload", time.Time{})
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
		if _, err := h.StartFiring(context.Background(), "check", time.Now().Truncate(time.Hour), true, StartOptions{}); err != nil {
			t.Fatal(err)
		}
		wait(time.Second)
		equal(t, "upload after the repair", h.firings("upload"), []string{"01:00/1"})
		equal(t, "tidy after the repair", h.firings("tidy"), []string{"01:00/1", "01:00/1"})
	})
}

// Two jobs in each layer follow both of the layer before: there are 2^40 ways through the chain.
func TestChainWithManyWays(t *testing.T) {
	agents(t, 0, func(h *harness) {
		jobs := []*jobspec.Job{testJob(t, "first", "0 * * * *")}
		before := []string{"first"}
		for i := range 40 {
			a, b := fmt.Sprintf("a%02d", i), fmt.Sprintf("b%02d", i)
			jobs = append(jobs, testJob(t, a, "0 * * * *", after(before...)), testJob(t, b, "0 * * * *", after(before...)))
			before = []string{a, b}
		}
		h.begin(false, nil, jobs...)
		c, _ := h.Chains.Round("b39", time.Time{})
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

func (h *harness) startRound(name string) {
	h.t.Helper()
	at, firsts, err := h.Chains.NewRound(name)
	for _, job := range firsts {
		_, failure := h.Chains.StartRound(h.t.Context(), job.Name, at, StartOptions{})
		err = errors.Join(err, failure)
	}
	if err != nil {
		h.t.Error(err)
	}
}

func TestManualRoundsBetweenScheduledOnes(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.lasts("check", 3*time.Hour)
		h.begin(false, nil, chain(t)...)
		wait(90*time.Minute + 30*time.Second)
		_, _, err := h.Chains.NewRound("check")
		wantError(t, err, ErrNoChain)
		h.startRound("dump")
		h.startRound("dump") // in the same second
		wait(12 * time.Hour)
		equal(t, "tidy", h.firings("tidy"), []string{"01:00/1", "01:30/1", "01:30/1", "02:00/1"})
	})
}

func TestManualRoundOfADAGRetriesItsFirstJobs(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.runner.behave = func(_ string, n int) behaviour { return behaviour{code: max(0, 2-n)} }
		task := func(j *jobspec.Job) { j.DAG = "etl"; retries(1, time.Second, time.Second)(j) }
		h.begin(false, nil, testJob(t, "sensor", everyHour, task), testJob(t, "load", everyHour, task, after("sensor")), testJob(t, "apart", everyHour, task))
		wait(time.Minute)
		h.startRound("etl")
		wait(time.Minute)
		for _, job := range []string{"sensor", "load", "apart"} {
			equal(t, job, h.firings(job), []string{"00:01/1", "00:01/2"})
		}
	})
}

func TestStartWithValuesIsNotRetriedWithDefaults(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{code: 1} }
		dated := func(j *jobspec.Job) { j.Parameters = []jobspec.Parameter{{Name: "DAY"}} }
		h.begin(false, nil, testJob(t, "first", everyHour, dated, retries(1, time.Second, time.Second)), testJob(t, "step", everyHour, after("first")))
		wait(time.Minute)
		at, _, err := h.Chains.NewRound("first")
		must(t, err)
		_, err = h.Chains.StartRound(h.t.Context(), "first", at, StartOptions{Parameters: map[string]string{"DAY": "monday"}})
		must(t, err)
		wait(time.Minute)
		equal(t, "starts", h.firings("first"), []string{"00:01/1"})
	})
}

func TestRoundIsRepeatedFromAStepOn(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.lasts("check", time.Minute)
		co := newFakeCoordinator(leading())
		h.begin(true, co, chain(t, leader)...)
		wait(90 * time.Minute)
		if _, err := h.StartFiring(h.t.Context(), "check", oneOClock, true, StartOptions{}); err != nil {
			t.Error(err)
		}
		wait(time.Second)
		equal(t, "meanwhile", []string{h.steps(t)}, []string{"dump succeeded, check running, upload waiting, tidy waiting, "})
		wait(time.Minute)
		equal(t, "dump", h.firings("dump"), []string{"01:00/1"})
		equal(t, "tidy", h.firings("tidy"), []string{"01:00/1", "01:00/1"})
	})
}

// The reload changes the schedule, removes upload, lets tidy follow another job and adds a step.
func TestReloadDuringARound(t *testing.T) {
	agents(t, 0, func(h *harness) {
		h.lasts("check", 10*time.Minute)
		h.begin(false, nil, chain(t)...)
		wait(time.Hour + time.Minute)
		const half = "30 * * * *"
		h.Apply(Plan{Jobs: []*jobspec.Job{testJob(t, "dump", half), testJob(t, "check", half, after("dump")),
			testJob(t, "tidy", half, after("dump")), testJob(t, "new", half, after("check"))}})
		wait(45 * time.Minute)
		equal(t, "upload", h.runner.of("upload"), []string{"01:10:00"})
		equal(t, "tidy", h.runner.of("tidy"), []string{"01:10:00", "01:30:00"})
		equal(t, "new", h.runner.of("new"), []string{"01:40:00"})
		if _, listed := h.Job("upload"); listed || len(h.plan.kept) > 0 {
			t.Errorf("after the rounds: upload is listed: %v; kept: %v", listed, h.plan.kept)
		}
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
		h.begin(false, nil, chain(t, func(j *jobspec.Job) { j.RetainRounds = 1 })...)
		wait(3*time.Hour + time.Minute)
		c, _ := h.Chains.Round("dump", time.Time{})
		equal(t, "rounds", c.Rounds, []time.Time{oneOClock.Add(2 * time.Hour), oneOClock.Add(time.Hour)})
	})
}

func TestReplacedRoundIsUnfinished(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("dump", 2*time.Hour)
		h.begin(false, nil, chain(t, concurrency(jobspec.Replace))[:2]...)
		wait(121 * time.Minute)
		h.Apply(Plan{Jobs: chain(t, concurrency(jobspec.Replace))})
		wait(2 * time.Hour)
		if c, _ := h.Chains.Round("dump", oneOClock.Add(2*time.Hour)); c.Steps[0].State != StepMissed || c.Steps[3].State != StepSucceeded {
			t.Errorf("a round in which only tidy has ended: %+v", c.Steps)
		}
		if at, _ := h.Chains.Unfinished("dump"); !at.Equal(oneOClock) {
			t.Errorf("the oldest unfinished round is that of %v", at)
		}
	})
}
