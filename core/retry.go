package core

import (
	"hash/fnv"
	"strconv"
)

// Retry says how a failed run is repeated.
type Retry struct {
	Maximum                    int // -1: endless
	InitialDelay, MaximumDelay Time
	Multiplier                 float64
	Jitter                     float64 // 0 to 1: share of a delay that differs from run to run
}

// allowsAnotherAfter implements maximumRetries.
func (r Retry) allowsAnotherAfter(attempt int) bool { return r.Maximum < 0 || attempt <= r.Maximum }

// delay returns the pause after a failed attempt. The jitter is a hash, so all nodes compute the same.
func (r Retry) delay(job string, firing Time, attempt int) Time {
	floor := Time(1000) // Without it, a multiplier below one would end in a busy loop.
	if r.InitialDelay > 0 {
		floor = min(floor, r.InitialDelay)
	}
	d := float64(r.InitialDelay)
	for range min(attempt, 1000) - 1 {
		d = min(max(d*r.Multiplier, float64(floor)), float64(r.MaximumDelay))
	}
	h := fnv.New32a()
	_, _ = h.Write(strconv.AppendInt([]byte(job), int64(firing)+int64(attempt), 10)) // never fails
	return Time(min(d, float64(r.MaximumDelay)) * (1 - r.Jitter*float64(h.Sum32())/(1<<32)))
}

// isRetried reports whether another attempt follows if some work ends with a result. A lost run may have done its
// work, so it is repeated only in a round with other jobs, which would stop otherwise. j is nil for a removed job.
func isRetried(r *Round, w *Work, j *Job, result Result) bool {
	if j == nil || j.Disabled || w.NoRetry {
		return false
	}
	failed := result == Failed || result == Lost && len(r.Work) > 1
	return failed && j.Retry.allowsAnotherAfter(w.Attempt)
}

// nextAttempt returns the retry that takes the place of work that has ended. It has no holder, so it is granted like
// any other work: by the node that owns the job when the delay is over.
func nextAttempt(r *Round, failed *Work, j *Job) Work {
	delay := j.Retry.delay(failed.Job, r.Firing, failed.Attempt)
	next := Work{
		Job: failed.Job, Origin: failed.Origin, Request: failed.Request, Asked: failed.Asked,
		Attempt: failed.Attempt + 1, NotBefore: failed.EndedAt + delay,
	}
	if !failed.isScheduled() {
		next.Origin = Requested
	}
	// The retry of a step may outlast a fence that lies before its delay is over. That of a first job may not,
	// because a newer firing could have ended it in the lost state.
	if j.isStep() {
		next.RetryDelays = failed.RetryDelays + delay
		next.NotBefore = max(next.NotBefore, r.earliestGrant(&next))
	}
	return next
}

// endOtherRetries ends the retries that a job has in other rounds, because of some work in one round. A firing
// supersedes only the retries of older ones. It reports whether a retry was waiting.
func (rs Rounds) endOtherRetries(round *Round, by *Work, cause Cause) (ended bool) {
	for r, w := range rs.all() {
		isNewer := cause == Superseded && round.Firing != 0 && r.Firing > round.Firing
		if w == by || w.Job != by.Job || isNewer {
			continue
		}
		if w.IsWaitingRetry() {
			w.end(Cancelled, cause)
			ended = true
		} else if w.Holder != 0 {
			w.NoRetry = true
		}
	}
	return ended
}
