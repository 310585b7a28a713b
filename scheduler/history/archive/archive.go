// Package archive keeps the records of all nodes for months, in archive.db beside the history. Start with
// [Open] and [Archive]. A [Query] selects records, and [Limits] controls how many are kept.
//
// Package history holds the recent records in memory. The archive receives each of its records, writes them in
// batches, and holds none in memory. At startup, the archive copies any records that it is missing from the
// history, which repairs the effects of a crash.
//
// Scheduling never depends on the archive, and archived records are never copied back to the history. So
// neither a restored snapshot nor a failure of this file can start or delay a job.
//
// Adding records is commutative and idempotent. Each archive numbers its records in the order of their arrival,
// whatever their source. This numbered list is called the log. A node reads the logs of its peers, and requests the
// records that it is missing and has not pruned.
package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/internal/boltfile"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
)

const (
	// maxPending bounds the records that wait while the file cannot be written.
	maxPending = 50_000
	// chunk is how many records one transaction restores or removes.
	chunk = 1000
)

// ErrNoFile is returned by operations that need a data directory.
var ErrNoFile = errors.New("this agent runs in memory, without a data directory")

// Config holds the settings of Open.
type Config struct {
	Dir    string      // the data directory; if it is "", queries are answered from Recent
	Recent *history.DB // the source of the records
	Logger hclog.Logger
	Now    func() time.Time // nil: time.Now
	// RetentionTime replaces Now for Limits.MaxAge, unless it is nil. See history.DB.RetentionTime.
	RetentionTime func() time.Time
	// Ask sends a request to Archive.Answer of another node. It returns the zero Reply if that node has no archive. Ask
	// is needed only for CatchUp.
	Ask func(ctx context.Context, node string, r Request) (Reply, error)
}

// Archive stores and finds records. Its methods are safe for concurrent use.
type Archive struct {
	cfg     Config
	file    *file // valid once opened is set
	opened  atomic.Bool
	gaps    gaps
	marks   marksCache
	cache   atomic.Pointer[Cache] // may be nil
	created time.Time
	pruner  pruner
	puller  puller
	stalled func() bool // see history.DB.Stalled

	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup

	flushing sync.Mutex            // held while the pending records are written
	outdated atomic.Bool           // the history may contain records that are neither archived nor pending
	failure  atomic.Pointer[error] // the error of the last write or of Open, or nil

	mu      sync.Mutex // guards what follows
	pending []history.Record
	writing []history.Record        // what write has taken from pending
	fresh   map[history.Record]bool // the pending records that no write has included yet
	evicted map[history.Record]bool // the fresh records that the history has evicted
	queued  chan struct{}           // signals a pending record
	urgent  chan struct{}           // signals that evicted has grown
	cursors map[string]cursor       // the cursors that are not in the file yet, by node
}

var _ history.Sink = (*Archive)(nil)

// Open opens or creates the archive. It never fails, because jobs must run without it: a damaged file is renamed
// and replaced, and after another error the archive works without a file until it can open one. Both are logged.
func Open(cfg Config) *Archive {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.RetentionTime == nil {
		cfg.RetentionTime = cfg.Now
	}
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	a := &Archive{cfg: cfg, created: cfg.Now(), stalled: cfg.Recent.Stalled, urgent: make(chan struct{}, 1)}
	a.cursors = make(map[string]cursor)
	a.fresh, a.evicted = make(map[history.Record]bool), make(map[history.Record]bool)
	a.pruner.Archive = a
	a.pruner.wake = make(chan struct{}, 1)
	a.pruner.active = make(chan struct{}, 1)
	a.queued = make(chan struct{}, 1)
	a.puller.Archive = a
	a.puller.wake = make(chan struct{}, 1)
	a.ctx, a.cancel = context.WithCancel(context.Background())
	a.gaps.began = a.created
	a.outdated.Store(true)
	if cfg.Dir != "" {
		if err := a.open(); err != nil {
			cfg.Logger.Error("cannot open the archive: keeping new records in memory, and trying again", "error", err)
		}
	}
	cfg.Recent.Feed(a)
	return a
}

