package scheduler

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	logsResult = `echo "finally $YACRON2_RESULT" >>out`
	awaitsGo   = "until [ -e go ]; do sleep 0.01; done"
)

func withParts(condition, cleanup string) func(*jobspec.Job) {
	return func(j *jobspec.Job) { j.Condition.Line, j.Cleanup.Line = condition, cleanup }
}

// finished returns the record of the next run that ends, and whether an event has announced the start of its command.
func (a *agent) finished() (record *history.Run, hasStarted bool) {
	for {
		switch e := <-a.events; e.Kind {
		case RunStarted:
			hasStarted = true
		case RunFinished:
			return e.Run, hasStarted
		default:
		}
	}
}

func (a *agent) written() string {
	text, _ := os.ReadFile(filepath.Join(a.dir, "out")) // A missing file is empty.
	return strings.ReplaceAll(strings.TrimSpace(string(text)), "\n", "; ")
}

func (a *agent) letGo(t *testing.T) { must(t, os.WriteFile(filepath.Join(a.dir, "go"), nil, 0o600)) }

func TestPartsOfARun(t *testing.T) {
	for name, c := range map[string]struct {
		condition, command, cleanup string
		outcome                     history.Outcome
		cause, cleanupFailure, out  string
	}{
		"success":            {"true", "true", logsResult, history.Success, "", "", "finally success"},
		"failure":            {"true", "exit 3", logsResult, history.Failure, "exited with code 3", "", "finally failure"},
		"time limit":         {"true", "sleep 600", logsResult, history.Failure, "timed out after 1 s", "", "finally timeout"},
		"skip":               {"exit 125", "echo command >>out", logsResult, history.Skipped, "the condition (if) exited with code 125", "", ""},
		"broken condition":   {"exit 126", "echo command >>out", logsResult, history.Failure, "the condition (if) failed: exited with code 126", "", ""},
		"killed condition":   {"kill -9 $$", "echo command >>out", logsResult, history.Failure, "the condition (if) failed: ended by signal 9 (SIGKILL)", "", ""},
		"hanging condition":  {"sleep 600", "echo command >>out", logsResult, history.Failure, "the condition (if) failed: timed out after 1 s", "", ""},
		"failed cleanup":     {"", "true", "echo busy >&2; exit 4", history.Success, "", "the cleanup (finally) failed: exited with code 4: busy", ""},
		"talkative siblings": {"echo a >&2", "true", "echo b >&2", history.Success, "", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newAgent(t)
			a.Apply(Plan{Jobs: []*jobspec.Job{a.shell(t, "j", never, c.command, withParts(c.condition, c.cleanup), func(j *jobspec.Job) {
				j.CaptureStderr, j.FailsWhen = true, jobspec.FailsWhen{NonzeroReturn: true, ProducesStderr: true}
				if strings.Contains(c.cause, "timed out") {
					j.ExecutionTimeout = time.Second
				}
			})}})
			must(t, a.StartJob(t.Context(), "j"))
			record, hasStarted := a.finished()
			assert.Equal(t, c.outcome, record.Outcome, "outcome")
			assert.Equal(t, c.cause, record.Cause(), "cause")
			assert.Equal(t, c.cleanupFailure, record.CleanupFailure(), "failure of the cleanup")
			assert.Equal(t, c.out, a.written(), "what the parts have written")
			assert.Equal(t, !strings.HasPrefix(c.cause, "the condition"), hasStarted, "whether a start was announced")
			assert.Empty(t, a.history.LocalKV.Parts(), "stored parts after the run")
		})
	}
}

func TestPartsShareOneOutput(t *testing.T) {
	a := newAgent(t)
	a.Apply(Plan{Jobs: []*jobspec.Job{a.shell(t, "j", never, "echo command", withParts("echo if", "echo finally"))}})
	must(t, a.StartJob(t.Context(), "j"))
	record, _ := a.finished()
	assert.Equal(t, []string{"if", "command", "finally"}, lists.Map(record.Output, func(l history.Line) string { return l.Text }))
}

func TestSkippedRunIsNotTheLastRun(t *testing.T) {
	a := newAgent(t)
	a.Apply(Plan{Jobs: []*jobspec.Job{a.shell(t, "j", never, "touch ran; false", withParts("test ! -e ran", ""))}})
	for range 2 {
		must(t, a.StartJob(t.Context(), "j"))
		a.finished()
	}
	assert.Equal(t, history.Failure, a.lastRun(t, "j").Outcome, "outcome of the last run")
	assert.Len(t, a.history.Polls("j"), 1, "skipped runs")
}

func TestCancellationSparesTheCleanup(t *testing.T) {
	a := newAgent(t)
	cleanup := logsResult + "; " + awaitsGo + "; echo end >>out"
	a.Apply(Plan{Jobs: []*jobspec.Job{a.shell(t, "j", never, "echo command >>out; sleep 600", withParts("", cleanup))}})
	must(t, a.StartJob(t.Context(), "j"))
	a.wrote(t, "out", 1)
	cancelled := make(chan error, 1)
	go func() { cancelled <- a.CancelJob(t.Context(), "j") }()
	a.wrote(t, "out", 2)
	a.letGo(t)
	must(t, <-cancelled)
	assert.Equal(t, "command; finally cancelled; end", a.written())
}

func TestForbidIncludesTheCleanup(t *testing.T) {
	a := newAgent(t)
	a.Apply(Plan{Jobs: []*jobspec.Job{a.shell(t, "j", never, "true", withParts("", logsResult+"; "+awaitsGo), concurrency(jobspec.Forbid))}})
	must(t, a.StartJob(t.Context(), "j"))
	a.wrote(t, "out", 1)
	defer a.letGo(t)
	_, err := a.Dispatcher.StartJob(t.Context(), "j", StartOptions{})
	require.ErrorContains(t, err, "still running", "a start during the cleanup")
}

