package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The first job to start kills its agent, which has yet to record any process. The next agent catches up.
func TestCrashDuringABatchOfStarts(t *testing.T) {
	testutil.Long(t, "a slow machine cannot keep up with its jobs")
	t.Parallel()
	dir := t.TempDir()
	journal := testcluster.Journal(filepath.Join(dir, "starts"))
	var jobs []testcluster.Job
	for i := range 30 {
		jobs = append(jobs, testcluster.Job{Name: fmt.Sprint("j", i), Schedule: "*/2 * * * * * *", More: catchUp,
			Command: "cd " + dir + "; mkdir once 2>/dev/null && kill -9 $PPID; " + journal.Write()})
	}
	a := newAlone(t, testcluster.Options{Durable: true}, jobs...)
	a.cluster.Start()
	a.Await()
	a.restart()
	for _, job := range jobs {
		a.awaitRuns(job.Name, 3)
	}
	starts, err := journal.Read()
	if err != nil {
		t.Fatal(err)
	}
	if twice := starts.Duplicates(); len(twice) > 0 {
		t.Errorf("started twice: %v", twice)
	}
}

// A job kills its agent at once. The next agent finds it by its run ID, or by its PID if that was recorded.
func TestJobThatStartedDuringACrashIsAdopted(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a := newAlone(t, testcluster.Options{Durable: true}, testcluster.Job{Name: "long", Schedule: manualOnly, More: captured,
		Command: "kill -9 $PPID; cd " + dir + "; until [ -e print ]; do sleep 0.05; done; echo done; until [ -e end ]; do sleep 0.05; done"})
	a.begin()
	_ = a.Client.Start(t.Context(), "long") // the agent may not live to answer
	a.Await()
	a.restart()
	if job, err := a.Job("long"); err != nil || !job.Running {
		t.Errorf("the job is not running: %+v, %v", job, err)
	}
	write(t, filepath.Join(dir, "print"), "", 0o600)
	testcluster.Eventually(t, "the output of the adopted job", func() error {
		missing := os.ErrNotExist
		_, err := a.Client.LogsSoFar(t.Context(), "long", func(api.LogLine) error { missing = nil; return nil })
		return errors.Join(err, missing)
	})
	write(t, filepath.Join(dir, "end"), "", 0o600)
	a.awaitRuns("long", 1)
	if lines := a.output("long"); len(lines) != 1 || lines[0] != "done" {
		t.Errorf("output %q", lines)
	}
}

// The run's first process exits on SIGTERM. Its child then kills the agent, and cleans up only after a second SIGTERM.
func TestNextAgentFinishesEndingARun(t *testing.T) {
	for name, c := range map[string]struct {
		keys     string
		end      func(*api.Client, context.Context, string) error // nil if the agent ends the run by itself
		outcomes []string
	}{
		"cancelled":  {"", (*api.Client).Cancel, []string{api.OutcomeCancelled}},
		"replaced":   {"concurrencyPolicy: Replace\n", (*api.Client).Start, nil},
		"time limit": {"executionTimeout: 3\n", nil, []string{api.OutcomeFailure}},
	} {
		t.Run(name, func(t *testing.T) {
			if c.end == nil {
				testutil.Long(t, "the job must set its trap within its time limit")
			}
			t.Parallel()
			dir := t.TempDir()
			write(t, filepath.Join(dir, "child"), `clean() { echo "$API_TOKEN"; : >cleaning; }
trap 'trap clean TERM; kill -9 $1' TERM
: >ready
while [ -e child ]; do sleep 0.05; done`, 0o600)
			exists := func(name string) func() error {
				return func() error { _, err := os.Stat(filepath.Join(dir, name)); return err }
			}
			a := newAlone(t, testcluster.Options{Durable: true}, testcluster.Job{Name: "j", Schedule: manualOnly,
				More:    captured + "killTimeout: 600\nparameters: [{name: API_TOKEN}]\n" + c.keys,
				Command: "cd " + dir + "; sh child $PPID 2>/dev/null & wait"})
			a.begin()
			_, stderr, code := a.Command("job", "run", "j", "-set", "API_TOKEN=secret-value")
			require.Zero(t, code, "exit code of job run: %s", stderr)
			testcluster.Eventually(t, "the child's trap", exists("ready"))
			if c.end != nil {
				_ = c.end(a.Client, t.Context(), "j") // the agent does not live to answer
			}
			a.Await()

			a.restart()
			testcluster.Eventually(t, "the second SIGTERM", exists("cleaning"))
			job, err := a.Job("j")
			require.NoError(t, err)
			assert.True(t, job.Running, "the job should count as running while the child cleans up")

			require.NoError(t, os.Remove(filepath.Join(dir, "child")))
			testutil.Await(t, "the end of the run", func() bool { job, err := a.Job("j"); return err == nil && !job.Running })
			var outcomes []string
			for _, r := range a.runs("j") {
				if !r.StartedAt.IsZero() { // The manual start that waited for Replace may have a record.
					outcomes = append(outcomes, r.Outcome)
				}
			}
			assert.Equal(t, c.outcomes, outcomes, "outcomes")
			if c.outcomes != nil { // A replaced run has no record.
				assert.Equal(t, []string{"***"}, a.output("j"), "output of the child")
			}
		})
	}
}
