package status

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func TestStatusListsAPauseOfTheConnectedNodeTwice(t *testing.T) {
	pausedOnANode := &api.JobHealth{Conditions: []api.Condition{{Kind: api.ConditionNodePause}}}
	var s Overall
	s.addJobs(api.Overview{Notable: []api.Job{{Name: "here", Paused: &api.Pause{}, Health: pausedOnANode}, {Name: "there", Health: pausedOnANode}}}, noon)
	got := s.forJSON()
	require.Len(t, got.Paused, 1, "paused jobs")
	assert.Equal(t, "here", got.Paused[0].Job, "paused job")
	assert.Len(t, got.NodePauses, 2, "pauses on single nodes")
}
