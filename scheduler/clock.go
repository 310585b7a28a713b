package scheduler

import "time"

// clock holds the last wall and monotonic readings, to detect steps.
type clock struct {
	wall time.Time // without monotonic reading
	mono time.Time

	suspended time.Duration // how long the machine has slept since it booted
	slept     time.Duration // how much of that lies between the newest two readings

	jump struct{ from, to time.Time } // the newest step forward that was no sleep
}

// stepLimit is how far the clocks may diverge between two readings before it counts as a step. Slewing
// accounts for at most 0.5 ms a second.
const stepLimit = time.Second

func (c *clock) reset(wall time.Time) {
	c.wall, c.mono, c.suspended = wall, time.Now(), suspended()
}

// read takes a new reading and returns by how much the wall clock was set since the previous one, or 0
// if that is within stepLimit.
func (c *clock) read(wall time.Time) time.Duration {
	mono := time.Now()
	step := wall.Sub(c.wall) - mono.Sub(c.mono)
	c.wall, c.mono = wall, mono
	if step.Abs() < stepLimit {
		return 0
	}
	before := c.suspended
	c.suspended = suspended()
	c.slept = c.suspended - before
	return step
}

// clockStepped handles a change of the wall clock.
func (d *Dispatcher) clockStepped(step time.Duration, now time.Time) {
	d.claimed.clockSet()
	direction := "forward"
	switch {
	case step < 0:
		direction = "back"
	case d.clock.slept >= step/2:
		direction = "forward, because the machine slept"
	default:
		d.clock.jump.from, d.clock.jump.to = now.Add(-step), now
	}
	d.log.Warn("the wall clock was set "+direction, "by", step.Abs().Round(time.Millisecond))
	d.emit(Event{Kind: ClockStepped, At: now})
}

// jumpedOver reports whether the clock has jumped over an instant.
func (d *Dispatcher) jumpedOver(at time.Time) bool {
	return at.After(d.clock.jump.from) && !at.After(d.clock.jump.to)
}

// ClockWatch signals when the wall clock was set, or jumped ahead because the machine slept. Timers run
// on the monotonic clock and notice neither.
type ClockWatch struct {
	set  chan struct{}
	stop func()
}

// C receives after each such change; several in a row may become one.
func (w *ClockWatch) C() <-chan struct{} { return w.set }

// Close ends the watch and waits for its goroutine.
func (w *ClockWatch) Close() { w.stop() }

// now reads the wall clock, without the monotonic reading.
func (d *Dispatcher) now() time.Time { return wallClock(d.cfg.Now()) }

// wallClock drops the monotonic reading, which comparisons would otherwise use.
func wallClock(t time.Time) time.Time { return t.Round(0).UTC() }

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// earliest returns the earliest of the times that are not zero, or zero.
func earliest(times ...time.Time) (first time.Time) {
	for _, t := range times {
		if first.IsZero() || !t.IsZero() && t.Before(first) {
			first = t
		}
	}
	return first
}
