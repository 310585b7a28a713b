package scheduler

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/slots"
)

// OnMissed says what becomes of firings that could not run when they were due, because no agent
// was running, or no majority could be had.
type OnMissed string

// The values of OnMissed.
const (
	MissedSkip    OnMissed = "skip"     // they are recorded as missed
	MissedRunOnce OnMissed = "run-once" // the newest runs, for all of them
	MissedRunAll  OnMissed = "run-all"  // all run, one after the other
)

// OwedLimit is how many owed firings of a job run at most. Older ones are recorded as missed.
const OwedLimit = 1000

// owedPause is how long an owed firing waits before it is claimed again.
const owedPause = time.Second

const waitsForRecords = "this node does not know yet what others have run"

// debt is what a job owes, and how far this node is with it. The firings of one job start one after
// the other, the oldest first, and each when the retries of the one before are over.
type debt struct {
	list    backlog
	from    time.Time     // no firing starts before
	busy    bool          // one is being claimed, or is with the launchers
	asked   time.Time     // the firing that was claimed last
	unsure  []time.Time   // further firings whose claims got no final answer; each becomes asked in its turn
	parked  *slots.Ticket // the next one waits for nothing but this
	granted *launch       // it is claimed, and waits for the end of other runs
	stale   bool          // other nodes went on while this one was down, and may have run them
	waits   string        // for what the next one waits, in words
	remind  time.Time     // when to remind the other nodes; zero: not planned yet
	turn    turn          // of a step
}

// unanswered reports whether this node has claimed a firing and does not know the result. Voters may
// have granted it, and then no other node can run it. So this node asks again, even if another node
// owns the job by now or has run later firings.
func (o *debt) unanswered(job *Job) bool {
	return o.list.has(o.asked) && (job.OnMissed != MissedRunOnce || o.asked.Equal(o.list.last()))
}

// makesUp reports whether the job runs firings later that could not run when they were due.
func (j *Job) makesUp() bool { return j.OnMissed == MissedRunOnce || j.OnMissed == MissedRunAll }

// owes reports whether a firing that did not start is still to run. The firings that a clock jumps
// over are not: they were never due. mu is held.
func (d *Dispatcher) owes(f *firing) bool {
	job := f.entry.job
	return job != nil && job.Enabled && job.makesUp() && d.unchanged(f) && !d.leapt(f.at)
}

// leapt reports whether the clock has jumped over an instant. mu is held.
func (d *Dispatcher) leapt(at time.Time) bool { return at.After(d.leap.from) && !at.After(d.leap.to) }

// owe adds firings to those that a job has to run later, except those during a pause. mu is held.
func (d *Dispatcher) owe(e *entry, first, last time.Time) {
	if e.owed == nil {
		e.owed = &debt{from: d.now().Add(spreadOver(e.job.CatchupJitter, e.name))}
		d.indebted[e.name] = e
	}
	list := backlog{{First: first, Last: last}}
	if p, ok := d.cfg.History.Pause(e.name); ok && !e.job.step() && (p.Everywhere || !d.needsClaim(e.job)) {
		list = list.outside(e.job, p)
	}
	for _, s := range list {
		e.owed.list = e.owed.list.with(e.job, s.First, s.Last)
	}
	d.keepOwed(e)
	d.poke()
}

// spreadOver returns a part of a time that is always the same for one job.
func spreadOver(d time.Duration, job string) time.Duration {
	h := fnv.New32a()
	_, _ = h.Write([]byte(job)) // never fails
	return time.Duration(float64(d) * float64(h.Sum32()) / (1 << 32))
}

// keepOwed stores what a job owes. mu is held.
func (d *Dispatcher) keepOwed(e *entry) {
	o := e.owed
	o.parked = nil
	d.cfg.History.SetOwed(history.Owed{Job: e.name, Schedule: e.job.ScheduleSum(), Spans: o.list})
	if len(o.list) == 0 && !o.busy && o.granted == nil {
		e.owed = nil
		delete(d.indebted, e.name)
	}
}

// settleOwed takes firings off a job's debt that have run, or never will. mu is held.
func (d *Dispatcher) settleOwed(e *entry, first, last time.Time) {
	if e.owed == nil {
		return
	}
	if left := e.owed.list.without(e.job, first, last); !slices.Equal(left, e.owed.list) {
		e.owed.list = left
		d.keepOwed(e)
		d.poke()
	}
}

