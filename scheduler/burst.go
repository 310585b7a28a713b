package scheduler

import (
	"context"
	"time"
)

const (
	// burstSize is how many queued starts make a burst.
	burstSize = 100

	// burstLimit is how far into a second a burst may last. Firings are due at whole seconds, and their
	// concurrencyPolicy must not count runs that have ended.
	burstLimit = 750 * time.Millisecond
)

// burst is a time in which many runs wait for a launcher. Those that it starts are recorded only after it, because
// that would take processor time from the other starts. Their output and the time of their end do not wait.
type burst struct {
	over <-chan struct{} // nil: there is no burst
	stop context.CancelFunc
}

// update begins or ends a burst for the length of the queue.
func (b *burst) update(queued int, now time.Time) {
	switch {
	case b.over == nil && queued >= burstSize:
		ctx, stop := context.WithTimeout(context.Background(), burstLimit-time.Duration(now.Nanosecond()))
		*b = burst{ctx.Done(), stop}
	case b.over != nil && queued == 0:
		b.stop()
		*b = burst{}
	}
}

// wait returns when the burst is over.
func (b *burst) wait() {
	if b.over != nil {
		<-b.over
	}
}
