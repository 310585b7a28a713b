package scheduler

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// restartTicks makes each job wait for its first firing after an instant, unless an earlier one is due.
func (r *roles) restartTicks(now time.Time) {
	r.nextTick = time.Time{}
	for _, e := range r.d.plan.jobs {
		e.next = time.Time{}
		if !e.job.step() && !e.job.switchedOff() {
			e.next = e.job.Schedule.Next(now, e.job.Location)
		}
		r.nextTick = earliest(r.nextTick, e.next)
	}
}

// tick notes why this node does not start the firings that are due. The state says what becomes of them.
func (r *roles) tick(now time.Time) {
	if r.nextTick.IsZero() || now.Before(r.nextTick) {
		return
	}
	r.nextTick = time.Time{}
	for _, e := range r.d.plan.jobs {
		if first := e.next; !first.IsZero() && !now.Before(first) {
			v := Decided{First: first, Firing: first, Count: 1, Trigger: TriggerSchedule}
			e.next = e.job.Schedule.Next(first, e.job.Location)
			if !e.next.IsZero() && !now.Before(e.next) {
				v.Firing, e.next = e.job.Schedule.Prev(now, e.job.Location), e.job.Schedule.Next(now, e.job.Location)
				v.Count += int(e.job.Schedule.Count(first, now, e.job.Location))
			}
			r.pass(e, v)
		}
		r.nextTick = earliest(r.nextTick, e.next)
	}
}

// pass notes firings of a job that are due.
func (r *roles) pass(e *entry, v Decided) {
	d, c, why := r.d, e.chain, *e.owner
	runsLocally := c.lane == local && !e.job.Excluded
	runsHere := runsLocally || e.role == core.Owner
	switch {
	case c.lane == local && e.job.Excluded && r.noNodeFor(e.job):
		if !spansHave(r.Pauses(e.name), millis(v.Firing)) {
			d.outcomes.miss(e, v.because(DecidedMissed, e.job.Nodes.Unavailable()))
		}
		return
	case runsHere && v.Count == 1 && r.decidedAhead(c, millis(v.Firing)):
		why = election.Decision{Code: CodeAlreadyClaimed, Reason: "the clock was set back, and this firing was decided before"}
		if last := e.decided.newest(); last == nil || last.Code != why.Code {
			d.log.Warn("skipping firings that were decided before the clock was set back", "job", e.name, "firing", v.Firing.Format(time.RFC3339))
		}
	case runsLocally, c.isAlone(), why.Action == election.Run && (e.held || r.unconfirmed):
		return
	case e.role == core.Owner && !d.stores.stalled:
		return
	case why.Action == election.Run && (!r.reachable || d.stores.stalled):
		why = election.Decision{Code: CodeUnsettled, Reason: d.stores.trouble()}
	case why.Action == election.Run:
		why = election.Decision{Code: election.CodeNotOwner, Reason: "nodes with another job set run it"}
	}
	e.passed = millis(v.Firing)
	d.outcomes.note(e, v.because(DecidedSkipped, why))
}

// decidedAhead reports whether a firing that is due was decided before the clock was set back.
func (r *roles) decidedAhead(c *jobChain, firing core.Time) bool {
	d := r.d
	if c.isAlone() {
		return false
	}
	stateIsAhead := d.clock.setBack && d.loop.State(c.key()).Progress.Decided > millis(d.now())
	return stateIsAhead || d.loop.WasDecidedEarly(c.key(), firing)
}

// noNodeFor reports whether this node has to record that no node runs a job that each matching node should.
func (r *roles) noNodeFor(job *Job) bool {
	v := r.view
	if v == nil {
		return !r.d.plan.elect
	}
	leadsGossip := v.Lease() == nil && v.Quorate() && v.IsAvailableLeader()
	if !leadsGossip || job.catchesUp() {
		return false
	}
	matchesWithAnyJobSet := func(p election.Peer) bool {
		return p.Status.Fresh() && !p.NoSharedJobs && job.Nodes.Matches(p.NodeName, p.Tags)
	}
	return v.Among(job.Nodes).AvailableLeader() == "" && !slices.ContainsFunc(v.Peers(), matchesWithAnyJobSet)
}

func spansHave(spans []core.Span, at core.Time) bool {
	return slices.ContainsFunc(spans, func(s core.Span) bool { return s.Has(at) })
}
