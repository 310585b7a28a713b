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

func TestFailReason(t *testing.T) {
	text := run.Stream{Captured: true, Text: "\n"}
	dropped := run.Stream{Captured: true, Discarded: 3}
	silent := run.Stream{Captured: true}
	ignored := run.Stream{}
	except := jobspec.FailsWhen{ProducesStderr: true, NonzeroReturn: true, ExceptCodes: []int{-15, 24, 127}}
	all := jobspec.FailsWhen{ProducesStdout: true, ProducesStderr: true, NonzeroReturn: true}
	for name, c := range map[string]struct {
		fails  jobspec.FailsWhen
		result run.Result
		want   string
	}{
		"success":             {all, run.Result{Stdout: silent, Stderr: silent}, ""},
		"always":              {jobspec.FailsWhen{Always: true, NonzeroReturn: true}, run.Result{ExitCode: 3}, "failsWhen=always"},
		"code first":          {all, run.Result{ExitCode: 3, Stdout: text, Stderr: text}, "failsWhen=nonzeroReturn and retcode=3"},
		"signal":              {all, run.Result{ExitCode: -9}, "failsWhen=nonzeroReturn and retcode=-9"},
		"time-out":            {all, run.Result{ExitCode: run.ExitTimeout, TimedOut: true}, "failsWhen=nonzeroReturn and retcode=-100"},
		"not started":         {all, run.Result{ExitCode: 127, StartError: "x"}, "failsWhen=nonzeroReturn and retcode=127"},
		"excepted code":       {except, run.Result{ExitCode: 24, Stderr: text}, ""},
		"excepted signal":     {except, run.Result{ExitCode: -15}, ""},
		"other code":          {except, run.Result{ExitCode: 23}, "failsWhen=nonzeroReturn and retcode=23"},
		"code of no start":    {except, run.Result{ExitCode: 127, StartError: "missing"}, "failsWhen=nonzeroReturn and retcode=127"},
		"memory ignored":      {jobspec.FailsWhen{}, run.Result{OutOfMemory: true}, ""},
		"code ignored":        {jobspec.FailsWhen{}, run.Result{ExitCode: 3}, ""},
		"stdout before":       {all, run.Result{Stdout: text, Stderr: text}, "failsWhen=producesStdout and stdout is not empty"},
		"stderr":              {all, run.Result{Stdout: silent, Stderr: text}, "failsWhen=producesStderr and stderr is not empty"},
		"only dropped lines":  {all, run.Result{Stdout: dropped}, "failsWhen=producesStdout and stdout is not empty"},
		"stdout is allowed":   {jobspec.FailsWhen{NonzeroReturn: true}, run.Result{Stdout: text}, ""},
		"stderr not captured": {all, run.Result{Stderr: ignored}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			if _, got := failReason(c.fails, c.result); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

// The cause is derived from the texts that are recorded, so both are tested together.
func TestCauseOfRecordedRuns(t *testing.T) {
	text := run.Stream{Captured: true, Text: "x\n"}
	usual := jobspec.FailsWhen{ProducesStderr: true, NonzeroReturn: true}
	for _, c := range []struct {
		fails  jobspec.FailsWhen
		result run.Result
		want   string
	}{
		{usual, run.Result{}, ""},
		{usual, run.Result{ExitCode: 3, Stderr: text}, "exited with code 3"},
		{usual, run.Result{ExitCode: 141}, "exited with code 141 (broken pipe: a part of a pipeline was still writing when the next part exited)"},
		{usual, run.Result{ExitCode: run.ExitTimeout, TimedOut: true}, "timed out after 10 m"},
		{usual, run.Result{ExitCode: -9}, "ended by signal 9 (" + run.SignalName(9) + ")"},
		{usual, run.Result{ExitCode: -9, OutOfMemory: true}, "out of memory: the kernel killed a process (memoryLimit is 64 MiB)"},
		{usual, run.Result{OutOfMemory: true}, "out of memory: the kernel killed a process (memoryLimit is 64 MiB)"},
		{usual, run.Result{ExitCode: run.ExitUnknown, OutOfMemory: true}, "out of memory: the kernel killed a process (memoryLimit is 64 MiB)"},
		{usual, run.Result{OutOfMemory: true, BelowMemoryLimit: true}, "out of memory: the kernel killed a process (the machine, container or service ran out of memory)"},
		{usual, run.Result{ExitCode: 127, StartError: "no such file"}, "not started: no such file"},
		{jobspec.FailsWhen{}, run.Result{ExitCode: 127, StartError: "no such file"}, "not started: no such file"},
		{jobspec.FailsWhen{}, run.Result{ExitCode: run.ExitTimeout, TimedOut: true}, "timed out after 10 m"},
		{usual, run.Result{Stderr: text}, "exited with code 0, but wrote to standard error; set failsWhen.producesStderr: false to allow that"},
		{jobspec.FailsWhen{ProducesStdout: true}, run.Result{Stdout: text}, "exited with code 0, but wrote to standard output; set failsWhen.producesStdout: false to allow that"},
		{jobspec.FailsWhen{Always: true}, run.Result{}, "exited with code 0, but failsWhen.always is set"},
	} {
		job := &jobspec.Job{ExecutionTimeout: 10 * time.Minute, MemoryLimit: 64 << 20}
		rule, reason := failReason(c.fails, c.result)
		record := history.Run{ExitCode: &c.result.ExitCode, FailReason: reason, Failure: ruleFailure(job, rule, c.result), Notes: []string{"a note"}}
		if note := causeOf(job, c.result); note != "" && note != reason {
			record.Notes = []string{note, "a note"}
		}
		cause, notes := record.Explain()
		assert.Equal(t, c.want, cause, "cause of %+v", c.result)
		assert.Equal(t, []string{"a note"}, notes, "notes of %+v", c.result)
	}
}

func TestRecordedRun(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour {
			return behaviour{lasts: 3 * time.Second, code: 127, result: run.Result{
				StartError: "/nowhere: no such file", Notes: []string{"a note"}, MaxRSS: 4096, UserCPU: time.Second,
			}}
		}
		h.begin(false, nil, testJob(t, "j", "* * * * *"))
		wait(65 * time.Second)
		got, ok := h.history.LastRun("j")
		at := time.Date(2000, 1, 1, 0, 1, 0, 0, time.UTC)
		require.True(t, ok, "the run should be recorded")
		assert.Len(t, got.ID, 32, "run ID")
		assert.Equal(t, history.Failure, got.Outcome, "outcome")
		assert.Equal(t, new(127), got.ExitCode, "exit code")
		assert.Equal(t, me, got.Node, "node")
		assert.Equal(t, "schedule", got.Trigger, "trigger")
		assert.WithinDuration(t, at, got.Firing, 0, "firing")
		assert.WithinDuration(t, at, got.StartedAt, 0, "start time")
		assert.WithinDuration(t, at.Add(3*time.Second), got.FinishedAt, 0, "end time")
		assert.Equal(t, int64(4096), got.MaxRSS, "peak memory")
		assert.Equal(t, time.Second, got.UserCPU, "CPU time")
		equal(t, "notes", got.Notes, []string{"not started: /nowhere: no such file", "a note"})
		for _, e := range h.events {
			if e.Kind == RunFinished {
				assert.Equal(t, got.ID, e.RunID, "run ID in the event")
				assert.Equal(t, int64(4096), e.Result.MaxRSS, "peak memory in the event")
				assert.True(t, e.Permanent, "the failure should be permanent")
			}
		}
	})
}
