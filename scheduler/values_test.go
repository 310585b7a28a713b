package scheduler

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// parameters gives a job parameters, and their defaults as package config does.
func parameters(list ...jobspec.Parameter) func(*jobspec.Job) {
	return func(j *jobspec.Job) {
		j.Parameters = list
		for _, p := range list {
			j.Environment = append(j.Environment, p.Variable(p.Default))
		}
	}
}

func linked(jobs ...*jobspec.Job) []*jobspec.Job {
	jobspec.Link(jobs)
	return jobs
}

// saw returns the value of a variable in each start of a job.
func (h *harness) saw(job, name string) (values []string) {
	for _, s := range h.runner.all() {
		if s.job == job {
			values = append(values, variable(s.env, name))
		}
	}
	return values
}

// countRows makes each run of the job "load" write its number.
func (h *harness) countRows() {
	h.runner.behave = func(job string, n int) behaviour {
		if job == "load" {
			return behaviour{writes: fmt.Sprintf("ROWS=%d\nPATH=/evil\n", n)}
		}
		return behaviour{}
	}
}

// useArchive makes runs available as archived records.
func (h *harness) useArchive(runs *[]*history.Run) {
	h.cfg.Archived = func(_ context.Context, jobs []string, at time.Time) (records []history.Record, _ error) {
		for _, run := range *runs {
			if slices.Contains(jobs, run.Job) && run.Firing.Equal(at) {
				records = append(records, history.Record{Run: run})
			}
		}
		return records, nil
	}
}

func (h *harness) lastCause(job string) string {
	h.t.Helper()
	runs := h.history.ClusterRuns(job, 1)
	require.Len(h.t, runs, 1, "runs of %s", job)
	return runs[0].Cause()
}

func (h *harness) startRoundWith(job string, set map[string]string) time.Time {
	h.t.Helper()
	at, _, err := h.Chains.NewRound(job)
	require.NoError(h.t, err)
	_, err = h.Chains.StartRound(h.t.Context(), job, at, StartOptions{Parameters: set})
	require.NoError(h.t, err)
	wait(time.Second)
	return at
}

func (h *harness) repeatWith(job string, at time.Time, set map[string]string) error {
	_, err := h.Dispatcher.StartFiring(h.t.Context(), job, at, true, StartOptions{Parameters: set})
	wait(time.Second)
	return err
}

var rowsFromLoad = jobspec.Parameter{Name: "ROWS", From: "load", Default: "none"}

func TestStepReceivesOnlyWhatItDeclares(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.countRows()
		h.begin(false, nil, linked(
			testJob(t, "load", everyHour), testJob(t, "middle", everyHour, after("load")),
			testJob(t, "announce", everyHour, after("middle"), parameters(rowsFromLoad)),
		)...)
		wait(121 * time.Minute)
		assert.Equal(t, []string{"1", "2"}, h.saw("announce", "ROWS"), "the value of each round")
		assert.Equal(t, []string{"/bin", "/bin"}, h.saw("announce", "PATH"), "an undeclared value must not be passed on")
		unread := h.saw("middle", "YACRON2_OUTPUT")
		assert.NotEqual(t, unread[0], unread[1], "each run of a job that no step names should have its own file")
		assert.NoFileExists(t, unread[0], "the unread file should be removed after the run")
		assert.NoFileExists(t, h.saw("load", "YACRON2_OUTPUT")[0], "the file should be removed after the run")
	})
}

