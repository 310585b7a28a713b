package agent

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// auditedJobs has each way in which a firing ends without the record of a run.
const auditedJobs = `
defaults: {killTimeout: 1}
shutdownTimeout: 1
jobs:
  - {name: tick, command: "true", schedule: "@every 1s"}
  - {name: forbid, command: exec sleep 600, schedule: "@every 1s", concurrencyPolicy: Forbid}
  - {name: replace, command: exec sleep 600, schedule: "@every 1s", concurrencyPolicy: Replace}
  - {name: paused, command: "true", schedule: "@every 1s"}
  - {name: fails, command: "false", schedule: "@every 1s"}
  - {name: step, command: "true", after: [fails]}
  - {name: everywhere, command: "true", schedule: "@every 1s", clusterPolicy: EveryNode}
`

// awaitAudit audits until the accounts, by job, are as wanted. No audit may have a finding.
func (a *testAgent) awaitAudit(what string, ok func(map[string]api.JobAudit) bool) {
	a.t.Helper()
	testutil.Await(a.t, what, func() bool {
		jobs := a.audit()
		for _, j := range jobs {
			if j.Unaccounted+j.Twice > 0 {
				a.t.Fatalf("a false alarm: %+v", j)
			}
		}
		return ok(jobs)
	})
}

func (a *testAgent) audit() map[string]api.JobAudit {
	a.t.Helper()
	result, err := a.client.Audit(a.t.Context(), "", time.Time{}, time.Time{})
	if err != nil {
		a.t.Fatal(err)
	}
	jobs := map[string]api.JobAudit{}
	for _, j := range result.Jobs {
		jobs[j.Name] = j
	}
	return jobs
}

func hasAllSkips(jobs map[string]api.JobAudit) bool {
	return len(jobs["forbid"].Skipped) > 0 && jobs["replace"].Skipped["replaced"] > 0 && jobs["paused"].Skipped["paused"] > 0 &&
		jobs["step"].Skipped["upstream-failed"] > 0 && jobs["tick"].Ran >= 3
}

// withoutRun returns a snapshot that lacks a run.
func withoutRun(t *testing.T, snapshot io.Reader, id string) io.Reader {
	t.Helper()
	z, err := gzip.NewReader(snapshot)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	lines := slices.Collect(strings.Lines(string(text)))
	n := len(lines) - 2 // besides the header and the trailer
	lines[n+1] = strings.Replace(lines[n+1], fmt.Sprintf(`"records":%d`, n), fmt.Sprintf(`"records":%d`, n-1), 1)
	lines = slices.DeleteFunc(lines, func(line string) bool {
		var r history.Record
		return json.Unmarshal([]byte(line), &r) == nil && r.Run != nil && r.Run.ID == id
	})
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err = io.WriteString(w, strings.Join(lines, ""))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return &out
}

func TestAuditOfOneAgent(t *testing.T) {
	t.Parallel()
	a := startAgent(t, auditedJobs+"dataDir: "+t.TempDir(), "")
	ctx := t.Context()
	if _, err := a.client.Pause(ctx, "paused", api.PauseRequest{}); err != nil {
		t.Fatal(err)
	}
	a.awaitAudit("each kind of skip is counted", hasAllSkips)

	// The earlier schedule still counts after a change and a restart.
	before := a.audit()["tick"].Ran
	a.write("jobs.yaml", "dataDir: "+a.dataInUse+"\n"+`jobs: [{name: tick, command: "true", schedule: "@every 2s"}]`)
	if err := a.Reload(ctx); err != nil {
		t.Fatal(err)
	}
	a.CancelRunning()
	a.startAgain()
	t.Cleanup(func() { _ = a.Stop(t.Context()) })
	a.awaitAudit("the new schedule runs", func(jobs map[string]api.JobAudit) bool { return hasAllSkips(jobs) && jobs["tick"].Ran >= before+2 })

	runs := a.history.Runs("tick")
	slices.SortFunc(runs, func(a, b history.Run) int { return a.Firing.Compare(b.Firing) })
	double := runs[1]
	double.ID += "0"
	if err := a.history.AddRun(double); err != nil {
		t.Fatal(err)
	}
	tick := a.audit()["tick"]
	assert.Equal(t, int64(1), tick.Twice, "firings that ran twice")
	assert.Zero(t, tick.Unaccounted, "unaccounted firings")
	require.NotEmpty(t, tick.Findings, "findings")
	assert.Equal(t, []string{runs[1].ID, double.ID}, tick.Findings[0].Runs, "runs of the duplicate firing")
}

