package scheduler

import (
	"cmp"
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

// loop fires what is due until the Dispatcher stops. mu is not held.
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
// mu is not held.
func (d *Dispatcher) pass() (updates <-chan struct{}, sleep time.Duration) {
	d.mu.Lock()
	coordinator := d.coordinator
	reboots := slices.Collect(maps.Keys(d.reboots))
	starting := !d.caughtUp
	needsOthers := starting || len(d.owing) > 0 || d.recordsDue != nil
	d.mu.Unlock()

	var view *election.View
	ran := make(map[string]bool)
	if coordinator != nil {
		updates = coordinator.Updates()
		view = coordinator.View()
		for _, name := range reboots {
			ran[name] = coordinator.RebootRan(name)
		}
	}
	var others history.Seen
	complete := true
	if needsOthers { // after the view, so that it covers the nodes in that view
		others, complete = d.cfg.Others(starting)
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
		if view != nil && (d.view == nil || view.Quorate() && !d.hasQuorum()) {
			d.awaitRecords()
		}
		d.view = view
		d.recheck = true
		close(d.changed)
		d.changed = make(chan struct{})
	}
	if step := d.clock.read(now); step != 0 {
		d.clockStepped(step, now)
	}
	if !d.booted {
		d.booted = true
		d.boot()
		d.catchUp(false, d.previous.Until, d.startedAt)
	}
	d.synced = needsOthers && complete
	again := min(d.reviewDowntime(others, complete), d.reviewRecords())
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

// untilNext returns how long the loop may sleep.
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

// A job is in the review queue while it has owed firings, a retry to take over, or a request for slots.
// Each run causes several passes of the loop, so a pass reviews only the jobs that have changed or whose
// time has come. Conditions that belong to no single job are noticed by a review of all of them.

// fullReviewDelay is how soon after any pass all waiting jobs are reviewed.
const fullReviewDelay = time.Second / 2

// review advances the waiting jobs, all of them if the view or the plan has changed. It returns how long
// the loop may sleep.
func (d *Dispatcher) review(now time.Time, changed bool) (sleep time.Duration) {
	sleep = fullReviewDelay - time.Since(d.reviewedAll)
	all := changed || sleep <= 0
	if all {
		d.reviewedAll = time.Now()
	}
	var entries []*entry
	for all && len(d.reviews) > 0 || d.reviews.hasDue(now) {
		entries = append(entries, d.reviews.take())
	}
	if len(d.reviews) == 0 {
		sleep = clockCheckWatched
	}
	slices.SortFunc(entries, func(a, b *entry) int { return cmp.Compare(a.name, b.name) })

	var claims []*firing
	chains := d.evaluator()
	for _, e := range entries {
		d.reviewHandover(e, now)
		if f := d.reviewOwed(e, chains, now); f != nil {
			claims = append(claims, f)
		}
		d.reviewReserved(e)
		if e.place == 0 && e.needsReview() {
			d.reviews.set(e, e.nextReview(now))
		}
	}
	claimAsync(d, claims, d.owedClaimed)
	return sleep
}

func (e *entry) needsReview() bool {
	return e.owed != nil || e.handover != nil || e.owedSlots.ticket != nil || e.retrySlots.ticket != nil
}

// nextReview returns when a waiting job must be reviewed even if nothing changes.
func (e *entry) nextReview(now time.Time) time.Time {
	next := now.Add(clockCheckWatched)
	consider := func(at time.Time) {
		if at.After(now) {
			next = earlier(next, at)
		}
	}
	consider(e.yieldUntil)
	if e.owed != nil {
		consider(e.owed.from)
		consider(e.owed.remind)
	}
	if e.handover != nil {
		consider(e.handover.RetryAt)
	}
	return next
}

// touch makes the next pass review a job that has changed, and the steps that wait for it. e may be nil.
func (d *Dispatcher) touch(e *entry) {
	if e == nil || e.chain == nil && !e.needsReview() {
		return
	}
	d.reviews.set(e, time.Time{})
	for step := range e.waiters {
		d.reviews.set(step, time.Time{})
	}
	e.waiters = nil
	d.wakeLoop()
}

// jobsChanged touches the named jobs, and wakes the loop in any case. mu is not held.
func (d *Dispatcher) jobsChanged(names ...string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, name := range names {
		d.touch(d.entries[name])
	}
	d.wakeLoop()
}

// addWaiter makes the next change of this job cause a review of a step.
func (e *entry) addWaiter(step *entry) {
	if e.waiters == nil {
		e.waiters = make(map[*entry]bool)
	}
	e.waiters[step] = true
}
