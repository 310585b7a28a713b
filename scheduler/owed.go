package scheduler

import (
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// OnMissed is the policy for firings that could not run on time because no agent was running or there
// was no quorum.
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

const waitsForRecords = "waiting for the history of other nodes"

// owedQueue holds a job's owed firings and this node's progress on them. The firings of one job start one
// after the other, the oldest first, and each when the retries of the one before are over.
type owedQueue struct {
	list        firingSet
	from        time.Time   // no firing starts before
	busy        bool        // one is being claimed, or is with the launchers
	asked       time.Time   // the firing that was claimed last
	unconfirmed []time.Time // further firings whose claims got no final answer; each becomes asked in its turn
	granted     *launch     // it is claimed, and waits for the end of other runs
	covered     time.Time   // the newest firing that a later run has replaced; it may be with the launchers
	stale       bool        // other nodes kept running while this one was down, and may have run them
	waits       string      // human-readable reason why the next one waits
	remind      time.Time   // when to remind the other nodes; zero: not planned yet
	round       readyRound  // of a step
}

// owedFirings returns the firings that the job has yet to run.
func (e *entry) owedFirings() firingSet {
	if e.owed == nil {
		return nil
	}
	return e.owed.list
}

func (e *entry) owesRound(at time.Time) bool { return e.owedFirings().has(at) }

// unanswered reports whether this node has claimed a firing and does not know the result. Voters may
// have granted it, and then no other node can run it. So this node asks again, even if another node
// owns the job by now or has run later firings.
func (o *owedQueue) unanswered(job *Job) bool {
	return o.list.has(o.asked) && (job.OnMissed != MissedRunOnce || o.asked.Equal(o.list.last()))
}

// catchesUp reports whether the job runs firings later that could not run when they were due.
func (j *Job) catchesUp() bool { return j.OnMissed == MissedRunOnce || j.OnMissed == MissedRunAll }

// canCatchUp reports whether a firing that did not start is still to run. The firings that a clock jumps
// over are not: they were never due.
func (d *Dispatcher) canCatchUp(f *firing) bool {
	job := f.entry.job
	return job != nil && job.Enabled && job.catchesUp() && d.unchanged(f) && !d.jumpedOver(f.at)
}

// owe adds firings to those that a job has to run later, except those during a pause.
func (d *Dispatcher) owe(e *entry, first, last time.Time) {
	if e.owed == nil {
		e.owed = &owedQueue{from: d.now().Add(spreadOver(e.job.CatchupJitter, e.name))}
		d.owing[e.name] = e
	}
	for _, s := range d.unpaused(e.job, firingSet{{First: first, Last: last}}) {
		e.owed.list = e.owed.list.with(e.job, s.First, s.Last)
	}
	d.saveOwed(e)
}

// spreadOver returns a part of a time that is always the same for one job.
func spreadOver(d time.Duration, job string) time.Duration {
	h := fnv.New32a()
	_, _ = h.Write([]byte(job)) // never fails
	return time.Duration(float64(d) * float64(h.Sum32()) / (1 << 32))
}

// saveOwed stores what a job owes after a change.
func (d *Dispatcher) saveOwed(e *entry) {
	o := e.owed
	d.touch(e)
	d.cfg.History.SetOwed(history.Owed{Job: e.name, Schedule: e.job.ScheduleSum(), Spans: o.list})
	if len(o.list) == 0 && !o.busy && o.granted == nil {
		e.owed = nil
		delete(d.owing, e.name)
	}
}

// settleOwed takes firings off a job's queue that have run, or never will.
func (d *Dispatcher) settleOwed(e *entry, first, last time.Time) {
	d.keepOwed(e, e.owedFirings().without(e.job, first, last))
}

// keepOwed replaces a job's queue by a part of it.
func (d *Dispatcher) keepOwed(e *entry, left firingSet) {
	if !slices.Equal(left, e.owedFirings()) {
		e.owed.list = left
		d.saveOwed(e)
	}
}

// reloadOwed records owed firings as missed if a reload invalidates them. It is called before e.job
// changes.
func (d *Dispatcher) reloadOwed(e *entry, job *Job) {
	if e.owed == nil || job != nil && !job.switchedOff() && (job.Enabled || job.step()) && (job.catchesUp() || job.limited() || e.job.limited()) && identityOf(e.job) == identityOf(job) {
		return
	}
	d.missOwed(e, e.owed.list, miss(CodeRemoved, "it was pending when the job was changed, disabled or removed"), false)
	d.cfg.History.SetOwed(history.Owed{Job: e.name})
	e.owed = nil
	delete(d.owing, e.name)
}

// missOwed records owed firings as missed, all in one record, and reports them if report is true.
func (d *Dispatcher) missOwed(e *entry, list firingSet, lost Decided, report bool) {
	if len(list) == 0 {
		return
	}
	f := &firing{entry: e, at: list.last(), first: list.first(), count: list.count(e.job), trigger: TriggerSchedule}
	if report {
		d.record(f, lost)
	} else {
		d.storeMissed(f, lost, false)
	}
	d.settleOwed(e, list.first(), list.last())
}

// limitOwed records all but the newest OwedLimit firings as missed.
func (d *Dispatcher) limitOwed(e *entry) {
	if list, job := e.owed.list, e.job; list.count(job) > OwedLimit {
		d.missOwed(e, list.before(job, list.newest(job, OwedLimit)), miss(CodeOwed, fmt.Sprintf(
			"more than %d firings to catch up on: only the newest are run", OwedLimit)), true)
	}
}

// cover records that the run of a firing, on any node, stands for the older ones of a job with run-once.
func (d *Dispatcher) cover(e *entry, at time.Time) {
	if e.job.OnMissed != MissedRunOnce {
		return
	}
	older := e.owed.list.before(e.job, at)
	for _, inst := range e.instances { // one of them may be starting right now
		older = older.without(e.job, inst.at, inst.at)
	}
	if len(older) > 0 {
		e.owed.covered = older.last()
	}
	d.missOwed(e, older, miss(CodeCovered, "the run of "+at.Format(time.RFC3339)+" replaces it (onMissed: run-once)"), false)
}

// endOwed records what jobs still owe when this agent stops, unless the next agent or another node takes
// over.
func (d *Dispatcher) endOwed() {
	for _, e := range d.owing {
		if e.owed.granted != nil {
			at := e.owed.granted.at
			d.missOwed(e, firingSet{{First: at, Last: at}}, agentStopped, true)
		}
		if e.owed != nil && !d.retrySurvivesStop(e.job) {
			d.missOwed(e, e.owed.list, miss(election.CodeStopping, "the agent stopped while it was pending, and has no dataDir"), true)
		}
	}
}

// leaveOwed makes a firing that did not start here owed, if the next agent will find it.
func (d *Dispatcher) leaveOwed(f *firing) bool {
	if !d.durable() || f.count > 0 || !d.canCatchUp(f) {
		return false
	}
	d.owe(f.entry, f.at, f.at)
	return true
}

// queueBehindOwed reports whether a firing that is due takes its place behind owed ones, of which one runs. It
// would be skipped otherwise, or cancel that run.
func (d *Dispatcher) queueBehindOwed(f *firing) bool {
	e := f.entry
	running := e.owed != nil && e.owed.busy || slices.ContainsFunc(e.instances, func(i *instance) bool {
		return i.owed || i.retry != nil && i.retry.owed
	})
	if !running || e.job.ConcurrencyPolicy == Allow || e.job.OnMissed != MissedRunAll {
		return false
	}
	d.pending(f, CodeOwed, "queued behind earlier catch-up runs")
	d.owe(e, f.at, f.at)
	return true
}
