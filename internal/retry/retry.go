// Package retry repeats attempts that may fail for a moment, such as a write to the cluster's store. [Until]
// retries a function that returns a boolean, and [Call] retries a function that returns an error.
package retry

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

// The mean pause between two attempts starts at firstPause, and doubles up to longestPause.
const firstPause, longestPause = 20 * time.Millisecond, 400 * time.Millisecond

// Until calls try until it returns true, and reports whether it did before ctx ended. It calls try at least once.
// The pauses are random, because nodes that write a value at the same moment abort each other.
func Until(ctx context.Context, try func() (done bool)) bool {
	for pause := firstPause; !try(); pause = min(2*pause, longestPause) {
		if timing.Sleep(ctx, pause/2+rand.N(pause)) != nil { //nolint:gosec // no secret
			return false
		}
	}
	return true
}

// Call calls try until its error is nil or final, and returns that. If ctx ends first, it returns the last error
// that ctx has not caused, because that says why the attempts have failed.
func Call(ctx context.Context, final func(error) bool, try func() error) (failure error) {
	Until(ctx, func() bool {
		err := try()
		done := err == nil || final(err)
		if done || failure == nil || ctx.Err() == nil {
			failure = err
		}
		return done
	})
	return failure
}
