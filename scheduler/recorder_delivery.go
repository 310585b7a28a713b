package scheduler

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// An outcome stays in a shared state until other nodes have its record. If this node is lost before that, the next
// owner records it again. The owner also writes the record of a run if the node of that run does not.

const (
	// deliverAfter is how long a record usually needs at most to reach all other nodes. An outcome stays at least that long.
	deliverAfter = 2 * time.Second
	// pageWait takes its place on a lease store, where a record waits for the next write of its node's page.
	pageWait = 6 * time.Second
	// unsharedLimit is how long an outcome stays while states can be written but records can't. Without a limit, the states
	// would outgrow their store, and the history would stop the jobs.
	unsharedLimit = 2 * time.Minute
)

// published is an outcome that the loop still keeps in its state. Its times are monotonic.
type published struct {
	core.Outcome
	since, due time.Time
	inferred   bool          // this node has written the record of its run
	record     uint64        // the number of this node's newest record then, or when it was published
	unshared   time.Duration // how long other nodes have lacked that, without the outages of this one
}

// postpone queues an outcome for deliver. All wait equally long, so the queue stays in order.
func (s *recorder) postpone(p published) {
	p.due = time.Now().Add(s.roles.recordDelay())
	s.pending = append(s.pending, p)
}

// deliver releases the outcomes whose time has come. That begins anew after this node was cut off.
func (s *recorder) deliver() {
	view, wasCutOff := s.roles.view, s.cutOff
	s.cutOff = view != nil && !view.Quorate() && !s.roles.reachable
	if wasCutOff && !s.cutOff {
		waiting := s.pending
		s.pending = nil
		for _, p := range waiting {
			s.postpone(p)
		}
	}
	for !s.cutOff && len(s.pending) > 0 && time.Until(s.pending[0].due) < deliverAfter/4 { // many share one pass
		p := s.pending[0]
		s.pending = s.pending[1:]
		if s.complete(&p) && s.isShared(&p) {
			s.loop.Delivered([]core.Outcome{p.Outcome})
		} else {
			s.postpone(p)
		}
	}
}

// isShared reports whether a majority of the nodes, or the lease store, has the record that this node wrote for an outcome.
func (s *recorder) isShared(p *published) bool {
	r := s.roles
	p.unshared += r.recordDelay()
	return r.view == nil || s.sharedUpTo(r.view.VotersNeeded()) >= p.record || p.unshared > unsharedLimit
}

// complete writes the record of a run if that has not arrived in time. It reports false while the record is awaited, or is new.
func (s *recorder) complete(p *published) bool {
	e := s.plan.byName[p.Job]
	if p.inferred || e == nil || !outcome.AwaitsRecord(p.Outcome, s.describeAgent()) {
		return true
	}
	action, record := outcome.Complete(s.input(e, p.Outcome), time.Since(p.since))
	if action == outcome.Write {
		s.write(e, record)
		_, p.record = s.history.Origin()
		p.inferred = true
	}
	return action == outcome.Release
}

// sleep returns the time until deliver has to be called.
func (s *recorder) sleep() time.Duration {
	if len(s.pending) == 0 {
		s.pending = nil
	}
	if s.pending == nil || s.cutOff {
		return forever
	}
	return time.Until(s.pending[0].due)
}
