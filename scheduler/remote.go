package scheduler

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// OnRemoteRecords processes records from other nodes. It is safe for concurrent use.
func (d *Dispatcher) OnRemoteRecords(news []history.Entry) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now, chains := d.now(), d.evaluator()
	for i := range news {
		if r := news[i].Run; r != nil && !news[i].Dropped {
			d.onRemoteRun(r)
			if e := d.configured(r.Job); e != nil && d.needsClaim(e.job) {
				chains.follow(r)
			}
		}
		if r := news[i].Proposal; r != nil {
			d.arbitrate(*r)
		}
		job, at := news[i].Firing()
		d.touch(d.entries[job]) // an owed firing may wait for this record
		switch {
		case at.IsZero():
			continue
		case news[i].Open != nil:
			d.onReminder(job, at)
			continue
		}
		if m := news[i].Missed; m != nil && m.Count > 0 {
			d.onRemoteDowntime(m)
		}
		d.onRemoteOutcome(&news[i], at)
		key := keyOf(job, at)
		if d.opened.get(key) != nil || at.After(now) || d.upcoming(job, at) {
			d.opened.remove(key)
			d.opened.closed.add(key, true, now)
			d.opened.progress.at, d.opened.progress.heard = at, now
		}
	}
}

// upcoming reports whether the timetable has not handed out a firing yet.
func (d *Dispatcher) upcoming(job string, at time.Time) bool {
	e := d.configured(job)
	if e == nil || d.table == nil {
		return false
	}
	next := d.table.NextOf(e.job)
	return !next.IsZero() && !next.After(at)
}

// onReminder opens a firing that was due on another node and that no node has settled, unless this
// node knows of it.
func (d *Dispatcher) onReminder(job string, at time.Time) {
	e := d.configured(job)
	if e == nil || !e.job.Enabled || d.phase != phaseRunning || !d.needsClaim(e.job) || at.After(d.now()) {
		return
	}
	if e.job.step() {
		d.evaluator().oweRound(e, at.UTC())
		return
	}
	f := firing{entry: e, at: at.UTC(), trigger: TriggerSchedule}
	if d.now().After(deadline(e.job, at).Add(holderWait)) {
		return // an old message
	}
	if closed, settled := d.opened.closed.has(f.key()); closed {
		if settled {
			d.cfg.History.Skip(job, at) // the other node has not heard of that
		}
		return
	}
	if !e.job.firesAt(at) || !d.unchanged(&f) || d.claimed.has(job, at) || d.opened.has(&f) || d.cfg.History.Settled(job, at) {
		return
	}
	// A firing that can be caught up may be among what was due while this node was down, and must not run twice.
	if d.queues(&f, d.ownership(e.job), d.now()) || d.canCatchUp(&f) {
		if !d.upcoming(job, at) { // or the next tick would claim it too
			d.owe(e, f.at, f.at)
		}
		return
	}
	if x := d.open(f, miss(CodeUnclaimed, "it was due while this node was starting or frozen, and no other node claimed it")); x != nil {
		x.ready = x.since.Add(recordWait)
		d.opened.reviewAt(x.ready)
	}
}

// onRemoteOutcome removes the owed firings that another node has settled.
func (d *Dispatcher) onRemoteOutcome(n *history.Entry, at time.Time) {
	job, _ := n.Firing()
	e := d.owing[job]
	if e == nil || len(e.owed.list) == 0 || !d.needsClaim(e.job) {
		return
	}
	first := at
	switch {
	case e.job.step() && n.Missed == nil:
		return // see follow
	case n.Missed != nil && n.Missed.Count > 0:
		first = n.Missed.First
	case n.Run != nil && (n.Run.Owed && len(e.owed.unconfirmed) == 0 || e.job.OnMissed == MissedRunOnce):
		first = e.owed.list.first()
		if asked := e.owed.asked; e.owed.unanswered(e.job) && asked.Before(at) && e.job.OnMissed != MissedRunOnce {
			first = e.job.following(asked)
		}
	}
	if !first.After(at) {
		d.settleOwed(e, first, at)
	}
}

// onRemoteRun tracks the outcomes of attempts on other nodes, and ends the wait for one that was made.
func (d *Dispatcher) onRemoteRun(r *history.Run) {
	e := d.configured(r.Job)
	if e == nil || !d.needsClaim(e.job) {
		return
	}
	if r.Trigger == string(TriggerManual) && (e.chain == nil || r.Firing.IsZero()) {
		d.dropEndedRetry(e)
		return
	}
	if old := e.handover; old != nil && (r.Firing.Before(old.Firing) || r.Firing.Equal(old.Firing) && r.Attempt <= old.Attempt && !r.Repeat.After(old.Repeat)) {
		return // an outdated record
	}
	if s := e.retry; s != nil && len(e.instances) == 0 && (r.Firing.After(s.at) || r.Firing.Equal(s.at) && cmp.Or(r.Repeat.Compare(s.repeat), r.Attempt-s.count) > 0) {
		d.cancelRetry(e)
	}
	e.handover = nil
	d.expectRetry(e, r)
}

// onRemoteDowntime ends the wait for firings that another node has recorded as missed, several in one
// record.
func (d *Dispatcher) onRemoteDowntime(m *history.Missed) {
	for _, x := range d.opened.of(m.Job) {
		switch {
		case x.at.Before(m.First) || !x.first.IsZero() && x.first.After(m.Firing):
		case !x.at.After(m.Firing):
			d.opened.remove(x.key())
		case !x.first.IsZero() && x.entry.job != nil: // this node was started later than that one
			x.first = x.entry.job.following(m.Firing)
			x.count = x.entry.job.Schedule.Count(m.Firing, x.at, x.entry.job.Location)
		}
	}
}
