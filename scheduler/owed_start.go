package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// reviewOwed starts a job's next owed firing if it is its turn, or returns it if it has to be claimed.
func (d *Dispatcher) reviewOwed(e *entry, chains *evaluator, now time.Time) *firing {
	if e.owed != nil {
		d.keepOwed(e, d.unpaused(e.job, e.owed.list)) // a pause may become known after its firings
	}
	if e.owed != nil {
		d.applyQueuePolicy(e)
	}
	upstream := ""
	switch {
	case e.owed == nil:
	case e.job.step():
		upstream = chains.reviewStep(e, now)
	case e.job.catchesUp() && d.needsClaim(e.job) && d.caughtUp:
		d.reviewShared(e, now)
	}
	if e.owed == nil {
		return nil
	}
	if e.owed.waits = d.owedWaits(e, upstream, now); e.owed.waits != "" {
		return nil
	}
	return d.takeOwed(e)
}

// reviewShared does what all nodes do for the owed firings of a job, whichever owns it. It may set e.owed
// to nil.
func (d *Dispatcher) reviewShared(e *entry, now time.Time) {
	o := e.owed
	if len(o.list) > 0 && !o.busy && d.cfg.History.Settled(e.name, o.list.first()) { // the record came before the firing became owed
		d.settleOwed(e, o.list.first(), o.list.first())
		return
	}
	for len(o.unconfirmed) > 0 && !o.busy && !o.unanswered(e.job) {
		o.asked, o.unconfirmed = o.unconfirmed[0], o.unconfirmed[1:]
	}
	// For older firings, the owner may no longer know that it has run them.
	if recent := o.list.without(e.job, time.Time{}, now.Add(propagationDelay-holderWait)); len(recent) > 0 {
		d.remindOwed(e, now, recent.first())
	}
}

// remindOwed regularly reminds the other nodes of an owed firing: its owner may have been down or cut off
// when it became due.
func (d *Dispatcher) remindOwed(e *entry, now, at time.Time) {
	switch o := e.owed; {
	case o.remind.IsZero():
		o.remind = now.Add(recordWait)
	case !now.Before(o.remind):
		o.remind = now.Add(remindEvery)
		d.cfg.History.Remind(e.name, at)
	}
}

// owedWaits returns why a job's owed firings are waiting; "" if the next one may start. upstream is what
// a step waits for.
func (d *Dispatcher) owedWaits(e *entry, upstream string, now time.Time) string {
	o := e.owed
	shared := d.needsClaim(e.job)
	v := d.ownership(e.job)
	if o.unanswered(e.job) && (v.Code == election.CodeNotLeader || v.Code == election.CodeNotOwner) {
		v.Action = election.Run
	}
	paused, held := d.pausedNow(e.name, now)
	switch {
	case o.busy:
		return cmp.Or(o.waits, "it is about to start")
	case len(e.instances) > 0 && e.job.sequential():
		return "the job is still running"
	case upstream != "":
		return upstream
	case (e.handover != nil || e.retrying()) && e.job.sequential():
		return "a retry of the previous firing is pending"
	case shared && e.job.sequential() && d.runsElsewhere(e.job) != "":
		return "the job is still running on " + d.runsElsewhere(e.job)
	case now.Before(o.from):
		return "it will start at " + o.from.UTC().Format(time.RFC3339)
	case held:
		return paused.Reason
	case shared && !d.caughtUp, d.recordsDue != nil:
		return waitsForRecords
	case shared && v.Action != election.Run:
		if v.Owner != "" && v.Owner != d.node() {
			return "it will start on " + v.Owner
		}
		return v.Reason
	case shared && (d.coordinator == nil || !d.hasQuorum()):
		return "no majority is available to grant it"
	case shared && !o.unanswered(e.job) && d.yields(e, now):
		return "another node is about to take the job over"
	}
	return ""
}

// takeOwed starts the next owed firing of a job, or returns it if it has to be claimed.
func (d *Dispatcher) takeOwed(e *entry) *firing {
	o, job := e.owed, e.job
	if l := o.granted; l != nil {
		o.granted, o.busy = nil, true
		d.enqueue(l)
		return nil
	}
	next := d.nextOwed
	if job.step() {
		next = d.nextRound
	}
	f := next(e)
	if f == nil {
		return nil
	}
	if !d.reserve(&e.owedSlots, d.jobIn(e, f.at), f.at) {
		o.waits = waitsForSlot
		return nil
	}
	o.busy = true
	if d.needsClaim(job) {
		o.asked = f.at
		d.hold()
		return f
	}
	d.fireOwed(f, 0)
	return nil
}

