package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// After a kill, runs in progress are lost. Recorded outcomes, resource usage and output survive.
//
// This test must run before the parallel tests, which make the test process large. An agent inherits the peak memory of
// its parent, and shows only those peaks of its jobs that are higher.
func TestHistoryOfAKilledAgent(t *testing.T) {
	pid := filepath.Join(t.TempDir(), "pid")
	a := newAlone(t, testcluster.Options{Durable: true},
		testcluster.Job{Name: "talks", Schedule: manualOnly, Command: "echo one; echo two >&2; dd if=/dev/zero of=/dev/null bs=300000000 count=1 2>/dev/null", More: captured + "captureStderr: true\nfailsWhen: {producesStdout: false, producesStderr: false}\n"},
		testcluster.Job{Name: "long", Schedule: manualOnly, Command: "echo $$ > " + pid + "; exec sleep 300"},
	)
	a.begin()
	before := a.run("talks")
	require.NotNil(t, before.CPUSeconds, "CPU time of the run")
	assert.Positive(t, *before.CPUSeconds, "CPU time of the run")
	assert.LessOrEqual(t, *before.CPUSeconds, 30.0, "CPU time of the run")
	assert.GreaterOrEqual(t, before.MaxRSSBytes, int64(300e6), "memory of the run")
	assert.LessOrEqual(t, before.MaxRSSBytes, int64(400e6), "memory of the run")
	a.launch("long")
	testcluster.Eventually(t, "the long job", func() error {
		process, err := os.ReadFile(pid)
		if err == nil && !strings.HasSuffix(string(process), "\n") {
			err = errors.New("the PID is not written yet")
		}
		return err
	})
	// Writes are batched. A pause flushes the batch.
	if _, err := a.Client.Pause(t.Context(), "talks", api.PauseRequest{}); err != nil {
		t.Fatal(err)
	}
	a.Kill()
	killed := time.Now()
	if process, err := os.ReadFile(pid); err != nil {
		t.Fatal(err)
	} else if out, err := exec.Command("kill", strings.TrimSpace(string(process))).CombinedOutput(); err != nil {
		t.Errorf("a job must outlive its agent's death: %v %s", err, out)
	}
	a.restart()

	runs := a.runs("talks")
	if len(runs) != 1 || formatRun(runs[0]) != formatRun(before) {
		t.Errorf("the run is now\n%s, want\n%s", formatRun(runs[0]), formatRun(before))
	}
	lines := a.output("talks")
	slices.Sort(lines)
	if !slices.Equal(lines, []string{"one", "two"}) {
		t.Errorf("output %q", lines)
	}
	lost := a.runs("long")
	if len(lost) != 1 {
		t.Fatalf("runs of the killed agent: %+v", lost)
	}
	r := lost[0]
	assert.Equal(t, api.OutcomeLost, r.Outcome, "outcome of the interrupted run")
	assert.Nil(t, r.Duration, "duration of the lost run")
	assert.Nil(t, r.ExitCode, "exit code of the lost run")
	assert.NotEmpty(t, r.FailReason, "reason of the lost run")
	assert.Equal(t, "manual", r.Trigger, "trigger of the lost run")
	assert.False(t, r.StartedAt.IsZero(), "the lost run should have a start time")
	assert.WithinRange(t, r.FinishedAt.Time, r.StartedAt.Time, killed, "end of the lost run")
	job, err := a.Client.Job(t.Context(), "long")
	require.NoError(t, err)
	assert.False(t, job.Running, "the job should not be running")
	require.NotNil(t, job.LastRun, "last run")
	assert.Equal(t, api.OutcomeLost, job.LastRun.Outcome, "outcome of the last run")
	require.Len(t, job.History, 1, "history of the job")
	assert.Nil(t, job.History[0].Duration, "duration in the history")
	if !strings.Contains(a.Log(), "run lost: it was in progress when the previous agent stopped: job=long") {
		t.Error("the log does not name the lost run")
	}
	stdout, _, code := a.Command("job", "history", "long")
	assert.Zero(t, code, "exit code of job history")
	assert.Contains(t, stdout, "1 lost", "summary of job history")
	assert.Contains(t, strings.Join(strings.Fields(stdout), " "), "Z - lost -", "row of job history")
	stdout, _, _ = a.Command("job", "history", "talks")
	if !strings.Contains(stdout, " MB ") {
		t.Errorf("job history shows no memory:\n%s", stdout)
	}
}

