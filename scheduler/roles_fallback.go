package scheduler

import (
	"slices"
	"time"
)

// This file decides when PreferLeader jobs stop waiting for the shared store, and move to the fallback lane.

// storeWait is how long even an overdue firing waits for the store while the election has a majority. On gossip,
// the store connects a moment after the election. The wait is shorter than the minimum starting deadline.
const storeWait = time.Second / 2

// awaitStore updates r.connecting, and returns how much of storeWait remains.
func (r *roles) awaitStore() time.Duration {
	if r.reachable || r.view == nil || !r.view.Quorate() {
		r.storeDue = time.Time{}
	} else if r.storeDue.IsZero() {
		r.storeDue = time.Now().Add(storeWait)
	}
	left := time.Until(r.storeDue)
	if connecting := left > 0; connecting != r.connecting {
		r.connecting, r.stale = connecting, true
	}
	if !r.connecting {
		return forever
	}
	return left
}

// trackOutage updates r.outageBegan.
func (r *roles) trackOutage() {
	if r.plan.elect && (!r.reachable || r.store.stalled) {
		r.outageBegan = earliest(r.outageBegan, r.store.waiting, time.Now())
	} else {
		r.outageBegan = time.Time{}
	}
}

// mayFallBack reports whether a chain may run without the shared store now. If the chain has to wait first,
// mayFallBack arranges for the roles to be computed again at the end of the wait.
func (r *roles) mayFallBack(c *jobChain) bool {
	switch {
	case !c.mayRunAlone():
		return false
	case c.inFallback(), c.stopsWaiting, r.outageBegan.IsZero(): // Without an outage, waiting would not change the node's role.
		return true
	}
	outage := lengthOf(time.Since(r.outageBegan))
	if delay := c.fallback.Delay(r.loop, r.plan.chainIn(c, sharedLane), outage, millis(r.now())); delay > 0 {
		r.fallbackDue = earliest(r.fallbackDue, time.Now().Add(durationOf(delay)))
		return false
	}
	return !r.connecting
}

// untilFallback returns the time until the next chain stops waiting for the shared store.
func (r *roles) untilFallback() time.Duration {
	if r.fallbackDue.IsZero() {
		return forever
	}
	return time.Until(r.fallbackDue)
}

// mayRunAlone reports whether a chain of the cluster has no job that needs a majority.
func (c *jobChain) mayRunAlone() bool {
	needsMajority := func(e *trackedJob) bool { return e.job.NeedsMajority() }
	return c.lane == sharedLane && !slices.ContainsFunc(c.members, needsMajority)
}

// switchLane moves the new firings of a chain to the fallback lane, or back.
func (r *roles) switchLane(c *jobChain) {
	if c.inFallback() {
		c.fallback.End(r.loop, c.id)
	} else {
		c.fallback.Begin(r.loop, r.plan.chainIn(c, sharedLane), millis(r.now()))
	}
	r.loop.Set(r.plan.chainIn(c, fallbackLane))
	r.plan.touch(c)
}
