//go:build !linux

package wallclock

import "time"

// knowsSuspend is false, so every jump forward counts as time that has passed.
const knowsSuspend = false

// Suspended returns 0, because the system does not say how long the machine has slept.
func Suspended() time.Duration { return 0 }
