package wallclock

import (
	"slices"
	"time"
)

// Corrections holds the steps of a Clock at one instant, so that pure functions can convert timestamps. The zero value
// represents a clock that has never been set.
type Corrections struct {
	now, lastSet time.Time
	eras         []era
	pinned       map[int64]time.Duration
}

// LastSet is like Clock.LastSet.
func (c Corrections) LastSet() time.Time { return c.lastSet }

// Adjust is like Clock.Adjust.
func (c Corrections) Adjust(t time.Time) time.Time {
	if len(c.eras) <= 1 || t.IsZero() {
		return t
	}
	shift := c.eras[len(c.eras)-1].offset - c.offsetOf(t)
	if shift.Abs() < minStep {
		return t
	}
	return t.Add(shift)
}

// offsetOf returns the offset of the era that a timestamp comes from.
func (c Corrections) offsetOf(t time.Time) time.Duration {
	if offset, ok := c.pinned[t.UnixNano()]; ok {
		return offset
	}
	first, present := c.eras[0], c.eras[len(c.eras)-1]
	if !c.isAhead(t) && !t.Before(present.first) {
		return present.offset
	}
	if past := c.pastEraOf(t); past != nil {
		return past.offset
	}
	if t.Before(first.first) {
		// The event happened before this process started. Either setting may be the correct one.
		return min(first.offset, present.offset)
	}
	return present.offset
}

func (c Corrections) isAhead(t time.Time) bool { return t.After(c.now.Add(minStep)) }

// pastEraOf returns the most recent ended era in which the clock showed the given time, or nil.
func (c Corrections) pastEraOf(t time.Time) *era {
	for i, e := range slices.Backward(c.eras[:len(c.eras)-1]) {
		if !t.Before(e.first) && !t.After(e.last) {
			return &c.eras[i]
		}
	}
	return nil
}

// NextDue returns the first firing after a past event, and when that firing became or becomes due by the present setting
// of the clock. next returns the firing after an instant, or zero if there is none. Firings that the clock has jumped over
// do not count.
func (c Corrections) NextDue(event time.Time, next func(time.Time) time.Time) (firing, due time.Time) {
	firing = next(event)
	shift := c.Adjust(event).Sub(event)
	if shift == 0 || firing.IsZero() {
		return firing, firing
	}
	due = firing.Add(shift)
	if !due.After(c.LastSet()) {
		return firing, due
	}
	firing = next(c.LastSet())
	return firing, firing
}

// Latest returns the timestamp of the most recent of some past events. It ignores misdated timestamps, and returns zero
// if no other is left.
func (c Corrections) Latest(now time.Time, events ...time.Time) (latest time.Time) {
	var latestAdjusted time.Time
	for _, t := range events {
		if adjusted := c.Adjust(t); adjusted.After(latestAdjusted) && !Misdated(adjusted, now) {
			latest, latestAdjusted = t, adjusted
		}
	}
	return latest
}
