package history

import (
	"bytes"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestStartedProcessIsKnownAtOnce(t *testing.T) {
	sleep := run.Start(run.Spec{JobName: "long", Argv: []string{"sleep", "600"}})
	end := func() { sleep.Cancel(); sleep.Result() }
	defer end()
	id := sleep.Identity()

	f, path := openUncommitted(t)
	started := Run{ID: "1", Job: "long", Trigger: "schedule", Attempt: 2, StartedAt: epoch, Process: &id, Token: 7}
	must(t, f.AddStarted(started))
	testutil.Await(t, "the log entry", func() bool {
		text, err := os.ReadFile(walPath(path))
		must(t, err)
		return bytes.Contains(text, []byte("}\n"))
	})

	check := func(what, path string) {
		t.Helper()
		next := openPath(t, path)
		defer next.Close()
		got := next.Started()
		require.Equal(t, []string{"1"}, ids(got), "%s: runs in progress", what)
		assert.Equal(t, 2, got[0].Attempt, "%s: attempt", what)
		assert.Equal(t, uint64(7), got[0].Token, "%s: token", what)
		assert.Equal(t, &id, got[0].Process, "%s: process", what)
		if runs := next.Runs("long"); len(runs) != 0 {
			t.Errorf("%s: runs %+v", what, runs)
		}
	}
	unwritten := crashed(t, path)
	check("before the commit", unwritten)
	check("after another crash", unwritten)
	must(t, f.commit(t.Context()))
	written := crashed(t, path)
	check("after the commit", written)

	end()
	for _, path := range []string{unwritten, written} {
		next := openPath(t, path)
		runs := next.Runs("long")
		assert.Empty(t, next.Started(), "runs in progress after the process has ended")
		require.Len(t, runs, 1, "finished runs")
		assert.Equal(t, Lost, runs[0].Outcome, "outcome")
		assert.Nil(t, runs[0].Process, "process of the lost run")
		must(t, next.Close())
	}
}

// A run that ended right before the agent was killed is not recorded as lost.
func TestEndIsKnownAtOnce(t *testing.T) { synctest.Test(t, endIsKnownAtOnce) }

func endIsKnownAtOnce(t *testing.T) {
	f, path := openUncommitted(t)
	for _, id := range []string{"succeeded", "replaced"} {
		must(t, f.AddStarted(Run{ID: id, Job: "j", StartedAt: epoch}))
	}
	must(t, f.flush(t.Context()))
	for _, id := range []string{"short", "short, replaced"} {
		must(t, f.AddStarted(Run{ID: id, Job: "j", StartedAt: epoch, Process: &run.Identity{PID: 1}}))
	}
	for _, id := range []string{"succeeded", "short"} {
		must(t, f.AddRun(Run{ID: id, Job: "j", Outcome: Success, StartedAt: epoch, FinishedAt: time.Now()}))
	}
	must(t, f.DropStarted("replaced"))
	must(t, f.DropStarted("short, replaced"))
	synctest.Wait()
	left := crashed(t, path)
	for range 2 {
		next := openPath(t, left)
		runs := next.Runs("j")
		require.Equal(t, []string{"succeeded", "short"}, ids(runs), "recovered runs")
		assert.Equal(t, Success, runs[0].Outcome, "outcome of the first run")
		assert.Equal(t, Success, runs[1].Outcome, "outcome of the second run")
		must(t, next.Close())
	}
}

// The log of started runs that version 0.5 leaves has runs that were not yet committed. If it is damaged,
// only the damaged lines are lost.
func TestLoggedRunIsNeverWithoutRecord(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	f := openPath(t, path)
	must(t, f.AddRun(Run{ID: "recorded", Job: "j", Outcome: Success, FinishedAt: time.Now()}))
	must(t, f.Close())
	entry := func(id string) string { return `{"id":"` + id + `","job":"j","process":{"pid":1}}` + "\n" }
	must(t, os.WriteFile(startedLogPath(path), []byte(entry("first")+entry("")+strings.Repeat("\x00", 1<<20)+"\n"+
		entry("recorded")+entry("second")+`{"id":"third","job":"j","proc`), 0o600))
	for range 2 { // the log is replayed once
		f = openPath(t, path)
		var got []string
		for _, r := range f.Runs("j") {
			got = append(got, r.ID+" "+string(r.Outcome))
		}
		if want := []string{"recorded success", "first lost", "second lost"}; !slices.Equal(got, want) {
			t.Errorf("runs %q, want %q", got, want)
		}
		must(t, f.Close())
		if info, err := os.Stat(startedLogPath(path)); err == nil {
			t.Errorf("log after the replay: %v, %v", info, err)
		}
	}
}

// A node never gets its own records back, so it must have those that other nodes have.
func TestSharedRecordsSurviveAPowerFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // the wait for the file cannot time out
		d := newDisk(t)
		f := d.open(1 << 20)
		defer f.Close()
		for i, add := range []func(){
			func() { must(t, f.AddAnnotation(Annotation{Kind: "skip", Job: "job", At: time.Now()})) },
			func() { f.AddMissed(Missed{Job: "job", Firing: time.Now(), At: time.Now()}) },
			func() { must(t, f.AddRun(Run{ID: "1", Job: "job", Outcome: Success, FinishedAt: time.Now()})) },
		} {
			add()
			if i == 0 {
				f.Replica.Page(f.replicaID, Range{Upto: math.MaxUint64}, 1000, 1000)
			} else {
				f.Replica.Batch(f.replicaID, 0, 1000)
			}
			next := recoverFrom(t, d.database(), d.synced)
			if got := len(next.Records()); got != i+1 {
				t.Errorf("%d records, want %d", got, i+1)
			}
			must(t, next.Close())
		}
	})
}

