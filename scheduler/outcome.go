package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// recorder writes outcomes to the history, and reports them once.
type recorder struct {
	d         *Dispatcher
	pending   []published          // oldest first
	cutOff    bool                 // this node has no majority or store, so its records may reach nobody
	decisions map[uint64]*decision // by request
}

// note adds a decision to the recent ones of a job.
func (s *recorder) note(e *entry, v Decided) {
	v.At = s.d.now()
	e.decided.add(e.lastJob, v)
	s.d.events.add(Event{Kind: FiringDecided, At: v.At, Job: e.lastJob, Trigger: v.Trigger, Firing: v.Firing, Decision: &v})
}

// unsettled notes that the state of a chain could not be written while a firing is due.
func (s *recorder) unsettled(key string, err error) {
	e, due := s.d.plan.configured(core.Name(key)), s.d.loop.State(key).Progress.Next
	if e == nil || e.role != core.Owner || due == 0 || due > millis(s.d.now()) || e.passed > due {
		return
	}
	v := Decided{Firing: timeOf(due), Trigger: TriggerSchedule}.with(DecidedPending, CodeUnsettled, err.Error())
	if last := e.decided.newest(); last == nil || last.Code != v.Code || !last.Firing.Equal(v.Firing) {
		s.note(e, v)
	}
}

// publish records an outcome, unless the node that ran it does.
func (s *recorder) publish(o core.Outcome) {
	d := s.d
	e, v := d.plan.recorded(o.Job), decisionOn(o.Run)
	if e.lastJob.step() && o.Attempt == 1 {
		v.Trigger = TriggerAfter
	}
	if o.Count != 1 {
		v.First, v.Count = timeOf(o.First), int(max(o.Count, 1))
	}
	switch {
	case o.Cause == core.NoTrace:
		s.infer(e, o)
	case o.Holder != 0 && o.Result == core.Cancelled:
		s.keepReplaced(e, o)
	case o.Holder != 0, o.Result == core.Succeeded, o.Cause == core.Rejected, o.Cause == core.Resolved:
	case e.lastJob.Excluded && core.LaneOf(o.Chain) == local && o.Attempt == 1 && (d.plan.elect || d.roles.view != nil): // the nodes that match run it
	case o.Result == core.Skipped, o.Result == core.Blocked:
		v = v.because(DecidedSkipped, s.whySkipped(e, o))
		s.note(e, v)
		s.keepSkip(e, o, v.Code)
	case o.Attempt > 1 && o.Result == core.Unknown:
		s.infer(e, o)
	case o.Attempt > 1, e.lastJob.step() && (o.Cause == core.LastFailed || o.Cause == core.Changed && e.lastJob.DisabledReason != ""):
		s.abandon(e, o, v)
	case o.Firing != 0:
		o.Cause = s.ownCause(e, o)
		why := s.whyMissed(e, o)
		if (o.Cause == core.Down || o.Cause == core.Late) && d.roles.mayRunUnseen(e.chain) {
			why.Reason += "; a node that is out of reach may have run it"
		}
		s.miss(e, v.because(DecidedMissed, why))
	}
	if core.LaneOf(o.Chain) == shared {
		_, newest := d.history.Origin()
		s.postpone(published{Outcome: o, since: time.Now(), record: newest})
	} else {
		d.loop.Delivered([]core.Outcome{o}) // the state and the record share a file
	}
}

