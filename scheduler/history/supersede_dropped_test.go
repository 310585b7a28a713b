package history

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestDroppedRetryDoesNotHideTheFiringThatDisplacedIt(t *testing.T) {
	success := &Run{ID: "success", Firing: minute(5), Attempt: 1, Outcome: Success, StartedAt: minute(5), FinishedAt: minute(5)}
	dropped := &Run{ID: "dropped", Firing: minute(3), Attempt: 9, Outcome: Cancelled, FinishedAt: minute(5).Add(1)}
	assert.Equal(t, []*Run{dropped, success}, LatestLast([]*Run{success, dropped}))
}
