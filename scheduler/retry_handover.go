package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// The record of a failed run says when the next attempt is due, so a retry can be handed over. The
// node that owns the job then runs it, regardless of where the previous one ran. Voters ensure that only
// one does: the attempt is claimed like a firing of the instant at which it is due.

// The first numbers under which retries are claimed, far above those of firings: at the instant at which
// they are due, and at that of their round.
const (
	retryClaims = 1000
	roundClaims = 100_000
)

// nextAttempt returns when the attempt after a run is due, zero if none follows. A lost run is retried
// only in a chain, which would stop otherwise.
func (d *Dispatcher) nextAttempt(e *entry, r *history.Run) (due time.Time) {
	if e == nil || e.job == nil || e.job.switchedOff() {
		return due
	}
	switch job := d.jobIn(e, r.Firing); {
	case job.Retry.Maximum >= 0 && r.Attempt > job.Retry.Maximum:
	case r.Outcome == history.Failure:
		return r.RetryAt
	case r.Outcome == history.Lost && e.chain != nil && !r.Firing.IsZero():
		return later(r.FinishedAt.Add(delayAfter(job.Retry, r.Attempt)), claimedAt(r).Add(time.Second))
	}
	return due
}

// NextAttempt returns when the attempt after a run is due, zero if none follows.
func (d *Dispatcher) NextAttempt(r *history.Run) time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.nextAttempt(d.entries[r.Job], r)
}

// expectRetry prepares this node to make the attempt after a run, and reports whether one follows.
func (d *Dispatcher) expectRetry(e *entry, r *history.Run) bool {
	run := *r
	if run.RetryAt = d.nextAttempt(e, r); run.RetryAt.IsZero() || e.abandoned != "" && e.abandoned == r.ID || d.endedManually(e, r) {
		return false
	}
	e.handover = &run
	d.touch(e)
	return true
}

// endedManually reports whether a manual run on any node has succeeded or was cancelled since a failure,
// which ends its retries. In a chain, only runs of the same round do.
func (d *Dispatcher) endedManually(e *entry, failure *history.Run) bool {
	return failure != nil && e.chain == nil && e.job != nil && slices.ContainsFunc(d.knownRuns(e), func(r history.Run) bool {
		return r.Trigger == string(TriggerManual) && (r.Outcome == history.Success || r.Outcome == history.Cancelled) &&
			r.FinishedAt.After(failure.FinishedAt)
	})
}

// dropEndedRetry forgets the pending attempt of a job if a manual run has ended its retries.
func (d *Dispatcher) dropEndedRetry(e *entry) {
	if d.endedManually(e, e.handover) {
		e.handover = nil
	}
	if e.retrying() && e.retry.phase != retryPlanned && d.endedManually(e, e.retry.failure) {
		d.cancelRetry(e)
	}
}

// outdated reports whether the history has something newer than a run of a firing. Records of different
// nodes arrive in any order.
func (d *Dispatcher) outdated(job *Job, r *history.Run) bool {
	newest := d.cfg.History.Attempt(r.Job, r.Firing, d.runScope(job))
	return newest != nil && !r.Firing.IsZero() && (newest.Attempt > r.Attempt || newest.Repeat.After(r.Repeat) || newest.Outcome != r.Outcome)
}

// claimedAt is the instant under which the attempt after a failed run is claimed. It must not be later
// than that attempt, also where a store rounds it up to a second.
func claimedAt(failed *history.Run) time.Time {
	if failed.Outcome == history.Lost {
		// Several nodes record a loss, with different ends; for a first attempt also without a start.
		since := later(failed.Firing, failed.Repeat)
		if failed.Attempt > 1 {
			since = failed.StartedAt
		}
		return since.Truncate(time.Second).Add(time.Second)
	}
	return failed.RetryAt.Truncate(time.Second).Add(-time.Second)
}

