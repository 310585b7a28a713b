//go:build unix

package scheduler

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// agent is a Dispatcher that starts real processes.
type agent struct {
	*Dispatcher
	history records
	dir     string
	events  chan Event
}

func newAgent(t *testing.T) *agent {
	a := idleAgent(t)
	must(t, a.Start(context.Background()))
	return a
}

// idleAgent is not started yet.
func idleAgent(t *testing.T) *agent {
	a := &agent{history: records{history.NewMemory()}, dir: t.TempDir(), events: make(chan Event, 10000)}
	d, err := NewDispatcher(DispatcherConfig{
		Node: "b", Runner: ProcessRunner{}, History: a.history.DB, Stdout: io.Discard, Stderr: io.Discard,
		Logger: hclog.New(&hclog.LoggerOptions{Output: t.Output()}), Events: func(e Event) { a.events <- e },
	})
	must(t, err)
	a.Dispatcher = d
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		if err := d.Stop(ctx); err != nil {
			t.Error(err)
		}
	})
	return a
}

// wrote waits until a file of the agent's directory has lines, and returns them.
func (a *agent) wrote(t *testing.T, file string, lines int) []string {
	t.Helper()
	var got []string
	testutil.Await(t, fmt.Sprintf("%d lines in %s", lines, file), func() bool {
		text, _ := os.ReadFile(filepath.Join(a.dir, file))
		got = strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
		return len(text) > 0 && len(got) >= lines
	})
	return got
}

func (a *agent) lastRun(t *testing.T, job string) history.Run {
	t.Helper()
	var last history.Run
	testutil.Await(t, "a run of "+job, func() (ok bool) { last, ok = a.history.LastRun(job); return ok })
	return last
}

// shell is a job that runs a command line in the agent's directory.
func (a *agent) shell(t *testing.T, name, schedule, line string, change ...func(*jobspec.Job)) *jobspec.Job {
	return testJob(t, name, schedule, append([]func(*jobspec.Job){func(j *jobspec.Job) {
		j.Command = jobspec.Command{Line: line}
		j.WorkingDirectory = a.dir
		j.CaptureStdout = true
		j.KillTimeout = 30 * time.Second
	}}, change...)...)
}

const never = "0 0 1 1 * 2099"

func TestProcessSeesItsFiring(t *testing.T) {
	a := newAgent(t)
	a.Apply(Plan{Jobs: []*jobspec.Job{
		a.shell(t, "tick", "* * * * * * *", `echo "$YACRON2_FIRING $YACRON2_JOB_NAME $YACRON2_ATTEMPT $YACRON2_NODE $YACRON2_RUN_ID $EXTRA" >> out`,
			func(j *jobspec.Job) { j.Environment = []jobspec.EnvVar{{Key: "EXTRA", Value: "a b"}} }),
		a.shell(t, "manual", never, `echo "[$YACRON2_FIRING] $(pwd) ${HOSTNAME:+host}" >> manual`),
	}})
	lines := a.wrote(t, "out", 3)
	seen := map[time.Time]bool{} // a process that is late writes after the next one
	for _, line := range lines[:3] {
		f := strings.Fields(line)
		at, err := time.Parse(time.RFC3339, f[0])
		require.NoError(t, err, "YACRON2_FIRING in %q", line)
		assert.False(t, seen[at], "the firing %s should run only once", at)
		assert.Equal(t, "tick", f[1], "YACRON2_JOB_NAME")
		assert.Equal(t, "1", f[2], "YACRON2_ATTEMPT")
		assert.Equal(t, "b", f[3], "YACRON2_NODE")
		assert.Len(t, f[4], 32, "YACRON2_RUN_ID")
		assert.Equal(t, "a", f[5], "first word of EXTRA")
		seen[at] = true
	}
	must(t, a.StartJob(context.Background(), "manual"))
	dir, err := filepath.EvalSymlinks(a.dir)
	must(t, err)
	accepted := []string{"[] " + dir + " host", "[] " + a.dir + " host"}
	assert.Contains(t, accepted, a.wrote(t, "manual", 1)[0], "output of the manual run")
}

func TestProcessCancelled(t *testing.T) {
	a := newAgent(t)
	a.Apply(Plan{Jobs: []*jobspec.Job{a.shell(t, "j", never, `trap 'echo told >> out; exit 0' TERM; echo up >> out; while :; do sleep 0.05; done`)}})
	must(t, a.StartJob(context.Background(), "j"))
	a.wrote(t, "out", 1)
	s, _ := a.Job("j")
	assert.True(t, s.Running, "the status should show the run")
	assert.Len(t, s.PIDs, 1, "process IDs")
	assert.True(t, a.IsRunning("j"), "the job should be running")

	must(t, a.CancelJob(context.Background(), "j"))
	last, ok := a.history.LastRun("j") // recorded when CancelJob returns
	require.True(t, ok, "the run should be recorded")
	assert.Equal(t, history.Cancelled, last.Outcome, "outcome")
	assert.Equal(t, "cancelled via web UI", last.FailReason, "reason")
	assert.Equal(t, new(0), last.ExitCode, "exit code")
	equal(t, "lines", a.wrote(t, "out", 2), []string{"up", "told"})

	s, _ = a.Job("j")
	assert.False(t, s.Running, "the job should no longer be running")
	assert.Empty(t, s.PIDs, "process IDs after the cancellation")
	assert.NotNil(t, s.LastRun, "last run")
}

