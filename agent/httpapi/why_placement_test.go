package httpapi

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestPlacements(t *testing.T) {
	first, second := api.At(time.Unix(60, 0)), api.At(time.Unix(120, 0))
	why := &api.Why{
		Runs: []api.Run{
			{ID: "orphan", Firing: first, StartedAt: first, Attempt: 2, Node: "a"},
			{ID: "dropped", Firing: first, Attempt: 3, Node: "b"},
			{ID: "first", Firing: second, StartedAt: second, Attempt: 1, Node: "a"},
			{ID: "stayed", Firing: second, StartedAt: second, Attempt: 2, Node: "a"},
		},
		Running: []api.RunningRun{{ID: "moved", Firing: second, Attempt: 3, Node: "b"}},
	}
	job := &jobspec.Job{ClusterPolicy: election.Leader, Retry: jobspec.Retry{Maximum: 2, Elsewhere: true}}
	assert.Equal(t, map[string]string{
		"orphan": "retry.elsewhere avoids the node of attempt 1, whose record this node lacks",
		"stayed": "not moved, because no other node took the retry",
		"moved":  "moved from a, where attempt 2 did not succeed (retry.elsewhere)",
	}, placements(why, job), "with retry.elsewhere")

	job.Retry.Elsewhere = false
	want := map[string]string{"moved": "moved from a, because the job's current owner starts each retry"}
	assert.Equal(t, want, placements(why, job), "without retry.elsewhere")

	job.ClusterPolicy = election.EveryNode
	assert.Empty(t, placements(why, job), "for an EveryNode job")
}
