package scheduler

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func renamedFrom(name string) func(*jobspec.Job) {
	return func(j *jobspec.Job) { j.RenamedFrom = name }
}

func TestRunOfAFormerNameCountsForThePolicy(t *testing.T) {
	for name, c := range map[string]struct {
		policy jobspec.ConcurrencyPolicy
		node   string // of the new name; the old name runs on a
		want   []string
	}{
		"Forbid on the same node":  {jobspec.Forbid, "a", []string{"01:00", "03:00"}},
		"Forbid on another node":   {jobspec.Forbid, "b", []string{"01:00", "03:00"}},
		"Replace on the same node": {jobspec.Replace, "a", []string{"02:00", "03:00"}},
		"Replace on another node":  {jobspec.Replace, "b", []string{"01:00", "03:00"}},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, cluster *cluster) {
				cluster.a.runner.behave = func(job string, _ int) behaviour {
					return map[string]behaviour{"warm": {lasts: 90 * time.Minute}}[job]
				}
				withPolicy := func(j *jobspec.Job) { j.ConcurrencyPolicy = c.policy }
				cluster.begin(testJob(t, "warm", everyHour, onNode("a"), withPolicy))
				wait(70 * time.Minute)
				cluster.reload(testJob(t, "web-warm", everyHour, onNode(c.node), withPolicy, renamedFrom("warm")))
				wait(2 * time.Hour)

				var firings []string
				for _, run := range cluster.c.history.ClusterRuns("web-warm", 10) {
					firings = append(firings, run.Firing.UTC().Format("15:04"))
				}
				assert.Equal(t, c.want, firings, "firings that have run under either name")
			})
		})
	}
}

func TestFailureOfAFormerNameHaltsTheJob(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(job string, _ int) behaviour { return map[string]behaviour{"warm": {code: 1}}[job] }
		halts := func(j *jobspec.Job) { j.OnlyIfLastSucceeded = true }
		h.begin(false, nil, testJob(t, "warm", everyHour, halts))
		wait(90 * time.Minute)
		h.Dispatcher.Apply(Plan{Jobs: []*jobspec.Job{testJob(t, "web-warm", everyHour, halts, renamedFrom("warm"))}})
		wait(2 * time.Hour)
		require.Len(t, h.history.of("web-warm"), 1, "only the failure from before the rename")

		_, err := h.Dispatcher.StartFiring(t.Context(), "web-warm", oneOClock, true, StartOptions{})
		require.NoError(t, err)
		wait(time.Hour)
		assert.Len(t, h.history.of("web-warm"), 3, "the failure, the repair and the next firing")
	})
}

func TestBackfillDoesNotRepeatTheRunsOfAFormerName(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.begin(false, nil, testJob(t, "warm", everyHour))
		wait(90 * time.Minute)
		require.NoError(t, h.Dispatcher.PauseJob(history.Pause{Job: "warm", Since: time.Now()}))
		wait(time.Hour)
		h.Dispatcher.Apply(Plan{Jobs: []*jobspec.Job{testJob(t, "web-warm", everyHour, renamedFrom("warm"))}})
		wait(time.Hour)
		require.Len(t, h.history.of("web-warm"), 1, "only the run from before the pause")

		backfill := func(at time.Time) error {
			_, err := h.Dispatcher.StartFiring(t.Context(), "web-warm", at, false, StartOptions{})
			wait(time.Second)
			return err
		}
		assert.ErrorIs(t, backfill(oneOClock), ErrRan, "a firing that has run under the former name")
		assert.NoError(t, backfill(oneOClock.Add(time.Hour)), "a firing that the former name has skipped")
		assert.NoError(t, backfill(oneOClock.Add(2*time.Hour)), "a firing that the new name has skipped")
	})
}

func TestBackfillDoesNotRepeatARenamedStep(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		chain := func(step string, more ...func(*jobspec.Job)) []*jobspec.Job {
			return linked(testJob(t, "load", everyHour), testJob(t, step, everyHour, append(more, after("load"))...))
		}
		h.begin(false, nil, chain("mail")...)
		wait(90 * time.Minute)
		h.Dispatcher.Apply(Plan{Jobs: chain("send", renamedFrom("mail"))})
		wait(time.Minute)
		_, err := h.Dispatcher.StartFiring(t.Context(), "send", oneOClock, false, StartOptions{})
		assert.ErrorIs(t, err, ErrRan)
	})
}

func TestRoundShowsTheRunOfAFormerName(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.begin(false, nil, linked(testJob(t, "load", everyHour), testJob(t, "mail", everyHour, after("load")))...)
		wait(90 * time.Minute)
		h.Dispatcher.Apply(Plan{Jobs: linked(testJob(t, "load", everyHour), testJob(t, "send", everyHour, after("load"), renamedFrom("mail")))})
		wait(time.Minute)

		whole, _ := h.Dispatcher.Chains.Round("send", oneOClock)
		assert.NotNil(t, whole.Steps[1].Run, "run of the renamed step")
	})
}

func TestRenameOntoADeletedJobKeepsOnlyItsOwnWork(t *testing.T) {
	inCluster(t, func(t *testing.T, cluster *cluster) {
		cluster.a.runner.behave = func(job string, _ int) behaviour { return map[string]behaviour{"export-v2": {code: 1}}[job] }
		retries := func(j *jobspec.Job) {
			j.Retry = jobspec.Retry{Maximum: 1, InitialDelay: 20 * time.Minute, MaximumDelay: time.Hour, Multiplier: 1}
		}
		cluster.begin(testJob(t, "export", everyHour, onNode("a")), testJob(t, "export-v2", everyHour, onNode("a"), retries))
		wait(70 * time.Minute)
		cluster.reload(testJob(t, "export", everyHour, onNode("a"), retries, renamedFrom("export-v2")))
		wait(30 * time.Minute)

		var results []string
		for _, run := range cluster.c.history.ClusterRuns("export", 10) {
			results = append(results, fmt.Sprint(run.Attempt, " ", run.Outcome))
		}
		assert.Equal(t, []string{"1 failure", "2 success"}, results, "attempts of the renamed job")
	})
}
