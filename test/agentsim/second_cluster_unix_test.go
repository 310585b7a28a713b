//go:build unix

package agentsim

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A voter is down for so long that it is reported as missing, and then returns as a cluster of its own.
func TestSecondClusterIsReported(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	playFleet(t, places[1], func(f *fleet) {
		isReported := func() bool {
			return slices.ContainsFunc(f.sentProblems(), func(p problem) bool { return strings.Contains(p.Cause, "second cluster") })
		}
		f.victim.shutDown()
		sleep(sentWithin)
		if isReported() {
			f.t.Error("a voter that is only down was reported as a second cluster")
		}

		testutil.Must(f.t, os.RemoveAll(f.victim.dataDir()))
		f.victim.remove("jobs.yaml", "crontabs.yaml", "problems.yaml")
		f.victim.found()
		f.victim.start()
		sleep(2 * time.Minute)
		if !isReported() {
			f.t.Errorf("onProblem has only %q, want a second cluster", summaries(f.sentProblems()))
		}
		if !f.succeeds(kinds[0]) {
			f.t.Error("the second cluster has stopped the jobs of the first")
		}

		f.victim.shutDown()
		sleep(overWithin)
		if isReported() {
			f.t.Error("the problem is still open after the second cluster has stopped")
		}
	})
}
