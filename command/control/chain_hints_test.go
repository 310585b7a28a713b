package control

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

func TestContinuationHintRepeatsAJobThatTheRoundNeeds(t *testing.T) {
	t.Parallel()
	failed := api.Step{Name: "a", State: api.StepFailed}
	for name, steps := range map[string][]api.Step{
		"its value is needed":       {failed, {Name: "b", After: []string{"a"}, Parameters: []api.Parameter{{Name: "ROWS", From: "a"}}}},
		"an approval follows":       {failed, {Name: "b", After: []string{"a"}, Approval: true}},
		"another branch has failed": {failed, {Name: "x", State: api.StepFailed}, {Name: "b", After: []string{"a", "x"}}},
	} {
		hint := continuationHint(&api.Chain{Name: "a", Firing: api.At(noon), Steps: steps}, "a")
		assert.Contains(t, hint, "yacron2 chain retry a -from a -at 2026-03-01T12:00:00Z", name)
	}
}

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