// reloadOwed records what a job owes by a definition that is not in effect any more. It is called
// before e.job changes. mu is held.
func (d *Dispatcher) reloadOwed(e *entry, job *Job) {
	if e.owed == nil || job != nil && !job.switchedOff() && (job.Enabled || job.step()) && (job.makesUp() || job.limited() || e.job.limited()) && identityOf(e.job) == identityOf(job) {
		return
	}
	d.forgive(e, e.owed.list, verdict{code: CodeRemoved, reason: "it was still to run when the job was changed, disabled or removed"}, false)
	d.cfg.History.SetOwed(history.Owed{Job: e.name})
	e.owed = nil
	delete(d.indebted, e.name)
}

// forgive records owed firings as missed, all in one record, and reports them if told is true. mu is
// held.
func (d *Dispatcher) forgive(e *entry, list backlog, lost verdict, told bool) {
	if len(list) == 0 {
		return
	}
	f := &firing{entry: e, at: list.last(), first: list.first(), count: list.count(e.job), trigger: TriggerSchedule}
	lost.outcome = DecidedMissed
	if told {
		d.decide(f, lost)
	} else {
		d.records.add(record{missed: d.missedOf(f, lost, d.now()), silent: true})
	}
	d.settleOwed(e, list.first(), list.last())
}

// reviewOwed starts and claims the owed firings whose turn it is. mu is held.
func (d *Dispatcher) reviewOwed(now time.Time, changed bool) {
	var claims []*firing
	chains := d.survey()
	for _, name := range d.unparked(changed) {
		e := d.indebted[name]
		if e == nil { // it was settled during this loop
			continue
		}
		if d.thinQueue(e); e.owed == nil {
			continue
		}
		upstream := ""
		if e.job.step() {
			if upstream = chains.reviewStep(e, now); e.owed == nil {
				continue
			}
		}
		if !e.job.step() && e.job.makesUp() && d.needsClaim(e.job) && d.caughtUp {
			if d.reviewShared(e, now); e.owed == nil {
				continue
			}
		}
		if e.owed.waits = d.owedWaits(e, upstream, now); e.owed.waits != "" {
			continue
		}
		if f := d.takeOwed(e); f != nil {
			claims = append(claims, f)
		}
	}
	request := make([]election.Firing, len(claims))
	for i, f := range claims {
		request[i] = f.claim()
	}
	d.request(request, func(i int, v election.Verdict) {
		d.owedClaimed(claims[i], v)
		d.release()
	})
}

// reviewShared does what all nodes do for the owed firings of a job, whichever owns it. It may set e.owed
// to nil. mu is held.
func (d *Dispatcher) reviewShared(e *entry, now time.Time) {
	o := e.owed
	if len(o.list) > 0 && !o.busy && d.cfg.History.Settled(e.name, o.list.first()) { // the record came before the debt
		d.settleOwed(e, o.list.first(), o.list.first())
		return
	}
	for len(o.unsure) > 0 && !o.busy && !o.unanswered(e.job) {
		o.asked, o.unsure = o.unsure[0], o.unsure[1:]
	}
	// For older firings, the owner may no longer know that it has run them.
	if recent := o.list.without(e.job, time.Time{}, now.Add(noticeWithin-holderWait)); len(recent) > 0 {
		d.remindOwed(e, now, recent.first())
	}
}

// remindOwed regularly reminds the other nodes of an owed firing: its owner may have been down or cut off
// when it became due. mu is held.
func (d *Dispatcher) remindOwed(e *entry, now, at time.Time) {
	switch o := e.owed; {
	case o.remind.IsZero():
		o.remind = now.Add(recordWait)
	case !now.Before(o.remind):
		o.remind = now.Add(remindEvery)
		d.cfg.History.Remind(e.name, at)
	}
}

