package testutil

import (
	"errors"
	"fmt"
	"testing"
	"time"
)

// Await polls a condition until it is true, and fails the test after 30 seconds. It pauses for longer in a long
// wait, and after a slow check such as a request.
func Await(tb testing.TB, what string, ok func() bool) {
	tb.Helper()
	pace := func(p Progress) time.Duration {
		return min(time.Millisecond+p.Elapsed/100+10*p.LastCheck, 50*time.Millisecond)
	}
	Within(30*time.Second, pace).Await(tb, what, ok)
}

// A Poller repeats a check until the check passes or a time limit is reached.
type Poller struct {
	limit time.Duration
	pace  Pace
}

// Within returns a Poller. The limit applies to each wait separately.
func Within(limit time.Duration, pace Pace) Poller { return Poller{limit, pace} }

// Poll calls check on the caller's goroutine until it returns nil. At the limit, Poll returns an error that wraps the
// last error of check.
func (p Poller) Poll(check func() error) error {
	start := time.Now()
	var pause time.Duration
	for {
		checkStart := time.Now()
		err := check()
		if err == nil {
			return nil
		}
		elapsed := time.Since(start)
		if elapsed >= p.limit {
			return fmt.Errorf("not within %v: %w", p.limit, err)
		}
		pause = p.pace(Progress{Elapsed: elapsed, LastCheck: time.Since(checkStart), LastPause: pause})
		<-time.After(min(pause, p.limit-elapsed))
	}
}

// Eventually is like Poll, but fails the test at the limit.
func (p Poller) Eventually(tb testing.TB, what string, check func() error) {
	tb.Helper()
	if err := p.Poll(check); err != nil {
		tb.Fatalf("%s: %v", what, err)
	}
}

var errFalse = errors.New("the condition is false")

// Until polls a condition, and reports whether it became true within the limit.
func (p Poller) Until(ok func() bool) bool {
	err := p.Poll(func() error {
		if !ok() {
			return errFalse
		}
		return nil
	})
	return err == nil
}

// Await is like Until, but fails the test at the limit.
func (p Poller) Await(tb testing.TB, what string, ok func() bool) {
	tb.Helper()
	if !p.Until(ok) {
		tb.Fatalf("not within %v: %s", p.limit, what)
	}
}

// A Pace returns the pause before the next check.
type Pace func(Progress) time.Duration

// Progress holds the durations of a wait so far.
type Progress struct {
	Elapsed   time.Duration
	LastCheck time.Duration
	LastPause time.Duration // zero after the first check
}

// Every starts the checks at a fixed interval. There is no pause after a check that takes longer than the interval.
func Every(interval time.Duration) Pace {
	return func(p Progress) time.Duration { return interval - p.LastCheck }
}

// Backoff doubles the pause after each check, from shortest to longest.
func Backoff(shortest, longest time.Duration) Pace {
	return func(p Progress) time.Duration { return min(max(2*p.LastPause, shortest), longest) }
}
