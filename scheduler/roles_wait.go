package scheduler

import (
	"time"
)

// This file holds back the jobs of a node that has just returned, until it knows what happened without it.

const (
	// pausesWait is how long a node that was away waits for the pauses of the others at most, or a second longer
	// if its majority keeps returning.
	pausesWait = 2 * time.Second
	// shortPausesWait takes its place for jobs with a short deadline.
	shortPausesWait = pausesWait / 4
	// pausesPoll is how often the node checks meanwhile whether it has them.
	pausesPoll = pausesWait / 100
	// storeWait is how long PreferLeader jobs wait for the store while the election has a majority. On gossip, the
	// store connects a moment after the election. It is within the shortest deadline.
	storeWait = time.Second / 2
)

// awaitOthers begins the wait for the pauses and records of the other nodes.
func (r *roles) awaitOthers() {
	if r.returned.IsZero() {
		r.waitEnds = time.Now().Add(pausesWait * 3 / 2) // within the deadlines that are not short
	}
	r.returned, r.hurried, r.stale = time.Now(), false, true
}

// continueAwaitingOthers ends that wait if it can, and returns when to look again.
func (r *roles) continueAwaitingOthers(synced bool) time.Duration {
	if r.returned.IsZero() {
		return forever
	}
	waited := time.Since(r.returned)
	viewIsFresh := time.Since(r.woken) >= shortPausesWait
	upToDate := r.view == nil || r.view.Settled() && viewIsFresh && synced
	timedOut := waited >= pausesWait || time.Until(r.waitEnds) <= 0
	if upToDate || timedOut {
		r.returned, r.stale = time.Time{}, true
		return forever
	}
	if waited >= shortPausesWait && !r.hurried {
		r.hurried, r.stale = true, true
	}
	return pausesPoll
}

// holds reports whether a job must wait for the pauses and records of the other nodes.
func (r *roles) holds(job *Job) bool {
	cannotWait := r.hurried && job.deadline() < 2*pausesWait
	return !r.returned.IsZero() && !cannotWait
}

// woke is called when the agent has not run for a while. The other nodes may have gone on without it.
func (r *roles) woke() {
	if r.view != nil {
		r.woken = time.Now()
		r.awaitOthers()
	}
}

// awaitStore sets connecting, and returns how long that lasts.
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
