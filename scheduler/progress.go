package scheduler

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Progress says which firings of a job should have a record in the history by now. It is derived from this node's
// copy of the state of the job's chain.
type Progress struct {
	Shared bool // The state is in the cluster's store.
	// Since is when the current schedule took effect. Every later firing either has an outcome or is pending.
	// It is zero if the state still uses a different schedule.
	Since time.Time
	// FormerSince is the earlier value of Since, if Since was lowered because the clock was set back.
	FormerSince time.Time
	Pending     []history.Span // These firings are not decided, or their records may not be written yet.
	// Fenced is the end of the period whose firings were handled by an older version or by a state that has
	// been lost.
	Fenced time.Time
	// HeldUntil is set if the clock shows a time whose firings have already been decided. No firing starts until then.
	HeldUntil time.Time

	Open []time.Time // Open lists the open rounds in which the job has not ended.
	// OldestReady is the oldest open round in which the job is running or has no unfinished dependencies. It
	// is zero if there is none. Requested is when a user asked for that work, or zero if it was scheduled.
	OldestReady, Requested time.Time
	// SharesSchedule says that the job is one of several first jobs of its chain. Since may then be too early.
	SharesSchedule bool
}

// Progress returns the progress of a job, nil if it is not configured.
func (d *Dispatcher) Progress(job string) *Progress {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.configured(job)
	if e == nil || e.chain == nil {
		return nil
	}
	c, own := e.chain, d.loop.State(e.chain.key())
	p := &Progress{Shared: c.lane == sharedLane, Fenced: timeOf(max(own.Fence.UpTo, own.Fence.Lifted))}
	if own.Progress.Follows(c.table) {
		p.Since = timeOf(own.Progress.Since)
		if own.Progress.Since <= own.Clocks.RewoundAt {
			p.FormerSince = timeOf(own.Clocks.HighestSince)
		}
	}
	p.SharesSchedule = len(c.firsts) > 1 && !e.job.IsStep()
	now := d.now()
	p.HeldUntil = timeOf(heldUntil(&own, millis(now)))
	add := func(first, last core.Time) {
		p.Pending = append(p.Pending, history.Span{First: timeOf(first), Last: timeOf(last)})
	}
	add(own.Progress.Decided+1, millis(now.AddDate(100, 0, 0)))
	for i, key := range c.keys() {
		s := own
		if i > 0 {
			s = d.loop.State(key)
		}
		for _, span := range s.Backlog.Firings {
			add(span.First, span.Last)
		}
		for _, r := range s.Rounds {
			w := r.Of(e.id)
			if w == nil || w.Phase == core.Settled {
				continue
			}
			add(r.Firing, r.Firing)
			p.Open = append(p.Open, timeOf(r.Firing))
			if p.OldestReady.IsZero() && (w.Phase == core.Granted || d.loop.Reached(key, r.Firing, e.id) != nil) {
				p.OldestReady, p.Requested = timeOf(r.Firing), timeOf(w.RequestedAt)
			}
		}
		for _, o := range s.Outbox {
			if o.Job == e.id {
				add(o.First, o.Firing)
			}
		}
	}
	return p
}

// heldUntil returns Progress.HeldUntil.
func heldUntil(s *core.State, now core.Time) (until core.Time) {
	if s.Fence.UpTo > now {
		until = s.Fence.UpTo
	}
	for _, early := range s.Clocks.DecidedEarly {
		if early.Has(now) {
			until = max(until, early.Last)
		}
	}
	return until
}
