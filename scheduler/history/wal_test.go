package history

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// disk intercepts the write-ahead log of a history, and knows which part of it would survive a power failure.
type disk struct {
	WALFile
	t    *testing.T
	path string

	mu              sync.Mutex
	written, synced []byte
	end             int // of the newest write
	operations      int
	failAt          int // the write or sync that fails; 0: none
	afterWrite      func()
}

func newDisk(t *testing.T) *disk {
	return &disk{t: t, path: filepath.Join(t.TempDir(), "history.db"), afterWrite: func() {}}
}

func (d *disk) open(walSize int64) *DB {
	cfg := DefaultFileConfig(d.path)
	cfg.WALSize, cfg.MaxWALScale = walSize, 1
	cfg.WrapWAL = func(f WALFile) WALFile {
		d.WALFile = f
		return d
	}
	h, err := OpenFile(cfg)
	must(d.t, err)
	d.written, _ = os.ReadFile(walPath(d.path)) // the reserve, if the log could be created
	d.synced = bytes.Clone(d.written)
	return h
}

func (d *disk) database() []byte {
	data, err := os.ReadFile(d.path)
	must(d.t, err)
	return data
}

func (d *disk) WriteAt(data []byte, at int64) (n int, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.operations++; d.operations == d.failAt {
		data, err = data[:len(data)/2], syscall.ENOSPC
	}
	d.written = append(d.written, make([]byte, max(0, int(at)+len(data)-len(d.written)))...)
	copy(d.written[at:], data)
	d.end = int(at) + len(data)
	d.afterWrite()
	n, failure := d.WALFile.WriteAt(data, at)
	return n, cmp.Or(err, failure)
}

func (d *disk) Sync() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.operations++; d.operations == d.failAt {
		d.written = bytes.Clone(d.synced) // The kernel drops the pages.
		return syscall.EIO
	}
	d.synced = bytes.Clone(d.written)
	return nil
}

// torn returns the log after a power failure that has lost some of the blocks that were not synced.
func (d *disk) torn(isLost func(block int) bool) []byte {
	log, old := bytes.Clone(d.written), slices.Concat(d.synced, make([]byte, len(d.written)))
	for i := range log {
		if isLost(i / 128) {
			log[i] = old[i]
		}
	}
	return log
}

func recoverFrom(t *testing.T, database, log []byte) *DB {
	path := filepath.Join(t.TempDir(), "history.db")
	must(t, os.WriteFile(path, database, 0o600))
	must(t, os.WriteFile(walPath(path), log, 0o600))
	return openPath(t, path)
}

const (
	grants    = 8
	smallWAL  = 3000 // bytes, so that the log is overwritten several times
	grantsKey = "grants"
)

// grantRuns grants and ends some runs. It calls durable with the number of grants whenever one more must survive.
func grantRuns(t *testing.T, h *DB, durable func(int)) {
	for n := range grants {
		run := finished("j", n)
		must(t, h.AddStarting(t.Context(), []Starting{{Run{ID: run.ID, Job: "j"}, grantsKey, make([]byte, n+1)}}, true))
		durable(n + 1)
		must(t, h.AddRun(run))
		synctest.Wait()
	}
}

// wantGrants checks that a recovered history has the durable grants, and exactly one record for each grant that it has.
func wantGrants(t *testing.T, h *DB, durable int) {
	t.Helper()
	defer h.Close()
	if fence := h.LocalKV.Fence(); !fence.IsZero() {
		t.Errorf("a fence at %v, although nothing durable was lost", fence)
	}
	got := len(h.LocalKV.Get(grantsKey))
	if runs := ids(h.Runs("j")); got < durable || !slices.Equal(runs, wantIDs("j", 0, got)) {
		t.Errorf("%d grants and the runs %v, although %d grants were durable", got, runs, durable)
	}
}

func TestPowerFailsAtEachWrite(t *testing.T) {
	testutil.Costly(t)
	synctest.Test(t, func(t *testing.T) {
		d, durable := newDisk(t), 0
		var checks []func()
		d.afterWrite = func() {
			database, durable, last := d.database(), durable, (d.end-2)/128
			for _, log := range [][]byte{
				d.synced,
				bytes.Clone(d.written),
				d.torn(func(block int) bool { return block == last }),
				d.torn(func(block int) bool { return block%7 == d.operations%7 }),
			} {
				checks = append(checks, func() { wantGrants(t, recoverFrom(t, database, log), durable) })
			}
		}
		h := d.open(smallWAL)
		grantRuns(t, h, func(n int) { durable = n })
		must(t, h.Close())
		if used := len(bytes.TrimRight(d.written, "\x00")); used > 2*smallWAL {
			t.Errorf("the log has grown to %d bytes", used)
		}
		for _, check := range checks {
			check()
		}
	})
}

