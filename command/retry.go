package command

import (
	"context"
	"net/http"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
)

// retryPause is the pause between the requests of a command that waits. It grows with each use.
type retryPause time.Duration

func (p *retryPause) sleep(ctx context.Context) error {
	*p = retryPause(min(max(2*time.Duration(*p), 20*time.Millisecond), time.Second))
	return timing.Sleep(ctx, time.Duration(*p))
}

// mayRecover reports whether a request that has failed can succeed later.
func mayRecover(err error) bool {
	status := api.StatusOf(err)
	return status == 0 || status == http.StatusTooManyRequests || status >= http.StatusInternalServerError
}
