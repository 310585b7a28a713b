package testutil

import (
	"testing"
	"time"
)

// Await polls a cheap condition until it is true, and fails the test after 30 seconds.
func Await(tb testing.TB, what string, ok func() bool) {
	tb.Helper()
	const limit = 30 * time.Second
	for deadline := time.Now().Add(limit); !ok(); <-time.After(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			tb.Fatalf("not within %v: %s", limit, what)
		}
	}
}
