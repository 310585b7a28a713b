package kubernetes

import (
	"time"

	"github.com/yacron2/yacron2/lease"
)

// minDuration is the shortest configurable lease duration. A record with a shorter one was edited
// by hand, and its holder does not renew it that often.
const minDuration = 4 * time.Second

// Timing returns the Manager's timing. The holder renews, and the other nodes read, once per
// retryPeriod.
func Timing(duration, renewDeadline, retryPeriod time.Duration) lease.Timing {
	return lease.Timing{
		Duration:  duration,
		Floor:     2 * lease.ClockMargin,
		Renew:     retryPeriod,
		Observe:   retryPeriod,
		Retry:     retryPeriod,
		Call:      renewDeadline / 2,
		RenewCall: renewDeadline,
	}
}