// abandon records that an attempt or a step is not made.
func (s *recorder) abandon(e *entry, o core.Outcome, v Decided) {
	r := &history.Run{Firing: timeOf(o.Firing), Attempt: o.Attempt, Trigger: string(v.Trigger), Outcome: history.Cancelled}
	if o.Firing != 0 {
		r.Repeat = timeOf(o.Asked)
	}
	switch job := e.job; {
	case o.Cause == core.LastFailed:
		r.FailReason = "its newest run did not succeed, and onlyIfLastSucceeded is set"
	case o.Attempt == 1:
		r.FailReason = e.lastJob.DisabledReason
	case o.Cause == core.Superseded:
		r.FailReason = "retry abandoned: a newer firing of the job started"
	case o.Cause == core.CancelledByUser:
		r.FailReason = "retry abandoned: a user cancelled it"
	case s.d.phase > phaseRunning:
		r.FailReason = "retry abandoned: the agent is stopping"
	case job == nil:
		r.FailReason = "retry abandoned: the job was removed from the configuration"
	case !job.Enabled:
		r.FailReason = "retry abandoned: the job was disabled"
	case e.chain != nil && e.chain.name != core.Name(o.Chain):
		r.FailReason = "retry abandoned: the job was moved to another chain"
	default:
		r.FailReason = "retry abandoned: cluster ownership moved to another node"
	}
	failed := s.d.history.Attempt(o.Job, r.Firing, s.d.plan.scope(e.lastJob))
	if failed != nil && failed.Attempt == o.Attempt && failed.Repeat.Equal(r.Repeat) && failed.Outcome == history.Cancelled {
		return // an earlier owner has recorded it
	}
	switch {
	case o.Attempt == 1:
		failed = nil
	case o.Cause == core.Superseded:
		s.note(e, v.with(DecidedAbandoned, CodeCovered, r.FailReason))
	case o.Cause == core.CancelledByUser:
		s.note(e, v.with(DecidedAbandoned, CodeManual, r.FailReason))
	default:
		s.note(e, v.with(DecidedAbandoned, CodeRemoved, r.FailReason))
	}
	s.d.log.Warn(r.FailReason, "job", e.name, "attempt", r.Attempt)
	s.addRun(e, RunAbandoned, r, failed)
}

// addRun completes, stores and reports the record of a run that had no process here.
func (s *recorder) addRun(e *entry, kind EventKind, r, failed *history.Run) {
	d, job, now := s.d, e.lastJob, s.d.now()
	r.ID, r.Job, r.FinishedAt = cmp.Or(r.ID, newRunID(now)), e.name, now
	r.HostJob = job.Local
	if !r.Inferred {
		r.Node = d.node()
	}
	r.Unreported = job.notifies(r) || kind == RunAbandoned && job.OnPermanentFailure != nil
	s.logHistoryError(job, d.history.AddRun(*r))
	d.events.add(Event{
		Kind: kind, At: now, Job: job, RunID: r.ID, Trigger: Trigger(r.Trigger), Firing: r.Firing, Attempt: r.Attempt, Chained: e.chained(),
		Run: r, Failed: failed, Result: &run.Result{StartedAt: now, FinishedAt: now}, RetryAt: r.RetryAt,
		Permanent: r.Outcome != history.Success && r.RetryAt.IsZero(),
	})
}

// miss records and reports firings that did not run, unless the history knows better.
func (s *recorder) miss(e *entry, v Decided) {
	d, job := s.d, e.lastJob
	quiet := v.Code == CodeCovered || v.Code == CodeRemoved && (e.job == nil || !job.Enabled || e.retired) // nothing is lost
	m := &history.Missed{
		Job: e.name, Firing: v.Firing, At: d.now(), Code: v.Code, Reason: v.Reason, Node: d.node(), HostJob: job.Local,
		Once: d.plan.shares(job), First: v.First, Count: int64(v.Count), Unreported: job.OnMiss != nil && !quiet,
	}
	if m.First.Equal(m.Firing) {
		m.First, m.Count = time.Time{}, 0
	}
	added := d.history.AddMissed(*m)
	if !added && m.Count > 0 && job.Schedule != nil && !slices.ContainsFunc(d.history.ClusterMissed(e.name, history.DefaultLimits().MissedPerJob),
		func(known history.Missed) bool { return known.Covers(m.First) }) { // the state of another chain has recorded only the newest
		if v.Firing, v.Count = job.Schedule.Prev(v.Firing.Add(-time.Second), job.Location), max(v.Count-1, 1); !v.Firing.Before(v.First) {
			s.miss(e, v)
		}
	}
	if !added || quiet {
		return
	}
	d.log.Warn("firing missed", "job", m.Job, "firing", m.Firing.Format(time.RFC3339), "firings", max(1, m.Count), "reason", m.Reason)
	d.events.add(Event{Kind: FiringMissed, At: m.At, Job: job, Trigger: v.Trigger, Firing: m.Firing, Missed: m})
	s.note(e, v)
}