func TestEachWriteAndSyncOfTheLogFails(t *testing.T) {
	testutil.Costly(t)
	for failAt, operations := 1, 1; failAt <= operations; failAt++ {
		synctest.Test(t, func(t *testing.T) {
			d := newDisk(t)
			d.failAt = failAt
			h := d.open(smallWAL)
			grantRuns(t, h, func(n int) {
				if since := d.operations - failAt; 0 <= since && since < 6 { // the next two grants
					wantGrants(t, recoverFrom(t, d.database(), d.synced), n)
				}
			})
			must(t, h.Close())
			operations = d.operations
		})
	}
}

func TestEntriesDuringACommitSurvive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDisk(t)
		h := d.open(smallWAL)
		defer h.Close()
		grant := func(n int) {
			must(t, h.AddStarting(t.Context(), []Starting{{Run{ID: finished("j", n).ID, Job: "j"}, grantsKey, make([]byte, n+1)}}, false))
			wantGrants(t, recoverFrom(t, d.database(), d.written), n+1)
		}
		grant(0)
		synctest.Wait()
		b := h.writer.take()
		grant(1)
		must(t, h.writer.commit(b))
		grant(2)
	})
}

func TestGrantsAreCommittedIfTheLogCannotBeCreated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDisk(t)
		must(t, os.Mkdir(walPath(d.path), 0o700))
		h := d.open(smallWAL)
		defer h.Close()
		grantRuns(t, h, func(n int) { wantGrants(t, recoverFrom(t, d.database(), nil), n) })
	})
}

// Version 0.5 opens only files with the format "1".
func TestOnlyACompleteDatabaseHasTheOldFormat(t *testing.T) {
	d := newDisk(t)
	storedFormat := func() (found string) {
		path := filepath.Join(t.TempDir(), "copy")
		must(t, os.WriteFile(path, d.database(), 0o600))
		db, err := bolt.Open(path, 0o600, nil)
		must(t, err)
		defer db.Close()
		must(t, db.View(func(tx *bolt.Tx) error { found = string(bucket(tx, bucketMeta).Get(keyFormat)); return nil }))
		return found
	}
	h := d.open(smallWAL)
	inUse := storedFormat()
	must(t, h.Close())
	if closed := storedFormat(); inUse == "1" || closed != "1" {
		t.Errorf("the format is %q while the file is in use, and %q afterwards", inUse, closed)
	}
}

// runSink collects the IDs of the runs that it receives.
type runSink map[string]bool

func (s runSink) Keep(r Record) { s[r.Run.ID] = true }
func (runSink) Evicted(Record)  {}
func (runSink) SetGap(Gap)      {}

// On a full disk, the log has the only copy of the runs that are no longer among the most recent.
func TestSinkGetsTheRecordsOfAReplayedLog(t *testing.T) {
	const runs = 70
	d := newDisk(t)
	h := d.open(1 << 20)
	defer h.Close()
	for n := range runs {
		must(t, h.AddRun(finished("j", n)))
		<-h.writer.appended()
	}
	crashed := newDisk(t)
	must(t, os.CopyFS(filepath.Dir(crashed.path), os.DirFS(filepath.Dir(d.path))))

	next := crashed.open(1 << 20)
	defer next.Close()
	sink := runSink{}
	next.Feed(sink)
	if len(sink) != runs {
		t.Errorf("the sink has got %d runs, want %d", len(sink), runs)
	}
}

func TestLargeDatabaseIsCommittedLessOften(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := DefaultFileConfig(filepath.Join(t.TempDir(), "history.db"))
		cfg.WALSize, cfg.MaxWALScale = 32<<10, 4
		h, err := OpenFile(cfg)
		must(t, err)
		defer h.Close()
		if got := h.writer.commitSize(); got != cfg.WALSize {
			t.Errorf("an empty database is committed at %d bytes, want %d", got, cfg.WALSize)
		}

		for i := range 2000 {
			must(t, h.AddRun(Run{ID: fmt.Sprint(i), Job: fmt.Sprint("job-", i), Outcome: Success, StartedAt: time.Now(), FinishedAt: time.Now()}))
			if i%100 == 0 {
				must(t, h.flush(t.Context()))
			}
		}
		want := cfg.MaxWALScale * cfg.WALSize
		if got := h.writer.commitSize(); got != want {
			t.Errorf("a large database is committed at %d bytes, want %d", got, want)
		}
		log, err := os.Stat(walPath(cfg.Path))
		must(t, err)
		if spare := log.Size() - want; spare < walSpare*cfg.WALSize {
			t.Errorf("the log has %d bytes reserved for a full disk, want %d", spare, walSpare*cfg.WALSize)
		}
	})
}