// A round that a person starts is not due, for any of its steps.
func TestAuditLeavesOutManualRounds(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `jobs: [{name: tick, command: "true", schedule: "@every 1s"}, {name: first, command: "false", schedule: manual},
  {name: step, command: "true", after: [first]}]`, "")
	a.awaitAudit("the audited period has begun", func(jobs map[string]api.JobAudit) bool { return jobs["tick"].Ran > 0 })
	if _, err := a.client.StartChain(t.Context(), "first"); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "the step is skipped", func() bool { return len(a.dispatcher.Decisions("step")) > 0 })
	jobs := a.audit()
	assert.Zero(t, jobs["first"].Due, "due firings of the first job")
	assert.Zero(t, jobs["step"].Due, "due firings of the step")
}

// The records of an agent are audited on its successor, which has them from a snapshot that lacks one.
func TestAuditFindsRemovedRecord(t *testing.T) {
	t.Parallel()
	const jobs = `jobs: [{name: tick, command: "true", schedule: "@every 1s"}]` + "\ndataDir: "
	a := startAgent(t, jobs+t.TempDir(), "")
	// The first runs can precede the annotation of the agent's start, which excuses absent records next to it.
	a.awaitAudit("it has run", func(jobs map[string]api.JobAudit) bool { return jobs["tick"].Ran >= 5 })
	a.dispatcher.Quiesce()
	testutil.Await(t, "no run is in progress", func() bool { return !a.dispatcher.IsRunning("tick") })
	runs := a.history.Runs("tick")
	slices.SortFunc(runs, func(a, b history.Run) int { return a.Firing.Compare(b.Firing) })
	// It starts before the snapshot. A gap between the two would excuse records that were written late.
	next, removed := startAgent(t, jobs+t.TempDir(), ""), runs[len(runs)-3]
	var snapshot bytes.Buffer
	if err := a.archive.Save(&snapshot); err != nil {
		t.Fatal(err)
	}
	if _, err := next.archive.Restore(t.Context(), withoutRun(t, &snapshot, removed.ID), func(int) {}); err != nil {
		t.Fatal(err)
	}
	tick := next.audit()["tick"]
	assert.Equal(t, int64(1), tick.Unaccounted, "unaccounted firings")
	assert.Zero(t, tick.Twice, "firings that ran twice")
	require.NotEmpty(t, tick.Findings, "findings")
	assert.WithinDuration(t, removed.Firing, tick.Findings[0].First.Time, 0, "time of the unaccounted firing")
}

// A follower accounts for all nodes, also after the leader has left. These nodes have no dataDir.
func TestAuditOfCluster(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, auditedJobs, "")
	awaitLeader(t, agents)
	if _, err := agents[0].client.PauseAll(t.Context(), "paused", api.PauseRequest{}); err != nil {
		t.Fatal(err)
	}
	follower := agents[2]
	follower.awaitAudit("each kind of skip is counted", func(jobs map[string]api.JobAudit) bool {
		return hasAllSkips(jobs) && jobs["everywhere"].Ran > 2*jobs["tick"].Ran
	})
	agents[0].CancelRunning()
	if err := agents[0].Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	before := follower.audit()["tick"].Ran
	follower.awaitAudit("the next leader runs the job", func(jobs map[string]api.JobAudit) bool { return jobs["tick"].Ran >= before+2 })
}
