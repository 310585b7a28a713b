//go:build linux

package releases

import (
	"flag"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/saveddata"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

var toSave = flag.String("save", "", "run the release with this `version`, and replace its saved data")

func TestReleases(t *testing.T) {
	for _, version := range testcluster.Releases() {
		t.Run(version, func(t *testing.T) {
			if version == *toSave {
				save(t, version)
			}
			r, dir := parseRelease(t, version), saveddata.Unpack(t, archiveOf(version))
			for _, s := range setups {
				if r >= s.since {
					t.Run(s.name, func(t *testing.T) { inWorld(t, r, s, filepath.Join(dir, s.name), (*world).upgrade) })
				}
			}
		})
	}
}

// settling is how long agents may take to form their cluster, and to take over the pending work.
const settling = 2 * period

// upgrade starts all agents at once, restarts them, and then lets the pending work continue.
func (w *world) upgrade() {
	if w.isCluster() && w.killed != "" {
		w.start(w.killed) // Other nodes would replace the records that it has lost.
		w.checkAnswers(w.killed, isAboutRecords)
		w.stop()
	}
	w.start(w.nodes...)
	w.pass(settling)
	for _, node := range w.nodes[1:] {
		w.checkAnswers(node, anyPath)
	}
	first := w.checkAnswers(w.nodes[0], anyPath)
	w.stop()

	w.start(w.nodes...)
	w.pass(settling)
	for path, answer := range w.checkAnswers(w.nodes[0], anyPath) {
		assert.Empty(w.t, losses(path, first[path], answer, isDerived), "differences at the second opening")
	}
	if w.allRecords {
		w.checkResults()
	}
	w.checkNothingElseStarted()
	if w.release >= 12 {
		w.checkUndoneFiring()
	}
	if w.hasAppliedVersion(w.release) {
		w.checkAppliedScript()
	}
	if w.release >= 2 {
		w.continueWork()
	}
	w.checkFirings()
	if w.release >= 3 {
		w.checkAudit()
	}
	if w.release >= 2 && w.allRecords {
		w.checkAlarms()
	}
	if w.hasArchive(w.release) {
		w.checkSnapshot()
	}
}

// checkNothingElseStarted checks that only the scheduled jobs without a pause have started.
func (w *world) checkNothingElseStarted() {
	for _, start := range w.started() {
		isDue := start.Job == "tick" || start.Job == "hasty" || start.Job == "paused-here" && start.Node != w.nodes[0]
		assert.True(w.t, isDue, "%+v should not have started", start)
	}
}

// checkUndoneFiring checks that the stored mark of a run-all job keeps its failed firing a problem.
func (w *world) checkUndoneFiring() {
	problems := convert[[]api.OpenProblem](w.t, w.get(w.nodes[0], "/problems"))
	isUndone := func(p api.OpenProblem) bool { return p.Job == "undone" && p.Code == api.CodeUndone }
	assert.True(w.t, slices.ContainsFunc(problems, isUndone), "the undone firing should be among %+v", problems)
}

// checkAppliedScript checks that a run gets the files of the stored version.
func (w *world) checkAppliedScript() {
	w.post("/jobs/scripted/start", "")
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, name := range []string{"run.sh", "data/a.txt"} {
		content, err := os.ReadFile(filepath.Join(w.environments["scripted"]["YACRON2_FILES"], name))
		require.NoError(w.t, err)
		assert.Equal(w.t, appliedFiles[name], string(content), "the copy of %s", name)
	}
}

// continueWork ends the pauses and approves the waiting round.
func (w *world) continueWork() {
	w.post("/jobs/backlog/resume?scope=cluster", "")
	w.post("/jobs/retry/resume?scope=cluster", "")
	step := "ask" // The round of version 0.2 may have been recorded as missed.
	if w.release > 2 || len(w.job("ask").Awaiting) > 0 {
		w.post("/jobs/ask/decision", `{"decision": "approve"}`)
		step = "send"
	}
	w.pass(period)

	old := w.saved.Answers[w.nodes[0]]
	owed := convert[api.Job](w.t, old[jobPath("backlog")]).Owed
	for at := owed.First.Time; !at.After(owed.Last.Time); at = at.Add(period) {
		w.checkContinued("backlog", at, 1)
	}
	w.checkContinued("retry", convert[api.Job](w.t, old[jobPath("retry")]).LastRun.Firing.Time, 2)
	if w.release == 2 {
		w.checkRetryOf020()
	}
	w.checkContinued(step, w.saved.Waiting, 1)
	if w.release >= 9 {
		w.mu.Lock()
		defer w.mu.Unlock()
		assert.Equal(w.t, "42", w.environments["announce"]["ROWS"], "value from before the upgrade")
	}
}

// checkRetryOf020 checks that the retry which is due in an hour is still pending, or has a record. That version did not
// show pending retries, so checkAnswers cannot compare them.
func (w *world) checkRetryOf020() {
	failed := convert[api.Job](w.t, w.saved.Answers[w.nodes[0]][jobPath("fetch")]).LastRun
	if retry := w.job("fetch").Retry; retry != nil {
		assert.WithinDuration(w.t, failed.RetryAt.Time, retry.At.Time, time.Second, "time of the retry")
	} else {
		assert.True(w.t, w.recordedAsNotRun("fetch", failed.Firing.Time, 2), "the dropped retry should have a record")
	}
}

// checkContinued checks that an attempt has started, which the old agents have left pending. For version 0.2, a record
// of the miss is enough.
func (w *world) checkContinued(job string, firing time.Time, attempt int) {
	w.t.Helper()
	started := slices.ContainsFunc(w.started().Of(job).Between(firing, firing), func(e testcluster.Entry) bool { return e.Attempt == attempt })
	if !started && (w.release > 2 || !w.recordedAsNotRun(job, firing, attempt)) {
		w.t.Errorf("attempt %d of %s at %v has not started", attempt, job, firing)
	}
}

// recordedAsNotRun reports whether a record says that an attempt was missed or given up.
func (w *world) recordedAsNotRun(job string, firing time.Time, attempt int) bool {
	records := w.runs(job)
	return slices.ContainsFunc(records.Missed, func(m api.Missed) bool {
		return m.Firing.Equal(firing) || !m.First.IsZero() && !firing.Before(m.First.Time) && firing.Before(m.Firing.Time)
	}) || slices.ContainsFunc(records.Runs, func(r api.Run) bool {
		return r.Firing.Equal(firing) && r.Attempt == attempt && r.StartedAt.IsZero()
	})
}

// checkFirings checks that no firing has started twice, and that each one since the old agents' end is accounted for.
func (w *world) checkFirings() {
	started := w.started()
	for i, start := range started {
		repeats := slices.ContainsFunc(slices.Concat(w.before, started[:i]), func(e testcluster.Entry) bool {
			return e.Job == start.Job && e.Firing.Equal(start.Firing) && e.Attempt == start.Attempt && (e.Job != "paused-here" || e.Node == start.Node)
		})
		assert.False(w.t, repeats, "%+v has started twice", start)
	}
	assert.NotEmpty(w.t, started.Of("hasty").Between(time.Now().Add(-2*period), time.Now()), "recent runs")
	if w.release < 2 { // It did not store up to which time it had handled the firings.
		return
	}
	for at := w.saved.End.Truncate(period).Add(period); time.Since(at) > period; at = at.Add(period) {
		w.checkContinued("tick", at, 1)
		if len(started.Of("hasty").Between(at, at)) == 0 {
			assert.True(w.t, w.recordedAsNotRun("hasty", at, 1), "the firing of hasty at %v should have a record", at)
		}
	}
}

// checkAudit checks that the audit accounts for each firing before and after the upgrade. A refused manual start is
// not a missed firing.
func (w *world) checkAudit() {
	from, to := w.saved.End.Add(-time.Hour), time.Now().Add(-period)
	audit := convert[api.Audit](w.t, w.get(w.nodes[0], auditPath(from, to)))
	require.NotEmpty(w.t, audit.Jobs, "jobs in the audit")
	for _, job := range audit.Jobs {
		assert.Zero(w.t, job.Unaccounted, "firings of %s without a record", job.Name)
		assert.Zero(w.t, job.Twice, "firings of %s that ran twice", job.Name)
		if job.Name == "long" {
			assert.Empty(w.t, job.Missed, "missed firings of a job that was only started by hand")
		}
	}
}

// checkAlarms checks that the open alarms are not sent again, and that their recoveries are sent.
func (w *world) checkAlarms() {
	assert.Empty(w.t, w.reported(report.isOnLate), "repeated reports of onLate")
	assert.Empty(w.t, w.reported(report.isAboutFailure), "repeated reports of onProblem")
	if w.isCluster() { // Another minute of three agents would double the time of the test.
		return
	}
	w.post("/jobs/late/start", "")
	w.post("/jobs/fails/start", "")
	awaitRecovery := func(hook string, isOfHook func(report) bool) {
		for end := time.Now().Add(2 * time.Minute); len(w.reported(isOfHook)) == 0; w.pass(time.Second) {
			require.True(w.t, time.Now().Before(end), "%s should send a recovery", hook)
		}
		assert.True(w.t, w.reported(isOfHook)[0].Recovered, "the first report of %s should be a recovery", hook)
	}
	awaitRecovery("onLate", report.isOnLate)
	if w.release >= 5 {
		awaitRecovery("onProblem", report.isAboutFailure)
	}
}

// checkSnapshot restores the snapshot into an agent without data.
func (w *world) checkSnapshot() {
	node := w.nodes[0]
	w.stop()
	require.NoError(w.t, os.RemoveAll(node+"/data"))
	w.start(node)
	snapshot, err := os.ReadFile("snapshot")
	require.NoError(w.t, err)
	w.call(node, http.MethodPost, "/snapshot/restore", snapshot)
	w.checkAnswers(node, func(path string) bool { return path == archivePath || path == "/actions" })
}