// open opens the file. After Start, only the pruner calls it.
func (a *Archive) open() error {
	path := filepath.Join(a.cfg.Dir, "archive.db")
	f, err := openFile(path, a.created, a.cfg.Now, a.load)
	if errors.Is(err, boltfile.ErrDamaged) && os.Rename(path, path+".damaged") == nil {
		a.cfg.Logger.Error("the archive is damaged: starting a new archive", "error", err, "moved_to", path+".damaged")
		f, err = openFile(path, a.created, a.cfg.Now, a.load)
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", path, err)
		a.failure.Store(&err)
		return err
	}
	a.file = f
	a.failure.Store(nil)
	a.opened.Store(true)
	return nil
}

// hasFile reports whether the file was opened. Until then, the archive answers from the history.
func (a *Archive) hasFile() bool { return a.opened.Load() }

// Start begins to write, prune and catch up in the background.
func (a *Archive) Start() {
	if a.cfg.Dir == "" {
		return
	}
	a.done.Go(a.pruner.run)
	a.done.Go(a.puller.run)
	a.done.Go(a.writeInBackground)
}

// Close writes the pending records and closes the file.
func (a *Archive) Close() error {
	a.cancel()
	a.done.Wait()
	if !a.hasFile() {
		return nil
	}
	_ = a.flushWithCursors() // the next agent finds the records in the history
	return a.file.close()
}

// wait waits for d or a signal, and returns false after Close.
func (a *Archive) wait(d time.Duration, signal <-chan struct{}) bool {
	select {
	case <-time.After(d):
	case <-signal:
	case <-a.ctx.Done():
	}
	return a.ctx.Err() == nil
}

// Keep queues a record for the file.
func (a *Archive) Keep(r history.Record) {
	if a.cfg.Dir == "" {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	notify.Send(a.queued)
	notify.Send(a.pruner.active)
	a.pending = append(a.pending, r)
	a.fresh[r] = true
	stuck := len(a.writing) > 0 || !a.hasFile() // otherwise write applies the limit
	if stuck && len(a.pending) > 2*maxPending {
		a.pending = slices.Clone(a.limit(a.pending))
		clear(a.fresh)
		clear(a.evicted)
	}
}

// limit returns the newest maxPending records, and records a gap for the records that it drops.
func (a *Archive) limit(records []history.Record) []history.Record {
	extra := max(0, len(records)-maxPending)
	if extra > 0 {
		a.SetGap(history.Gap{ID: "unwritten " + a.created.String(), From: slices.MinFunc(records[:extra], byTime).Time(), To: a.cfg.Now()})
		a.outdated.Store(true)
	}
	return records[extra:]
}

// Evicted requests an early write if the evicted record is still pending, because a crash would now lose the record.
func (a *Archive) Evicted(r history.Record) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fresh[r] {
		a.evicted[r] = true
		notify.Send(a.queued)
		notify.Send(a.urgent)
	}
}

// flush writes all pending records.
func (a *Archive) flush() error { return a.write(false) }

// write writes the pending records, or only the urgent ones. After an error they stay pending, up to maxPending.
func (a *Archive) write(onlyUrgent bool) error {
	a.flushing.Lock()
	defer a.flushing.Unlock()
	a.mu.Lock()
	records, evicted := a.pending, a.evicted
	a.writing = records
	a.pending = nil
	a.evicted = make(map[history.Record]bool)
	a.mu.Unlock()

	var later []history.Record
	if onlyUrgent {
		records, later = a.splitOffUrgent(records, evicted) // It calls the history, which calls Keep under its own lock.
	}
	a.mu.Lock()
	for _, r := range records {
		delete(a.fresh, r)
	}
	a.mu.Unlock()

	if a.outdated.Swap(false) {
		records = append(a.unarchived(a.cfg.Recent.Records()), records...)
	}
	err := a.saveGaps()
	for err == nil && len(records) > 0 {
		n := min(maxBatch, len(records))
		_, err = a.store(records[:n])
		if err == nil {
			records = records[n:]
		}
	}
	a.mu.Lock()
	a.writing = nil
	a.pending = slices.Concat(a.limit(records), later, a.pending)
	a.mu.Unlock()
	var failure *error
	if err != nil {
		failure = &err
	}
	failedBefore := a.failure.Swap(failure) != nil
	switch {
	case err != nil && !failedBefore:
		a.cfg.Logger.Error("failed to write the archive, keeping new records in memory", "file", a.file.path, "error", err)
	case err == nil && failedBefore:
		a.cfg.Logger.Info("archive writes have recovered", "file", a.file.path)
	}
	return err
}

