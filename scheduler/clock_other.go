//go:build !linux

package scheduler

import "errors"

// WatchClock starts to watch the wall clock. It fails on systems without clock-change notifications.
func WatchClock() (*ClockWatch, error) { return nil, errors.ErrUnsupported }
