package scheduler

import (
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// record adds the decision on a firing to the job's recent ones. It also stores a miss, and sends a final
// skip to the other nodes. mu is held.
func (d *Dispatcher) record(f *firing, v Decided) {
	job := f.entry.lastJob
	v.Firing, v.First, v.Count, v.At, v.Trigger = f.at, f.first, int(f.count), d.now(), f.trigger
	f.entry.decided.add(v)
	switch {
	case v.Outcome == DecidedMissed:
		m := d.storeMissed(f, v, job.OnMiss != nil)
		f.entry.missed = m
		d.log.Warn("firing missed", "job", m.Job, "firing", m.Firing.Format(time.RFC3339), "firings", max(1, m.Count), "reason", m.Reason)
		d.emit(Event{Kind: FiringMissed, At: v.At, Job: job, Trigger: f.trigger, Firing: f.at, Missed: m})
	case v.settles() && !f.at.IsZero() && d.needsClaim(job):
		d.opened.closed.add(f.key(), true, v.At)
		d.cfg.History.Skip(job.Name, f.at)
	}
	d.emit(Event{Kind: FiringDecided, At: v.At, Job: job, Trigger: f.trigger, Firing: f.at, Decision: &v})
}

// storeMissed stores the record of a firing that did not run, and returns it. mu is held.
func (d *Dispatcher) storeMissed(f *firing, v Decided, unreported bool) *history.Missed {
	m := &history.Missed{
		Job: f.entry.name, Firing: f.at, At: d.now(), Code: v.Code, Reason: v.Reason, Node: d.node(),
		Once: d.needsClaim(f.entry.lastJob), First: f.first, Count: f.count, Unreported: unreported,
	}
	if v.Code == CodeUntold {
		m.Holder = v.Owner
	}
	d.store(f.entry.lastJob, func() error { return d.cfg.History.AddMissed(*m) })
	return m
}

func (d *Dispatcher) logHistoryError(job *Job, err error) {
	if err != nil {
		d.log.Error("failed to write history", "job", job.Name, "error", err)
	}
}