// leave records the firings of a chain that are pending when a reload leaves its store, unless another owner is
// known to have them.
func (s *recorder) leave(c *jobChain) {
	d, now := s.d, millis(s.d.now())
	if c.lane != shared || c.isAlone() {
		return
	}
	state := d.loop.State(c.key())
	for _, e := range c.firsts {
		if e.job.switchedOff() || e.role != core.Owner && d.roles.reachable {
			continue
		}
		var pending []core.Span
		for _, r := range state.Rounds { // the copy may show a grant that was never stored
			w, run := r.Of(e.name), core.Run{Chain: c.key(), Job: e.name, Firing: r.Firing, Attempt: 1}
			if w != nil && w.Request == 0 && w.Attempt == 1 && (w.Phase == core.Waiting || w.Phase == core.Granted && w.Holder == d.me && d.runs.byRun[run] == nil) {
				pending = append(pending, core.Span{First: r.Firing, Last: r.Firing})
			}
		}
		if state.Progress.Follows(c.table) && state.Progress.Next != 0 && state.Progress.Next <= now {
			pending = append(pending, core.Span{First: state.Progress.Next, Last: c.table.Prev(now)})
		}
		for _, span := range pending {
			if !spansHave(d.roles.Pauses(e.name), span.Last) {
				v := Decided{First: timeOf(span.First), Firing: timeOf(span.Last), Count: int(1 + c.table.Count(span.First, span.Last)), Trigger: TriggerSchedule}
				s.miss(e, v.with(DecidedMissed, CodeFenced, leftText))
			}
		}
	}
}

const (
	leftText    = "it was pending when this node left the cluster's backend, so whether another node ran it is not known"
	fencedText  = "it was due before the cluster had a state for this job, or that was lost, so whether another node ran it is not known"
	movedText   = "it was pending when the job was moved to another chain, which may have run it"
	jumpedText  = "the clock was set forward over it"
	changedText = "its schedule or its chain was changed before an agent could run it"
)

// ownCause returns why a job has missed firings by its own settings. The backlog of a chain gives all first jobs
// the same cause.
func (s *recorder) ownCause(e *entry, o core.Outcome) core.Cause {
	if o.Cause == core.NoNode && len(e.lastJob.Nodes) == 0 {
		o.Cause = core.Late
	}
	switch {
	case o.Cause != core.Late && o.Cause != core.Superseded, e.lastJob.queues(), o.Firing <= e.queued, e.chain == nil, len(e.chain.firsts) < 2:
	case o.Firing <= millis(s.d.started):
		return core.Down
	case core.LaneOf(o.Chain) == shared:
		return core.Late
	}
	return o.Cause
}

