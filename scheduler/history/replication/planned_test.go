package replication

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
)

func TestAcceptedPeriodsSurviveTheLossOfAllPods(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pod := newPoller(t, "first")
		pod.post(pod)
		period := history.PlannedPeriod{Kind: history.PlannedPause, From: time.Now().Add(time.Hour), Until: time.Now().Add(2 * time.Hour)}
		accepted := 0
		for ; ; accepted++ {
			period.Match = fmt.Sprint("job", accepted)
			if _, err := pod.Plan(t.Context(), period, nil); err != nil {
				require.ErrorIs(t, err, ErrTooManyPeriods)
				break
			}
		}
		require.GreaterOrEqual(t, accepted, 3, "accepted periods")

		wait(5 * time.Second)
		outdated := *pod.page.Load()
		period.Match, period.Until = "job0", period.From
		_, err := pod.Plan(t.Context(), period, nil)
		require.NoError(t, err, "a withdrawal needs no room")
		wait(5 * time.Second)

		next := newPoller(t, "second")
		next.post(next)
		next.receive(t, *pod.page.Load())
		next.receive(t, outdated)
		assert.Len(t, next.db.Planned().Open(), accepted-1, "periods on the new pod")
	})
}
