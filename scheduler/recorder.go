package scheduler

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/core"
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
	e := s.d.plan.configured(core.Name(key))
	if e == nil || e.role != core.Owner {
		return
	}
	progress := s.d.loop.State(key).Progress
	due := progress.Next
	if !progress.IsDueBy(millis(s.d.now())) || e.passed > due {
		return
	}
	v := Decided{Firing: timeOf(due), Trigger: TriggerSchedule}.with(DecidedPending, CodeUnsettled, err.Error())
	if last := e.decided.newest(); last == nil || last.Code != v.Code || !last.Firing.Equal(v.Firing) {
		s.note(e, v)
	}
}

// publish records an outcome, and arranges for it to leave the outbox.
func (s *recorder) publish(o core.Outcome) {
	s.record(o)
	if core.LaneOf(o.Chain) == shared {
		_, newest := s.d.history.Origin()
		s.postpone(published{Outcome: o, since: time.Now(), record: newest})
	} else {
		s.d.loop.Delivered([]core.Outcome{o}) // the state and the record share a file
	}
}

// record writes an outcome to the history, unless another node or a request does.
func (s *recorder) record(o core.Outcome) {
	e, v := s.d.plan.recorded(o.Job), decisionOn(o.Run)
	job, isRetry := e.lastJob, o.Attempt > 1
	if job.step() && o.Attempt == 1 {
		v.Trigger = TriggerAfter
	}
	if o.Count != 1 {
		v.First, v.Count = timeOf(o.First), int(max(o.Count, 1))
	}
	wasGranted := o.Holder != 0
	endedByPerson := o.Result == core.Succeeded || o.Cause == core.Rejected || o.Cause == core.Resolved
	inCluster := s.d.plan.elect || s.d.roles.view != nil
	runsOnOtherNodes := inCluster && job.Excluded && core.LaneOf(o.Chain) == local
	couldNotLoad := o.Cause == core.Changed && job.DisabledReason != ""

	switch {
	case o.Cause == core.NoTrace:
		s.infer(e, o)
	case wasGranted && o.Result == core.Cancelled && o.Cause == core.Superseded:
		s.keepReplaced(e, o)
	case wasGranted, endedByPerson:
		// The node of the run or of the request writes the record.
	case runsOnOtherNodes && o.Attempt == 1:
		// Each node that matches writes its own.
	case o.Result == core.Skipped, o.Result == core.Blocked:
		v = v.because(DecidedSkipped, s.whySkipped(e, o))
		s.note(e, v)
		s.keepSkip(e, o, v.Code)
	case isRetry && o.Result == core.Unknown:
		s.infer(e, o)
	case isRetry, job.step() && (o.Cause == core.LastFailed || couldNotLoad):
		s.abandon(e, o, v)
	case o.Firing != 0:
		o.Cause = s.ownCause(e, o)
		why := s.whyMissed(e, o)
		if (o.Cause == core.Down || o.Cause == core.Late) && s.d.roles.mayRunUnseen(e.chain) {
			why.Reason += "; a node that is out of reach may have run it"
		}
		s.miss(e, v.because(DecidedMissed, why))
	}
}

// abandon records that an attempt or a step is not made.
func (s *recorder) abandon(e *entry, o core.Outcome, v Decided) {
	r := &history.Run{Firing: timeOf(o.Firing), Attempt: o.Attempt, Trigger: string(v.Trigger), Outcome: history.Cancelled}
	if o.Firing != 0 {
		r.Repeat = timeOf(o.Asked)
	}
	r.FailReason = s.whyAbandoned(e, o)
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
	unwanted := e.job == nil || !job.Enabled || e.retired
	quiet := v.Code == CodeCovered || v.Code == CodeRemoved && unwanted // nothing is lost
	m := &history.Missed{
		Job: e.name, Firing: v.Firing, At: d.now(), Code: v.Code, Reason: v.Reason, Node: d.node(), HostJob: job.Local,
		Once: d.plan.shares(job), First: v.First, Count: int64(v.Count), Unreported: job.OnMiss != nil && !quiet,
	}
	if m.First.Equal(m.Firing) {
		m.First, m.Count = time.Time{}, 0
	}
	added := d.history.AddMissed(*m)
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
	if c.lane != shared || c.isAlone() {
		return
	}
	state := s.d.loop.State(c.key())
	for _, e := range c.firsts {
		hasOtherOwner := e.role != core.Owner && s.d.roles.reachable
		if e.job.switchedOff() || hasOtherOwner {
			continue
		}
		for _, span := range s.pendingFirings(c, &state, e.name) {
			if spansHave(s.d.roles.Pauses(e.name), span.Last) {
				continue
			}
			count := int(1 + c.table.Count(span.First, span.Last))
			v := Decided{First: timeOf(span.First), Firing: timeOf(span.Last), Count: count, Trigger: TriggerSchedule}
			s.miss(e, v.with(DecidedMissed, CodeFenced, leftText))
		}
	}
}

// pendingFirings returns the firings of a first job that wait in a round, or that no plan has seen yet.
func (s *recorder) pendingFirings(c *jobChain, state *core.State, job string) (pending []core.Span) {
	for _, r := range state.Rounds {
		w := r.Of(job)
		if w == nil || w.Request != 0 || w.Attempt != 1 {
			continue
		}
		// The copy of the state may show a grant that was never stored.
		run := core.Run{Chain: c.key(), Job: job, Firing: r.Firing, Attempt: 1}
		grantIsUnused := w.Phase == core.Granted && w.Holder == s.d.me && s.d.runs.byRun[run] == nil
		if w.Phase == core.Waiting || grantIsUnused {
			pending = append(pending, core.Span{First: r.Firing, Last: r.Firing})
		}
	}
	if now := millis(s.d.now()); state.Progress.Follows(c.table) && state.Progress.IsDueBy(now) {
		pending = append(pending, core.Span{First: state.Progress.Next, Last: c.table.Prev(now)})
	}
	return pending
}