// formatRun formats all fields of a run for comparison.
func formatRun(r api.Run) string {
	took, cpu := -1.0, -1.0
	if r.Duration != nil {
		took = *r.Duration
	}
	if r.CPUSeconds != nil {
		cpu = *r.CPUSeconds
	}
	return fmt.Sprint(r.ID, r.Outcome, exitCode(r), r.StartedAt, r.FinishedAt, took, cpu, r.MaxRSSBytes, r.FailReason, r.Trigger, r.Attempt, r.Node, r.Notes)
}

// A paused job does not fire, shows that everywhere, and stays paused through a restart
// and through SIGKILL.
func TestPauseOfAJob(t *testing.T) {
	testutil.Long(t, "it waits for firings across restarts")
	t.Parallel()
	a := newAlone(t, testcluster.Options{Durable: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{{Name: "tick", Command: j.Write()}, {Name: "tock", Command: j.Write()}}
	}})
	a.begin()
	id, err := a.Client.JobSetID(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	ticks := func(when string) {
		t.Helper()
		from := testcluster.NextSecond()
		testcluster.Eventually(t, "a firing "+when, func() error {
			if len(a.cluster.Entries().Of("tick").Between(from, time.Now())) == 0 {
				return errors.New("none since " + from.String())
			}
			return nil
		})
	}
	ticks("before the pause")
	asked := time.Now()
	until := asked.Add(time.Hour).UTC().Truncate(time.Second)
	stdout, stderr, code := a.Command("job", "pause", "-until", until.Format(time.RFC3339), "-note", "the disk is full", "-by", "eve", "tick")
	if code != 0 {
		t.Fatalf("job pause: %d %s%s", code, stdout, stderr)
	}
	took := time.Since(asked) // the command sends a duration, so the end shifts by the delay of its request
	from := testcluster.NextSecond()
	check := func(when string) {
		t.Helper()
		testcluster.Eventually(t, "three firings of the other job "+when, func() error {
			if ran := a.cluster.Entries().Of("tock").Between(from, time.Now()); len(ran) < 3 {
				return fmt.Errorf("%d", len(ran))
			}
			return nil
		})
		if ran := a.cluster.Entries().Of("tick").Between(from, time.Now()); len(ran) > 0 {
			t.Errorf("%s: the paused job ran: %+v", when, ran)
		}
		job, err := a.Client.Job(t.Context(), "tick")
		require.NoError(t, err, when)
		require.NotNil(t, job.Paused, "%s: pause", when)
		assert.WithinDuration(t, until, job.Paused.Until.Time, took, "%s: end of the pause", when)
		assert.Equal(t, "the disk is full", string(job.Paused.Note), "%s: note of the pause", when)
		assert.Equal(t, "eve", string(job.Paused.By), "%s: who paused the job", when)
		why, err := a.Why("tick")
		require.NoError(t, err, when)
		require.NotNil(t, why.Now, "%s: current reason", when)
		assert.Equal(t, "paused", why.Now.Code, "%s: current reason", when)
		if text := a.MustGet("/status"); !strings.Contains(text, "tick: scheduled (in 0 second), paused until "+job.Paused.Until.UTC().Format("2006-01-02T15:04:05Z")) {
			t.Errorf("%s: status\n%s", when, text)
		}
		if list, _, _ := a.Command("job", "list"); !strings.Contains(list, "paused on all nodes until ") {
			t.Errorf("%s: list\n%s", when, list)
		}
		if now, err := a.Client.JobSetID(t.Context()); err != nil || now.JobSetID != id.JobSetID {
			t.Errorf("%s: the job-set id changed: %+v, %v", when, now, err)
		}
		from = testcluster.NextSecond()
	}
	check("after the pause")
	a.Stop()
	a.restart()
	check("after a restart")
	a.Kill()
	a.restart()
	check("after SIGKILL")

	stdout, stderr, code = a.Command("job", "resume", "tick")
	if code != 0 {
		t.Fatalf("job resume: %d %s%s", code, stdout, stderr)
	}
	ticks("after the resume")
	if job, err := a.Client.Job(t.Context(), "tick"); err != nil || job.Paused != nil {
		t.Errorf("after the resume the job shows %+v, %v", job.Paused, err)
	}
	a.Kill()
	a.restart()
	if job, err := a.Client.Job(t.Context(), "tick"); err != nil || job.Paused != nil {
		t.Errorf("after the resume and SIGKILL the job shows %+v, %v", job.Paused, err)
	}
}
