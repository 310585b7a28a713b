package history

import (
	"errors"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
)

// A commit is overdue when its oldest change has waited for stallLimit, and it has itself taken stallGrace.
const stallLimit, stallGrace = 5 * time.Second, time.Second

// ErrStalled means that the disk hangs or is very slow. The changes are written when it responds.
var ErrStalled = errors.New("the disk of dataDir takes more than " + stallLimit.String() + " to store a change")

// Stalled reports whether the disk hangs or is very slow: a commit was overdue, and none has been in time since.
func (h *DB) Stalled() bool {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.writer != nil && h.writer.slow
}

// WriteError returns why the newest write to the file failed, or nil if it succeeded.
func (h *DB) WriteError() error {
	h.mu.RLock()
	defer h.mu.RUnlock()
	if h.writer == nil {
		return nil
	}
	return h.writer.err
}

// watch ends all waits for the disk if the commit of b becomes overdue. Call finish after the commit.
func (w *writer) watch(b *batch) (finish func()) {
	mu := &w.memory.mu
	mu.Lock()
	defer mu.Unlock()
	w.writing = b
	if b.since.IsZero() || b.failed { // the pause before a retry is not the disk's
		b.since = time.Now()
	}
	// A second timer measures the grace, so that it also applies after this process was frozen.
	timer := time.AfterFunc(stallLimit-stallGrace-time.Since(b.since), func() {
		time.AfterFunc(stallGrace, func() { w.giveUp(b) })
	})
	return func() {
		timer.Stop()
		mu.Lock()
		recovered := w.slow && !w.overdue
		w.slow, w.overdue, w.writing = w.overdue, false, nil
		if w.slow {
			notify.Send(w.wake) // only another commit shows that the disk has recovered
		}
		mu.Unlock()
		if recovered {
			w.cfg.Logger.Info("the disk responds in time again", "file", w.cfg.Path)
		}
	}
}

// giveUp marks the commit of b as overdue, unless it has finished.
func (w *writer) giveUp(b *batch) {
	w.memory.mu.Lock()
	first := w.writing == b && !w.slow
	if w.writing == b {
		for _, waiting := range append(b.waiting, w.pending.waiting...) {
			waiting <- ErrStalled
		}
		w.overdue, w.slow, b.waiting, w.pending.waiting = true, true, nil, nil
	}
	w.memory.mu.Unlock()
	if first {
		w.cfg.Logger.Error("the disk hangs or is very slow: jobs start without it, and a crash could repeat them", "file", w.cfg.Path)
	}
}
