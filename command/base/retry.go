package base

import (
	"context"
	"net/http"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
)

// RetryPause is the pause between the requests of a command that waits. It grows with each use.
type RetryPause time.Duration

// Sleep waits twice as long as the last time, from 20 milliseconds up to one second.
func (p *RetryPause) Sleep(ctx context.Context) error {
	*p = RetryPause(min(max(2*time.Duration(*p), 20*time.Millisecond), time.Second))
	return timing.Sleep(ctx, time.Duration(*p))
}

// MayRecover reports whether a request that has failed can succeed later.
func MayRecover(err error) bool {
	status := api.StatusOf(err)
	return status == 0 || status == http.StatusTooManyRequests || status >= http.StatusInternalServerError
}
