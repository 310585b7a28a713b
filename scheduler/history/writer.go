package history

import (
	"cmp"
	"errors"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/yacron2/yacron2/internal/boltfile"
	"github.com/yacron2/yacron2/internal/notify"
)

// How long to wait before a failed write is tried again.
const (
	retryFirst = time.Second
	retryMax   = time.Minute
)

const (
	// syncEvery is how old the last sync may be before the records of other nodes are synced too. If those are lost, the
	// node requests them again. But only a sync shows whether the disk still works.
	syncEvery = time.Minute
	// commitEvery is how old the last commit may be before the next change causes one.
	commitEvery = time.Hour
)

// writer makes the changes of a DB durable. It usually syncs the write-ahead log, and occasionally commits to the
// database; see wal.go. The methods that submit changes do nothing on a nil writer.
type writer struct {
	cfg    FileConfig
	db     *bolt.DB
	memory *DB
	wal    *wal

	wake     chan struct{} // there is something to write
	flushNow chan struct{} // a flush is waiting
	quit     chan struct{}
	done     chan struct{}

	// Owned by loop.
	committedAt  time.Time
	syncedAt     time.Time
	syncedNumber uint64 // changes.number at that time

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

// open loads the file. If only the commit of the result fails, as on a full disk, loop tries again.
func (w *writer) open() error {
	var b *batch
	err := w.update(func(tx *bolt.Tx) error {
		if err := w.memory.load(tx); err != nil {
			return err
		}
		w.openWAL()
		w.wal.skip() // The commit includes what load has changed.
		loaded := w.take()
		// The recovered runs are those of an earlier agent too, so their pending reports are read back.
		if err := cmp.Or(loaded.write(tx), read(tx, bucketUnreported, w.memory.loadUnreported)); err != nil {
			return err
		}
		b = loaded
		return nil
	})
	if b == nil || errors.Is(err, ErrDamaged) {
		return err
	}
	w.finishCommit(b, err)
	if err != nil {
		notify.Send(w.wake)
	}
	return nil
}

func (w *writer) update(write func(*bolt.Tx) error) error {
	return boltfile.Guard(func() error { return w.db.Update(write) })
}

// loop serves requests until Close. It then makes a last commit, after which the database needs no log.
func (w *writer) loop() {
	defer close(w.done)
	for retry := retryFirst; w.await() && w.pause(w.cfg.WriteDelay); {
		w.serve(w.store)
		if w.err == nil {
			retry = retryFirst
			continue
		}
		w.pause(retry)
		retry = min(2*retry, retryMax)
		notify.Send(w.wake)
	}
	w.serve(w.storeLast)
}

// await waits for something to write, which includes the heartbeat while runs are in progress. It returns
// false after Close.
func (w *writer) await() bool {
	var alive <-chan time.Time
	w.memory.mu.RLock()
	if len(w.memory.records.own.started.byID) > 0 {
		alive = time.After(w.cfg.AliveEvery - time.Since(w.syncedAt))
	}
	w.memory.mu.RUnlock()
	select {
	case <-w.wake:
	case <-alive:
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
func (w *writer) serve(store func(*request)) {
	r, finish := w.watch()
	store(r)
	finish()
	for _, waiting := range r.waiting {
		waiting <- w.err
	}
}

// store writes the changes so far in the cheapest way that satisfies a request.
func (w *writer) store(r *request) {
	_, number := w.memory.Origin()
	<-w.appended()
	switch {
	case w.needsCommit(r):
	case !w.needsSync(r, number):
		return
	case w.wal.file.Sync() == nil:
		w.syncedAt, w.syncedNumber = time.Now(), number
		return
	default: // After a failed sync, the kernel may drop the pages, so a later sync proves nothing.
		w.locked(func() { w.wal.lost = w.wal.last })
	}
	w.openWAL()
	w.commit(w.take())
}

func (w *writer) storeLast(*request) {
	<-w.appended()
	close(w.wal.quit)
	<-w.wal.done
	b := w.take()
	b.wal = ""
	w.commit(b)
	switch {
	case w.wal.file == nil:
	case w.err == nil:
		_ = w.wal.file.Truncate(0) // The entries are ignored anyway. The file stays, because the inodes could run out.
	default:
		_ = w.wal.file.Sync() // Close returns the error of the commit.
	}
}

func (w *writer) needsCommit(r *request) bool {
	w.memory.mu.RLock()
	defer w.memory.mu.RUnlock()
	walIsUnusable := w.wal.hasGap() || w.wal.size >= w.cfg.WALSize
	return r.commit || w.uncommitted.rewrite || walIsUnusable || time.Since(w.committedAt) >= commitEvery
}

func (w *writer) needsSync(r *request, number uint64) bool {
	w.memory.mu.RLock()
	defer w.memory.mu.RUnlock()
	age := time.Since(w.syncedAt)
	heartbeatDue := len(w.memory.records.own.started.byID) > 0 && age >= w.cfg.AliveEvery
	hasOwnChanges := r.sync || number != w.syncedNumber
	return hasOwnChanges || len(r.waiting) > 0 || heartbeatDue || w.slow || age >= syncEvery
}

func (w *writer) commit(b *batch) { w.finishCommit(b, w.update(b.write)) }

// finishCommit notes the result of a commit. After a failure, the next commit writes everything anew.
func (w *writer) finishCommit(b *batch, err error) {
	switch {
	case err != nil && w.err == nil:
		w.cfg.Logger.Error("failed to write history, keeping it in memory", "file", w.cfg.Path, "error", err)
	case err == nil && w.err != nil:
		w.cfg.Logger.Info("history writes have recovered", "file", w.cfg.Path)
	}
	if err != nil {
		w.locked(func() { w.err, w.uncommitted = err, &batch{rewrite: true} })
		return
	}
	if w.committedAt.IsZero() {
		removeLegacyLogs(w.cfg.Path)
	}
	w.committedAt = time.Now()
	w.syncedAt, w.syncedNumber = w.committedAt, b.progress.Number
	w.locked(func() {
		w.err = nil
		w.wal.active, w.wal.committed = b.wal != "", b.walSequence
	})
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
	b.origin = h.origin + " " + w.cfg.Node
	b.progress = w.progress(h.now())
	b.walSequence = w.wal.last
	if w.wal.file != nil {
		b.wal = w.wal.id
	}
	return b
}

// progress returns the present values; memory.mu is held.
func (w *writer) progress(now time.Time) progress {
	return progress{Number: w.memory.number, Alive: now.UTC(), Aged: w.memory.aged.advance(now).UTC()}
}
