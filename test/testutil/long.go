package testutil

import "testing"

// Long skips a test with -short, for the given reason. "make test-full" runs it.
func Long(tb testing.TB, reason string) {
	tb.Helper()
	if testing.Short() {
		tb.Skip("only in make test-full: " + reason)
	}
}