func TestValueOfAStep(t *testing.T) {
	digits, err := jobspec.WholeMatch("[0-9]+")
	require.NoError(t, err)
	large := strings.Repeat("9", 2000)
	for name, c := range map[string]struct {
		writes      string
		loadDefault string
		set         map[string]string
		step        jobspec.Parameter
		want        []string
		wantCause   string
	}{
		"written":                  {writes: "ROWS=1", set: map[string]string{"ROWS": "2"}, want: []string{"1"}},
		"set for the source":       {set: map[string]string{"ROWS": "2"}, loadDefault: "3", want: []string{"2"}},
		"default of the source":    {loadDefault: "3", want: []string{"3"}},
		"default of the step":      {step: jobspec.Parameter{Default: "4"}, want: []string{"4"}},
		"required":                 {step: jobspec.Parameter{Default: "4", Required: true}, wantCause: "ROWS is required, and load has no such value in this round; to get a new value, add -from load"},
		"not written":              {wantCause: "ROWS is required, and load has no such value"},
		"empty default":            {step: jobspec.Parameter{EmptyDefault: true}, want: []string{""}},
		"empty, without a default": {writes: "ROWS=", want: []string{""}},
		"empty":                    {writes: "ROWS=", step: jobspec.Parameter{Default: "4"}, want: []string{""}},
		"required, but empty":      {writes: "ROWS=", step: jobspec.Parameter{Required: true}, wantCause: "ROWS is required"},
		"against the pattern":      {writes: "ROWS=many", step: jobspec.Parameter{Pattern: digits}, wantCause: `ROWS must match [0-9]+, and "many" does not`},
		"too large to pass on":     {set: map[string]string{"ROWS": large}, wantCause: "secret or too large"},
		"displaced by an output":   {writes: "X=" + large[:900], set: map[string]string{"ROWS": large[:500]}, wantCause: "secret or too large"},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.runner.behave = func(string, int) behaviour { return behaviour{writes: c.writes} }
				c.step.Name, c.step.From = "ROWS", "load"
				h.begin(false, nil, linked(
					testJob(t, "load", everyHour, parameters(jobspec.Parameter{Name: "ROWS", Default: c.loadDefault})),
					testJob(t, "announce", everyHour, after("load"), parameters(c.step), retries(3, time.Second, time.Second)),
				)...)
				wait(time.Minute)
				h.startRoundWith("load", c.set)
				wait(time.Minute)
				assert.Equal(t, c.want, h.saw("announce", "ROWS"), "values of the step")
				assert.Contains(t, h.lastCause("announce"), c.wantCause, "cause in the step's record")
				assert.Len(t, h.history.of("announce"), 1, "the step should not be retried")
			})
		})
	}
}

func TestBadValueFileFailsItsRun(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{writes: "ROWS=1\n42 rows\n"} }
		h.begin(false, nil, linked(testJob(t, "load", everyHour), testJob(t, "announce", everyHour, after("load"), parameters(rowsFromLoad)))...)
		wait(61 * time.Minute)
		assert.Equal(t, []string{"failure 1 line 2 of $YACRON2_OUTPUT is not NAME=value: write one NAME=value per line, " +
			"without export, comments or <<EOF; a name has letters, digits and _, and does not start with a digit"}, h.history.of("load"), "runs of the source")
		assert.Empty(t, h.firings("announce"), "starts of the step")
	})
}

func onNode(name string) func(*jobspec.Job) {
	return func(j *jobspec.Job) { j.ClusterPolicy, j.Nodes = election.Leader, election.Selector{name} }
}

func TestValuesPassBetweenNodes(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.countRows()
		c.begin(linked(testJob(t, "load", everyHour, leader), testJob(t, "announce", everyHour, after("load"), onNode("b"), parameters(rowsFromLoad)))...)
		wait(121 * time.Minute)
		assert.Equal(t, []string{"1", "2"}, c.b.saw("announce", "ROWS"), "values on the other node")
	})
}

func TestStepWaitsForTheRecordAndThenFails(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.countRows()
		c.begin(linked(testJob(t, "load", everyHour, leader), testJob(t, "announce", everyHour, after("load"), onNode("b"), parameters(rowsFromLoad)))...)
		c.locked(func() { c.losesRecords = true })
		wait(69 * time.Minute)
		status, _ := c.b.Job("announce")
		require.NotNil(t, status.Owed, "the step should still be owed")
		assert.Contains(t, status.Owed.Waits, "it needs values from load", "the reason for the wait")

		wait(2 * time.Minute)
		assert.Contains(t, c.b.lastCause("announce"), "the record of load has not reached this node", "cause after ten minutes")
		c.ran("announce")
	})
}

// gatedJobs is a chain that fires every minute, and whose last step waits for an approval.
func gatedJobs(t *testing.T) []*jobspec.Job {
	const everyMinute = "* * * * *"
	return linked(
		testJob(t, "load", everyMinute, leader),
		testJob(t, "ask", everyMinute, leader, after("load"), func(j *jobspec.Job) { j.Approval = true }),
		testJob(t, "announce", everyMinute, after("ask"), onNode("b"), parameters(rowsFromLoad)),
	)
}