// The agent dies before it has recorded which of three runs have started.
func TestStartingRunsSurviveACrash(t *testing.T) {
	t.Run("synced", func(t *testing.T) { startingRunsSurviveACrash(t, true, false) })
	t.Run("in the log only", func(t *testing.T) { startingRunsSurviveACrash(t, false, false) })
	t.Run("after a failed write", func(t *testing.T) { startingRunsSurviveACrash(t, true, true) })
}

func startingRunsSurviveACrash(t *testing.T, sync, failed bool) {
	f, path := openUncommitted(t)
	if failed {
		must(t, f.change(func() { f.writer.err = syscall.EIO }))
	}
	id := func(name string) string { return f.replicaID + name }
	must(t, f.AddStarting(t.Context(), []Starting{
		{Run{ID: id("alive"), Job: "j"}, "grant", []byte("value")}, {Run: Run{ID: id("gone"), Job: "j"}}, {Run: Run{ID: id("refused"), Job: "j"}},
	}, sync))
	if runs := f.ClusterStarted(); len(runs) > 0 {
		t.Errorf("this agent shows %+v", runs)
	}
	must(t, f.DropStarted(id("refused")))
	<-f.writer.appended()
	sleep := run.Start(run.Spec{JobName: "j", Argv: []string{"sleep", "600"}, Env: []string{"PATH=" + os.Getenv("PATH"), run.IDVariable + "=" + id("alive")}})
	defer func() { sleep.Cancel(); sleep.Result() }()
	testutil.Await(t, "the environment of the process", func() bool { return run.Find()[id("alive")] != nil })

	next := openPath(t, crashed(t, path))
	defer next.Close()
	running := next.Started()
	require.Equal(t, []string{id("alive")}, ids(running), "runs in progress")
	assert.Equal(t, sleep.PID(), running[0].Process.PID, "process ID")
	if got := string(next.LocalKV.All()["grant"]); got != "value" {
		t.Errorf("value: %q", got)
	}
	ended := next.Runs("j")
	require.Equal(t, []string{id("gone")}, ids(ended), "finished runs")
	assert.Equal(t, Lost, ended[0].Outcome, "outcome of the run without a process")
}