func TestCleanupIsStoredBeforeTheCommandWithoutVariables(t *testing.T) {
	a := newAgent(t)
	a.Apply(Plan{Jobs: []*jobspec.Job{a.shell(t, "j", never, "echo command >>out; "+awaitsGo, withParts("true", "tidy $PASSWORD"), func(j *jobspec.Job) {
		j.Environment = []jobspec.EnvVar{{Key: "PASSWORD", Value: "hunter2"}}
	})}})
	must(t, a.StartJob(t.Context(), "j"))
	a.wrote(t, "out", 1)
	stored, err := json.Marshal(a.history.LocalKV.Parts())
	must(t, err)
	a.letGo(t)
	assert.Contains(t, string(stored), "tidy $PASSWORD")
	assert.NotContains(t, string(stored), "hunter2")
}

// leaveCleanup stores what an agent leaves if it dies after the command of a job has succeeded.
func (a *agent) leaveCleanup(t *testing.T, job *jobspec.Job) history.Run {
	started := history.Run{ID: "old", Job: job.Name, Trigger: string(TriggerSchedule), Attempt: 1, StartedAt: time.Now()}
	ended := started
	ended.Outcome, ended.FinishedAt = history.Success, time.Now()
	cleanup, err := json.Marshal(job.StoredCleanup())
	must(t, err)
	a.history.LocalKV.SetParts(started.ID, &history.RunParts{Current: history.CleanupPart, Cleanup: cleanup, Ended: &ended})
	return started
}

func TestNextAgentCleansUpBeforeTheNextRun(t *testing.T) {
	a := idleAgent(t)
	old := a.shell(t, "j", never, "true", withParts("", `echo "old $PLACE" >>out; `+awaitsGo+"; echo end >>out"))
	a.Apply(Plan{Jobs: []*jobspec.Job{a.shell(t, "j", never, "echo command >>out", func(j *jobspec.Job) {
		j.Environment = []jobspec.EnvVar{{Key: "PLACE", Value: "present"}}
	})}})
	a.adopt(t, a.leaveCleanup(t, old))
	a.wrote(t, "out", 1)
	started := make(chan error, 1)
	go func() { started <- a.StartJob(t.Context(), "j") }()
	testutil.Await(t, "the launch of the next run", func() bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		return len(a.runs.byRun) == 2 && len(a.runs.unsynced)+a.runs.launchers == 0
	})
	a.letGo(t)
	must(t, <-started)
	assert.Equal(t, []string{"old present", "end", "command"}, a.wrote(t, "out", 3))
	record, _ := a.finished()
	assert.Equal(t, history.Success, record.Outcome, "outcome of the earlier command")
}

func TestCleanupOfARemovedJobDoesNotRunWithoutItsVariables(t *testing.T) {
	a := idleAgent(t)
	a.Apply(Plan{})
	a.adopt(t, a.leaveCleanup(t, a.shell(t, "j", never, "true", withParts("", logsResult))))
	record, _ := a.finished()
	assert.Contains(t, record.CleanupFailure(), "has not run")
	assert.Len(t, a.history.FailuresOfRemovedJobs(time.Time{}), 1, "failures to report")
	assert.Empty(t, a.written())
}

func TestCommandDoesNotFollowTheConditionOfADeadAgent(t *testing.T) {
	a := idleAgent(t)
	a.Apply(Plan{Jobs: []*jobspec.Job{a.shell(t, "j", never, "echo command >>out", withParts(awaitsGo, logsResult))}})
	condition := a.outlive("j", awaitsGo)
	a.history.LocalKV.SetParts(condition.ID, &history.RunParts{Current: history.ConditionPart})
	a.adopt(t, condition)
	a.letGo(t)
	record, _ := a.finished()
	assert.Equal(t, history.Lost, record.Outcome, "outcome")
	assert.Empty(t, a.written())
}

func TestHandoverDuringEachPart(t *testing.T) {
	for waiting, name := range []string{"if", "command", "finally"} {
		t.Run(name, func(t *testing.T) {
			lines := []string{"echo if >>out", "echo command $A >>out", `echo "finally $YACRON2_RESULT" $A >>out`}
			lines[waiting] += "; " + awaitsGo
			old := idleAgent(t)
			plan := Plan{Jobs: []*jobspec.Job{old.shell(t, "j", never, lines[1], withParts(lines[0], lines[2]), func(j *jobspec.Job) {
				j.Environment = []jobspec.EnvVar{{Key: "A", Value: "1"}}
			})}}
			old.Apply(plan)
			must(t, old.Start(t.Context()))
			must(t, old.StartJob(t.Context(), "j"))
			old.wrote(t, "out", waiting+1)
			old.Suspend(t.Context())
			encoded, err := json.Marshal(old.HandOver())
			must(t, err)
			must(t, old.Stop(t.Context()))

			var handover Handover
			must(t, json.Unmarshal(encoded, &handover))
			next, err := NewDispatcher(old.cfg)
			must(t, err)
			next.Apply(plan)
			next.Resume(&handover)
			must(t, next.Start(t.Context()))
			defer next.Stop(t.Context())
			old.letGo(t)
			record, _ := old.finished()
			assert.Equal(t, history.Success, record.Outcome, "outcome")
			assert.Equal(t, "if; command 1; finally success 1", old.written())
		})
	}
}
