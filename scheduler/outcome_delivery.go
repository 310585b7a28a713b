package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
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
	view, was := s.d.roles.view, s.cutOff
	if s.cutOff = view != nil && !view.Quorate() && !s.d.roles.reachable; was && !s.cutOff {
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
	ran := p.Result == core.Succeeded || p.Result == core.Failed || p.Result == core.Lost || p.Cause == core.Rejected
	own := p.Holder == d.me && p.Firing > millis(d.started) // a power failure may have taken the records of an earlier agent
	switch {
	case p.inferred || p.Firing == 0 || own || e == nil:
		return true
	case p.Result == core.Cancelled && p.Holder != 0:
		// A replaced run leaves no record. So only one whose node is gone gets one here, in place of a loss.
		if r := s.recordOf(p.Outcome); r == nil || r.Outcome != history.Lost {
			return r == nil || r.Outcome != ""
		}
	case !ran || s.recorded(p.Outcome):
		return true
	case time.Since(p.since) < recordWait && p.Holder != d.me && (p.Holder == 0 || d.roles.heard[p.Holder] != ""):
		return false
	}
	s.infer(e, p.Outcome)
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
	return o.Holder == legacyHolder || len(kept) == history.DefaultLimits().RunsPerJob && o.Asked == 0 && kept[0].Firing.After(timeOf(o.Firing))
}

// infer records the end of a run in place of its node. It also reports it, unless that node has seen the end.
func (s *recorder) infer(e *entry, o core.Outcome) {
	r := &history.Run{Firing: timeOf(o.Firing), Repeat: timeOf(o.Asked), Attempt: o.Attempt, Trigger: string(decisionOn(o.Run).Trigger)}
	if r.Node = s.d.roles.nodeOf(o.Holder); o.Firing == 0 {
		return // the replicator declares it lost, because only its record identifies it
	}
	var cost string
	if known := s.recordOf(o); known != nil {
		// Each node marks the runs of a lost journal as lost by itself, and does not report them.
		ended := known.Outcome != "" && (known.Outcome != history.Lost || o.Holder == s.d.me)
		if cost = s.costOfLoss(e, o, known); known.Inferred || ended && cost == "" {
			return
		}
		r = known
	}
	r.Inferred, r.Uses, r.Outcome, r.FailReason = true, nil, history.Lost, "the agent ended while the job was running"
	switch {
	case cost != "": // the history keeps the record that it has
		r.FailReason, r.ExitCode, r.RetryAt = "its result arrived after it counted as lost, so "+cost, nil, time.Time{}
	case o.Result == core.Succeeded:
		r.Outcome, r.FailReason = history.Success, ""
	case o.Result == core.Failed:
		r.Outcome, r.FailReason = history.Failure, "it failed, and its node has not shared the reason"
	case o.Result == core.Cancelled:
		r.Outcome, r.FailReason = history.Cancelled, cancelledText
	case o.Result == core.Skipped:
		r.Outcome, r.FailReason, r.Trigger = history.Cancelled, "rejected", string(TriggerManual)
	case o.Result == core.Unknown:
		r.FailReason = fencedText
	case r.StartedAt.IsZero():
		r.FailReason = "it was granted to node " + cmp.Or(r.Node, "unknown") + ", and there is no record of a start"
	case r.Node != s.d.node() && !s.d.roles.hears(r.Node):
		r.FailReason = "its node does not answer, so the job may still be running there"
	}
	if !o.Final {
		r.RetryAt = s.d.now().Add(e.lastJob.Retry.InitialDelay)
	}
	if o.Cause == core.NoTrace || o.Result == core.Unknown {
		if core.LaneOf(o.Chain) == shared && o.Holder != legacyHolder {
			r.Holder = cmp.Or(r.Holder, uint64(o.Holder))
		}
		s.addRun(e, RunFinished, r, nil)
		return
	}
	r.ID, r.Job, r.FinishedAt = cmp.Or(r.ID, newRunID(s.d.now())), e.name, cmp.Or(timeOf(o.Ended), s.earliestEnd(e.name, r))
	r.HostJob = e.lastJob.Local
	s.logHistoryError(e.lastJob, s.d.history.AddRun(*r))
}

// costOfLoss names the work that was dropped because a run counted as lost before its record arrived; "": none. The
// node of the run has not reported that.
func (s *recorder) costOfLoss(e *entry, o core.Outcome, known *history.Run) string {
	if o.Cause != core.NoTrace || !o.Final || e.chain == nil {
		return ""
	}
	r := s.d.plan.rounds(e.chain)
	if r.step(e.name, known.Firing).repeat.After(known.Repeat) {
		return ""
	}
	if known.Outcome == history.Failure && !known.RetryAt.IsZero() {
		return "it is not retried"
	}
	for _, next := range r.members {
		if known.Outcome == history.Success && slices.Contains(next.job.After, e.name) && r.step(next.name, known.Firing).State == StepBlocked {
			return next.name + " is blocked"
		}
	}
	return ""
}

// earliestEnd dates a run whose end has no known time, after the scheduled runs before it. The present time could hide
// a newer failure, or that the job is overdue.
func (s *recorder) earliestEnd(job string, r *history.Run) time.Time {
	end := timing.Later(r.Firing, timing.Later(r.Repeat, r.StartedAt))
	for _, other := range s.d.history.ClusterRuns(job, history.DefaultLimits().RunsPerJob) {
		if !other.Firing.IsZero() && other.Firing.Before(r.Firing) && other.Repeat.Equal(r.Repeat) && other.Outcome != history.Lost {
			end = timing.Later(end, other.FinishedAt.Add(time.Millisecond))
		}
	}
	return earliest(end, s.d.now())
}

const cancelledText = "it was cancelled or replaced, and its node has not shared which"
