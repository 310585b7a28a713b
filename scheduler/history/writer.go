package history

import (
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

// Limits for the changes that go to the copyLog instead of the database.
const (
	commitEvery = time.Minute // the age of the last commit. Only a commit shows whether the disk still works
	maxLogged   = 200         // changes in a batch. More of them fill the pages that a commit writes
)

// writer collects the changes of a DB and commits them in batches, from one goroutine. The methods that
// submit changes do nothing on a nil writer.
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
	err         error     // of the last commit; it changes only while memory.mu is held
	committedAt time.Time // when the last successful one ended
	copies      *copyLog

	// Guarded by memory.mu.
	pending *batch
	writing *batch // nil between commits
	overdue bool   // nobody waits for writing any more; see watch
	slow    bool   // the newest commit, finished or not, was overdue
}

// put queues a value, which must not change afterwards; memory.mu is held.
func (w *writer) put(k key, value any) {
	if w == nil {
		return
	}
	if w.pending.since.IsZero() {
		w.pending.since = time.Now()
	}
	switch b := w.pending; {
	case len(b.changes) >= w.cfg.QueueLimit:
		b.changes, b.rewrite = nil, true
	case !b.rewrite:
		b.changes[k] = value
	}
	notify.Send(w.wake)
}

func (w *writer) delete(k key) { w.put(k, nil) }

func (w *writer) writeAhead(run Starting, number uint64) {
	if w != nil {
		w.wal.add(walLine{run, number})
	}
}

func (w *writer) awaitWAL() {
	if w != nil {
		w.wal.await()
	}
}

// view runs a read transaction.
func (w *writer) view(read func(*bolt.Tx) error) error {
	err := boltfile.Guard(func() error { return w.db.View(read) })
	if errors.Is(err, bolterrors.ErrDatabaseNotOpen) {
		return ErrClosed
	}
	return err
}

// update runs a write transaction, which must include the changes of the copyLog.
func (w *writer) update(write func(*bolt.Tx) error) error {
	var id commitID
	err := boltfile.Guard(func() error {
		return w.db.Update(func(tx *bolt.Tx) error {
			if err := write(tx); err != nil {
				return err
			}
			id = lastCommit(tx)
			return nil
		})
	})
	if err == nil {
		w.copies.restart(id)
		w.committedAt = time.Now()
	}
	return err
}

// open loads the file. If only the commit of that fails, as on a full disk, loop tries again.
func (w *writer) open() error {
	loaded := false
	err := w.update(func(tx *bolt.Tx) error {
		if err := w.copies.replay(tx); err != nil {
			return err
		}
		err := w.memory.load(tx)
		loaded = err == nil
		return err
	})
	switch {
	case err == nil:
		w.wal.discardOld()
	case loaded && !errors.Is(err, ErrDamaged):
		w.pending = &batch{rewrite: true, failed: true}
		notify.Send(w.wake)
	default:
		return err
	}
	return nil
}

// loop stores batches until Close, and then commits a last one.
func (w *writer) loop() {
	defer close(w.done)
	for retry := retryFirst; w.await() && w.pause(w.cfg.WriteDelay); {
		w.store(w.take())
		if w.err == nil {
			retry = retryFirst
			continue
		}
		w.pause(retry)
		retry = min(2*retry, retryMax)
		notify.Send(w.wake)
	}
	w.commit(w.take())
}

// await waits for something to write, which includes the heartbeat while runs are in progress. It returns
// false after Close.
func (w *writer) await() bool {
	var alive <-chan time.Time
	w.memory.mu.RLock()
	if len(w.memory.records.own.started.byID) > 0 {
		alive = time.After(w.cfg.AliveEvery - time.Since(w.committedAt))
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

// store writes a batch to the copyLog if that suffices, and otherwise commits it.
func (w *writer) store(b *batch) {
	if !w.needsCommit(b) {
		finish := w.watch(b)
		err := w.copies.add(b.changes)
		finish()
		if err == nil {
			return
		}
	}
	w.commit(b)
}

func (w *writer) needsCommit(b *batch) bool {
	w.memory.mu.RLock()
	defer w.memory.mu.RUnlock()
	age := time.Since(w.committedAt)
	heartbeatDue := len(w.memory.records.own.started.byID) > 0 && age >= w.cfg.AliveEvery
	switch {
	case b.rewrite, w.slow, len(b.waiting) > 0:
		return true
	case heartbeatDue, age >= commitEvery:
		return true
	case b.number != w.copies.after.Number, len(b.changes) > maxLogged:
		return true
	}
	for k, value := range b.changes {
		if !isCopy(k, value) {
			return true
		}
	}
	return false
}

// commit writes a batch to the database and notifies its waiters.
func (w *writer) commit(b *batch) {
	w.copies.addTo(b)
	finish := w.watch(b)
	err := w.update(b.write)
	finish()
	if err == nil {
		w.wal.committed(b.walPosition)
	} else {
		w.memory.mu.Lock()
		w.pending = &batch{rewrite: true, failed: true, waiting: w.pending.waiting}
		w.memory.mu.Unlock()
	}
	switch {
	case err != nil && w.err == nil:
		w.cfg.Logger.Error("failed to write history, keeping it in memory", "file", w.cfg.Path, "error", err)
	case err == nil && w.err != nil:
		w.cfg.Logger.Info("history writes have recovered", "file", w.cfg.Path)
	}
	w.memory.mu.Lock()
	w.err = err
	w.memory.mu.Unlock()
	for _, waiting := range b.waiting {
		waiting <- err
	}
}

// take completes the pending batch and starts a new one.
func (w *writer) take() *batch {
	h := w.memory
	// Readers do not use pending, so a snapshot need not block them.
	h.mu.RLock()
	defer h.mu.RUnlock()
	b := w.pending
	w.pending = newBatch()
	if b.rewrite {
		b.changes = h.snapshot()
	}
	b.origin = h.origin + " " + w.cfg.Node
	b.number, b.now, b.walPosition = h.number, h.now(), w.wal.position()
	b.aged = h.aged.advance(b.now)
	return b
}
