package scheduler

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// An outcome stays in a shared state until other nodes have its record. If this node is lost before that, the next
// owner records it again. The owner also writes the record of a run if the node of that run does not.

const (
	// deliverAfter is how long a record usually needs at most to reach all other nodes. An outcome stays at least that long.
	deliverAfter = 2 * time.Second
	// pageWait takes its place on a lease store, where a record waits for the next write of its node's page.
	pageWait = 6 * time.Second
	// recordWait is how long the record of a run is awaited from a node that is alive.
	recordWait = 30 * time.Second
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
	p.due = time.Now().Add(s.d.roles.recordDelay())
	s.pending = append(s.pending, p)
}

// deliver releases the outcomes whose time has come. That begins anew after this node was cut off.
func (s *recorder) deliver() {
	view, wasCutOff := s.d.roles.view, s.cutOff
	s.cutOff = view != nil && !view.Quorate() && !s.d.roles.reachable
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
		if s.complete(&p) && s.shared(&p) {
			s.d.loop.Delivered([]core.Outcome{p.Outcome})
		} else {
			s.postpone(p)
		}
	}
}

// shared reports whether a majority of the nodes, or the lease store, has the record that this node wrote for an outcome.
func (s *recorder) shared(p *published) bool {
	r := &s.d.roles
	p.unshared += r.recordDelay()
	return r.view == nil || s.d.cfg.Shared(r.view.VotersNeeded()) >= p.record || p.unshared > unsharedLimit
}

// complete writes the record of a run if that has not arrived and its node is not heard. It reports false while
// the record is awaited, or is new.
func (s *recorder) complete(p *published) bool {
	d, e := s.d, s.d.plan.entries[p.Job]
	cancelled, known := p.Result == core.Cancelled && p.Holder != 0, s.recordOf(p.Outcome)
	ran := cancelled || p.Result == core.Succeeded || p.Result == core.Failed || p.Result == core.Lost || p.Cause == core.Rejected
	own := p.Holder == d.me && p.Firing > millis(d.started) // a power failure may have taken the records of an earlier agent
	recordMayArrive := p.Holder != d.me && (p.Holder == 0 || d.roles.heard[p.Holder] != "")
	switch {
	case p.inferred || p.Firing == 0 || own || e == nil:
		return true
	case !ran || s.recorded(p.Outcome):
		return true
	case cancelled && known == nil && p.Cause == core.Superseded:
		return true // A replaced run leaves no record.
	case cancelled && known != nil && known.Outcome == "":
		return false // Only its node can say whether it leaves one.
	case recordMayArrive && time.Since(p.since) < recordWait:
		return false
	}
	if cancelled && known == nil && e.lastJob.ConcurrencyPolicy == Replace { // Version 0.4 leaves that note to the owner.
		s.keepSkip(e, p.Outcome, CodeReplaced)
	} else {
		s.infer(e, p.Outcome)
	}
	_, p.record = d.history.Origin()
	p.inferred = true
	return false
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

// recordOf returns the record of the attempt that an outcome is about, or nil.
func (s *recorder) recordOf(o core.Outcome) *history.Run {
	node := ""
	if core.LaneOf(o.Chain) != shared {
		node = s.d.node()
	}
	return s.d.history.RecordOf(o.Job, timeOf(o.Firing), timeOf(o.Asked), o.Attempt, node)
}

// recorded reports whether the history shows the end of an attempt, or has dropped it already.
func (s *recorder) recorded(o core.Outcome) bool {
	if r := s.recordOf(o); r != nil {
		return r.Outcome != "" && (r.Outcome != history.Lost || o.Result == core.Lost)
	}
	kept := s.d.history.ClusterRuns(o.Job, history.DefaultLimits().RunsPerJob)
	if core.LaneOf(o.Chain) != shared {
		kept = s.d.history.Runs(o.Job) // The runs of other nodes do not displace these.
	}
	full := len(kept) == history.DefaultLimits().RunsPerJob
	displaced := full && o.Asked == 0 && kept[0].Firing.After(timeOf(o.Firing))
	return displaced || o.Holder == legacyHolder
}