// whyMissed explains an outcome that is Missed or Unknown.
func (s *recorder) whyMissed(e *entry, o core.Outcome) election.Decision {
	d, job, at := s.d, e.lastJob, timeOf(o.Firing)
	why := func(code, reason string) election.Decision { return election.Decision{Code: code, Reason: reason} }
	switch {
	case o.Cause == core.Fenced:
		return why(CodeFenced, fencedText)
	case o.Cause == core.Down && core.LaneOf(o.Chain) == shared: // others may have been up, without a majority or the store
		return why(CodeDown, "no agent that could start it was running when it was due")
	case o.Cause == core.Down:
		return why(CodeDown, "no agent was running when it was due")
	case o.Cause == core.NoNode, o.Cause == core.Changed && job.Excluded && job.Enabled && core.LaneOf(o.Chain) == local:
		return job.Nodes.Unavailable()
	case o.Cause == core.JobMissing:
		return why(CodeRemoved, "the holder of the lease had other jobs, in which this one was missing, disabled or in another chain")
	case o.Cause == core.Overflow:
		return why(CodeOwed, fmt.Sprintf("more than %d firings to catch up on: only the newest are run", OwedLimit))
	case (o.Cause == core.Superseded || o.Cause == core.Late) && o.Firing <= e.queued && !job.queues():
		return why(CodeRemoved, "it was waiting when a reload removed the job's uses or onMissed")
	case o.Cause == core.Superseded && job.OnMissed == MissedRunOnce:
		return why(CodeCovered, "the run of a newer firing replaces it (onMissed: run-once)")
	case o.Cause == core.ClockJump && (job.Schedule == nil || !job.Schedule.Prev(d.now(), job.Location).After(at)):
		return why(CodeLate, jumpedText)
	case o.Cause == core.ClockJump:
		return why(CodeSuperseded, jumpedText)
	case o.Cause == core.Superseded:
		return why(CodeSuperseded, fmt.Sprintf("noticed %s late, when a newer firing was also due", d.now().Sub(at).Round(time.Millisecond)))
	case o.Cause == core.Changed && d.phase > phaseRunning:
		return why(election.CodeStopping, "the agent stopped while it was pending, and has no dataDir")
	case o.Cause == core.Changed && e.job != nil && job.DisabledReason != "":
		return why(CodeDisabled, job.DisabledReason)
	case o.Cause == core.Changed && e.chain != nil && job.Enabled && !e.retired && e.chain.name != core.Name(o.Chain):
		return why(CodeRemoved, movedText)
	case o.Cause == core.Changed && e.job != nil && job.Enabled && o.Count == 0:
		return why(CodeRemoved, changedText)
	case o.Cause == core.Changed:
		return why(CodeRemoved, "it was pending when the job was changed, disabled or removed")
	case job.queues() && job.MissedWithin > 0: // else its round began before a reload
		return why(CodeLate, fmt.Sprintf("no agent could run it when it was due, and it is older than the %s of startingDeadlineSeconds", job.MissedWithin))
	}
	for _, v := range slices.Backward(e.decided.rows) { // what this node saw when it was due
		switch {
		case at.Before(v.First) || at.After(v.Firing) && v.Outcome != DecidedPending || v.Outcome != DecidedSkipped && v.Outcome != DecidedPending:
		case v.Code == election.CodeNotLeader || v.Code == election.CodeNotOwner || v.Code == election.CodeTwin:
			return why(CodeUnclaimed, "no node started it; when it was due: "+v.Reason)
		default:
			return why(v.Code, v.Reason)
		}
	}
	return why(CodeLate, tooLate(job, at, d.now()))
}

// whySkipped explains an outcome that is Skipped or Blocked.
func (s *recorder) whySkipped(e *entry, o core.Outcome) election.Decision {
	switch pause := s.d.roles.pauseOf(e.name); {
	case o.Cause == core.Paused && pause != nil:
		return election.Decision{Code: CodePaused, Reason: PauseText(*pause)}
	case o.Cause == core.Paused:
		return election.Decision{Code: CodePaused, Reason: pausedText}
	case o.Cause == core.Changed:
		return election.Decision{Code: CodeRemoved, Reason: skipTexts[CodeRemoved]}
	case o.Cause == core.Running:
		s.d.runs.logOverlap(e)
		return s.d.runs.stillRunning(e)
	case o.Cause == core.LastFailed:
		return election.Decision{Code: CodeLastFailed, Reason: LastFailedText}
	case o.Cause == core.Upstream && len(e.lastJob.After) == 1 && o.Result == core.Blocked:
		return election.Decision{Code: CodeUpstream, Reason: e.lastJob.After[0] + " did not succeed"}
	case o.Cause == core.Upstream && len(e.lastJob.After) == 1:
		return election.Decision{Code: CodeUpstream, Reason: e.lastJob.After[0] + " was skipped"}
	case o.Cause == core.Upstream && e.chain != nil && len(e.chain.members) < 100: // or it takes long
		return election.Decision{Code: CodeUpstream, Reason: cmp.Or(s.d.plan.rounds(e.chain).step(e.name, timeOf(o.Firing)).Reason, skipTexts[CodeUpstream])}
	case o.Cause == core.Upstream:
		return election.Decision{Code: CodeUpstream, Reason: blockedText}
	}
	return election.Decision{Code: CodeReplaced, Reason: "replaced by a newer firing before it started"}
}

const (
	pausedText  = "the job was paused when it was due"
	blockedText = "a job before it did not succeed"
)
