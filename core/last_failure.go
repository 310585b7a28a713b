package core

import "slices"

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
	last := lastTellingRun(f.Ended, j)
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

// lastTellingRun returns the newest finished run whose result counts for onlyIfLastSucceeded, or nil.
func lastTellingRun(ended []Record, j *Job) (last *Record) {
	// These are the latest start and the latest firing of the successful runs that have been visited.
	var successStarted, successFiring Time
	for i := range ended {
		r := &ended[i]
		if j.Retry.Polls && r.RetryFollows || r.IsCheck {
			continue
		}
		switch r.Result {
		case Succeeded:
			successStarted = max(successStarted, r.Started)
			successFiring = max(successFiring, r.Firing)
		case Cancelled:
			replaced := r.Inferred && j.Concurrency == Replace
			// The record of a halted step does count, because such records eventually push the original
			// failure out of the recent history.
			neverRan := r.Started == 0 && !r.Inferred && (r.Manual || r.Attempt > 1)
			if replaced || neverRan {
				continue
			}
		case Lost:
			// A loss may be recorded long after its run, when a later run has already succeeded.
			outdated := r.Started < successStarted
			if r.Started == 0 {
				outdated = max(r.Firing, r.RequestedAt) < successFiring
			}
			if outdated {
				continue
			}
		default:
		}
		if !r.isForOlderFiring(ended[:i]) {
			last = r
		}
	}
	return last
}

// isForOlderFiring reports whether a person has requested the run for a firing that one of the other runs has overtaken,
// either by starting for a later firing or by succeeding later without a firing. Such a run is not the job's latest result.
func (r *Record) isForOlderFiring(others []Record) bool {
	return r.Firing != 0 && r.RequestedAt != 0 && slices.ContainsFunc(others, func(other Record) bool {
		if other.Firing == 0 {
			return other.Result == Succeeded && other.Started > r.Firing
		}
		return other.Firing > r.Firing && other.Started != 0
	})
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
	if run := (Record{Firing: r.Firing, RequestedAt: w.RequestedAt}); run.isForOlderFiring(p.in.Facts[w.Job].Ended) {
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
