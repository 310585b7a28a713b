package scheduler

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Maximum sleep times of the loop. Timers use the monotonic clock, which ignores wall-clock steps and,
// on most systems, time spent suspended. The loop therefore polls the wall clock, less often if it is
// notified of clock changes.
const (
	clockCheck        = 5 * time.Second
	clockCheckWatched = time.Minute
)

// loop fires what is due until the Dispatcher stops.
func (d *Dispatcher) loop(life context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	over := life.Done()
	for {
		updates, sleep := d.pass()
		timer.Reset(sleep)
		select {
		case <-d.ctx.Done():
			return
		case <-over:
			over = nil
			d.Quiesce()
		case <-timer.C:
		case <-d.wake:
		case <-d.cfg.ClockSet:
		case <-updates:
			d.emit(Event{Kind: ViewChanged, At: d.now()})
		}
	}
}

// pass runs one iteration of the loop. It returns the coordinator's update channel and the time to sleep.
func (d *Dispatcher) pass() (updates <-chan struct{}, sleep time.Duration) {
	d.mu.Lock()
	coordinator := d.coordinator
	reboots := slices.Collect(maps.Keys(d.reboots))
	starting := !d.caughtUp
	needsOthers := starting || len(d.owing) > 0
	d.mu.Unlock()

	var others history.Seen
	complete := true
	if needsOthers {
		others, complete = d.cfg.Others(starting)
	}
	var view *election.View
	ran := make(map[string]bool)
	if coordinator != nil {
		updates = coordinator.Updates()
		view = coordinator.View()
		for _, name := range reboots {
			ran[name] = coordinator.RebootRan(name)
		}
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	if d.phase != phaseRunning || !d.planned {
		for _, e := range d.reviews {
			d.reviewReserved(e)
		}
		return updates, clockCheck
	}
	if coordinator != d.coordinator {
		return nil, 0 // it was replaced meanwhile: ask the new one
	}
	now := d.now()
	if view != d.view {
		d.view = view
		d.recheck = true
		close(d.changed)
		d.changed = make(chan struct{})
	}
	if step := d.clock.read(now); step != 0 {
		d.clockStepped(step, now)
	}
	d.boot()
	d.synced = needsOthers && complete
	again := d.reviewDowntime(others, complete)
	// Late firings come before those that are due now, so that a job's firings are
	// claimed in their order.
	changed := d.recheck
	d.recheck = false
	d.tick(now, d.reviewOpen(now, changed))
	d.dueRetries(time.Now())
	again = min(again, d.review(now, changed))
	d.settleReboots(ran)
	return updates, min(again, d.sweepRounds(), d.untilNext(now))
}

// untilNext returns how long the loop may sleep. mu is held.
func (d *Dispatcher) untilNext(now time.Time) time.Duration {
	sleep := clockCheckWatched
	if d.cfg.ClockSet == nil || len(d.reboots) > 0 { // one-shots that run on other nodes must be polled
		sleep = clockCheck
	}
	if next := d.table.Next(); !next.IsZero() {
		wait := next.Sub(now)
		if wait > clockCheck {
			wait -= wait / 1000 // wake early by twice the maximum clock slew
		}
		sleep = min(sleep, wait)
	}
	if len(d.retries) > 0 {
		sleep = min(sleep, time.Until(d.retries[0].due))
	}
	if len(d.reviews) > 0 {
		sleep = min(sleep, d.reviews[0].due.Sub(now))
	}
	if d.opened.count > 0 {
		// A firing may still start at its deadline, and is over after it.
		sleep = min(sleep, d.opened.next.Sub(now)+time.Millisecond)
	}
	return max(sleep, 0)
}
