package scheduler

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

func openHistory(t *testing.T, path string) *history.DB {
	db, err := history.OpenFile(history.DefaultFileConfig(path))
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	return db
}

// syncedWAL keeps the content of a write-ahead log as it was at the last sync.
type syncedWAL struct {
	history.WALFile
	path    string
	content atomic.Pointer[[]byte]
}

func (w *syncedWAL) Sync() error {
	data, err := os.ReadFile(w.path)
	w.content.Store(&data)
	return err
}

// The power fails at the moment at which a process starts. The next agent does not start it again.
func TestRunIsOnDiskBeforeItStarts(t *testing.T) {
	for _, elect := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			path, left := filepath.Join(t.TempDir(), "history.db"), filepath.Join(t.TempDir(), "history.db")
			job, states, stored := testJob(t, "j", "1 0 * * *", leader, onMissed(jobspec.MissedRunAll), retries(1, time.Second, time.Second)), newSharedStore(), newSharedStore()
			cfg, wal := history.DefaultFileConfig(path), &syncedWAL{path: path + ".wal"}
			cfg.WrapWAL = func(file history.WALFile) history.WALFile {
				wal.WALFile = file
				wal.content.Store(new([]byte))
				return wal
			}
			db, err := history.OpenFile(cfg)
			must(t, err)
			t.Cleanup(func() { must(t, db.Close()) })
			h := newHarness(t, me, db)
			h.runner.behave = func(string, int) behaviour {
				data, err := os.ReadFile(path)
				if err := errors.Join(err, os.WriteFile(left, data, 0o600), os.WriteFile(left+".wal", *wal.content.Load(), 0o600)); err != nil {
					t.Error(err)
				}
				states.locked(func() { maps.Copy(stored.values, states.values) })
				return behaviour{}
			}
			h.begin(elect, states.connect(leading()), job)
			wait(61 * time.Second)
			h.started("j@00:01:00")

			h = newHarness(t, me, openHistory(t, left))
			h.begin(elect, stored.connect(leading()), job)
			wait(time.Minute)
			h.started("")
			reason := "the agent ended while the job was running"
			if elect { // only the cluster's store had to be synced
				reason = "it was granted to node b, and there is no record of a start"
			}
			equal(t, "runs", h.history.of("j"), []string{"lost 1 " + reason})
			for name := range h.history.LocalKV.All() {
				if strings.HasPrefix(name, history.JournalPrefix) {
					t.Errorf("the journal still has %q", name)
				}
			}
		})
	}
}

func TestTerminationIsOnDiskWhenBeforeSignalReturns(t *testing.T) {
	for name, c := range map[string]struct {
		lasts       time.Duration
		isJournaled bool
	}{
		"of a run in progress":    {time.Hour, true},
		"of a run that has ended": {time.Second, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				path := filepath.Join(t.TempDir(), "history.db")
				h := newHarness(t, me, openHistory(t, path))
				h.lasts("j", c.lasts)
				h.begin(false, nil, testJob(t, "j", minuteOne))
				wait(65 * time.Second)

				h.runner.all()[0].beforeSignal(run.Termination{TimedOut: true})
				afterCrash := t.TempDir()
				require.NoError(t, os.CopyFS(afterCrash, os.DirFS(filepath.Dir(path))))

				isJournaled := false
				for _, value := range openHistory(t, filepath.Join(afterCrash, "history.db")).LocalKV.All() {
					isJournaled = isJournaled || strings.Contains(string(value), `"timed_out":true`)
				}
				assert.Equal(t, c.isJournaled, isJournaled, "whether the next agent finds the termination")
			})
		})
	}
}

func TestShortDeadlineWaitsForASlowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var slow, synced atomic.Bool
		started := make(chan struct{})
		cfg := history.DefaultFileConfig(filepath.Join(t.TempDir(), "history.db"))
		cfg.Now = func() time.Time { // each write reads the clock
			if slow.Swap(false) {
				select {
				case <-time.After(1500 * time.Millisecond):
					synced.Store(true)
				case <-started:
				}
			}
			return time.Now()
		}
		db, err := history.OpenFile(cfg)
		must(t, err)
		t.Cleanup(func() { must(t, db.Close()) })

		h := newHarness(t, me, db)
		h.runner.behave = func(string, int) behaviour {
			if !synced.Load() {
				t.Error("the job has started before its run was on disk")
			}
			close(started)
			return behaviour{}
		}
		h.begin(false, nil, testJob(t, "j", "1 0 * * *", func(j *jobspec.Job) { j.StartingDeadline = 2 * time.Second }))
		wait(time.Minute - time.Millisecond)
		slow.Store(true)
		wait(time.Minute)
		equal(t, "runs", h.history.of("j"), []string{"success 1"})
	})
}

// An agent stops while it is cut off. The next one tells the cluster how its run has ended.
func TestEndIsReportedByTheNextAgent(t *testing.T) {
	jobs, states := chain(t, leader), newSharedStore()
	agents(t, time.Minute, func(h *harness) {
		co := states.connect(leading())
		h.lasts("upload", time.Minute)
		h.begin(true, co, jobs...)
		wait(time.Hour + time.Second)
		co.set(cutOff())
		wait(time.Minute)
	}, func(h *harness) {
		h.begin(true, states.connect(leading()), jobs...)
		wait(time.Second)
		h.started("tidy@01:02:01")
		equal(t, "states", []string{h.steps(t)}, []string{"dump succeeded, check succeeded, upload succeeded, tidy succeeded, "})
	})
}

// A history that can't be written keeps no job from running, and a grant that it lacks does not start again.
func TestBrokenHistory(t *testing.T) {
	job, states := testJob(t, "j", "1 0 * * *", leader, retries(1, time.Second, time.Second)), newSharedStore()
	bubble(t, func(t *testing.T, h *harness) {
		dump, err := h.history.Dump()
		must(t, errors.Join(err, h.history.Close()))
		h.runner.behave = func(_ string, n int) behaviour { return behaviour{code: 1, lasts: time.Duration(n-1) * time.Hour} }
		co := states.connect(leading())
		h.begin(true, co, job)
		wait(70 * time.Second)
		h.started("j@00:01:00 j@00:01:01")
		co.set(cutOff())
		h.stop()

		db, err := history.Restore(dump)
		must(t, err)
		h = newHarness(t, me, db)
		h.begin(true, states.connect(leading()), job)
		wait(time.Minute)
		h.started("")
		equal(t, "runs", h.history.of("j"), []string{
			"failure 1 it failed, and its node has not shared the reason", "lost 2 it was granted to node b, and there is no record of a start",
		})
	})
}

func TestAcceptedStartHasOneRecordAfterACrash(t *testing.T) {
	for crashAfter, want := range map[time.Duration]history.Outcome{0: history.Cancelled, 15 * time.Minute: history.Lost, time.Hour: history.Success} {
		var id string
		jobs := []*jobspec.Job{testJob(t, "first", "1 0 * * *", uses("db", 1)), testJob(t, "j", "0 9 * * *", uses("db", 1))}
		check := func(h *harness) {
			h.begin(false, nil, jobs...)
			wait(time.Second)
			runs := h.history.Runs("j")
			require.Len(h.t, runs, 1, "crash after %s: runs", crashAfter)
			assert.Equal(h.t, id, runs[0].ID, "crash after %s: run ID", crashAfter)
			assert.Equal(h.t, want, runs[0].Outcome, "crash after %s: outcome", crashAfter)
		}
		crashing(t, func(h *harness) {
			h.takesTenMinutes(jobs...)
			wait(2 * time.Minute)
			id, _ = h.Dispatcher.StartJob(h.t.Context(), "j", StartOptions{})
			wait(crashAfter)
		}, check, check)
	}
}
