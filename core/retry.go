package core

import (
	"hash/fnv"
	"strconv"
)

// Retry says how a failed run is repeated.
type Retry struct {
	Maximum                    int // -1 means that there is no limit.
	InitialDelay, MaximumDelay Time
	Multiplier                 float64
	Jitter                     float64 // Jitter is the fraction of the delay that varies between runs, from 0 to 1.
	Interrupted                bool    // The job is safe to repeat, so a lost run counts as a failed attempt.
	Polls                      bool    // The job polls, so an attempt that is retried has only answered "not yet".
	Elsewhere                  bool    // A different node should run the next attempt.
}

// allowsAnotherAfter implements maximumRetries.
func (r Retry) allowsAnotherAfter(attempt int) bool { return r.Maximum < 0 || attempt <= r.Maximum }

// delay returns the pause after a failed attempt. The jitter is a hash, so all nodes compute the same delay.
func (r Retry) delay(job JobID, firing Time, attempt int) Time {
	floor := Time(1000) // Without a minimum, a multiplier below one would end in a busy loop.
	if r.InitialDelay > 0 {
		floor = min(floor, r.InitialDelay)
	}
	d := float64(r.InitialDelay)
	for range min(attempt, 1000) - 1 {
		d = min(max(d*r.Multiplier, float64(floor)), float64(r.MaximumDelay))
	}
	h := fnv.New32a()
	// Writing to a hash never fails.
	_, _ = h.Write(strconv.AppendInt([]byte(job), int64(firing)+int64(attempt), 10))
	return Time(min(d, float64(r.MaximumDelay)) * (1 - r.Jitter*float64(h.Sum32())/(1<<32)))
}

// maxRepairRetries limits the retries of a firing that a person has requested, as in a repair, because that person is waiting
// for the result. It does not apply to polls, or to a round with several jobs.
const maxRepairRetries = 10

// isRetried reports whether w is retried if it ends with the given result. A lost run may in fact have
// completed, so it is retried only if the job allows that, or if its round contains other jobs, which would
// otherwise be blocked. For a removed job, j is nil.
func isRetried(r *Round, w *Work, j *Job, result Result) bool {
	if j == nil || j.Disabled || w.NoRetry {
		return false
	}
	repeatsLostRun := len(r.Work) > 1 || j.Retry.Interrupted && !w.isStartedByPerson()
	failed := result == Failed || result == Lost && repeatsLostRun
	isRequested := len(r.Work) == 1 && r.Firing != 0 && !w.isScheduled() && !j.Retry.Polls
	return failed && j.Retry.allowsAnotherAfter(w.Attempt) && (!isRequested || w.Attempt <= maxRepairRetries)
}

// nextAttempt returns the retry that takes the place of work that has ended. The retry is not tied to a node:
// whichever node owns the job when the delay ends starts it.
func nextAttempt(r *Round, failed *Work, j *Job) Work {
	delay := j.Retry.delay(failed.Job, r.Firing, failed.Attempt)
	next := Work{
		Job: failed.Job, Kind: failed.Kind, Request: failed.Request, RequestedAt: failed.RequestedAt,
		Attempt: failed.Attempt + 1, NotBefore: failed.EndedAt + delay,
	}
	if !failed.isScheduled() {
		next.Kind = Requested
	}
	// A step's retry can still run after data loss if its delay ends after the fence. A first job's retry
	// cannot, because a newer firing could have cancelled it in the lost state.
	if j.isStep() {
		next.RetryDelays = failed.RetryDelays + delay
		next.NotBefore = max(next.NotBefore, r.earliestGrant(&next))
	}
	return next
}

// endOtherRetries cancels a job's retries in rounds other than the given round. With the cause Superseded, it
// cancels only the retries of older firings. It reports whether a retry was waiting.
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
