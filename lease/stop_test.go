package lease

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestExitWaitsForPagesThatAreBeingMerged(t *testing.T) {
	const merge = 3 * time.Second
	for _, limit := range []time.Duration{time.Second, time.Minute} {
		inBubble(t, func(t *testing.T, world *memory) {
			began := make(chan time.Time, 1)
			m := joinBy(t, world.open(0), func([]Page) {
				began <- time.Now()
				pass(merge)
			})
			defer m.stop(t)
			start := <-began
			synctest.Wait()

			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			m.PrepareExit(ctx)
			assert.Equal(t, min(merge, limit), time.Since(start), "wait with a limit of %v", limit)
		})
	}
}
