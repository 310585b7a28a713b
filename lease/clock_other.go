//go:build !linux

package lease

import "time"

// bootClock returns nil: only Linux has a monotonic clock that is known to advance during a suspend.
func bootClock() func() time.Duration { return nil }
