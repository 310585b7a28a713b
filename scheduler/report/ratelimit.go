package report

import (
	"context"
	"errors"
	"sync"
	"time"
)

// maxDoublings limits how often the pause doubles for a receiver that sends no Retry-After.
const maxDoublings = 4

// rateLimits records, for each destination, the time before which no request may be sent.
type rateLimits struct {
	mu    sync.Mutex
	until map[destination]time.Time
}

// destination identifies a receiver for rate limiting. It may contain secrets, so it must not be logged.
type destination struct{ kind, queueKey string }

// extend holds back the requests to a destination for at least pause.
func (l *rateLimits) extend(to destination, pause time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if end := time.Now().Add(pause); end.After(l.until[to]) {
		l.until[to] = end
	}
}

// remaining returns how long the next request to a destination has to wait.
func (l *rateLimits) remaining(to destination) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	left := time.Until(l.until[to])
	if left <= 0 {
		delete(l.until, to)
	}
	return max(0, left)
}

// sendWithinRateLimit makes one attempt, and repeats its request while the receiver answers 429. The wait occupies a
// worker, which slows down the queue. Time in the queue counts towards maxDelivery. Otherwise a receiver that always
// answers 429 would hold each report for an hour in turn.
func (r *Reporter) sendWithinRateLimit(o *outgoing) error {
	to := destination{o.kind, o.queueKey}
	for refusals := 0; ; refusals++ {
		if wait := r.rateLimits.remaining(to); wait > 0 && !r.sleep(wait) {
			return joinErrors(errRateLimited, errStopping)
		}
		ctx, cancel := context.WithDeadline(r.ctx, o.deadline)
		_, err := o.send(ctx)
		cancel()
		refusal, ok := errors.AsType[*temporary](err)
		if !ok || !refusal.rateLimited {
			return err
		}

		shortest := r.limits.pauses[0]
		pause := max(refusal.after, shortest)
		if refusal.after == 0 {
			pause = shortest << min(refusals, maxDoublings)
		}
		if pause >= maxDelivery-time.Since(o.queued) {
			return joinErrors(refusal.err, errTooLate)
		}
		r.rateLimits.extend(to, pause)
	}
}
