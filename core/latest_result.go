package core

import "cmp"

// A trial is a run with values other than the firing's own. It has no effect on the job's result, and its values reach only
// the steps that it starts. The stored format has no room for a flag, so the ID of a trial's request is even, and all other
// IDs are odd. The steps and retries of the trial inherit that ID.

// NewRequestID turns a random number into a Request.ID.
func NewRequestID(random uint64, isTrial bool) uint64 {
	if isTrial {
		return random&^1 | 2
	}
	return random | 1
}

// IsTrial reports whether a Work.Request belongs to a trial.
func IsTrial(request uint64) bool { return request != 0 && request%2 == 0 }

// LatestResult follows the latest result of a job: that of the newest firing with a finished run, or of a later run without
// a firing, and never that of a trial. The zero value has seen no run.
type LatestResult struct {
	// firing and attempt belong to the newest firing with a result.
	firing  Time
	attempt AttemptID
	// These are the starts of the newest result without a firing, and of the newest such success.
	plainRun, plainSuccess Time
}

// Add takes the next of the job's runs in the order of their ends, and reports whether it is now the latest result.
func (l *LatestResult) Add(r *Record) bool {
	if max(l.firing, l.plainRun) > r.Ended+ClockTolerance { // A clock was ahead, which must not outrank all later runs.
		*l = LatestResult{}
	}
	if r.IsTrial || l.outranks(r) {
		return false
	}
	switch neverRan := r.Result == Cancelled && r.Started == 0; {
	case neverRan:
	case r.Firing != 0:
		l.firing, l.attempt = r.Firing, r.attemptID()
	case r.Result == Succeeded:
		l.plainRun, l.plainSuccess = r.began(), r.began()
	default:
		l.plainRun = r.began()
	}
	return true
}

// outranks reports whether one of the earlier runs is newer than r. A success without a firing also outranks the later repeats
// of the firings before it. A failure without a firing does not, so that a repair of the newest firing still counts.
func (l *LatestResult) outranks(r *Record) bool {
	isOlderAttempt := r.Firing == l.firing && r.attemptID().Compare(l.attempt) < 0
	repeatsSettledFiring := r.Firing != 0 && r.RequestedAt != 0 && r.Firing < l.plainSuccess
	return cmp.Or(r.Firing, r.began()) < l.firing || isOlderAttempt || repeatsSettledFiring || r.began() < l.plainRun
}

// began returns when a run started. If the start of a firing is not known, it returns the end, which is the latest possible
// start.
func (r *Record) began() Time {
	if r.Firing == 0 && r.Result == Lost {
		return r.Started
	}
	return cmp.Or(r.Started, r.Ended)
}
