package scheduler

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

func pollsFor(d time.Duration) func(*jobspec.Job) {
	return func(j *jobspec.Job) {
		j.Poll = &jobspec.Poll{Every: time.Minute, For: d, Codes: []int{1}}
		j.Retry = j.Poll.Retry()
	}
}

// readyAt makes the job "await" exit with 1 until the given start, and then with the given code.
func (h *harness) readyAt(start, code int) {
	h.runner.behave = func(job string, n int) behaviour {
		switch {
		case job != "await":
			return behaviour{}
		case n < start:
			return behaviour{code: 1}
		}
		return behaviour{code: code}
	}
}

func (h *harness) permanentEvents() (events []Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range h.events {
		if e.Permanent {
			events = append(events, e)
		}
	}
	return events
}

func (h *harness) permanentFailures() int { return len(h.permanentEvents()) }

func TestEndOfPolling(t *testing.T) {
	const everyFourHours = "0 1/4 * * *"
	for name, c := range map[string]struct {
		limit, takes  time.Duration
		readyAt, code int
		want          string
		wantFailures  int
	}{
		"success":       {3 * time.Hour, 4 * time.Hour, 100, 0, "success 100", 0},
		"other failure": {3 * time.Hour, 4 * time.Hour, 3, 2, "failure 3 failsWhen=nonzeroReturn and retcode=2", 1},
		"deadline":      {150 * time.Second, 4 * time.Hour, 100, 0, "failure 3 not ready after 3 attempts (exit code 1)", 1},
		"newer firing":  {5 * time.Hour, 301 * time.Minute, 1000, 0, "cancelled 241 still not ready when a newer firing of the job started", 1},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.readyAt(c.readyAt, c.code)
				job := testJob(t, "await", everyFourHours, pollsFor(c.limit))
				job.Retry.InitialDelay += time.Millisecond // No poll is due together with the next firing.
				job.Retry.MaximumDelay += time.Millisecond
				h.begin(false, nil, job)
				wait(c.takes)
				assert.Equal(t, []string{c.want}, h.history.of("await"), "recent runs")
				assert.Equal(t, c.wantFailures, h.permanentFailures(), "permanent failures")
			})
		})
	}
}

func TestPollsHaveADeadlineAndDisplaceNoRuns(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(_ string, n int) behaviour { return behaviour{code: min(1, n-1)} }
		h.begin(false, nil, linked(testJob(t, "await", "0 1 * * *", pollsFor(4*time.Hour)), testJob(t, "load", "0 1 * * *", after("await")))...)
		wait(27*time.Hour + time.Second)
		assert.Equal(t, []string{"success 1"}, h.history.of("await"), "recent runs after 120 polls")

		polls := history.OpenPolls(h.history.Polls("await"), h.history.ClusterRunRefs("await", 50))
		require.Len(t, polls, 1, "open polls")
		assert.Equal(t, history.NotYet, polls[0].Outcome, "outcome")
		assert.WithinDuration(t, oneOClock.Add(28*time.Hour), polls[0].PollUntil, 0, "deadline")
		round, _ := h.Chains.Round("await", time.Time{})
		assert.Equal(t, StepWaiting, round.Steps[0].State, "state in the round")
	})
}

func TestSlowPollsEndAtTheDeadline(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{code: 1, lasts: 9 * time.Minute} }
		h.begin(false, nil, testJob(t, "await", "0 1 * * *", pollsFor(time.Hour)))
		wait(90 * time.Minute)
		polls := h.history.Polls("await")
		assert.WithinDuration(t, oneOClock.Add(time.Hour), polls[len(polls)-1].PollUntil, 0, "deadline after three polls")
		wait(10 * time.Hour)
		assert.Equal(t, []string{"failure 7 not ready after 7 attempts (exit code 1)"}, h.history.of("await"), "runs")
	})
}

func TestReplacedPollIsAPermanentFailure(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(_ string, n int) behaviour {
			return []behaviour{{code: 1}, {code: 1, lasts: 2 * time.Hour}, {}}[n-1]
		}
		replace := func(j *jobspec.Job) { j.ConcurrencyPolicy = jobspec.Replace }
		h.begin(false, nil, testJob(t, "await", everyHour, pollsFor(5*time.Hour), replace))
		wait(150 * time.Minute)
		assert.ElementsMatch(t, []string{"failure 2 " + outcome.PollReplacedText, "success 1"}, h.history.of("await"), "runs")
		assert.Equal(t, 1, h.permanentFailures(), "permanent failures")
	})
}

func TestRenamedJobReportsItsPolling(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.readyAt(1000, 0)
		h.begin(false, nil, testJob(t, "await", "0 1 * * *", pollsFor(5*time.Hour)))
		wait(90*time.Minute + time.Second)
		h.Dispatcher.Apply(Plan{Jobs: []*jobspec.Job{testJob(t, "expect", "0 1 * * *", pollsFor(5*time.Hour))}})
		wait(time.Minute)
		assert.Len(t, h.history.FailuresOfRemovedJobs(oneOClock), 1, "failures of removed jobs")
	})
}

