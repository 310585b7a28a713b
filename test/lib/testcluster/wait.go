package testcluster

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	// Patience is the timeout for a condition. It is generous, because only benchmarks measure speed.
	Patience = 30 * time.Second

	pollEvery    = 100 * time.Millisecond
	measureEvery = 2 * time.Millisecond
)

// Eventually waits for check to return nil and fails the test with its last error
// after Patience.
func Eventually(tb testing.TB, what string, check func() error) {
	tb.Helper()
	EventuallyWithin(tb, Patience, what, check)
}

// EventuallyWithin is like Eventually with another timeout, for conditions that take longer.
func EventuallyWithin(tb testing.TB, limit time.Duration, what string, check func() error) {
	tb.Helper()
	// After a slow check, such as a command, it pauses for longer: the agents need the CPU.
	pace := func(p testutil.Progress) time.Duration { return min(max(pollEvery, 8*p.LastCheck), 5*pollEvery) }
	testutil.Within(limit, pace).Eventually(tb, what, check)
}

// SleepUntil is for tests whose subject is time, such as the length of an outage. Anything else
// should wait for a condition.
func SleepUntil(at time.Time) { <-time.After(time.Until(at)) }

// All combines conditions. Its error lists every condition that is not met.
func All(checks ...func() error) func() error {
	return func() error {
		var errs []error
		for _, check := range checks {
			errs = append(errs, check())
		}
		return errors.Join(errs...)
	}
}

// Expect returns a descriptive error if got differs from want.
func Expect[T comparable](what string, got, want T) error {
	if got == want {
		return nil
	}
	return fmt.Errorf("%s is %v, want %v", what, got, want)
}