// claimRetry claims the coming attempt in the background, and calls answered with mu held.
//
// In a chain, one node can know the run before as failed and another as lost, and claimedAt then differs.
// So both also claim a key that depends only on the round. That key may be too old for the voters, so
// only a vote for another process counts. Lease stores can't take it, because they close older instants.
func (d *Dispatcher) claimRetry(r *retryState, answered func(election.Verdict)) {
	e := r.entry
	keys := []election.Firing{election.Firing{Job: e.name, At: claimedAt(r.failure)}.Claim(retryClaims + r.count)}
	if e.chain != nil && !r.at.IsZero() && !d.usesLease() {
		round := firing{entry: e, at: r.at, repeat: r.repeat}
		keys = append(keys, round.claim().Claim(roundClaims+r.count))
	}
	d.spawnBusy(func() {
		verdicts := d.request(d.ctx, keys, claimTimeout)
		v := verdicts[0]
		if round := verdicts[len(keys)-1]; v.Outcome == election.Granted && round.Outcome != election.Granted && round.HolderID != "" {
			v = round
		}
		answered(v)
		d.touch(e)
	})
}

// retryClaimed handles the answer to the claim of a retry.
func (d *Dispatcher) retryClaimed(r *retryState, f *firing, answer election.Verdict, run Decided) {
	if r.phase == retryCancelled || r.entry.job == nil {
		return
	}
	r.token = cmp.Or(answer.Token, r.token)
	if answer.Outcome == election.Granted && d.retryOverlaps(r, f, answer.RunningOn) {
		return
	}
	if answer.Outcome == election.Granted || answer.Outcome == election.Pending && d.ignoresPending(r.entry.job) || d.ignoresFence(r, answer) {
		d.retryNow(r, f, run)
		return
	}
	r.denied, r.holder = answer.Outcome == election.Denied, answer.Holder
	d.deferRetry(r, f, election.Decision{Code: CodeUnsettled, Reason: cmp.Or(answer.Reason, "no majority answered"), Owner: answer.Holder})
	if r.denied { // the holder will share its record
		d.arm(r, holderWait)
	}
}

// ignoresFence reports whether a retry starts although most voters have only just started and refuse all
// claims for it. @reboot and PreferLeader jobs run at that time, and may run again after such a restart
// anyway. Only the node of the failed attempt does so.
func (d *Dispatcher) ignoresFence(r *retryState, answer election.Verdict) bool {
	job := r.entry.job
	return answer.Outcome == election.Denied && answer.Code == string(election.RefusedFenced) && answer.HolderID == "" &&
		r.failure.Node == d.node() && (job.Schedule.Reboot() || job.ClusterPolicy == election.PreferLeader)
}

// restoreRetries takes over the retries that were pending when the previous agent ended.
func (d *Dispatcher) restoreRetries() {
	for _, e := range d.jobs {
		if !e.job.Enabled || e.job.Retry.Maximum == 0 || e.retry != nil || len(e.instances) > 0 {
			continue
		}
		if last := d.newestRun(e.job); last != nil && d.expectRetry(e, last) && !d.needsClaim(e.job) {
			d.resumeRetry(e)
		}
	}
}

// reviewHandover makes a handed-over attempt if it is due and belongs to this node.
func (d *Dispatcher) reviewHandover(e *entry, now time.Time) {
	switch run := e.handover; {
	case run == nil:
	case d.nextAttempt(e, run).IsZero() || d.outdated(e.job, run):
		e.handover = nil
	case !e.job.Enabled: // on this node only
	case e.retrying() || len(e.instances) > 0:
	case !d.needsClaim(e.job), d.caughtUp && !now.Before(run.RetryAt) && d.hasQuorum() && d.owns(e.job) && !d.yields(e, now):
		d.resumeRetry(e)
	}
}

// resumeRetry arms the handed-over attempt.
func (d *Dispatcher) resumeRetry(e *entry) {
	due := e.handover.RetryAt
	d.takeHandover(e)
	d.log.Info("resuming a retry from an earlier agent or another node", "job", e.name, "attempt", e.retry.count+1, "due", due)
	d.arm(e.retry, max(0, due.Sub(d.now())))
}

// takeHandover continues the handed-over sequence of retries on this node. It ends the sequence before: an
// attempt of that one may still be running, and a job with two sequences could make one attempt twice.
func (d *Dispatcher) takeHandover(e *entry) {
	d.cancelRetry(e)
	run := e.handover
	e.handover = nil
	e.retry = &retryState{entry: e, at: run.Firing, repeat: run.Repeat, token: run.Token, owed: run.Owed, count: run.Attempt,
		delay: delayAfter(e.job.Retry, run.Attempt), failure: run, phase: retryPlanned}
}

// delayAfter returns the pause after a number of failed attempts.
func delayAfter(r Retry, attempts int) (delay time.Duration) {
	for n := range attempts {
		delay = nextDelay(r, n, delay)
	}
	return delay
}
