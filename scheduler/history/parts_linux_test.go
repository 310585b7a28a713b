package history

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRunStaysInProgressUntilItsCleanupAfterACrash(t *testing.T) {
	f, path := openUncommitted(t)
	succeeded := finished("j", 0)
	for id, parts := range map[string]*RunParts{
		"condition": {Current: ConditionPart},
		"command":   {Cleanup: []byte("{}")},
		"cleanup":   {Current: CleanupPart, Cleanup: []byte("{}"), Ended: &succeeded},
	} {
		must(t, f.AddStarted(Run{ID: id, Job: "j", StartedAt: time.Now()}))
		f.LocalKV.SetParts(id, parts)
	}
	f.AwaitWAL()

	next := openPath(t, crashed(t, path))
	defer next.Close()
	assert.ElementsMatch(t, []string{"command", "cleanup"}, ids(next.Started()), "runs in progress")
	assert.Equal(t, []string{"condition"}, ids(next.Runs("j")), "ended runs")
	parts := next.LocalKV.Parts()
	require.NotNil(t, parts["command"].Ended, "record of the lost command")
	assert.Equal(t, CleanupPart, parts["command"].Current, "next part")
	assert.Equal(t, Lost, parts["command"].Ended.Outcome, "outcome of the command that was running")
	assert.Equal(t, Success, parts["cleanup"].Ended.Outcome, "outcome of the command that had ended")
}

func TestSkippedRepairKeepsTheMissedFiring(t *testing.T) {
	h, firing := NewMemory(), time.Now().Add(-time.Hour).Truncate(time.Second)
	h.AddMissed(Missed{Job: "j", Firing: firing, At: firing, Once: true})
	run := Run{ID: "1", Job: "j", Firing: firing, Attempt: 1, StartedAt: time.Now(), InCondition: true}
	must(t, h.AddStarted(run))
	run.InCondition, run.FinishedAt = false, time.Now()
	run.MarkSkipped("no disk")
	must(t, h.AddRun(run))

	assert.Len(t, h.Missed("j", 9), 1, "missed firings")
	assert.Empty(t, h.Runs("j"), "recent runs")
	assert.Empty(t, OpenPolls(h.Polls("j"), nil), "open polls")
	assert.NotZero(t, run.PollUntil, "the field by which version 0.12 sees that the run is no result")
}