// nextOwed returns the owed firing of a job that runs next, nil if there is none now.
func (d *Dispatcher) nextOwed(e *entry) *firing {
	o, job, now := e.owed, e.job, d.now()
	if since := d.backend.Since; !since.IsZero() && job.ClusterPolicy == election.Leader && !job.step() {
		d.missOwed(e, o.list.before(job, since), miss(CodeDown, "it was due before the cluster backend was changed, and another node may have run it then"), true)
	}
	if age := job.MissedWithin; age > 0 {
		oldest := now.Add(-age)
		d.missOwed(e, o.list.without(job, oldest, now), miss(CodeLate, fmt.Sprintf(
			"no agent could run it when it was due, and it is older than the %s of startingDeadlineSeconds", age)), true)
	}
	if len(o.list) == 0 {
		return nil
	}
	d.limitOwed(e)
	f := &firing{entry: e, at: o.list.first(), trigger: TriggerLate, owed: true}
	if job.limited() && (!job.catchesUp() || f.at.After(d.startedAt)) {
		f.trigger = TriggerSchedule
	}
	if job.OnMissed == MissedRunOnce {
		f.at = o.list.last()
	} else if o.unanswered(job) {
		f.at = o.asked
	}
	ran := d.cfg.History.Ran(e.name, f.at, d.runScope(job))
	if ran {
		d.cover(e, f.at)
	}
	if ran || d.needsClaim(job) && d.cfg.History.Settled(e.name, f.at) || d.skipFailed(f) {
		d.settleOwed(e, f.at, f.at)
		return nil
	}
	return f
}

// fireOwed hands an owed firing to the launchers.
func (d *Dispatcher) fireOwed(f *firing, token uint64) {
	v := Decided{Outcome: DecidedRun, Code: CodeOwed, Owner: d.node(), Reason: "it could not run when it was due"}
	if f.trigger == TriggerAfter {
		v.Code, v.Reason = CodeAfter, "the jobs before it have ended"
		d.claimed.add(f.entry.job, f.at)
	} else if d.needsClaim(f.entry.job) {
		d.claimed.add(f.entry.job, f.at)
		d.opened.closed.add(f.key(), true, d.now()) // so that no reminder makes it owed again
		open := d.opened.byJob[f.entry.name]
		f.ahead = len(open) > 0 && open[0].at.Before(f.at)
	}
	if f.trigger == TriggerSchedule {
		v.Code, v.Reason = CodeSlot, "a slot is available for each of its limits"
	}
	d.fire(f, token, v)
}

// owedClaimed handles the answer to the claim of an owed firing.
func (d *Dispatcher) owedClaimed(f *firing, v election.Verdict) {
	defer d.release()
	e := f.entry
	o := e.owed
	if o == nil || e.job == nil { // the job was changed meanwhile
		return
	}
	if v.Outcome == election.Denied && v.Holder != "" {
		d.cover(e, f.at)
	}
	o.busy = false
	d.touch(e)
	again := func(why string) {
		o.waits, o.from = why, d.now().Add(owedPause)
	}
	switch {
	case !o.list.has(f.at): // another node has settled it meanwhile
		d.saveOwed(e)
	case v.Outcome == election.Granted && v.RunningOn != "" && e.job.ConcurrencyPolicy != Allow:
		again("the job is still running on " + v.RunningOn)
	case v.Outcome == election.Granted:
		o.busy = true
		d.fireOwed(f, v.Token)
	case v.Outcome == election.Pending && d.ignoresPending(e.job):
		o.busy = true
		d.fireOwed(f, 0)
	case v.Outcome == election.Pending:
		again(cmp.Or(v.Reason, "no majority answered"))
	case e.job.step():
		o.asked, o.round.denial, o.round.answered, o.round.denied = time.Time{}, &v, d.now(), d.now()
	case v.Code == string(election.RefusedTooOld) && d.usesLease() && !d.cfg.History.Settled(e.name, f.at):
		// The store does not keep who had it, and no node has a record.
		d.missOwed(e, firingSet{{First: f.at, Last: f.at}}, Decided{Outcome: DecidedMissed, Code: v.Code, Owner: v.Holder, Reason: v.Reason}, true)
	case d.cfg.History.Settled(e.name, f.at), (o.stale || v.Code == string(election.RefusedTooOld)) && d.beforeRecords(f):
		d.record(f, Decided{Outcome: DecidedDenied, Code: CodeDenied, Owner: v.Holder, Reason: "another node has run it or recorded that it was missed"})
		d.settleOwed(e, f.at, f.at)
		d.opened.closed.add(f.key(), false, d.now())
	case v.Holder == "":
		d.opened.closed.reopen(f.key())
		d.settleOwed(e, f.at, f.at)
		f.refused = true
		d.recordMiss(f, denied(v))
	default:
		d.settleOwed(e, f.at, f.at)
		d.opened.closed.reopen(f.key())
		d.watchHolder(f, v)
	}
}

// beforeRecords reports whether a firing is older than all runs that are kept of its job, so that
// its own record may have been dropped.
func (d *Dispatcher) beforeRecords(f *firing) bool {
	runs := d.cfg.History.ClusterRuns(f.entry.name, history.DefaultLimits().RunsPerJob)
	return len(runs) > 0 && !slices.ContainsFunc(runs, func(r history.Run) bool { return cmp.Or(r.Firing, r.StartedAt).Before(f.at) })
}
