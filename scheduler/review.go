package scheduler

import (
	"cmp"
	"slices"
	"time"
)

// A job is in the review queue while it has owed firings, a retry to take over, or a request for slots.
// Each run causes several passes of the loop, so a pass reviews only the jobs that have changed or whose
// time has come. Conditions that belong to no single job are noticed by a review of all of them.

// fullReviewDelay is how soon after any pass all waiting jobs are reviewed.
const fullReviewDelay = time.Second / 2

// review advances the waiting jobs, all of them if the view or the plan has changed. It returns how long
// the loop may sleep. mu is held.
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
// mu is held.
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

// jobsChanged touches the named jobs, and wakes the loop in any case.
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
