package lease

import (
	"time"

	"golang.org/x/sys/unix"
)

// bootClock returns a monotonic clock that advances while the machine is suspended, as the store's clock does. It
// returns nil if the system does not provide such a clock.
func bootClock() func() time.Duration {
	if unix.ClockGettime(unix.CLOCK_BOOTTIME, new(unix.Timespec)) != nil {
		return nil
	}
	return func() time.Duration {
		var ts unix.Timespec
		_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts) // it worked before
		return time.Duration(ts.Nano())
	}
}
