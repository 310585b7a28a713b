// Package wallclock measures durations between timestamps correctly, even if the wall clock was set in between.
//
// Go's monotonic clock readings do the same within a process, but a timestamp loses its reading when it is stored or
// sent to another node. A [Clock] therefore remembers each step of the wall clock, and [Clock.Adjust] converts an older
// timestamp to what the clock would have shown with its present setting. Time that the machine spends suspended is not
// a step, so it counts towards durations.
package wallclock

import (
	"slices"
	"sync"
	"time"
)

const (
	// minStep is the smallest change of the wall clock that counts as a step.
	minStep = time.Second
	// Tolerance is how far a timestamp may be ahead of the clock before it counts as dated in the future.
	Tolerance = time.Minute
	// maxEras and maxPinned bound the memory of a Clock.
	maxEras, maxPinned = 64, 100_000
)

// InFuture reports whether a timestamp is more than Tolerance ahead of now. Either it comes from a wrong clock, or now does.
func InFuture(t, now time.Time) bool { return t.After(now.Add(Tolerance)) }

// NeverSet reports whether a timestamp comes from a clock that started at the Unix epoch and was not set.
func NeverSet(t time.Time) bool { return !t.IsZero() && t.Year() < 1980 }

// Misdated reports whether a timestamp and now cannot both come from a correct clock.
func Misdated(t, now time.Time) bool { return InFuture(t, now) || NeverSet(t) && !NeverSet(now) }

// era is the period between two steps of the wall clock.
type era struct {
	first, last time.Time     // by the clock of the era; last is not set for the present era
	offset      time.Duration // the sum of all earlier steps
}

// Source reads a simulated wall clock, and a clock that is never set.
type Source func() (wall, monotonic time.Time)

// Clock is a wall clock that remembers its steps. It is safe for concurrent use.
type Clock struct {
	source Source // nil means the system clock

	mu         sync.Mutex
	wall, mono time.Time // the previous reading
	suspended  time.Duration
	eras       []era // the oldest first
	// pinned has the offsets of the timestamps that were in the future after a step back. The clock will show these
	// times again, and the timestamps must not count as new then.
	pinned map[int64]time.Duration
}

// New returns a Clock that reads source, or the system clock if source is nil.
func New(source Source) *Clock {
	c := &Clock{source: source, suspended: Suspended(), pinned: make(map[int64]time.Duration)}
	c.wall, c.mono = c.readBoth()
	c.eras = []era{{first: c.wall}}
	return c
}

func (c *Clock) readBoth() (wall, mono time.Time) {
	if c.source != nil {
		wall, mono = c.source()
		return wall.Round(0), mono
	}
	now := time.Now()
	return now.Round(0), now
}

// Now returns the time of the wall clock, without a monotonic reading.
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.read()
}

// read reads the clock, and begins a new era if the clock was set. mu is held.
func (c *Clock) read() time.Time {
	wall, mono := c.readBoth()
	step := wall.Sub(c.wall) - mono.Sub(c.mono)
	if step.Abs() >= minStep {
		step -= c.sleepWithin(step)
	}
	if step.Abs() >= minStep {
		// The step happened at some point since the previous reading, so both eras include that period.
		ended := &c.eras[len(c.eras)-1]
		ended.last = wall.Add(-step)
		c.eras = append(c.eras, era{first: c.wall.Add(step), offset: ended.offset + step})
		if len(c.eras) > maxEras {
			c.eras = slices.Delete(c.eras, 1, 2)
		}
	}
	c.wall, c.mono = wall, mono
	return wall
}

// sleepWithin returns the part of a jump of the wall clock that the machine spent suspended. mu is held.
func (c *Clock) sleepWithin(jump time.Duration) time.Duration {
	if c.source != nil {
		return 0
	}
	if !knowsSuspend {
		return max(0, jump)
	}
	before := c.suspended
	c.suspended = Suspended()
	return c.suspended - before
}

// LastSet returns when the clock was last set, or else when the Clock was created.
func (c *Clock) LastSet() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.read()
	return c.eras[len(c.eras)-1].first
}

// Adjust converts the timestamp of a past event to the present setting of the clock. If the clock has shown that time
// more than once, Adjust assumes the most recent occasion, so that a duration is never overestimated. A time that the
// clock has never shown is returned unchanged.
func (c *Clock) Adjust(t time.Time) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	current := c.current()
	c.pin(current, t)
	return current.Adjust(t)
}

// Corrections returns the steps of the clock as a plain value. timestamps must pass the recorded times that will be
// converted to its argument. It is called only if the clock has been set.
func (c *Clock) Corrections(timestamps func(visit func(...time.Time))) Corrections {
	c.mu.Lock()
	defer c.mu.Unlock()
	current := c.current()
	if len(c.eras) == 1 {
		return Corrections{lastSet: current.lastSet}
	}
	copied := current
	copied.eras, copied.pinned = slices.Clone(c.eras), make(map[int64]time.Duration)
	timestamps(func(times ...time.Time) {
		for _, t := range times {
			c.pin(current, t)
			if offset, ok := c.pinned[t.UnixNano()]; ok {
				copied.pinned[t.UnixNano()] = offset
			}
		}
	})
	return copied
}

// current reads the clock, and returns corrections that are valid while mu is held.
func (c *Clock) current() Corrections {
	now := c.read()
	return Corrections{now: now, lastSet: c.eras[len(c.eras)-1].first, eras: c.eras, pinned: c.pinned}
}

// pin remembers the era of a timestamp that is in the future after a step back. mu is held.
func (c *Clock) pin(current Corrections, t time.Time) {
	if current.isAhead(t) && current.pastEraOf(t) != nil && len(c.pinned) < maxPinned {
		c.pinned[t.UnixNano()] = current.offsetOf(t)
	}
}

// MarkForeign tells the Clock that a past timestamp comes from another machine. Setting this clock back may have
// brought the two clocks into agreement, so Adjust will not move the timestamp back for a step that has already
// happened.
func (c *Clock) MarkForeign(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	current := c.current()
	present := c.eras[len(c.eras)-1]
	if len(c.eras) > 1 && t.Before(present.first) && len(c.pinned) < maxPinned && current.offsetOf(t) > present.offset {
		c.pinned[t.UnixNano()] = present.offset
	}
}