func TestOpenRoundKeepsItsValuesBeyondTheRecentRuns(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.countRows()
		c.begin(gatedJobs(t)...)
		wait(2 * time.Hour)
		_, err := c.a.Chains.Decide(t.Context(), Approval{Job: "ask", Granted: true})
		require.NoError(t, err)
		wait(time.Second)
		assert.Equal(t, []string{"1"}, c.b.saw("announce", "ROWS"), "the value of the oldest round")
	})
}

func TestValuesComeFromTheArchiveAfterARestart(t *testing.T) {
	var archived []*history.Run
	agents(t, 0, func(h *harness) {
		h.countRows()
		h.begin(false, nil, gatedJobs(t)...)
		wait(90 * time.Second)
		archived = h.history.RecentRunRefs("load", 1)
		wait(2 * time.Hour)
	}, func(h *harness) {
		h.useArchive(&archived)
		h.begin(false, nil, gatedJobs(t)...)
		wait(time.Second)
		_, err := h.Chains.Decide(h.t.Context(), Approval{Job: "ask", Granted: true})
		require.NoError(t, err)
		wait(time.Second)
		assert.Equal(t, []string{"1"}, h.saw("announce", "ROWS"), "the value of the oldest round")
	})
}

// The outcome of node c's repeat stays in the state, because its record does not arrive. The outcome of the next
// repeat is removed first.
func TestOutcomeOfAnOlderRepeatDoesNotHideANewerRepeat(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.countRows()
		c.c.runner.behave = func(string, int) behaviour { return behaviour{code: 1, writes: "ROWS=stale\n"} }
		c.begin(linked(testJob(t, "load", everyHour, leader), testJob(t, "announce", everyHour, leader, after("load"), parameters(rowsFromLoad)))...)
		wait(61 * time.Minute)
		c.locked(func() { c.apart = []*harness{c.c} })
		require.NoError(t, c.c.repeatWith("load", oneOClock, nil))
		require.NoError(t, c.a.repeatWith("load", oneOClock, nil))
		wait(5 * time.Second)
		require.NoError(t, c.a.repeatWith("announce", oneOClock, nil)) // This write removes the delivered outcomes.
		require.NoError(t, c.a.repeatWith("announce", oneOClock, nil))
		assert.Equal(t, []string{"1", "2", "2", "2"}, c.a.saw("announce", "ROWS"), "values of the step")
	})
}

// Node b has the start record of node c's repeat, and lacks the record of its end.
func TestStartRecordOfASourceDoesNotGiveAStepItsDefault(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.countRows()
		c.c.runner.behave = func(job string, _ int) behaviour {
			if job == "load" {
				return behaviour{lasts: 10 * time.Second, writes: "ROWS=repeated\n"}
			}
			return behaviour{}
		}
		c.begin(linked(testJob(t, "load", everyHour, leader), testJob(t, "announce", everyHour, leader, after("load"), parameters(rowsFromLoad)))...)
		wait(61 * time.Minute)
		require.NoError(t, c.c.repeatWith("load", oneOClock, nil))
		c.locked(func() { c.apart = []*harness{c.b} })
		wait(time.Minute)
		require.NoError(t, c.a.repeatWith("announce", oneOClock, nil)) // This write removes the delivered outcomes.

		assert.ErrorContains(t, c.b.repeatWith("announce", oneOClock, nil), "-set ROWS=", "a repeat on the node without the record")
		assert.Empty(t, c.b.saw("announce", "ROWS"), "values of the step on that node")
	})
}

func TestPollThatOutlastsItsResultDoesNotHideTheArchivedValues(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		var archived []*history.Run
		h.useArchive(&archived)
		h.runner.behave = func(job string, n int) behaviour {
			if job == "load" && n == 1 {
				return behaviour{code: 1}
			}
			return behaviour{writes: fmt.Sprintf("ROWS=%d\n", n)}
		}
		h.begin(false, nil, linked(
			testJob(t, "load", everyHour, pollsFor(time.Hour)), testJob(t, "announce", everyHour, after("load"), parameters(rowsFromLoad)),
		)...)
		wait(90 * time.Minute)
		archived = h.history.RecentRunRefs("load", 1)
		wait(60 * time.Hour)
		require.NotEmpty(t, h.history.Polls("load"), "polls of the first round")

		require.NoError(t, h.repeatWith("announce", oneOClock, nil))
		seen := h.saw("announce", "ROWS")
		assert.Equal(t, "2", seen[len(seen)-1], "the value of the first round")
	})
}