func byTime(a, b history.Record) int { return a.Time().Compare(b.Time()) }

// unarchived returns the given records that belong in the file but are missing from it, oldest first.
func (a *Archive) unarchived(records []history.Record) []history.Record {
	known := make([]bool, len(records))
	_ = a.file.view(func(t *txn) error { // after an error, the write fails too
		oldest := a.oldest(t)
		for i, r := range records {
			s, p := seriesOf(r), positionOf(r)
			isPrunable := r.Annotation != nil && !r.Annotation.Standing
			known[i] = t.has(s, p) || (isPrunable && t.pruned(s, p, oldest))
		}
		return nil
	})
	var rest []history.Record
	for i, r := range records {
		if !known[i] {
			rest = append(rest, r)
		}
	}
	slices.SortFunc(rest, byTime)
	return rest
}

// store adds records in one transaction, and returns how many were new.
func (a *Archive) store(records []history.Record) (added int, err error) {
	if len(records) == 0 {
		return 0, nil
	}
	err = a.file.update(func(t *txn) error {
		for _, r := range records {
			if !r.Valid() {
				continue
			}
			if t.add(r) > 0 {
				added++
			}
		}
		return nil
	})
	return added, err
}

// read tries to write the pending records, and then runs a read transaction.
func (a *Archive) read(do func(*txn) error) error {
	if a.writeError() == nil {
		_ = a.flush() // Coverage reports unwritten records as a gap.
	}
	return a.file.view(do)
}

// writeError returns why records cannot be written now, or nil. The history is on the same disk, and is the first to
// notice if the disk hangs.
func (a *Archive) writeError() error {
	if a.stalled() {
		return history.ErrStalled
	}
	if err := a.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// SetLimits replaces the limits, and applies them in the background. Nothing is pruned before the first call.
func (a *Archive) SetLimits(l Limits) {
	defer notify.Send(a.pruner.active)
	if before := a.pruner.limits.Swap(&l); before != nil && *before != l {
		notify.Send(a.pruner.wake)
	}
}

// SetOutputs makes the stored output part of the limits. It must be called before Start.
func (a *Archive) SetOutputs(o Outputs) { a.pruner.outputs = o }

// HasRoom reports whether more output may be stored. It is false while the disk is nearly full, or the output
// still exceeds the limit after pruning. It measures the disk each time, because a job can fill it between two checks.
func (a *Archive) HasRoom() bool {
	notify.Send(a.pruner.active)
	return !a.pruner.outputFull.Load() && diskOf(a.pruner.cfg.Dir).spare() >= 0
}

// Usage is the state of the data directory. Sizes are in bytes, and are 0 if there is no data directory.
type Usage struct {
	Used, Limit int64 // by records and output
	Free        int64 // on the file system
	DiskFull    bool  // see HasRoom
	Err         error // why records cannot be written; nil if they can
}

// Usage returns the state of the data directory as it was at most a minute ago.
func (a *Archive) Usage() (u Usage) {
	if last := a.pruner.usage.Load(); last != nil {
		u = *last
	}
	u.Err = cmp.Or(u.Err, a.writeError(), a.cfg.Recent.WriteError())
	return u
}