func TestManualCheckDoesNotHaltAPollingJob(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.readyAt(2, 0)
		h.begin(false, nil, testJob(t, "await", everyHour, pollsFor(time.Hour), func(j *jobspec.Job) { j.OnlyIfLastSucceeded = true }))
		_, err := h.Dispatcher.StartJob(t.Context(), "await", StartOptions{})
		require.NoError(t, err)
		wait(90 * time.Minute)
		assert.Equal(t, []string{"failure 1 not ready (exit code 1)", "success 1"}, h.history.of("await"), "runs")
	})
}

func TestFiringOfAJobWithoutStepsIsUnfinishedUntilAnySuccess(t *testing.T) {
	for _, ownLimit := range []bool{true, false} {
		t.Run(fmt.Sprint("own limit ", ownLimit), func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.readyAt(2, 0)
				h.begin(false, nil, testJob(t, "await", everyHour, func(j *jobspec.Job) { j.OwnChainLimit = ownLimit }))
				wait(90 * time.Minute)
				at, _ := h.Chains.Unfinished("await")
				assert.Equal(t, ownLimit, at.Equal(oneOClock), "whether the failed firing is unfinished")

				_, err := h.Dispatcher.StartJob(t.Context(), "await", StartOptions{})
				require.NoError(t, err)
				wait(time.Second)
				at, _ = h.Chains.Unfinished("await")
				assert.Zero(t, at, "the unfinished firing after a manual success")
			})
		})
	}
}

func TestManualRunOfAPollMakesOneAttempt(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.readyAt(100, 0)
		h.begin(false, nil, testJob(t, "await", "manual", pollsFor(time.Hour)))
		_, err := h.Dispatcher.StartJob(t.Context(), "await", StartOptions{})
		require.NoError(t, err)
		wait(time.Hour)
		assert.Equal(t, []string{"failure 1 not ready (exit code 1)"}, h.history.of("await"), "runs")
	})
}

func TestEachPollGetsTheValuesOfTheStart(t *testing.T) {
	set := map[string]string{"CUSTOMER": "4711", "API_TOKEN": "a-long-secret", "IDS": strings.Repeat("1,", 1000)}
	for name, value := range set {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.readyAt(3, 0)
				h.begin(false, nil, linked(
					testJob(t, "await", "manual", pollsFor(time.Hour), parameters(jobspec.Parameter{Name: name})),
					testJob(t, "load", "manual", after("await")),
				)...)
				h.startRoundWith("await", map[string]string{name: value})
				wait(time.Hour)
				assert.Equal(t, []string{value, value, value}, h.saw("await", name), "values of the attempts")
				assert.Len(t, h.firings("load"), 1, "starts of the step")
			})
		})
	}
}

func TestPollsOnAnotherNodeGetOnlyRecordedValues(t *testing.T) {
	for name, want := range map[string][]string{"CUSTOMER": {"12345678"}, "API_TOKEN": nil} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				c.b.readyAt(100, 0)
				c.begin(linked(
					testJob(t, "await", "manual", leader, pollsFor(time.Hour), parameters(jobspec.Parameter{Name: name, Default: "all"})),
					testJob(t, "load", "manual", leader, after("await")),
				)...)
				wait(time.Minute)
				c.b.startRoundWith("await", map[string]string{name: "12345678"})
				wait(time.Hour)
				assert.Equal(t, want, c.a.saw("await", name), "values on the owner")
				assert.Len(t, c.a.history.of("await"), 1, "the polling should have ended")
			})
		})
	}
}

func TestInterruptedPollIsRepeated(t *testing.T) {
	job := testJob(t, "await", "0 1 * * *", pollsFor(time.Hour))
	lives := []func(*harness){func(h *harness) {
		h.lasts("await", time.Hour)
		h.begin(false, nil, job)
		wait(61 * time.Minute)
	}, func(h *harness) {
		h.begin(false, nil, job)
		wait(5 * time.Minute)
		assert.Equal(h.t, []string{"success 2"}, h.history.of("await"), "the interrupted attempt should not be among the runs")
	}}
	t.Run("shutdown", func(t *testing.T) { agents(t, 0, lives...) })
	t.Run("crash", func(t *testing.T) { crashing(t, lives...) })
}

func TestNewerFiringEndsThePollingOfANodeThatIsCutOff(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.runner.behave = func(string, int) behaviour { return behaviour{lasts: 10 * time.Second, code: 1} }
		c.begin(testJob(t, "await", "0 1,2 * * *", leader, pollsFor(3*time.Hour)))
		wait(time.Hour + 5*time.Second)
		c.cut(c.a)
		wait(70 * time.Minute)
		c.cut()
		wait(time.Minute)

		c.ran("await", "a 01:00/1", "b 02:00/1")
		assert.Contains(t, c.a.history.of("await"), "cancelled 2 still not ready when a newer firing of the job started", "recent runs")
		assert.Equal(t, 1, c.a.permanentFailures()+c.b.permanentFailures()+c.c.permanentFailures(), "permanent failures")
	})
}