func TestRepeatOfAnOldRoundAsksForTheValues(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.countRows()
		h.begin(false, nil, linked(testJob(t, "load", everyHour), testJob(t, "announce", everyHour, after("load"), parameters(rowsFromLoad)))...)
		wait(90 * time.Minute)
		require.NoError(t, h.repeatWith("announce", oneOClock, nil))
		assert.Equal(t, []string{"1", "1"}, h.saw("announce", "ROWS"), "values while the record is recent")

		wait(60 * time.Hour)
		assert.ErrorContains(t, h.repeatWith("announce", oneOClock, nil), "-set ROWS=", "a repeat without the record")
		require.NoError(t, h.repeatWith("announce", oneOClock, map[string]string{"ROWS": "77"}))
		seen := h.saw("announce", "ROWS")
		assert.Equal(t, "77", seen[len(seen)-1], "the value that the user has set")
	})
}

func TestRepeatUsesTheValuesOfTheStart(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.begin(false, nil, linked(
			testJob(t, "refund", everyHour, parameters(jobspec.Parameter{Name: "CUSTOMER", Default: "all"})),
			testJob(t, "mail", everyHour, after("refund"), parameters(jobspec.Parameter{Name: "TO", Default: "everybody"})),
		)...)
		wait(time.Minute)
		at := h.startRoundWith("refund", map[string]string{"CUSTOMER": "4711"})
		require.NoError(t, h.repeatWith("mail", at, map[string]string{"TO": "ops"}))
		require.NoError(t, h.repeatWith("refund", at, nil))
		require.NoError(t, h.repeatWith("refund", at, map[string]string{"CUSTOMER": "4712"}))
		require.NoError(t, h.repeatWith("refund", at, nil))
		plain := h.startRoundWith("refund", nil)
		require.NoError(t, h.repeatWith("refund", plain, nil))

		assert.Equal(t, []string{"4711", "4711", "4712", "4711", "all", "all"}, h.saw("refund", "CUSTOMER"), "values of the first job")
		const usual = "everybody"
		assert.Equal(t, []string{usual, "ops", usual, usual, usual, usual, usual}, h.saw("mail", "TO"), "values of the step")
		trials := lists.Map(h.history.Runs("mail"), func(r history.Run) bool { return r.Trial })
		assert.Equal(t, []bool{false, true, false, true, false, false, false}, trials, "trials among the runs of the step")
	})
}

func TestRepeatAsksForAValueThatIsNotRecorded(t *testing.T) {
	for name, value := range map[string]string{"API_TOKEN": "a-long-secret", "IDS": strings.Repeat("1,", 1000)} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				declared, set := parameters(jobspec.Parameter{Name: name, Default: "the-default"}), map[string]string{name: value}
				required := parameters(jobspec.Parameter{Name: name, Required: true})
				h.begin(false, nil, linked(testJob(t, "refund", everyHour, declared), testJob(t, "mail", everyHour, after("refund"), required))...)
				wait(time.Minute)
				at := h.startRoundWith("refund", set)
				assert.ErrorContains(t, h.repeatWith("refund", at, nil), "-set "+name+"=", "a repeat without the value")

				require.NoError(t, h.repeatWith("mail", at, set))
				require.NoError(t, h.repeatWith("refund", at, set))
				assert.Equal(t, []string{value, value}, h.saw("refund", name), "values of the first job")
				assert.Equal(t, []string{value}, h.saw("mail", name), "the step must not start without its own value")
				assert.Contains(t, h.lastCause("mail"), "secret or no longer known", "cause in the step's record")
			})
		})
	}
}

func TestRepeatOfARunOfAnOlderVersionAsksForItsValues(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.begin(false, nil, testJob(t, "refund", everyHour, parameters(jobspec.Parameter{Name: "CUSTOMER", Default: "all"})))
		at := h.now().Add(-time.Hour)
		require.NoError(t, h.history.AddRun(history.Run{
			ID: "old", Job: "refund", Node: me, Firing: at, Attempt: 1, StartedAt: at, FinishedAt: at,
			Outcome: history.Failure, Values: &history.RunValues{Unknown: []string{"CUSTOMER"}},
		}))
		assert.ErrorContains(t, h.repeatWith("refund", at, nil), "-set CUSTOMER=", "a repeat without the value")
	})
}