func TestProcessReplaced(t *testing.T) {
	a := newAgent(t)
	// A second run at the same time would find the directory there.
	a.Apply(Plan{Jobs: []*jobspec.Job{a.shell(t, "j", never,
		`mkdir lock || echo overlap >> out; trap 'rmdir lock; exit 0' TERM; echo up >> out; while :; do sleep 0.05; done`,
		concurrency(jobspec.Replace))}})
	for i := range 3 {
		must(t, a.StartJob(context.Background(), "j"))
		a.wrote(t, "out", i+1)
	}
	must(t, a.CancelJob(context.Background(), "j"))
	equal(t, "lines", a.wrote(t, "out", 3), []string{"up", "up", "up"})
	equal(t, "history", a.history.of("j"), []string{"cancelled 1 cancelled via web UI"})
}

func TestProcessOutcomes(t *testing.T) {
	a := newAgent(t)
	script := filepath.Join(a.dir, "script")
	must(t, os.WriteFile(script, []byte("#!/bin/sh\n"), 0o644))
	list := func(argv ...string) func(*jobspec.Job) {
		return func(j *jobspec.Job) { j.Command = jobspec.Command{Argv: argv} }
	}
	jobs := map[string]struct {
		job  *jobspec.Job
		code int
		want string
	}{
		"fine":        {a.shell(t, "fine", never, "true"), 0, ""},
		"code":        {a.shell(t, "code", never, "exit 7"), 7, "failsWhen=nonzeroReturn and retcode=7"},
		"signal":      {a.shell(t, "signal", never, "kill -9 $$"), -9, "failsWhen=nonzeroReturn and retcode=-9"},
		"stderr":      {a.shell(t, "stderr", never, "echo oops >&2"), 0, "failsWhen=producesStderr and stderr is not empty"},
		"missing":     {a.shell(t, "missing", never, "", list("/nowhere/at-all")), 127, "failsWhen=nonzeroReturn and retcode=127"},
		"not allowed": {a.shell(t, "not allowed", never, "", list(script)), 126, "failsWhen=nonzeroReturn and retcode=126"},
		"too long": {a.shell(t, "too long", never, "exec sleep 60", func(j *jobspec.Job) { j.ExecutionTimeout = 50 * time.Millisecond }),
			-100, "failsWhen=nonzeroReturn and retcode=-100"},
	}
	var plan Plan
	for _, c := range jobs {
		plan.Jobs = append(plan.Jobs, c.job)
	}
	a.Apply(plan)
	for name, c := range jobs {
		must(t, a.StartJob(context.Background(), name))
		last := a.lastRun(t, name)
		assert.Equal(t, c.code, *last.ExitCode, "%s: exit code", name)
		assert.Equal(t, c.want, last.FailReason, "%s: reason", name)
		assert.Equal(t, c.want == "", last.Outcome == history.Success, "%s: whether the run succeeded", name)
		assert.False(t, last.StartedAt.IsZero(), "%s: the start time should be set", name)
		assert.GreaterOrEqual(t, last.FinishedAt, last.StartedAt, "%s: end time", name)
		causes := map[int]string{126: "not started: ", 127: "not started: ", -9: "ended by signal 9 (", -100: "ended by its executionTimeout of 50ms"}
		if notes := strings.Join(last.Notes, "; "); !strings.HasPrefix(notes, causes[c.code]) || (notes == "") != (causes[c.code] == "") {
			t.Errorf("%s: notes %q", name, notes)
		}
	}
	var failed []string
	for done := 0; done < len(jobs); {
		switch e := <-a.events; e.Kind {
		case StartFailed:
			failed = append(failed, e.Job.Name)
		case RunFinished:
			done++
			if (e.Result.Stderr.Text != "") != (e.Job.Name == "stderr") {
				t.Errorf("%s: stderr %q", e.Job.Name, e.Result.Stderr.Text)
			}
		}
	}
	slices.Sort(failed)
	equal(t, "not started", failed, []string{"missing", "not allowed"})
}

