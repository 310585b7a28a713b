package testutil

import (
	"fmt"
	"os"
	"sync"
	"testing"
)

// overloadPercent is the CPU pressure from which a failure is reported as possibly caused by the machine.
const overloadPercent = 80

// explained holds the running tests that have called explainOverload, which several helpers of one test may do.
var explained sync.Map

// explainOverload adds a note to the test if it fails while the machine lacks CPU time. The test still fails, because
// the agent itself may be what uses the CPU.
func explainOverload(tb testing.TB) {
	tb.Helper()
	if _, again := explained.LoadOrStore(tb, true); again {
		return
	}
	tb.Cleanup(func() {
		tb.Helper()
		explained.Delete(tb)
		if !tb.Failed() {
			return
		}
		pressure, err := os.ReadFile("/proc/pressure/cpu")
		if err != nil {
			return // only Linux measures it
		}
		if percent := waitingPercent(string(pressure)); percent >= overloadPercent {
			tb.Logf("the machine lacked CPU time: processes waited for a processor during %.0f%% of the last minute; "+
				"that alone can fail this test, so repeat it on an idle machine", percent)
		}
	})
}

// waitingPercent returns the average of the last minute from a pressure file of Linux, or 0 for another format.
func waitingPercent(pressure string) float64 {
	var tenSeconds, minute float64
	if _, err := fmt.Sscanf(pressure, "some avg10=%f avg60=%f", &tenSeconds, &minute); err != nil {
		return 0
	}
	return minute
}
