package scheduler

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// survivesItsHost gives a job a lostAfter of a minute, a killTimeout of ten seconds, and a retry after one second.
func survivesItsHost(j *jobspec.Job) {
	leader(j)
	retries(1, time.Second, time.Second)(j)
	j.LostAfter, j.KillTimeout = time.Minute, 10*time.Second
	j.Retry.Interrupted = true
}

func TestRunWithoutContactIsKilledAfterItsKillTimeout(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour, stubborn: time.Hour} }
		co := newFakeCoordinator(leading())
		h.begin(true, co, testJob(t, "j", minuteOne, survivesItsHost))
		wait(61 * time.Second)
		co.set(cutOff())
		wait(5 * time.Minute)

		runs := h.history.Runs("j")
		require.Len(t, runs, 1, "ended runs")
		assert.Equal(t, "00:02:10", runs[0].FinishedAt.UTC().Format(time.TimeOnly), "end of the run")
		assert.Equal(t, history.OutOfContact, runs[0].Code, "code of the run")
	})
}

// Node a loses its majority during its run. The other nodes still hear it, and get its records.
func TestHalfConnectedNodeDoesNotBlockItsJob(t *testing.T) {
	for name, c := range map[string]struct {
		run  behaviour
		want string
	}{
		"lostAfter ends the run":  {behaviour{lasts: time.Hour}, "j@00:02:05"},
		"the run fails by itself": {behaviour{lasts: 20 * time.Second, code: 1}, "j@00:01:25"},
		"processes may remain":    {behaviour{lasts: time.Hour, escapes: true}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, nodes *cluster) {
				nodes.a.runner.behave = func(string, int) behaviour { return c.run }
				nodes.begin(testJob(t, "j", minuteOne, survivesItsHost, func(j *jobspec.Job) { j.Uses = []history.Limit{{Name: "db", Slots: 1}} }))
				wait(61 * time.Second)
				nodes.a.co.set(viewOf("a", "b", "c"))
				nodes.b.co.set(viewOf("b", "a"))
				nodes.c.co.set(viewOf("c", "a"))
				wait(10 * time.Minute)
				nodes.b.started(c.want)
			})
		})
	}
}

// The decisions depend on the code of a record. Only the records of older versions are judged by their text.
func TestRetriesDoNotDependOnTheWordingOfRecords(t *testing.T) {
	job := testJob(t, "j", minuteOne, survivesItsHost)
	for name, c := range map[string]struct {
		run     history.Run
		isFinal bool
	}{
		"stopped":      {history.Run{Outcome: history.Cancelled, Code: history.Shutdown, FailReason: "reworded"}, false},
		"cancelled":    {history.Run{Outcome: history.Cancelled, Code: history.Requested, FailReason: history.ShutdownText}, true},
		"exit unknown": {history.Run{Outcome: history.Lost, Code: history.ExitUnknown, FailReason: "reworded"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			c.run.StartedAt = time.Unix(1, 0)
			assert.Equal(t, c.isFinal, isFinalAttempt(job, &c.run, false), "whether the run is the last attempt")
		})
	}
}

func TestTimeoutProvesTheEndOnlyIfAllProcessesHaveEnded(t *testing.T) {
	for _, allEnded := range []bool{false, true} {
		active := &activeRun{job: testJob(t, "j", everyHour), record: history.Run{Holder: 1}, process: new(fakeProcess), ctx: t.Context()}
		record := active.outcome(run.Result{ExitCode: run.ExitTimeout, TimedOut: true, AllEnded: allEnded}, time.Now())
		assert.Equal(t, allEnded, record.SeenToEnd, "whether the record proves the end")
	}
}
