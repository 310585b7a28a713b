package history

import (
	"errors"
	"io/fs"
	"sync/atomic"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/yacron2/yacron2/internal/boltfile"
	"github.com/yacron2/yacron2/internal/notify"
)

const (
	// syncEvery is how old the last sync may be before the records of other nodes are synced too. If those are lost, the
	// node requests them again. But only a sync shows whether the disk still works.
	syncEvery = time.Minute
	// commitEvery is how old the last commit may be before the next change causes one.
	commitEvery = time.Hour
	// retryEvery is how long to wait before a failed commit is tried again.
	retryEvery = 3 * time.Second
	// burstSize is how many jobs must be waiting for their start before a commit is postponed.
	burstSize = 10
)

// writer makes the changes of a DB durable. It usually syncs the write-ahead log, and occasionally commits to the
// database; see wal.go. The methods that submit changes do nothing on a nil writer.
type writer struct {
	cfg    FileConfig
	db     *bolt.DB
	opened fs.FileInfo // of db
	memory *DB
	wal    *wal

	wake     chan struct{} // there is something to write
	flushNow chan struct{} // a flush is waiting
	quit     chan struct{}
	done     chan struct{}

	// Owned by loop.
	committedAt  time.Time
	syncedAt     time.Time
	syncedNumber uint64        // changes.number at that time
	failedAt     time.Time     // of the last commit that failed
	recovered    *recoveredWAL // nil once the database includes it
	walScale     atomic.Int64  // see commitSize
	reserved     int64         // how many bytes are allocated for the log
	marker       *marker
	unmarked     Span  // when grants could be neither stored nor marked
	closeErr     error // why the last changes are not on disk

	// Guarded by memory.mu.
	uncommitted *batch
	pending     *request
	writing     *request // nil between writes
	err         error    // of the last commit; only loop changes it
	overdue     bool     // nobody waits for writing any more; see watch
	slow        bool     // the newest write, finished or not, was overdue
}

// request says what the next write must achieve.
type request struct {
	since   time.Time      // of the first change; zero: none
	sync    bool           // a change exists only on this node
	grants  bool           // local jobs start after the write, even if it fails
	commit  bool           // a reader needs the changes in the database
	waiting []chan<- error // receive the result
}

func (w *writer) locked(do func()) {
	w.memory.mu.Lock()
	defer w.memory.mu.Unlock()
	do()
}

// put queues a value, which must not change afterwards; memory.mu is held.
func (w *writer) put(k key, value any) {
	if w == nil {
		return
	}
	if w.pending.since.IsZero() {
		w.pending.since = time.Now()
	}
	w.pending.sync = w.pending.sync || !isCopy(k, value)
	switch b := w.uncommitted; {
	case len(b.changes) >= w.cfg.QueueLimit:
		b.changes, b.rewrite = nil, true
	case !b.rewrite:
		b.changes[k] = value
	}
	if len(w.wal.changes) >= w.cfg.QueueLimit {
		w.wal.skip()
	}
	w.wal.changes[k] = value
	notify.Send(w.wake)
}

func (w *writer) delete(k key) { w.put(k, nil) }

// view runs a read transaction.
func (w *writer) view(read func(*bolt.Tx) error) error {
	err := boltfile.Guard(func() error { return w.db.View(read) })
	if errors.Is(err, bolterrors.ErrDatabaseNotOpen) {
		return ErrClosed
	}
	return err
}

func (w *writer) update(write func(*bolt.Tx) error) error {
	return boltfile.Guard(func() error { return w.db.Update(write) })
}

// loop serves requests until Close.
func (w *writer) loop() {
	defer close(w.done)
	for w.await() && w.pause(w.cfg.WriteDelay) {
		_ = w.serve(w.store) // finishCommit logs a failure.
	}
	w.closeErr = w.serve(w.storeLast)
	w.logUnmarkedGrants()
}

// await waits for something to write: a change, the retry of a commit, or the heartbeat while runs are in progress. It
// returns false after Close.
func (w *writer) await() bool {
	var due <-chan time.Time
	w.memory.mu.RLock()
	if w.err != nil {
		due = time.After(retryEvery - time.Since(w.failedAt))
	} else if len(w.memory.records.own.started.byID) > 0 {
		due = time.After(w.cfg.AliveEvery - time.Since(w.syncedAt))
	}
	w.memory.mu.RUnlock()
	select {
	case <-w.wake:
	case <-due:
	case <-w.quit:
		return false
	}
	return true
}

// pause waits for d or a flush. It returns false after Close.
func (w *writer) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-w.flushNow:
	case <-w.quit:
		return false
	}
	return true
}

// serve passes the pending request to store, and tells those who wait for it.
func (w *writer) serve(store func(*request) error) error {
	r, finish := w.watch()
	err := store(r)
	if err != nil && r.grants && w.markUnstoredGrants() == nil {
		err = markedError{err}
	}
	finish()
	for _, waiting := range r.waiting {
		waiting <- err
	}
	return err
}

