package scheduler

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
)

// pauseForAnHour pauses a job on the harness's node.
func (h *harness) pauseForAnHour(job string) history.Pause {
	pause := history.Pause{Job: job, Since: time.Now(), Until: time.Now().Add(time.Hour)}
	must(h.t, h.PauseJob(pause))
	return pause
}

func TestWaitingRepeatCountsAsRunningDuringAPause(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("holder", 10*time.Minute)
		h.begin(false, nil, testJob(t, "a", everyHour), testJob(t, "b", everyHour, uses("db", 1)),
			testJob(t, "s", everyHour, after("a", "b")), testJob(t, "holder", "5 * * * *", uses("db", 1)))
		wait(time.Until(oneOClock.Add(6 * time.Minute)))
		_, err := h.StartFiring(t.Context(), "a", oneOClock, true, StartOptions{}, "b")
		require.NoError(t, err)
		pause := h.pauseForAnHour("b")
		wait(time.Minute)
		require.Len(t, h.firings("b"), 1, "runs while the repeat waits for the slot")

		activity, err := h.ActivityDuring(t.Context(), pause)
		require.NoError(t, err)
		assert.Equal(t, PauseActivity{Running: []string{"b"}}, activity, "activity while the repeat waits")

		wait(20 * time.Minute)
		assert.Len(t, h.firings("b"), 2, "runs after the slot became free")
		activity, err = h.ActivityDuring(t.Context(), pause)
		require.NoError(t, err)
		assert.Zero(t, activity, "activity after the repeat")
	})
}

func TestStoppingAgentDoesNotConfirmAPause(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.begin(false, nil, testJob(t, "j", everyHour))
		pause := h.pauseForAnHour("j")
		_, err := h.ActivityDuring(t.Context(), pause)
		require.NoError(t, err)

		h.Quiesce()
		_, err = h.ActivityDuring(t.Context(), pause)
		assert.ErrorIs(t, err, errNotScheduling)
	})
}
