package simnet

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"testing"
	"testing/synctest"
)

// ownProcessVariable is set in the process that InOwnProcess starts.
const ownProcessVariable = "YACRON2_TEST_OWN_PROCESS"

// InOwnProcess runs a top-level test in a new process of the test binary. A test that calls Bubble needs this if other
// tests of its package use yamux in real time, because the timers of their streams can fire long after those tests.
func InOwnProcess(t *testing.T, test func(*testing.T)) {
	t.Helper()
	if os.Getenv(ownProcessVariable) != "" {
		test(t)
		return
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), self, "-test.run=^"+t.Name()+"$", fmt.Sprint("-test.short=", testing.Short())) //nolint:gosec // the test binary itself
	cmd.Env = append(cmd.Environ(), ownProcessVariable+"=1")
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("the test should pass in its own process, but: %v\n%s", err, output)
	}
}

// Bubble is synctest.Test for code that uses yamux. No other test may run at the same time; see InOwnProcess.
func Bubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // The order of goroutines varies less on one thread.
	emptyPools()
	defer emptyPools()
	synctest.Test(t, test)
}

// emptyPools empties every sync.Pool. yamux pools its timers, which must neither enter nor leave a bubble.
func emptyPools() {
	runtime.GC()
	runtime.GC()
}
