package notifier

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/run"
)

// failedExport returns the end of a run that has printed a row and an error on standard output.
func failedExport(job *jobspec.Job) scheduler.Event {
	job.Name, job.SaveLimit = "export", 10
	record := &history.Run{
		ID: "r", Job: job.Name, Outcome: history.Failure, ExitCode: new(1), FinishedAt: time.Now(), ErrorLine: "disk full",
		Output: []history.Line{{Stream: run.StdoutName, Text: "a row"}, {Stream: run.StdoutName, Text: "disk full"}},
	}
	result := &run.Result{Stdout: run.Stream{Captured: true, Text: "a row\ndisk full\n"}, Stderr: run.Stream{Captured: true}}
	return scheduler.Event{Kind: scheduler.RunFinished, Job: job, RunID: record.ID, Run: record, Result: result}
}

func TestStoredOutputReachesOnlyTheUsersTemplates(t *testing.T) {
	for name, send := range map[string]func(Sender, scheduler.Event){
		"onFailure": Sender.Observe,
		"onLate": func(s Sender, e scheduler.Event) {
			s.Alarm(e.Job, report.Alarm{Check: "maxConsecutiveFailures", Run: e.RunID}, "keeps failing", func() {})
		},
		"onProblem": func(s Sender, e scheduler.Event) {
			n := alarm.Notification{Tracker: untracked{}, Done: func() {}}
			n.Problem.Job, n.Problem.RunID, n.Problem.RecordedLine = e.Job.Name, e.RunID, e.Run.ErrorLine
			s.Problems([]alarm.Notification{n})
		},
	} {
		t.Run(name, func(t *testing.T) {
			const template = `{{ stdout }}{{ "a row" in default_text }} {{ "Output: disk full" in default_text }}`
			got := bodiesOf(t, template, func(s Sender, hooks *report.Hooks) {
				e := failedExport(&jobspec.Job{KeepStdout: true, OnFailure: hooks, OnLate: hooks})
				require.NoError(t, s.History.AddRun(*e.Run))
				send(s, e)
			})
			assert.Equal(t, []string{"a row\ndisk full\nFalse True"}, got)
		})
	}
}

func TestDefaultReceiversDoNotHoldStoredOutput(t *testing.T) {
	e, out := failedExport(&jobspec.Job{KeepStdout: true}), new(report.Report)
	addOutput(out, e.Job, &report.Hooks{Slack: new(report.Chat)}, e.Result)
	assert.Zero(t, out.Stdout, "captured output")
	assert.Zero(t, out.StoredStdout, "stored output")
}

func TestShellHookDoesNotReplaceTheDefaultMail(t *testing.T) {
	shell := &report.Hooks{Shell: &report.Shell{Line: "rm lock"}}
	cfg := &config.Config{OnProblem: &config.OnProblem{Hooks: &report.Hooks{AccountMail: true}, IsDefault: true}, OnTrouble: shell}
	assert.False(t, ProblemSettings(cfg).HasOnTrouble, "onTrouble should not count as a report")

	previews := Preview(t.Context(), cfg, failedExport(&jobspec.Job{OnFailure: shell}))
	require.Len(t, previews, 2, "previews")
	assert.Equal(t, "sendmail", previews[1].Reporter, "receiver after the hook")
}