// Node c stores the result of its poll before the owner has any record of that poll.
func TestDroppedPollIsReportedWithoutTheRecordOfTheLastPoll(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.c.runner.behave = func(string, int) behaviour { return behaviour{lasts: 10 * time.Second, code: 1} }
		c.begin(testJob(t, "await", "0 1,2 * * *", leader, pollsFor(3*time.Hour)), testJob(t, "load", "0 1,2 * * *", leader, after("await")))
		wait(90 * time.Minute)
		c.locked(func() { c.losesRecords = true })
		require.NoError(t, c.c.repeatWith("await", oneOClock, nil))
		c.cut(c.c)
		wait(40 * time.Minute)
		c.cut()
		wait(20 * time.Second)
		c.locked(func() { c.losesRecords = false })
		c.cut()
		wait(time.Minute)

		c.ran("await", "a 01:00/1", "a 02:00/1", "c 01:00/1")
		assert.Contains(t, c.a.history.of("await"), "cancelled 2 still not ready when a newer firing of the job started", "recent runs")
		reports := slices.Concat(c.a.permanentEvents(), c.b.permanentEvents(), c.c.permanentEvents())
		require.Len(t, reports, 1, "permanent failures")
		assert.Nil(t, reports[0].Failed, "the last attempt in the report, which must not be the success before the repeat")
	})
}

func TestPollsWithoutAMajorityAreNotCalledUnfinished(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.runner.behave = func(_ string, n int) behaviour { return behaviour{lasts: 10 * time.Second, code: max(0, 2-n)} }
		c.begin(testJob(t, "await", "0 1,2 * * *", prefer, pollsFor(3*time.Hour)))
		wait(time.Hour + 5*time.Second)
		c.cut(c.a)
		wait(70 * time.Minute)
		c.cut()
		wait(time.Minute)

		assert.Contains(t, c.a.firings("await"), "01:00/2", "starts on the node that was cut off")
		assert.Zero(t, c.a.permanentFailures()+c.b.permanentFailures()+c.c.permanentFailures(), "permanent failures")
	})
}

func TestUserEndsThePollingOfANodeThatIsCutOff(t *testing.T) {
	for name, end := range map[string]func(*cluster) error{
		"by repeating the firing": func(c *cluster) error {
			_, err := c.b.StartFiring(c.t.Context(), "await", oneOClock, true, StartOptions{})
			return err
		},
		"with a manual run that succeeds": func(c *cluster) error {
			_, err := c.b.Dispatcher.StartJob(c.t.Context(), "await", StartOptions{})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				c.a.runner.behave = func(string, int) behaviour { return behaviour{lasts: 10 * time.Second, code: 1} }
				c.begin(testJob(t, "await", "0 1 * * *", leader, pollsFor(3*time.Hour)))
				wait(time.Hour + 5*time.Second)
				c.cut(c.a)
				wait(time.Minute)
				require.NoError(t, end(c), "the user's request")
				wait(time.Minute)
				c.cut()
				wait(5 * time.Minute)

				assert.Equal(t, []string{"01:00/1"}, c.a.firings("await"), "polls on the node that was cut off")
				for _, run := range c.b.history.ClusterRuns("await", 9) {
					assert.NotContains(t, run.FailReason, "newer firing", "reason of attempt %d on %s", run.Attempt, run.Node)
				}
			})
		})
	}
}

// Such a round remains if the record of a poll arrives after the owner has given the poll up.
func TestRoundWithOnlyAPollCanBeShown(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		wait(2 * time.Hour)
		h.begin(false, nil, testJob(t, "await", everyHour, pollsFor(time.Hour)), testJob(t, "load", everyHour, after("await")))
		require.NoError(t, h.history.AddRun(history.Run{
			ID: "poll", Job: "await", Node: me, Firing: oneOClock, Attempt: 1, Outcome: history.Lost,
			StartedAt: oneOClock, FinishedAt: oneOClock, PollUntil: oneOClock.Add(time.Hour),
		}))
		round, _ := h.Chains.Round("await", oneOClock)
		assert.Equal(t, StepLost, round.Steps[0].State, "state of the job that polled")
	})
}

func TestPollThatOutlastsItsResultDoesNotMakeTheRoundFail(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.readyAt(2, 0)
		h.begin(false, nil, testJob(t, "await", everyHour, pollsFor(time.Hour)), testJob(t, "load", everyHour, after("await")))
		wait(60 * time.Hour)
		require.NotEmpty(t, h.history.Polls("await"), "polls of the first round")
		round, _ := h.Chains.Round("await", oneOClock)
		assert.Empty(t, round.Steps[0].State, "state, which only the archive can provide")
	})
}
