package history

import (
	"context"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/internal/boltfile"
)

// How long to wait before a failed write is tried again.
const (
	retryFirst = time.Second
	retryMax   = time.Minute
)

// writer is the journal of a Memory: it gathers changes and writes them in batches,
// from one goroutine.
type writer struct {
	cfg    FileConfig
	db     *bolt.DB
	memory *Memory
	marks  *marks

	wake     chan struct{} // there is something to write
	flushNow chan struct{} // a flush is waiting
	quit     chan struct{}
	done     chan struct{}

	mu      sync.Mutex // guards what follows; taken after memory.mu
	pending batch
	closed  bool
	err     error // of the last write
}

var _ journal = (*writer)(nil)

func newWriter(cfg FileConfig, db *bolt.DB, memory *Memory, marks *marks) *writer {
	return &writer{
		marks:    marks,
		cfg:      cfg,
		db:       db,
		memory:   memory,
		wake:     make(chan struct{}, 1),
		flushNow: make(chan struct{}, 1),
		quit:     make(chan struct{}),
		done:     make(chan struct{}),
	}
}

func (w *writer) start() {
	go w.marks.work() // waited for in marks.stop
	go func() {       // waited for in stop
		defer close(w.done)
		w.loop()
	}()
}

// stop writes what is pending and ends. It reports false if that was done before.
func (w *writer) stop() bool {
	w.mu.Lock()
	first := !w.closed
	w.closed = true
	w.mu.Unlock()
	if first {
		close(w.quit)
	}
	<-w.done
	return first
}

func (w *writer) lastErr() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

// flush waits for the batch that holds everything so far.
func (w *writer) flush(ctx context.Context) error {
	outcome := make(chan error, 1)
	w.mu.Lock()
	if w.closed {
		w.mu.Unlock()
		return ErrClosed
	}
	w.pending.waiting = append(w.pending.waiting, outcome)
	w.mu.Unlock()
	notify(w.flushNow)
	notify(w.wake)
	select {
	case err := <-outcome:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (w *writer) loop() {
	retry := retryFirst
	for quit := false; !quit; {
		quit = w.await()
		if !quit {
			quit = w.pause(w.cfg.WriteDelay)
		}
		if w.commit() {
			retry = retryFirst
			continue
		}
		if !quit {
			quit = w.pause(retry)
			if quit {
				w.commit() // once more
			}
			notify(w.wake)
			retry = min(2*retry, retryMax)
		}
	}
}

// await waits for something to write. While runs are in progress, that includes the heartbeat. It
// reports whether the writer has to end.
func (w *writer) await() (quit bool) {
	var alive <-chan time.Time
	w.memory.mu.RLock()
	if len(w.memory.started.byID) > 0 {
		timer := time.NewTimer(w.cfg.AliveEvery)
		defer timer.Stop()
		alive = timer.C
	}
	w.memory.mu.RUnlock()
	select {
	case <-w.wake:
	case <-alive:
	case <-w.quit:
		return true
	}
	return false
}

// pause waits for d, a flush or stop.
func (w *writer) pause(d time.Duration) (quit bool) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-w.flushNow:
	case <-w.quit:
		return true
	}
	return false
}

// commit writes the pending batch and notifies its waiters.
func (w *writer) commit() bool {
	b, position := w.take()
	err := boltfile.Guard(func() error {
		return w.db.Update(func(tx *bolt.Tx) error { return b.write(tx, w.cfg.Now()) })
	})
	w.mu.Lock()
	before := w.err
	w.err = err
	if err != nil {
		w.pending.overflow()
		for key, value := range b.unreported {
			if _, newer := w.pending.unreported[key]; !newer {
				set(&w.pending.unreported, key, value)
			}
		}
	}
	w.mu.Unlock()
	switch {
	case err != nil && before == nil:
		w.cfg.Logger.Error("history is not written, it goes on in memory", "file", w.cfg.Path, "error", err)
	case err == nil && before != nil:
		w.cfg.Logger.Info("history is written again", "file", w.cfg.Path)
	}
	if err == nil {
		w.marks.committed(position)
	}
	for _, waiting := range b.waiting {
		waiting <- err
	}
	return err == nil
}

// take returns the pending batch and the position of the marks that it covers.
func (w *writer) take() (b batch, position uint64) {
	w.memory.mu.RLock()
	until := w.memory.until
	w.memory.mu.RUnlock()
	var watched time.Time
	if until != nil { // called first, so that the batch has all records up to that instant
		watched = until()
	}
	w.memory.mu.RLock()
	defer w.memory.mu.RUnlock()
	w.mu.Lock()
	defer w.mu.Unlock()
	b = w.pending
	w.pending = batch{}
	if b.rewrite {
		b.snapshot(w.memory)
	}
	b.number, b.until = w.memory.next, watched
	return b, w.marks.position()
}

// add makes a change to the pending batch.
func (w *writer) add(change func(*batch)) {
	w.mu.Lock()
	change(&w.pending)
	if w.pending.size++; w.pending.rewrite || w.pending.size > w.cfg.QueueLimit {
		w.pending.overflow()
	}
	w.mu.Unlock()
	notify(w.wake)
}

func (w *writer) started(run *Run) {
	w.add(func(b *batch) { set(&b.started, run.ID, run) })
	if run.Process != nil {
		w.marks.add(run)
	}
}

// ended takes a started run out of the file, or out of the batch if it never got
// into the file.
func (b *batch) ended(id string) {
	if b.started[id] != nil {
		delete(b.started, id)
		return
	}
	set(&b.started, id, nil)
}

func (w *writer) dropped(id string) {
	w.add(func(b *batch) { b.ended(id) })
	w.marks.drop(id)
}

func (w *writer) ran(run *record[Run], output []Line) {
	w.add(func(b *batch) {
		b.ended(run.value.ID)
		b.runs = append(b.runs, run)
		if len(output) > 0 {
			set(&b.outputs, run.value.ID, output)
		}
	})
	w.marks.add(&run.value)
}

func (w *writer) forgotRun(run *record[Run]) {
	w.add(func(b *batch) { b.forgottenRuns = append(b.forgottenRuns, run) })
}

func (w *writer) missed(missed *record[Missed]) {
	w.add(func(b *batch) { b.missed = append(b.missed, missed) })
}

func (w *writer) forgotMissed(missed *record[Missed]) {
	w.add(func(b *batch) { b.forgottenMissed = append(b.forgottenMissed, missed) })
}

func (w *writer) paused(job string, pause *Pause) {
	w.add(func(b *batch) { set(&b.pauses, job, pause) })
}

func (w *writer) shared(key string, value any) {
	w.add(func(b *batch) { set(&b.shared, key, value) })
}

func (w *writer) unreported(key string, value any) {
	w.add(func(b *batch) { set(&b.unreported, key, value) })
}

// progressed writes the number of the newest change even if there is no record to be written.
func (w *writer) progressed() { notify(w.wake) }

func set[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = make(map[string]V)
	}
	(*m)[key] = value
}
