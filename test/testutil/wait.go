package testutil

import (
	"testing"
	"time"
)

// Await polls a condition until it is true, and fails the test after 30 seconds. It pauses for longer in a long
// wait, and after a slow check such as a request.
func Await(tb testing.TB, what string, ok func() bool) {
	tb.Helper()
	const limit = 30 * time.Second
	start := time.Now()
	for asked := start; !ok(); asked = time.Now() {
		if time.Since(start) > limit {
			tb.Fatalf("not within %v: %s", limit, what)
		}
		<-time.After(min(time.Millisecond+time.Since(start)/100+10*time.Since(asked), 50*time.Millisecond))
	}
}
