package audit

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
)

func TestInferredLossCountsAsAStartIfThatIsKnown(t *testing.T) {
	at := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, test := range map[string]struct {
		node    string
		started time.Time
		doubles int
	}{
		"on another node":  {"a", at, 1},
		"on the same node": {"b", at, 1},
		"only granted":     {"a", time.Time{}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			lost := history.Run{ID: "1", Node: test.node, Attempt: 1, Firing: at, StartedAt: test.started, Outcome: history.Lost, Inferred: true}
			other := history.Run{ID: "2", Node: "b", Attempt: 1, Firing: at, StartedAt: at, Outcome: history.Success}
			if got := newFiringIndex([]Record{RunRecord(&lost), RunRecord(&other)}, false).doubles; len(got) != test.doubles {
				t.Errorf("doubles: %v", got)
			}
		})
	}
}

func TestPollsLeaveNoFinding(t *testing.T) {
	at := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	nextDay := at.AddDate(0, 0, 1)
	result := history.Run{ID: "1", Attempt: 200, Firing: at, StartedAt: at, Outcome: history.Success}
	lostPoll := history.Run{ID: "2", Attempt: 1, Firing: nextDay, StartedAt: nextDay, Outcome: history.Lost, PollUntil: nextDay.Add(time.Hour)}

	entries := newFiringIndex([]Record{RunRecord(&result), RunRecord(&lostPoll)}, false).entries
	require.Len(t, entries, 2, "firings")
	assert.False(t, entries[0].incomplete, "a result should not need the records of its polls")
	assert.Equal(t, Ran, entries[1].kind, "a firing whose poll was interrupted")
}
