package lease

import "time"

// A clock returns monotonic time since an arbitrary instant. Unlike the monotonic clock of most systems,
// it advances while the machine is suspended, as the store's clock does.
type clock func() time.Duration

// since returns a fallback clock, which may stop while the machine is suspended.
func since(start time.Time) clock {
	return func() time.Duration { return time.Since(start) }
}
