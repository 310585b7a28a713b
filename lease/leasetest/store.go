package leasetest

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// First returns the process node-a, which logs to the test.
func First(tb testing.TB) Process { return Process{Identity: who(0), Logger: logger(tb)} }

// Open creates a store with a backend's function New, and closes it when the test ends.
func Open[C any, S lease.Store](tb testing.TB, create func(C) (S, error), cfg C) S {
	tb.Helper()
	s, err := create(cfg)
	testutil.Must(tb, err)
	closeAtEnd(tb, s)
	return s
}

func closeAtEnd(tb testing.TB, s lease.Store) {
	tb.Cleanup(func() {
		if err := s.Close(); err != nil {
			tb.Errorf("closing the store: %v", err)
		}
	})
}

// Context returns the context for one call, which ends after testcluster.Patience.
func Context(tb testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(tb.Context(), testcluster.Patience)
	tb.Cleanup(cancel)
	return ctx
}

// Acquire reads the record and acquires it. An error fails the test.
func Acquire(tb testing.TB, s lease.Store) lease.Hold {
	tb.Helper()
	seen, err := s.Read(Context(tb))
	testutil.Must(tb, err)
	hold, err := s.Acquire(Context(tb), seen.Record)
	testutil.Must(tb, err)
	return hold
}

// Watch is a call of Store.Watch in the background.
type Watch struct {
	// Heard counts the changes that it has reported.
	Heard atomic.Int32

	tb     testing.TB
	cancel context.CancelFunc
	ended  atomic.Pointer[error]
}

// StartWatch watches a store until Stop, or until the test ends.
func StartWatch(tb testing.TB, s lease.Store) *Watch {
	ctx, cancel := context.WithCancel(tb.Context())
	w := &Watch{tb: tb, cancel: cancel}
	go func() { w.ended.Store(new(s.Watch(ctx, func() { w.Heard.Add(1) }))) }()
	tb.Cleanup(func() { _ = w.Stop() }) // the test has asked for the result if it matters
	return w
}

// AwaitHeard waits until exactly the given number of changes has been reported. what describes the last change.
func (w *Watch) AwaitHeard(what string, want int32) {
	w.tb.Helper()
	testcluster.Eventually(w.tb, what+" is told", func() error { return testcluster.Expect("the number of changes", w.Heard.Load(), want) })
}

// AwaitEnd waits for the result of the call.
func (w *Watch) AwaitEnd() error {
	w.tb.Helper()
	testutil.Await(w.tb, "the watch ends", func() bool { return w.ended.Load() != nil })
	return *w.ended.Load()
}

// Stop ends the context of the call, and waits for its result.
func (w *Watch) Stop() error {
	w.tb.Helper()
	w.cancel()
	return w.AwaitEnd()
}
