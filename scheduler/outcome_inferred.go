package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// This file writes the records of runs whose own node has not shared one.

// infer records the end of a run in place of its node. It also reports it, unless that node has seen the end.
func (s *recorder) infer(e *entry, o core.Outcome) {
	if o.Firing == 0 {
		return // the replicator declares it lost, because only its record identifies it
	}
	r := &history.Run{
		Firing: timeOf(o.Firing), Repeat: timeOf(o.Asked), Attempt: o.Attempt,
		Trigger: string(decisionOn(o.Run).Trigger), Node: s.d.roles.nodeOf(o.Holder),
	}
	var cost string
	if known := s.recordOf(o); known != nil {
		// Each node marks the runs of a lost journal as lost by itself, and does not report them.
		ended := known.Outcome != "" && (known.Outcome != history.Lost || o.Holder == s.d.me && o.Result == core.Lost)
		cost = s.costOfLoss(e, o, known)
		if known.Inferred || ended && cost == "" {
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
