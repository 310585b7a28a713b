package testcluster

import (
	"fmt"
	"os"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Main runs the tests of a package that starts agents, with the given parallelism, and then removes
// the binaries that were built. It returns the exit code.
func Main(m *testing.M, parallel int) int {
	if RaceEnabled { // agents and clients then need several times the CPU time
		parallel -= parallel * 2 / 5
	}
	testutil.Parallel(parallel)
	testutil.HideSendmail()
	testutil.HideRegistry()
	testutil.UseUTC()
	// By default, each process with the race detector sleeps for a second before it exits.
	if err := os.Setenv("GORACE", "atexit_sleep_ms=0 "+os.Getenv("GORACE")); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	// Agents and commands must not use the default data directory or the private socket of the real account.
	state, err := os.MkdirTemp("", "yacron2-state-")
	if err == nil {
		defer os.RemoveAll(state)
		err = os.Setenv("XDG_STATE_HOME", state)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	code := m.Run()
	if err := removeBinaries(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}
