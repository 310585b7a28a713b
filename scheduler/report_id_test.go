package scheduler

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/testutil"
)

// Node a gets a grant, and none of its records reaches the next owner.
func TestInferredRunHasTheGrantOfItsOwnRecord(t *testing.T) {
	testutil.Long(t, "simulates a day without a node")
	bubble(t, func(t *testing.T, h *harness) {
		job, states := testJob(t, "j", "1 0 1 * *", leader), newSharedStore()
		a, co := newHarness(t, "a", history.NewMemory()), states.connect(viewOf("a"))
		a.runner.behave = func(string, int) behaviour { return behaviour{code: 1, lasts: time.Hour} }
		a.begin(true, co, job)
		wait(2 * time.Minute)
		started := a.history.Started()
		co.set(viewOf("a", "b", "c"))
		h.begin(true, states.connect(leading()), job)
		wait(26 * time.Hour)
		own, inferred := a.history.Runs("j"), h.history.ClusterRuns("j", 9)
		if len(started) != 1 || len(own) != 1 || len(inferred) != 1 || own[0].ID == inferred[0].ID {
			t.Fatalf("started %+v, ended %+v, inferred %+v", started, own, inferred)
		}
		if want := inferred[0].Grant(); want == "" || started[0].Grant() != want || own[0].Grant() != want {
			t.Errorf("started %q, ended %q, inferred %q", started[0].Grant(), own[0].Grant(), want)
		}
	})
}