func TestAcceptedClusterPauseSurvivesACrash(t *testing.T) {
	f, path := openUncommitted(t)
	_, err := f.Pauses.SetEverywhere(Pause{Job: "j", Since: time.Now()}, false)
	must(t, err)
	testutil.Await(t, "the pause on disk", func() bool { // without the flush, nothing is written for an hour
		next := openPath(t, crashed(t, path))
		defer next.Close()
		_, paused := next.Pause("j")
		return paused
	})
}

// The file has another node's run as in progress, and only the log has the record that this node wrote in its place.
func TestInferredRecordEndsItsRunAfterACrash(t *testing.T) {
	f, path := openUncommitted(t)
	run := Run{ID: "1", Job: "j", Node: "other", Firing: time.Now(), Attempt: 1, StartedAt: time.Now()}
	f.Replica.Merge(Batch{ReplicaID: "other", Node: "other", Upto: 1, Entries: []Entry{{Number: 1, Run: new(run)}}})
	must(t, f.flush(t.Context()))
	run.Inferred, run.Outcome, run.FinishedAt = true, Lost, time.Now()
	must(t, f.AddRun(run))
	must(t, f.AddStarting(t.Context(), nil, false)) // waits for the log
	next := openPath(t, crashed(t, path))
	defer next.Close()
	if running, ended := next.Running("j"), next.ClusterRuns("j", 9); len(running) > 0 || len(ended) != 1 {
		t.Errorf("running: %+v; ended: %+v", running, ended)
	}
}

// A commit does not empty the log, so a crash can leave entries that are older than the database.
func TestOutdatedLogIsIgnored(t *testing.T) {
	f, path := openUncommitted(t)
	must(t, f.AddStarting(t.Context(), []Starting{{Run: Run{ID: "replaced", Job: "long"}, Name: "journal", Value: []byte("x")}}, false))
	must(t, f.AddRun(finished("j", 0)))
	f.writer.awaitWAL()
	outdated, err := os.ReadFile(walPath(path))
	must(t, err)
	must(t, f.DropStarted("replaced"))
	f.LocalKV.Set("journal", nil)
	for i := range DefaultLimits().RunsPerJob {
		must(t, f.AddRun(finished("j", 1+i)))
	}
	must(t, f.commit(t.Context()))
	copied := crashed(t, path)
	must(t, os.WriteFile(walPath(copied), outdated, 0o600))

	next := openPath(t, copied)
	defer next.Close()
	last, _ := next.LastRun("j")
	assert.Equal(t, finished("j", DefaultLimits().RunsPerJob).ID, last.ID, "last run")
	assert.Empty(t, next.Runs("long"), "runs from the outdated log")
	assert.Empty(t, next.LocalKV.All(), "values from the outdated log")
}

// Version 0.3 leaves such results if it crashes while it starts many jobs.
func TestResultAmongTheStartedRuns(t *testing.T) {
	path, ended := filepath.Join(t.TempDir(), "history.db"), finished("j", 0)
	f := openPath(t, path)
	must(t, f.AddStarting(t.Context(), []Starting{{Run: ended}}, true))
	must(t, f.Close())
	f = openPath(t, path)
	defer f.Close()
	if got := f.Runs("j"); len(got) != 1 || got[0].Outcome != ended.Outcome {
		t.Errorf("runs %+v", got)
	}
}

// A burst can leave more lost runs than fit into one batch.
func TestAllLostRunsReachOtherNodes(t *testing.T) {
	f, path := openUncommitted(t)
	for i := range 10 {
		must(t, f.AddStarted(Run{ID: strconv.Itoa(i), Job: "j", StartedAt: time.Now()}))
	}
	f.AwaitWAL()
	next, other := openPath(t, crashed(t, path)), NewMemory()
	defer next.Close()
	for other.Replica.Mark(next.replicaID) < next.Replica.Mark(next.replicaID) {
		other.Replica.Merge(next.Replica.Batch(next.replicaID, other.Replica.Mark(next.replicaID), 1))
	}
	assert.Len(t, other.ClusterRuns("j", 99), 10, "lost runs on the other node")
}