// markedError is the error of a write whose grants are protected by the marker.
type markedError struct{ error }

func (e markedError) Unwrap() error { return e.error }

// store writes the changes so far in the cheapest way that satisfies a request. If the database cannot be written it
// uses the log, and the other way round.
func (w *writer) store(r *request) error {
	_, number := w.memory.ReplicaID()
	<-w.appended()
	commitsFirst := w.needsCommit(r)
	if commitsFirst && w.commit(w.take()) == nil {
		return nil
	}
	if !w.needsSync(r, number) {
		return nil
	}
	if w.syncWAL() {
		w.syncedAt, w.syncedNumber = time.Now(), number
		return nil
	}
	// While commits fail, an additional attempt is made only for a caller that has no alternative. Grants have the marker.
	isWorthTrying := w.err == nil || len(r.waiting) > 0 && !r.grants
	if !commitsFirst && isWorthTrying {
		return w.commit(w.take())
	}
	return w.err
}

// storeLast makes the last commit, after which the database is complete without the log.
func (w *writer) storeLast(*request) error {
	<-w.appended()
	close(w.wal.quit)
	<-w.wal.done
	if w.commit(w.take()) == nil {
		// A separate commit for the header frees the pages that the next agent needs to change it back on a full disk.
		_ = w.update(header{format: format}.write) // A failure leaves the files as a crash would.
		return nil
	}
	if w.syncWAL() {
		return nil
	}
	return w.err
}

func (w *writer) needsCommit(r *request) bool {
	w.memory.mu.RLock()
	defer w.memory.mu.RUnlock()
	switch {
	case r.commit:
		return true
	case w.err != nil:
		return time.Since(w.failedAt) >= retryEvery
	case w.uncommitted.rewrite || w.wal.hasGap():
		return true
	case len(w.memory.starting) >= burstSize: // A commit would take CPU time from the jobs that are about to start.
		return w.wal.size >= w.commitSize()+walSpare/2*w.cfg.WALSize
	}
	isQueueLong := len(w.uncommitted.changes) >= w.cfg.QueueLimit*3/4 // A full queue would cause a rewrite.
	return w.wal.size >= w.commitSize() || isQueueLong || time.Since(w.committedAt) >= commitEvery
}

func (w *writer) needsSync(r *request, number uint64) bool {
	w.memory.mu.RLock()
	defer w.memory.mu.RUnlock()
	age := time.Since(w.syncedAt)
	heartbeatDue := len(w.memory.records.own.started.byID) > 0 && age >= w.cfg.AliveEvery
	hasOwnChanges := r.sync || number != w.syncedNumber
	return hasOwnChanges || len(r.waiting) > 0 || heartbeatDue || w.slow || age >= syncEvery
}

func (w *writer) commit(b *batch) error {
	err := w.update(func(tx *bolt.Tx) error {
		if err := w.replay(tx); err != nil {
			return err
		}
		w.scaleWAL(tx)
		return b.write(tx)
	})
	w.finishCommit(b, err)
	return err
}

// finishCommit notes the result of a commit. After a failure, the next commit includes the batch.
func (w *writer) finishCommit(b *batch, err error) {
	switch {
	case err != nil && w.err == nil:
		w.cfg.Logger.Error("failed to write history, keeping it in memory", "file", w.cfg.Path, "error", err)
	case err == nil && w.err != nil:
		w.cfg.Logger.Info("history writes have recovered", "file", w.cfg.Path)
	}
	if err != nil {
		w.failedAt = time.Now()
		w.locked(func() {
			w.err = err
			w.uncommitted = b.followedBy(w.uncommitted)
		})
		return
	}
	if w.recovered != nil {
		w.recovered = nil
		removeOldLogs(w.cfg.Path)
	}
	w.committedAt = time.Now()
	w.syncedAt, w.syncedNumber = w.committedAt, b.progress.Number
	w.locked(func() {
		w.err = nil
		w.wal.active = b.header.wal != ""
		w.wal.committed, w.wal.synced = b.header.walSequence, b.header.walSequence
	})
	w.marker.clear()
	w.unmarked = Span{}
	w.openWAL()
	w.reserveWAL()
}

// take completes the batch of the changes since the last commit, and starts a new one.
func (w *writer) take() *batch {
	h := w.memory
	// Readers do not use uncommitted, so a snapshot need not block them.
	h.mu.RLock()
	defer h.mu.RUnlock()
	b := w.uncommitted
	w.uncommitted = newBatch()
	if b.rewrite {
		b.changes = h.snapshot()
	}
	b.replicaID = h.replicaID + " " + w.cfg.Node
	b.progress = w.progress(h.now())
	b.header = header{format: formatInUse, walSequence: w.wal.last, walReserved: w.reserved}
	if w.wal.file != nil {
		b.header.wal = w.wal.id
	}
	return b
}

// progress returns the present values; memory.mu is held.
func (w *writer) progress(now time.Time) progress {
	return progress{Number: w.memory.number, Alive: now.UTC(), Aged: w.memory.aged.advance(now).UTC()}
}