func TestRequiredParameter(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.begin(false, nil, testJob(t, "resend", "manual", parameters(jobspec.Parameter{Name: "CUSTOMER", Required: true})))
		for _, set := range []map[string]string{nil, {"CUSTOMER": ""}} {
			_, err := h.Dispatcher.StartJob(t.Context(), "resend", StartOptions{Parameters: set})
			assert.ErrorContains(t, err, "CUSTOMER is required", "a start with %v", set)
		}
		_, err := h.Dispatcher.StartJob(t.Context(), "resend", StartOptions{Parameters: map[string]string{"CUSTOMER": "4711"}})
		require.NoError(t, err)
		assert.Equal(t, []string{"4711"}, h.saw("resend", "CUSTOMER"), "values of the job")
	})
}

func TestDateIsThatOfTheRoundInTheJobsZone(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		west := func(j *jobspec.Job) { j.Location = time.FixedZone("west", -2*3600) }
		h.lasts("load", 2*time.Hour)
		h.begin(false, nil, testJob(t, "load", "0 23 * * *", west), testJob(t, "announce", "0 23 * * *", west, after("load")))
		wait(4 * time.Hour)
		_, err := h.Dispatcher.StartJob(t.Context(), "announce", StartOptions{})
		require.NoError(t, err)
		assert.Equal(t, []string{"1999-12-31"}, h.saw("load", "YACRON2_DATE"), "date of the firing")
		assert.Equal(t, []string{"1999-12-31", "2000-01-01"}, h.saw("announce", "YACRON2_DATE"), "dates of the step and of a manual run")
	})
}

func TestArchivedRoundIsRepairedThroughAJoin(t *testing.T) {
	for name, c := range map[string]struct {
		isArchived bool
		want       []string
	}{
		"the archive has the other branch": {true, []string{"1"}},
		"no record of the other branch":    {false, nil},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.runner.behave = func(job string, n int) behaviour {
					if job == "left" && n == 1 {
						return behaviour{code: 1}
					}
					return behaviour{writes: fmt.Sprintf("ROWS=%d\n", n)}
				}
				var archived []*history.Run
				h.useArchive(&archived)
				h.begin(false, nil, linked(
					testJob(t, "fetch", "manual"), testJob(t, "left", "manual", after("fetch")), testJob(t, "load", "manual", after("fetch")),
					testJob(t, "publish", "manual", after("left", "load"), parameters(rowsFromLoad)),
				)...)
				wait(time.Minute)
				failed := h.startRoundWith("fetch", nil)
				archived = slices.Concat(h.history.RecentRunRefs("fetch", 1), h.history.RecentRunRefs("left", 1))
				if c.isArchived {
					archived = append(archived, h.history.RecentRunRefs("load", 1)...)
				}
				wait(2 * keptAtLeast)
				const laterRounds = 60
				for range laterRounds {
					h.startRoundWith("fetch", nil)
				}

				require.NoError(t, h.repeatWith("left", failed, nil))
				assert.ElementsMatch(t, c.want, h.saw("publish", "ROWS")[laterRounds:], "values of the join in the repaired round")
			})
		})
	}
}

func TestPlainRunIsATrialOnlyIfItStandsInForAFiring(t *testing.T) {
	for schedule, want := range map[string]bool{everyHour: true, "manual": false} {
		bubble(t, func(t *testing.T, h *harness) {
			h.begin(false, nil, testJob(t, "refund", schedule, parameters(jobspec.Parameter{Name: "CUSTOMER", Default: "all"})))
			for _, customer := range []string{"all", "4711"} {
				_, err := h.Dispatcher.StartJob(t.Context(), "refund", StartOptions{Parameters: map[string]string{"CUSTOMER": customer}})
				require.NoError(t, err)
				wait(time.Second)
			}
			assert.Equal(t, []bool{false, want}, lists.Map(h.history.Runs("refund"), func(r history.Run) bool { return r.Trial }), "trials with %s", schedule)
		})
	}
}
