package e2e

import (
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// manualOnly is a schedule that does not fire during tests.
const manualOnly = "0 0 1 1 * 2099"

// alone is an agent without a cluster.
type alone struct {
	*testcluster.Node
	cluster *testcluster.Cluster
	t       testing.TB
}

// newAlone writes the configuration of an agent and does not start it. The default job never fires.
func newAlone(t testing.TB, o testcluster.Options, jobs ...testcluster.Job) *alone {
	t.Helper()
	o.Names = []string{"yacron-a"}
	if o.Jobs == nil && len(jobs) > 0 {
		o.Jobs = func(testcluster.Journal) []testcluster.Job { return jobs }
	}
	c := testcluster.New(t, o)
	return &alone{c.Nodes[0], c, t}
}

// startAlone starts an agent with jobs and waits for its API.
func startAlone(t testing.TB, jobs ...testcluster.Job) *alone {
	t.Helper()
	a := newAlone(t, testcluster.Options{}, jobs...)
	a.begin()
	return a
}

// begin starts the agent and waits for its API.
func (a *alone) begin() {
	a.t.Helper()
	a.cluster.Start()
	a.AwaitAPI()
}

// restart starts the agent after it has exited, and waits for its API.
func (a *alone) restart() {
	a.t.Helper()
	a.Start()
	a.AwaitAPI()
}

// launch starts a job manually.
func (a *alone) launch(job string) {
	a.t.Helper()
	if err := a.Client.Start(a.t.Context(), job); err != nil {
		a.t.Fatalf("start of %s: %v", job, err)
	}
}

// runs returns the finished runs of a job.
func (a *alone) runs(job string) []api.Run {
	a.t.Helper()
	runs, err := a.Client.Runs(a.t.Context(), job)
	if err != nil {
		a.t.Fatal(err)
	}
	return runs.Runs
}

// awaitRuns waits until a job has n finished runs.
func (a *alone) awaitRuns(job string, n int) []api.Run {
	a.t.Helper()
	var runs []api.Run
	testcluster.Eventually(a.t, fmt.Sprintf("%d runs of %s", n, job), func() error {
		if runs = a.runs(job); len(runs) < n {
			return fmt.Errorf("%d", len(runs))
		}
		return nil
	})
	return runs
}

// run starts a job manually and waits until the run has finished.
func (a *alone) run(job string) api.Run {
	a.t.Helper()
	before := len(a.runs(job))
	a.launch(job)
	runs := a.awaitRuns(job, before+1)
	return runs[len(runs)-1]
}

// runSuccessfully is like run, and checks that the run succeeded.
func (a *alone) runSuccessfully(job string) {
	a.t.Helper()
	r := a.run(job)
	assert.Equal(a.t, api.OutcomeSuccess, r.Outcome, "outcome of %s: %+v", job, r)
}

// output returns the captured lines of a job's newest run, with both streams interleaved.
func (a *alone) output(job string) (lines []string) {
	a.t.Helper()
	end, err := a.Client.LogsSoFar(a.t.Context(), job, func(l api.LogLine) error {
		lines = append(lines, l.Line)
		return nil
	})
	if err == nil && end.Reason == api.LogEndRunning {
		err = errors.New("the run is still in progress")
	}
	if err != nil {
		a.t.Fatalf("output of %s: %v", job, err)
	}
	return lines
}

// exitCode formats a run's exit code.
func exitCode(r api.Run) string {
	if r.ExitCode == nil {
		return "none"
	}
	return fmt.Sprint(*r.ExitCode)
}

// write writes a file with exactly the given mode.
func write(t testing.TB, path, content string, mode os.FileMode) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), mode); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, mode); err != nil { // override the umask
		t.Fatal(err)
	}
}

// An agent that is told to stop while it is still starting exits with 0.
func TestStopDuringStart(t *testing.T) {
	t.Parallel()
	a := newAlone(t, testcluster.Options{Durable: true})
	for range 5 {
		a.Start()
		a.Stop()
	}
}
