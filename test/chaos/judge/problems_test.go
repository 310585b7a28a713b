package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyAnOverlappingFailureMayBeRecordedAfterASuccess(t *testing.T) {
	for failureStarted, passes := range map[float64]bool{119.5: true, 118.5: false} {
		w := healthy().stillOpen("tick")
		w.run("tick", "a", 118, 1, failureStarted, 1)
		w.run("tick", "a", 120, 1, 120, 0)
		assert.Equal(t, passes, problemStays(&w.Evidence).Findings == nil, "whether the problem may stay after a failure from second %g", failureStarted)
	}
}
