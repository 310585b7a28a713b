package scheduler

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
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
		require.Len(t, started, 1, "started runs")
		require.Len(t, own, 1, "finished runs")
		require.Len(t, inferred, 1, "inferred runs")
		require.NotEqual(t, own[0].ID, inferred[0].ID, "ID of the inferred run")

		grant := inferred[0].Grant()
		assert.NotEmpty(t, grant, "grant of the inferred run")
		assert.Equal(t, grant, started[0].Grant(), "grant of the started run")
		assert.Equal(t, grant, own[0].Grant(), "grant of the finished run")
	})
}
