package scheduler

import (
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Reasons why a retry was given up, as recorded in the history.
const (
	abandonedMoved    = "retry abandoned: cluster ownership moved to another node"
	abandonedDisabled = "retry abandoned: the job was disabled"
	abandonedRemoved  = "retry abandoned: the job was removed from the configuration"
	abandonedStopping = "retry abandoned: the agent is stopping"
	abandonedNewer    = "retry abandoned: a newer firing of the job started"
	abandonedTaken    = "retry abandoned: the cluster did not grant it, and no node reported its outcome"
)

// deferMin is the shortest pause before a retry that was deferred asks again.
const deferMin = time.Second

// retryPhase says where the coming attempt of a sequence is.
type retryPhase int

const (
	retryNone      retryPhase = iota // no attempt is planned: the previous one has not failed
	retryPlanned                     // the failure before it is being recorded
	retryArmed                       // it is in Dispatcher.retries
	retryWaiting                     // it waits for a slot, or for running instances to end
	retryStarting                    // it is being claimed, or is with the launchers
	retryCancelled                   // the sequence has ended
)

// retryState is the sequence of retries of one firing. The first run, its retries, and manual starts
// in between all share it.
type retryState struct {
	queueItem // when the coming attempt is due; monotonic

	entry    *entry
	at       time.Time // the firing's instant
	repeat   time.Time // see history.Run.Repeat
	token    uint64    // of the grant under which the attempts run
	owed     bool      // the firing could not run when it was due
	count    int       // retries that were planned so far
	delay    time.Duration
	phase    retryPhase
	deferred string // why the coming attempt was deferred

	// failure is the record of the failure that the coming attempt follows. Other nodes have it too,
	// so that one of them can make the attempt.
	failure *history.Run
	denied  bool   // the cluster did not grant the attempt to this node
	holder  string // the node that won the claim, if denied; may be ""
}

// beginRetries gives a starting instance its sequence. A scheduled launch ends the one
// before and begins anew; a manual one joins what there is, unless it is part of a chain.
func (d *Dispatcher) beginRetries(inst *instance) {
	e := inst.entry
	switch {
	case inst.trigger == TriggerRetry:
		inst.retry.phase = retryNone
	case inst.trigger == TriggerManual && !inst.inRound():
		if inst.retry = e.retry; inst.adHoc && e.retry != nil {
			inst.at = e.retry.at
		}
	default:
		if e.handover != nil && !e.retrying() {
			d.takeHandover(e) // so that abandonRetry records it
		}
		d.abandonRetry(e, abandonedNewer)
		if inst.job.Retry.Maximum != 0 {
			e.retry = &retryState{entry: e, at: inst.at, repeat: inst.repeat, token: inst.token, owed: inst.owed}
		}
		inst.retry = e.retry
	}
}

// retrying reports whether this node is going to make another attempt.
func (e *entry) retrying() bool { return e.retry != nil && e.retry.phase != retryNone }

// cancelRetry ends the job's retry sequence without a record.
func (d *Dispatcher) cancelRetry(e *entry) {
	if r := e.retry; r != nil {
		d.retries.remove(r)
		r.phase, e.retry = retryCancelled, nil
		d.touch(e)
	}
}

// abandonRetry ends the job's sequence and records the attempt that will not be made, if
// one was to come.
func (d *Dispatcher) abandonRetry(e *entry, reason string) {
	r, pending := e.retry, e.retrying()
	d.cancelRetry(e)
	if !pending {
		return
	}
	if r.failure != nil {
		e.abandoned = r.failure.ID
	}
	if reason != abandonedNewer || !e.followed() || r.failure == nil || !d.claimsRetries(e.job) || claimedAt(r.failure).Sub(d.now()) > propagationDelay {
		d.recordAbandoned(r, reason)
		return
	}
	// Steps act on the record, so it must exclude that another node makes the attempt right now.
	if claimedAt(r.failure).After(d.now()) {
		e.abandoned = "" // it can't be claimed yet
		return
	}
	d.claimRetry(r, func(v election.Verdict) {
		if v.Outcome == election.Granted {
			d.recordAbandoned(r, reason)
		} else {
			e.abandoned = "" // the steps that wait resume the retry
		}
	})
}

// recordAbandoned records that the coming attempt of a sequence is not made.
func (d *Dispatcher) recordAbandoned(r *retryState, reason string) {
	e, now := r.entry, d.now()
	abandoned := &history.Run{
		ID: newRunID(now), Job: e.name, Firing: r.at, Repeat: r.repeat, Trigger: string(TriggerRetry),
		Attempt: r.count + 1, Node: d.node(), Outcome: history.Cancelled,
		FinishedAt: now, FailReason: reason, Unreported: e.lastJob.OnPermanentFailure != nil,
	}
	d.log.Warn(reason, "job", e.name, "attempt", abandoned.Attempt)
	d.store(e.lastJob, func() error { return d.cfg.History.AddRun(*abandoned) })
	d.emit(Event{
		Kind: RunAbandoned, At: now, Job: e.lastJob, RunID: abandoned.ID, Trigger: TriggerRetry,
		Firing: r.at, Attempt: abandoned.Attempt, Run: abandoned, Failed: r.failure, Permanent: true,
	})
}

// planRetry plans the next attempt after a failed run of job and returns when it is due; zero: none is
// left.
func (d *Dispatcher) planRetry(r *retryState, job *Job) (due time.Time) {
	if r == nil || r.phase == retryCancelled || job.Retry.Maximum >= 0 && r.count >= job.Retry.Maximum || d.phase > phaseRunning && !d.retrySurvivesStop(job) {
		return time.Time{}
	}
	if r.phase == retryNone {
		r.delay = nextDelay(job.Retry, r.count, r.delay)
		r.count++
		r.deferred, r.phase = "", retryPlanned
		r.due = time.Now().Add(jittered(r.delay, job.Retry.Jitter, d.cfg.Random()))
	}
	return d.now().Add(max(0, time.Until(r.due)))
}

// armPlanned arms the attempt that was planned after a failure, once that is on record.
func (d *Dispatcher) armPlanned(r *retryState, failure *history.Run) {
	r.failure = failure
	switch {
	case r.phase != retryPlanned: // an earlier failure has planned it
	case d.phase > phaseRunning:
		d.cancelRetry(r.entry) // the next owner finds the pending retry in the record
	default:
		d.arm(r, time.Until(r.due))
	}
}

// retrySurvivesStop reports whether the next agent or another node continues the job's retries after this
// agent stops.
func (d *Dispatcher) retrySurvivesStop(job *Job) bool {
	return d.durable() || d.needsClaim(job) && d.hasSuccessor()
}

// arm puts a retry on the list.
func (d *Dispatcher) arm(r *retryState, delay time.Duration) {
	r.phase = retryArmed
	d.retries.set(r, time.Now().Add(delay))
	d.wakeLoop()
}

// dueRetries launches the retries whose time has come.
func (d *Dispatcher) dueRetries(now time.Time) {
	for d.retries.hasDue(now) {
		r := d.retries.take()
		r.phase = retryStarting
		d.relaunch(r)
		d.touch(r.entry)
	}
}

// relaunch asks once more whether the retry belongs here, and launches it.
func (d *Dispatcher) relaunch(r *retryState) {
	e := r.entry
	if r.failure != nil && r.failure.Outcome == history.Lost && d.outdated(e.job, r.failure) {
		d.cancelRetry(e) // the result has arrived after all
		return
	}
	if r.denied && e.followed() && d.absentHolder(e, r.at) != "" {
		d.arm(r, holderWait)
		return
	}
	if r.denied {
		d.abandonRetry(e, abandonedTaken)
		return
	}
	v := e.job.restrict(election.DecideRetry(e.job.ClusterPolicy, d.elect, d.view.Among(e.job.Nodes), e.name), election.Defer)
	f := &firing{entry: e, at: r.at, repeat: r.repeat, trigger: TriggerRetry}
	if held, paused := d.pausedNow(e.name, d.now()); paused && v.Action == election.Run {
		v.Action, v.Code, v.Reason = election.Defer, held.Code, held.Reason
	}
	switch {
	case v.Action == election.Run && d.retryOverlaps(r, f, d.runsElsewhere(e.job)):
	case v.Action == election.Run && !d.reserve(&e.retrySlots, d.jobIn(e, r.at), d.now()):
		r.deferred, r.phase = waitsForSlot, retryWaiting
	case v.Action == election.Run && d.claimsRetries(e.job) && r.failure != nil:
		d.claimRetry(r, func(answer election.Verdict) { d.retryClaimed(r, f, answer, decidedBy(DecidedRun, v)) })
	case v.Action == election.Run:
		d.retryNow(r, f, decidedBy(DecidedRun, v))
	case v.Action == election.Abandon && r.failure != nil && !d.cfg.Silent(v.Owner):
		d.record(f, decidedBy(DecidedAbandoned, v))
		e.handover = r.failure // the owner has that record too
		d.cancelRetry(e)
	case v.Action == election.Abandon:
		d.record(f, decidedBy(DecidedAbandoned, v))
		d.abandonRetry(e, abandonedMoved)
	default:
		d.deferRetry(r, f, v)
	}
}

// retryOverlaps postpones a retry that must not start beside a run on another node, and reports whether it
// did. node is "" if no such run is known.
func (d *Dispatcher) retryOverlaps(r *retryState, f *firing, node string) bool {
	job := r.entry.job
	if node == "" || job.ConcurrencyPolicy == Allow || !d.needsClaim(job) {
		return false
	}
	v := runningElsewhere(node, job)
	d.deferRetry(r, f, election.Decision{Code: v.Code, Reason: v.Reason, Owner: node})
	d.arm(r, deferMin) // it waits for the end of that run, not for another delay
	return true
}

// retryNow launches a retry.
func (d *Dispatcher) retryNow(r *retryState, f *firing, v Decided) {
	r.deferred = ""
	d.enqueue(&launch{firing: f, attempt: r.count + 1, token: r.token, retry: r, decision: v})
}

// deferRetry postpones a retry.
func (d *Dispatcher) deferRetry(r *retryState, f *firing, v election.Decision) {
	level := d.log.Info
	if r.deferred != "" {
		level = d.log.Debug
	}
	level("retry deferred", "job", r.entry.name, "attempt", r.count+1, "reason", v.Reason)
	d.record(f, decidedBy(DecidedDeferred, v))
	r.deferred = v.Reason
	d.arm(r, max(r.delay, deferMin))
}

// nextDelay returns the pause before a retry after count earlier ones, the newest of
// which came after prev.
func nextDelay(r Retry, count int, prev time.Duration) time.Duration {
	if count == 0 {
		return min(r.InitialDelay, r.MaximumDelay)
	}
	next := float64(prev) * r.Multiplier
	if next >= float64(r.MaximumDelay) {
		return r.MaximumDelay
	}
	// Zero does not grow, and a multiplier below one shrinks forever: without a
	// floor an endless sequence would end up starting processes all the time.
	floor := time.Second
	if r.InitialDelay > 0 {
		floor = min(floor, r.InitialDelay)
	}
	return min(max(time.Duration(next), floor), r.MaximumDelay)
}

// jittered shortens delay by up to share of it; random is in [0, 1).
func jittered(delay time.Duration, share, random float64) time.Duration {
	return delay - time.Duration(float64(delay)*share*random)
}
