package history

import (
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/internal/wallclock"
)

// sweepEvery is how often records are checked for their age.
const sweepEvery = time.Hour

// maxAgingRate is how many times faster than real time records can age. A clock that jumps ahead therefore deletes next
// to nothing, and retention still catches up after the agent was down.
const maxAgingRate = 10

// retentionClock follows the wall clock, but at no more than maxAgingRate, and never backwards.
type retentionClock struct {
	mu      sync.Mutex
	reached time.Time // the current time of this clock; stored under keyAged
	readAt  time.Time // monotonic
}

// advance moves the clock towards the wall time, and returns the time that it has reached.
func (c *retentionClock) advance(wall time.Time) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	wall = wall.Round(0)
	if c.reached.IsZero() || wallclock.NeverSet(c.reached) {
		c.reached = wall
	} else if wall.After(c.reached) {
		c.reached = timing.Earlier(wall, c.reached.Add(maxAgingRate*time.Since(c.readAt)))
	}
	c.readAt = time.Now()
	return c.reached
}

// RetentionTime returns the time from which the age of records is measured. It is the present time, except after the
// clock has jumped ahead or the agent was down.
func (h *DB) RetentionTime() time.Time {
	now := h.now()
	return timing.Earlier(now, h.aged.advance(now))
}

// sweep drops expired records, at most once per sweepEvery; mu is held.
func (h *DB) sweep() {
	if h.limits.Age <= 0 {
		return
	}
	now := h.RetentionTime()
	if !h.swept.IsZero() && now.Sub(h.swept).Abs() < sweepEvery {
		return
	}
	h.swept = now
	old := func(at time.Time) bool { return at.Before(now.Add(-h.limits.Age)) && !wallclock.NeverSet(at) }
	for _, r := range h.records.both() {
		r.runs.expireOlder(func(run *Run) bool { return old(run.FinishedAt) })
		r.missed.expireOlder(func(x *Missed) bool { return old(x.At) })
	}
	for _, index := range h.annotations.indexes {
		index.expireOlder(func(n *Annotation) bool { return old(n.At) })
	}
	h.Alarms.expire(func(a *Alarm) bool { return old(a.At) })
	h.Alarms.trim()
}
