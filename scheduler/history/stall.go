package history

import (
	"errors"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
)

// A write is overdue when its oldest change has waited for stallLimit, and the write itself has taken stallGrace.
const stallLimit, stallGrace = 5 * time.Second, time.Second

// ErrStalled means that the disk hangs or is very slow. The changes are written when it responds.
var ErrStalled = errors.New("the disk of dataDir takes more than " + stallLimit.String() + " to store a change")

// Stalled reports whether the disk hangs or is very slow: a write was overdue, and no write has finished in time since.
func (h *DB) Stalled() bool {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.writer != nil && h.writer.slow
}

// WriteError returns why the newest commit failed, or nil if it succeeded.
func (c *changes) WriteError() error {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.writer == nil {
		return nil
	}
	return c.writer.err
}

// watch takes the pending request, and ends all waits for the disk if its write becomes overdue.
// Call finish after the write.
func (w *writer) watch() (r *request, finish func()) {
	mu := &w.memory.mu
	mu.Lock()
	defer mu.Unlock()
	r, w.pending = w.pending, new(request)
	w.writing = r
	if r.since.IsZero() {
		r.since = time.Now()
	}
	// A second timer measures the grace, so that it also applies after this process was frozen.
	timer := time.AfterFunc(stallLimit-stallGrace-time.Since(r.since), func() {
		time.AfterFunc(stallGrace, func() { w.giveUp(r) })
	})
	return r, func() {
		timer.Stop()
		mu.Lock()
		recovered := w.slow && !w.overdue
		w.slow = w.overdue
		w.overdue = false
		w.writing = nil
		if w.slow {
			notify.Send(w.wake) // only another write shows that the disk has recovered
		}
		mu.Unlock()
		if recovered {
			w.cfg.Logger.Info("the disk responds in time again", "file", w.cfg.Path)
		}
	}
}

// giveUp marks the write of r as overdue, unless it has finished.
func (w *writer) giveUp(r *request) {
	w.memory.mu.Lock()
	first := w.writing == r && !w.slow
	if w.writing == r {
		for _, waiting := range append(r.waiting, w.pending.waiting...) {
			waiting <- ErrStalled
		}
		w.overdue, w.slow = true, true
		r.waiting, w.pending.waiting = nil, nil
	}
	w.memory.mu.Unlock()
	if first {
		w.cfg.Logger.Error("the disk hangs or is very slow: jobs start before their starts are recorded, and a crash could repeat them", "file", w.cfg.Path)
	}
}