// owedWaits says for what the owed firings of a job wait; "" if the next one may start. upstream is what a
// step waits for. mu is held.
func (d *Dispatcher) owedWaits(e *entry, upstream string, now time.Time) string {
	o := e.owed
	_, promised := d.promised[e.name]
	shared := d.needsClaim(e.job)
	v := e.job.Decide(d.elect, d.view)
	if o.unanswered(e.job) && (v.Code == election.CodeNotLeader || v.Code == election.CodeNotOwner) {
		v.Action = election.Run
	}
	paused, held := d.pausedNow(e.name, now)
	switch {
	case o.busy:
		return cmp.Or(o.waits, "it is about to start")
	case len(e.instances) > 0 && e.job.inTurn():
		return "a run of the job goes on"
	case upstream != "":
		return upstream
	case (promised || e.retrying()) && e.job.inTurn():
		return "a retry of the firing before is pending"
	case shared && e.job.inTurn() && d.runsElsewhere(e.job) != "":
		return "the job still runs on " + d.runsElsewhere(e.job)
	case now.Before(o.from):
		return "it is to start at " + o.from.UTC().Format(time.RFC3339)
	case held:
		return paused.reason
	case shared && !d.caughtUp:
		return waitsForRecords
	case shared && v.Action != election.Run:
		if v.Owner != "" && v.Owner != d.node() {
			return "it is to start on " + v.Owner
		}
		return v.Reason
	case shared && (d.coordinator == nil || d.view == nil || !d.view.Quorate()):
		return "there is no majority that could grant it"
	}
	return ""
}