func TestProcessLogs(t *testing.T) {
	a := newAgent(t)
	a.Apply(Plan{Jobs: []*jobspec.Job{
		a.shell(t, "j", never, "echo one; while ! test -e go; do sleep 0.02; done; echo two"),
		a.shell(t, "k", never, "echo k"),
	}})
	if _, _, ok := a.Logs("j"); ok {
		t.Error("a log before the first run")
	}
	if _, _, ok := a.Logs("none"); ok {
		t.Error("a log of no job")
	}
	must(t, a.StartJob(context.Background(), "j"))
	log, id, ok := a.Logs("j")
	if !ok {
		t.Fatal("no log of a running job")
	}
	sub := log.Subscribe()
	defer sub.Close()
	var got []string
	for {
		lines, _, err := sub.Next(t.Context())
		for _, l := range lines {
			got = append(got, l.Text)
		}
		if errors.Is(err, io.EOF) {
			break
		}
		must(t, err)
		if len(got) == 1 {
			must(t, os.WriteFile(filepath.Join(a.dir, "go"), nil, 0o644))
		}
	}
	equal(t, "lines", got, []string{"one", "two"})
	if last := a.lastRun(t, "j"); last.ID != id {
		t.Errorf("the log was said to be of run %s, not %s", id, last.ID)
	}
	testutil.Await(t, "the end of the run", func() bool { return !a.IsRunning("j") })
	kept, keptID, ok := a.Logs("j")
	require.True(t, ok, "the log should be kept after the run")
	assert.Equal(t, id, keptID, "run ID of the kept log")
	assert.Len(t, kept.Last(run.LogLines), 2, "lines of the kept log")

	// Beyond the bound the run that ended longest ago loses its lines.
	a.mu.Lock()
	a.runs.logs.limit = 1
	a.mu.Unlock()
	must(t, a.StartJob(context.Background(), "k"))
	a.lastRun(t, "k")
	testutil.Await(t, "the end of k", func() bool { return !a.IsRunning("k") })
	if _, _, ok := a.Logs("j"); ok {
		t.Error("the bound is not kept")
	}
	if log, _, ok := a.Logs("k"); !ok || len(log.Last(run.LogLines)) != 1 {
		t.Error("the newest log is gone")
	}
	a.Apply(Plan{})
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.runs.logs.total != 0 || a.runs.logs.order.Len() != 0 {
		t.Errorf("%d bytes of removed jobs are kept", a.runs.logs.total)
	}
}

// Running jobs may finish; those that do not are cancelled.
func TestProcessesAtTheEnd(t *testing.T) {
	a := newAgent(t)
	a.Apply(Plan{Jobs: []*jobspec.Job{
		a.shell(t, "short", never, "echo up >> out; while ! test -e go; do sleep 0.02; done"),
		a.shell(t, "long", never, "echo up >> out; exec sleep 600"),
	}})
	for _, job := range []string{"short", "long"} {
		must(t, a.StartJob(context.Background(), job))
	}
	a.wrote(t, "out", 2)
	a.Quiesce()
	must(t, os.WriteFile(filepath.Join(a.dir, "go"), nil, 0o644))
	assert.Equal(t, history.Success, a.lastRun(t, "short").Outcome, "outcome of the short run")
	soon, cancel := context.WithCancel(context.Background())
	cancel()
	if err := a.Drain(soon); !errors.Is(err, context.Canceled) {
		t.Errorf("drained while a job runs: %v", err)
	}
	a.CancelAll()
	if err := a.Drain(context.Background()); err != nil {
		t.Error(err)
	}
	long, _ := a.history.LastRun("long")
	assert.Equal(t, history.Cancelled, long.Outcome, "outcome of the long run")
	assert.Equal(t, new(-15), long.ExitCode, "exit code of the long run")
}

func (a *agent) StartJob(ctx context.Context, name string) error {
	return startJob(ctx, a.Dispatcher, name)
}

func (a *agent) CancelJob(ctx context.Context, name string) error {
	return a.Dispatcher.CancelJob(ctx, name, "web UI")
}

func TestManualStartOfMissingProgram(t *testing.T) {
	a := newAgent(t)
	a.Apply(Plan{Jobs: []*jobspec.Job{
		a.shell(t, "argv", never, "", func(j *jobspec.Job) { j.Command = jobspec.Command{Argv: []string{"/no/such/program"}} }),
		a.shell(t, "shell", never, "/no/such/program"),
		a.shell(t, "fails", never, "exit 3"),
	}})
	for job, wants := range map[string]bool{"argv": true, "shell": true, "fails": false} {
		// Longer than any process takes: the watch ends with the process.
		id, err := a.Dispatcher.StartJob(t.Context(), job, StartOptions{Watch: time.Minute})
		if _, is := errors.AsType[*NotStartedError](err); is != wants || id == "" {
			t.Errorf("%s: run %q: %v", job, id, err)
		}
		if last, ok := a.history.LastRun(job); !ok || last.ID != id {
			t.Errorf("%s: not in the history when StartJob returns: %+v", job, last)
		}
	}
}
