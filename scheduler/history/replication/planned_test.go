package replication

import (
	"fmt"
	"strings"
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

// A pod that was away may have any period of an old page, so the newest page must withdraw all of them, however full it is.
func TestPageContainsAllWithdrawals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pod := newPoller(t, "first")
		pod.post(pod)
		for i := range 20 {
			pause := history.Pause{Job: fmt.Sprint("paused", i), Since: time.Now(), Until: time.Now().Add(time.Hour)}
			_, err := pod.pauses.decide(history.ClusterPause{Pause: pause}, nil, pod.stateLimit())
			require.NoError(t, err)
		}

		var refusals []error
		withdrawn := 0
		for i := 0; len(refusals) < 10; i++ {
			require.Less(t, i, 100, "decisions without a refusal")
			job := fmt.Sprint("job", i)
			period := history.PlannedPeriod{Kind: history.PlannedPause, Match: job, From: time.Now().Add(time.Hour), Until: time.Now().Add(2 * time.Hour)}
			_, planErr := pod.Plan(t.Context(), period, nil)
			_, silenceErr := pod.Silence(t.Context(), history.Silence{Match: job, Since: time.Now(), Until: period.Until}, nil)

			long := strings.Repeat("x", 200)
			if planErr != nil {
				refusals = append(refusals, planErr)
			} else {
				period.Until, period.Note, period.By = period.From, long, long
				_, err := pod.Plan(t.Context(), period, nil)
				require.NoError(t, err, "withdrawal of a period")
				withdrawn++
			}
			if silenceErr == nil {
				_, err := pod.Silence(t.Context(), history.Silence{Match: job, Since: time.Now(), Note: long, By: long}, nil)
				require.NoError(t, err, "end of a silence")
				withdrawn++
			}
		}
		assert.ErrorIs(t, refusals[0], ErrTooManyPeriods)
		assert.GreaterOrEqual(t, withdrawn, 18, "accepted decisions")

		wait(time.Second)
		next := newPoller(t, "second")
		next.post(next)
		next.receive(t, *pod.page.Load())
		assert.Len(t, next.db.Planned().All(), len(pod.db.Planned().All()), "decisions on periods in the newest page")
		assert.Len(t, next.db.Silences().All(), len(pod.db.Silences().All()), "decisions on silences in the newest page")
		assert.Len(t, next.db.Pauses.Cluster(), 20, "pauses in the newest page")
	})
}
