package wallclock

import (
	"time"

	"golang.org/x/sys/unix"
)

// knowsSuspend says that a suspend can be told from a step of the clock.
const knowsSuspend = true

// Suspended returns how long the machine has slept since it booted.
func Suspended() time.Duration {
	var all, awake unix.Timespec
	if unix.ClockGettime(unix.CLOCK_BOOTTIME, &all) != nil || unix.ClockGettime(unix.CLOCK_MONOTONIC, &awake) != nil {
		return 0
	}
	return time.Duration(all.Nano() - awake.Nano())
}
