package report

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// The time in the queue counts towards a long pause, so a burst is retried before it is too old.
func TestLongPausesOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const reports = 8 * queueLength
		r := New(Config{})
		var delivered atomic.Int32
		d := delivery{kind: "busy", prepare: func(o *outgoing) (sender, error) {
			return func(context.Context) (string, error) {
				if o.failedAttempts == 0 {
					return "", &temporary{err: errors.New("busy"), after: maxRetryAfter}
				}
				delivered.Add(1)
				return "", nil
			}, nil
		}}
		for range reports {
			r.deliver(d, &Report{Job: "job"})
		}
		<-time.After(2 * maxDelivery)
		if n := delivered.Load(); n != reports {
			t.Errorf("%d of %d reports were delivered, %d failed", n, reports, r.Failed())
		}
		if err := r.Stop(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
