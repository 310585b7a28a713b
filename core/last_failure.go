package core

// This file implements onlyIfLastSucceeded, which reads past results from two sources. The history contains
// the runs of all lanes, but may be out of date. State.LastFailure is always current, but covers only the runs
// of its own state. A job is halted if either source shows a failure and no later success is known.

// isHaltedByFailure reports whether onlyIfLastSucceeded keeps a job from starting.
func (p *planner) isHaltedByFailure(j *Job) bool {
	return p.in.Facts[j.ID].HaltedByFailure(j, p.state.LastFailure.Of(j.ID), p.in.Now)
}

// HaltedByFailure reports whether onlyIfLastSucceeded keeps a job from starting. lastFailure is the job's
// entry in State.LastFailure.
func (f JobFacts) HaltedByFailure(j *Job, lastFailure, now Time) bool {
	if !j.OnlyIfLastSucceeded {
		return false
	}
	var latest LatestResult
	var last *Record
	for i := range f.Ended {
		if r := &f.Ended[i]; r.canHalt(j) && latest.Add(r) {
			last = r
		}
	}
	switch {
	case last == nil:
		return lastFailure != 0
	case last.Result != Succeeded:
		return true
	case lastFailure == 0:
		return false
	}
	endIsReliable := !last.Inferred && last.Ended <= now+ClockTolerance
	return !endIsReliable || last.Ended <= lastFailure
}

// canHalt reports whether a finished run counts for onlyIfLastSucceeded. The record of a halted step does, because such
// records eventually push the original failure out of the recent history.
func (r *Record) canHalt(j *Job) bool {
	isPoll := j.Retry.Polls && r.RetryFollows || r.IsCheck
	wasReplaced := r.Inferred && j.Concurrency == Replace
	wasDropped := r.Started == 0 && !r.Inferred && (r.Manual || r.Attempt > 1)
	return !isPoll && !(r.Result == Cancelled && (wasReplaced || wasDropped))
}

// updateLastFailure updates State.LastFailure after w has ended.
func (p *planner) updateLastFailure(r *Round, w *Work) {
	j := p.chain.job(w.Job)
	if j == nil || !w.WasGranted || !w.Result.isOfProcess() {
		return
	}
	if w.Result == Cancelled && j.Concurrency == Replace {
		return // Another lane may have replaced the run without setting its Cause.
	}
	if mayBeCheck := j.Retry.Polls && r.Firing == 0 && w.Kind == Manual && w.Result == Failed; mayBeCheck {
		return // Only the run's record shows whether the poll has failed or has answered "not yet".
	}
	if !p.isLatestResult(r, w, j) {
		return
	}
	at := w.EndedAt
	if w.Result == Lost || p.isGone(r, w) {
		at = r.earliestGrant(w)
	}
	known := p.state.LastFailure.Of(w.Job)
	if known > at+ClockTolerance && known <= p.in.Now {
		return // This end was reported late, and a newer run has failed meanwhile.
	}
	if w.Result == Succeeded || !j.OnlyIfLastSucceeded {
		at = 0
	}
	p.state.LastFailure.setWithin(p.chain, w.Job, at)
}

// isLatestResult reports whether work that has just ended determines the job's latest result. It does not if it is a trial, or
// if the history contains a newer run with a different result.
func (p *planner) isLatestResult(r *Round, w *Work, j *Job) bool {
	if IsTrial(w.Request) {
		return false
	}
	var latest LatestResult
	for _, other := range p.in.Facts[w.Job].Ended {
		if other.Result != w.Result && other.canHalt(j) {
			latest.Add(&other)
		}
	}
	return latest.Add(&Record{Firing: r.Firing, RequestedAt: w.RequestedAt, Attempt: w.Attempt, Started: r.earliestGrant(w), Ended: p.in.Now})
}
