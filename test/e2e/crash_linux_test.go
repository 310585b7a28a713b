package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/testcluster"
	"github.com/yacron2/yacron2/test/testutil"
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
