package testutil

import (
	"os"
	"testing"
)

// Long skips a test with -short, for the given reason. "make test-long" runs it. A test is long if it takes
// many seconds, or if its result depends on the speed of the machine. If it fails on an overloaded machine, it says so.
func Long(tb testing.TB, reason string) {
	tb.Helper()
	if testing.Short() {
		tb.Skip("not with -short: " + reason)
	}
	explainOverload(tb)
}

// LongCluster is Long for a test that runs a cluster in real time.
func LongCluster(tb testing.TB) {
	tb.Helper()
	Long(tb, "the nodes of a real cluster fail over if the machine is slow")
}

// Costly marks a short test that needs about a second of CPU time or more. "make test" skips it. Unlike a long test,
// it still runs with -short, and the gate runs it in "make test-costly". Call Costly in the test function itself.
func Costly(tb testing.TB) {
	tb.Helper()
	if os.Getenv("YACRON2_TEST_SKIP_COSTLY") == "1" {
		tb.Skip("it needs much CPU time; make test-short runs it")
	}
}