// takeOwed starts the next owed firing of a job, or returns it if it has to be claimed. mu is held.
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
	if !d.reserve(reservationKey{entry: e}, f.at) {
		o.waits, o.parked = waitsForSlot, d.reserved[reservationKey{entry: e}].ticket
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

// nextOwed returns the owed firing of a job that is to run next, nil if there is none now. mu is held.
func (d *Dispatcher) nextOwed(e *entry) *firing {
	o, job, now := e.owed, e.job, d.now()
	if since := d.backend.Since; !since.IsZero() && job.ClusterPolicy == election.Leader && !job.step() {
		d.forgive(e, o.list.before(job, since), verdict{code: CodeDown,
			reason: "it was due before the cluster backend was changed, and another node may have run it then"}, true)
	}
	if age := job.MissedWithin; age > 0 {
		oldest := now.Add(-age)
		d.forgive(e, o.list.without(job, oldest, now), verdict{code: CodeLate, reason: fmt.Sprintf(
			"no agent could run it when it was due, and it is older than the %s of startingDeadlineSeconds", age)}, true)
	}
	if len(o.list) == 0 {
		return nil
	}
	d.limitOwed(e)
	f := &firing{entry: e, at: o.list.first(), trigger: TriggerLate, owed: true}
	if job.limited() && (!job.makesUp() || f.at.After(d.began)) {
		f.trigger = TriggerSchedule
	}
	if job.OnMissed == MissedRunOnce {
		f.at = o.list.last()
	} else if o.unanswered(job) {
		f.at = o.asked
	}
	ran := d.cfg.History.Ran(e.name, f.at, d.ranHere(job))
	if ran {
		d.cover(e, f.at)
	}
	if ran || d.needsClaim(job) && d.cfg.History.Settled(e.name, f.at) || d.skipFailed(f) {
		d.settleOwed(e, f.at, f.at)
		return nil
	}
	return f
}

// limitOwed records all but the newest OwedLimit firings as missed. mu is held.
func (d *Dispatcher) limitOwed(e *entry) {
	if list, job := e.owed.list, e.job; list.count(job) > OwedLimit {
		d.forgive(e, list.before(job, list.newest(job, OwedLimit)), verdict{code: CodeOwed, reason: fmt.Sprintf(
			"more than %d firings were to be made up for: only the newest run", OwedLimit)}, true)
	}
}

// ranHere returns the node on which a run of the job counts, "" for all. mu is held.
func (d *Dispatcher) ranHere(job *Job) string {
	if d.needsClaim(job) {
		return ""
	}
	return d.node()
}

// fireOwed hands an owed firing to the launchers. mu is held.
func (d *Dispatcher) fireOwed(f *firing, token uint64) {
	v := verdict{outcome: DecidedRun, code: CodeOwed, owner: d.node(), reason: "it could not run when it was due"}
	if f.trigger == TriggerAfter {
		v.code, v.reason = CodeAfter, "the jobs before it have ended"
		d.consumed.add(f.entry.name, f.at)
	} else if d.needsClaim(f.entry.job) {
		d.opened.closed.add(f.key(), true, d.now()) // so that no reminder makes it owed again
	}
	if f.trigger == TriggerSchedule {
		v.code, v.reason = CodeSlot, "it was due, and got a slot of its limits"
		if d.needsClaim(f.entry.job) {
			d.consumed.add(f.entry.name, f.at)
		}
	}
	d.enqueue(&launch{entry: f.entry, firing: f, trigger: f.trigger, attempt: 1, token: token, verdict: v})
}

// owedClaimed takes the answer to the claim of an owed firing. mu is held.
func (d *Dispatcher) owedClaimed(f *firing, v election.Verdict) {
	e := f.entry
	o := e.owed
	if o == nil || e.job == nil { // the job was changed meanwhile
		return
	}
	if v.Outcome == election.Denied && v.Holder != "" {
		d.cover(e, f.at)
	}
	o.busy = false
	again := func(why string) {
		o.waits, o.from = why, d.now().Add(owedPause)
	}
	switch {
	case !o.list.has(f.at): // another node has told meanwhile that it is settled
		d.keepOwed(e)
	case v.Outcome == election.Granted && v.RunningOn != "" && e.job.ConcurrencyPolicy != Allow:
		again("the job still runs on " + v.RunningOn)
	case v.Outcome == election.Granted:
		o.busy = true
		d.fireOwed(f, v.Token)
	case v.Outcome == election.Pending && d.holdsRoomless(e.job):
		o.busy = true
		d.fireOwed(f, 0)
	case v.Outcome == election.Pending:
		again(cmp.Or(v.Reason, "no majority answered"))
	case e.job.step():
		o.asked, o.turn.denial, o.turn.denied = time.Time{}, &v, d.now()
	case v.Code == string(election.RefusedTooOld) && d.view != nil && d.view.Lease() != nil && !d.cfg.History.Settled(e.name, f.at):
		// The store does not keep who had it, and no node has a record.
		d.forgive(e, backlog{{First: f.at, Last: f.at}}, verdict{code: v.Code, owner: v.Holder, reason: v.Reason}, true)
	case d.cfg.History.Settled(e.name, f.at), (o.stale || v.Code == string(election.RefusedTooOld)) && d.beforeRecords(f):
		d.decide(f, verdict{outcome: DecidedDenied, code: CodeDenied, owner: v.Holder, reason: "another node has run it or recorded that it was missed"})
		d.settleOwed(e, f.at, f.at)
		d.opened.closed.add(f.key(), false, d.now())
	case v.Holder == "":
		d.opened.closed.reopen(f.key())
		d.settleOwed(e, f.at, f.at)
		f.refused = true
		d.lose(f, denied(v))
	default:
		d.settleOwed(e, f.at, f.at)
		d.opened.closed.reopen(f.key())
		d.held(f, v)
	}
}

// beforeRecords reports whether a firing is older than all runs that are kept of its job, so that
// its own record may have been dropped. mu is held.
func (d *Dispatcher) beforeRecords(f *firing) bool {
	runs := d.cfg.History.ClusterRuns(f.entry.name, history.DefaultLimits().RunsPerJob)
	return len(runs) > 0 && !slices.ContainsFunc(runs, func(r history.Run) bool { return cmp.Or(r.Firing, r.StartedAt).Before(f.at) })
}

// flies reports whether nothing but the launch tells of a firing until it has landed.
func (l *launch) flies() bool {
	return l.firing != nil && !l.at().IsZero() && l.trigger != TriggerRetry && !l.firing.owed
}

// landed notes that a launch has become a run with a record, or else that it never will. mu is held.
func (d *Dispatcher) landed(l *launch, started bool) {
	if l.flies() {
		d.flights.remove(l.at())
	}
	e := l.entry
	if l.firing == nil || l.at().IsZero() || l.trigger == TriggerRetry || e.job == nil {
		return
	}
	if started && e.chain != nil {
		d.survey().follow(&history.Run{Job: e.name, Firing: l.at(), Repeat: l.repeat(), Attempt: l.attempt, StartedAt: d.now()})
	}
	if e.owed == nil {
		return
	}
	if l.firing.owed {
		e.owed.busy = false
	}
	if started {
		d.cover(e, l.at())
	}
	if e.owed != nil {
		if !started || !e.job.step() { // else follow has settled it, unless the round was repeated meanwhile
			e.owed.list = e.owed.list.without(e.job, l.at(), l.at())
		}
		d.keepOwed(e)
		d.poke()
	}
}

// cover records that the run of a firing, on any node, stands for the older ones of a job with run-once.
// mu is held.
func (d *Dispatcher) cover(e *entry, at time.Time) {
	if e.job.OnMissed == MissedRunOnce {
		d.forgive(e, e.owed.list.before(e.job, at), verdict{code: CodeCovered,
			reason: "the run of " + at.Format(time.RFC3339) + " makes up for it (onMissed: run-once)"}, false)
	}
}

// endOwed records what jobs still owe when this agent ends, unless the next one or another node goes on.
// mu is held.
func (d *Dispatcher) endOwed() {
	for _, e := range d.indebted {
		if e.owed.granted != nil {
			at := e.owed.granted.at()
			d.forgive(e, backlog{{First: at, Last: at}}, verdict{code: election.CodeStopping, reason: "the agent stopped before it could start"}, true)
		}
		if e.owed != nil && !d.outlasts(e.job) {
			d.forgive(e, e.owed.list, verdict{code: election.CodeStopping, reason: "the agent stopped while it was still to run, and has no dataDir"}, true)
		}
	}
}

// leaves makes a firing that did not start here owed, for the agents to come, if they will know of it. mu is held.
func (d *Dispatcher) leaves(f *firing) bool {
	if !d.cfg.Durable || f.count > 0 || !d.owes(f) {
		return false
	}
	d.owe(f.entry, f.at, f.at)
	return true
}

// joins reports whether a firing that is due takes its place behind owed ones, of which one runs. It
// would be skipped otherwise, or cancel that run. mu is held.
func (d *Dispatcher) joins(f *firing) bool {
	e := f.entry
	running := e.owed != nil && e.owed.busy || slices.ContainsFunc(e.instances, func(i *instance) bool {
		return i.firing != nil && i.firing.owed || i.retry != nil && i.retry.owed
	})
	if !running || e.job.ConcurrencyPolicy == Allow || e.job.OnMissed != MissedRunAll {
		return false
	}
	d.pending(f, CodeOwed, "it runs after the firings that were owed before it")
	d.owe(e, f.at, f.at)
	return true
}

// learntOwed takes off what another node has settled. mu is held.
func (d *Dispatcher) learntOwed(n *history.Entry, at time.Time) {
	job, _ := n.Firing()
	e := d.indebted[job]
	if e == nil || len(e.owed.list) == 0 || !d.needsClaim(e.job) {
		return
	}
	first := at
	switch {
	case e.job.step() && n.Missed == nil:
		return // see follow
	case n.Missed != nil && n.Missed.Count > 0:
		first = n.Missed.First
	case n.Run != nil && (n.Run.Owed && len(e.owed.unsure) == 0 || e.job.OnMissed == MissedRunOnce):
		first = e.owed.list.first()
		if asked := e.owed.asked; e.owed.unanswered(e.job) && asked.Before(at) && e.job.OnMissed != MissedRunOnce {
			first = e.job.following(asked)
		}
	}
	if !first.After(at) {
		d.settleOwed(e, first, at)
	}
}

// skipFailed skips a firing whose job runs only after a success, if its newest run had none. mu is
// held.
func (d *Dispatcher) skipFailed(f *firing) bool {
	if !f.entry.job.OnlyIfLastSucceeded {
		return false
	}
	last, ran := d.cfg.History.LastRun(f.entry.name)
	if d.needsClaim(f.entry.job) {
		runs := d.cfg.History.ClusterRuns(f.entry.name, 1)
		if ran = len(runs) > 0; ran {
			last = runs[0]
		}
	}
	if !ran || last.Outcome == history.Success {
		return false
	}
	d.decide(f, verdict{outcome: DecidedSkipped, code: CodeLastFailed, reason: fmt.Sprintf(
		"the newest run ended with %s, and onlyIfLastSucceeded is set: start the job by hand once it can succeed", last.Outcome)})
	return true
}

// OwedStatus tells what a job owes.
type OwedStatus struct {
	Count       int64
	First, Last time.Time
	Waits       string // for what the next one waits; "" if it is about to start
}

// owedStatus returns nil if the job owes nothing. mu is held.
func (e *entry) owedStatus() *OwedStatus {
	if e.owed == nil || len(e.owed.list) == 0 {
		return nil
	}
	l := e.owed.list
	return &OwedStatus{Count: l.count(e.job), First: l.first(), Last: l.last(), Waits: e.owed.waits}
}
