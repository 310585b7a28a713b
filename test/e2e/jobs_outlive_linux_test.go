package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A job survives a kill of its agent, and the next agent adopts it.
func TestJobOutlivesItsAgent(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a := newAlone(t, testcluster.Options{Durable: true}, testcluster.Job{Name: "long", Schedule: manualOnly,
		Command: "cd " + dir + "; echo start >> starts; echo one; until [ -e go ]; do sleep 0.05; done; echo two; touch printed; until [ -e end ]; do sleep 0.05; done; echo three",
		More:    captured + "concurrencyPolicy: Forbid\nparameters: [{name: TABLE}]\n"})
	a.begin()
	_, stderr, code := a.Command("job", "run", "long", "-set", "TABLE=orders")
	require.Zero(t, code, "exit code of job run: %s", stderr)
	exists := func(name string) func() error {
		return func() error { _, err := os.Stat(filepath.Join(dir, name)); return err }
	}
	testcluster.Eventually(t, "the job", exists("starts"))
	awaitStored(t, a.Node, "long")
	a.Kill()
	write(t, filepath.Join(dir, "go"), "", 0o600)
	testcluster.Eventually(t, "output without an agent", exists("printed"))
	a.restart()

	job, err := a.Job("long")
	if err != nil || !job.Running {
		t.Errorf("the job is not running: %+v, %v", job, err)
	}
	// Forbid: this starts nothing, whatever the answer is.
	_, _, _ = a.Command("job", "run", "long")
	write(t, filepath.Join(dir, "end"), "", 0o600)
	testcluster.Eventually(t, "the end of the job", func() error {
		job, err := a.Job("long")
		if err == nil && job.Running {
			err = errors.New("it runs")
		}
		return err
	})
	if starts, err := os.ReadFile(filepath.Join(dir, "starts")); string(starts) != "start\n" {
		t.Errorf("starts: %q, %v", starts, err)
	}
	runs := a.runs("long")
	require.Len(t, runs, 1, "runs")
	require.Contains(t, []string{api.OutcomeSuccess, api.OutcomeLost}, runs[0].Outcome, "outcome of %+v", runs[0])
	if runs[0].Outcome == api.OutcomeLost {
		require.Nil(t, runs[0].ExitCode, "exit code of a lost run")
	}
	if !slices.Contains(runs[0].Notes, "started with TABLE=orders") {
		t.Errorf("notes %q", runs[0].Notes)
	}
	lines := a.output("long")
	if !slices.Equal(lines[max(0, len(lines)-2):], []string{"two", "three"}) {
		t.Errorf("output %q", lines)
	}
}

// A restarted node announces its adopted run, so that other nodes do not start the job concurrently.
func TestJobOfARestartedNodeRunsNowhereElse(t *testing.T) {
	testutil.Long(t, "TestJobOutlivesItsAgent also adopts a run")
	t.Parallel()
	var end string // the job runs until this file exists
	var job testcluster.Job
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
		end = filepath.Join(filepath.Dir(string(j)), "end")
		job = testcluster.Job{Name: "long", Policy: "Leader", Schedule: manualOnly, More: "concurrencyPolicy: Forbid\n",
			Command: j.Write() + "; until [ -e " + end + " ]; do sleep 0.05; done"}
		return []testcluster.Job{job}
	}})
	leader, restarted := c.Nodes[0], c.Nodes[2]
	c.Start()
	c.AwaitAgreement("yacron-a")
	if err := restarted.Client.Start(t.Context(), "long"); err != nil {
		t.Fatal(err)
	}
	testcluster.Eventually(t, "the job", c.Journal.RanOn("long", "yacron-c", time.Time{}))
	awaitStored(t, restarted, "long")
	restarted.Kill()
	restarted.Start()
	c.AwaitAgreement("yacron-a")

	job.Schedule = testcluster.EverySecond
	for _, n := range c.Nodes {
		n.WriteJobs(job)
		n.Reload()
	}
	testcluster.Eventually(t, "firings that are held", func() error {
		why, err := leader.Client.Why(t.Context(), "long", time.Time{})
		if err != nil {
			return err
		}
		held := 0
		for _, d := range why.Decisions {
			if d.Code == "running-elsewhere" && d.Owner == "yacron-c" {
				held += d.Count
			}
		}
		if held < 3 {
			return fmt.Errorf("%d: %+v", held, why.Decisions)
		}
		return nil
	})
	if runs := c.Entries(); len(runs) != 1 {
		t.Errorf("runs of the job overlapped: %v", runs)
	}
	write(t, end, "", 0o600)
	testcluster.Eventually(t, "the next run", c.Journal.RanOn("long", "yacron-a", time.Time{}))
}

// Both processes exit with 0 under the next agent.
func TestAdoptedRunKeepsItsFailureOrCancellation(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const stay = "until [ -e end ]; do sleep 0.05; done 2>/dev/null"
	a := newAlone(t, testcluster.Options{Durable: true},
		testcluster.Job{Name: "noisy", Schedule: manualOnly, More: captured + "failsWhen: {producesStderr: true}\n", Command: "cd " + dir + "; echo corrupt >&2; seq 2000; " + stay},
		testcluster.Job{Name: "tidy", Schedule: manualOnly, More: "killTimeout: 600\n", Command: "set +e; cd " + dir + "; trap ': >term' TERM; : >ready; " + stay + "; exit 0"})
	await := func(name string) {
		testcluster.Eventually(t, name, func() error { _, err := os.Stat(filepath.Join(dir, name)); return err })
	}
	a.begin()
	testutil.Must(t, a.Client.Start(t.Context(), "tidy"))
	await("ready")
	client := a.Client
	go func() { _ = client.Cancel(t.Context(), "tidy") }() // it ends with the agent
	await("term")
	noisy, err := a.Client.StartRun(t.Context(), "noisy")
	testutil.Must(t, err)
	testutil.Await(t, "the stored output", func() bool {
		lines := 0
		_, err := a.Client.WholeLogs(t.Context(), "noisy", noisy.RunID, false, func(api.LogLine) error { lines++; return nil })
		return err == nil && lines == 2001
	})
	awaitStored(t, a.Node, "noisy")
	a.Kill()
	a.restart()
	write(t, filepath.Join(dir, "end"), "", 0o600)
	for job, want := range map[string]string{"noisy": api.OutcomeFailure, "tidy": api.OutcomeCancelled} {
		testutil.Await(t, "the end of "+job, func() bool { return len(a.runs(job)) > 0 })
		r := a.runs(job)[0]
		assert.Equal(t, want, r.Outcome, "outcome of %s: %+v", job, r)
	}
}
