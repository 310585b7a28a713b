package scheduler

import (
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// Learnt processes records from other nodes. It is safe for concurrent use.
func (d *Dispatcher) Learnt(news []history.Entry) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now, chains := d.now(), d.survey()
	for i := range news {
		if r := news[i].Run; r != nil && !news[i].Dropped {
			d.onRemoteRun(r)
			if e := d.entries[r.Job]; e != nil && e.job != nil && d.needsClaim(e.job) {
				chains.follow(r)
			}
		}
		if r := news[i].Proposal; r != nil {
			d.arbitrate(*r)
		}
		job, at := news[i].Firing()
		if e := d.entries[job]; e != nil && (e.owed != nil || e.chain != nil) {
			d.wakeLoop() // an owed firing may wait for this record
		}
		switch {
		case at.IsZero():
			continue
		case news[i].Open != nil:
			d.reminded(job, at)
			continue
		}
		if m := news[i].Missed; m != nil && m.Count > 0 {
			d.onRemoteDowntime(m)
		}
		d.learntOwed(&news[i], at)
		key := firingKey{job, at.UnixNano()}
		if d.opened.list[key] != nil || at.After(now) || d.yetToCome(job, at) {
			d.opened.remove(key)
			d.opened.closed.add(key, true, now)
			d.opened.progress.at, d.opened.progress.heard = at, now
		}
	}
}

// yetToCome reports whether the timetable has not handed out a firing yet. mu is held.
func (d *Dispatcher) yetToCome(job string, at time.Time) bool {
	e := d.entries[job]
	if e == nil || e.job == nil || d.table == nil {
		return false
	}
	next := d.table.NextOf(e.job)
	return !next.IsZero() && !next.After(at)
}

// reminded opens a firing that was due on another node and that no node has settled, unless this
// node knows of it. mu is held.
func (d *Dispatcher) reminded(job string, at time.Time) {
	e := d.entries[job]
	if e == nil || e.job == nil || !e.job.Enabled || d.phase != phaseRunning || !d.needsClaim(e.job) || at.After(d.now()) {
		return
	}
	if e.job.step() {
		d.survey().oweRound(e, at.UTC())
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
	if !e.job.firesAt(at) || !d.unchanged(&f) || d.consumed.has(job, at) || d.opened.has(&f) || d.cfg.History.Settled(job, at) {
		return
	}
	if d.queues(&f, e.job.Decide(d.elect, d.view), d.now()) {
		if !d.yetToCome(job, at) {
			d.owe(e, f.at, f.at)
		}
		return
	}
	if d.owes(&f) { // it may be among what was due while this node was down, and must not run twice
		d.owe(e, f.at, f.at)
		return
	}
	if x := d.open(f, verdict{outcome: DecidedMissed, code: CodeUnclaimed, reason: "it was due while this node was started or frozen, and no other node claimed it"}); x != nil {
		x.ready = x.since.Add(recordWait)
		d.opened.look(x.ready)
	}
}

// learntOwed removes the owed firings that another node has settled. mu is held.
func (d *Dispatcher) learntOwed(n *history.Entry, at time.Time) {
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
