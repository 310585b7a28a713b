//go:build !linux

package scheduler

import (
	"errors"
	"time"
)

// suspended is 0 where it is not known how long the machine has slept.
func suspended() time.Duration { return 0 }

// WatchClock starts to watch the wall clock. It fails on systems without clock-change notifications.
func WatchClock() (*ClockWatch, error) { return nil, errors.ErrUnsupported }
