package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// readyRound is the oldest round that a step owes, once the jobs before it have ended.
type readyRound struct {
	at, repeat time.Time
	denial     *election.Verdict // nil unless the claim was denied
	answered   time.Time         // when it was denied
	denied     time.Time         // since when a record of the holder is awaited
}

// reviewStep settles the rounds that a step no longer owes. It returns what the next round waits for, ""
// if only the conditions of all owed firings are left. It may set e.owed to nil.
func (s *evaluator) reviewStep(e *entry, now time.Time) (waits string) {
	if s.needsClaim(e.job) && !s.caughtUp {
		return waitsForRecords
	}
	mine := s.owns(e.job)
	if mine {
		s.limitOwed(e)
	}
	for len(e.owedFirings()) > 0 && !e.owed.busy && e.owed.granted == nil {
		at := e.owed.list.first()
		step := s.step(e.name, at)
		stopped := step.Run == nil && (step.State == StepBlocked || step.State == StepSkipped)
		switch {
		case step.State != StepWaiting && !stopped, s.needsClaim(e.job) && s.forgotten(step, at):
		case s.lacksRecord(step, at):
			if !mine {
				return "the record of a job before it is no longer kept"
			}
			s.giveUp(e, at, step.repeat, history.Cancelled, "the record of a job before it is no longer kept")
		case stopped:
			s.record(&firing{entry: e, at: at, trigger: TriggerAfter}, skip(CodeUpstream, step.Reason))
		case len(step.awaits) > 0:
			s.resume(step.awaits, at)
			if before := s.entries[step.awaits[len(step.awaits)-1].Job.Name]; before != nil {
				before.addWaiter(e)
			}
			return step.Reason
		default:
			return s.reviewReady(e, step, at, now)
		}
		s.settleOwed(e, at, at)
	}
	return ""
}

// lacksRecord reports whether the outcome of a job before a step can't be known any more.
func (s *evaluator) lacksRecord(step *Step, at time.Time) bool {
	for _, name := range step.Job.After {
		before, e := s.step(name, at), s.entries[name]
		if before.State != StepRunning && e != nil && !e.owesRound(at) && s.forgotten(before, at) {
			return true
		}
	}
	return false
}

// resume makes sure that this node is prepared to run the jobs that a step waits for. It may have been
// down or cut off when they became due.
func (s *evaluator) resume(steps []*Step, at time.Time) {
	for _, step := range steps {
		e := s.entries[step.Job.Name]
		switch {
		case step.State == StepWaiting && step.Job.step():
			s.oweRound(e, at)
		case step.State == StepRetrying && e.handover == nil && !e.retrying() && len(e.instances) == 0:
			s.expectRetry(e, step.Run)
		}
	}
}

// reviewReady returns what a round of a step waits for after the jobs before it have ended.
func (s *evaluator) reviewReady(e *entry, step *Step, at, now time.Time) (waits string) {
	o, t := e.owed, &e.owed.round
	if !t.at.Equal(at) || !t.repeat.Equal(step.repeat) {
		if at.Before(t.at) && o.asked.Equal(t.at) {
			o.unconfirmed = append(o.unconfirmed, t.at) // an older round comes first
		}
		if i := slices.IndexFunc(o.unconfirmed, at.Equal); i >= 0 {
			o.asked, o.unconfirmed = at, slices.Delete(o.unconfirmed, i, i+1)
		}
		*t = readyRound{at: at, repeat: step.repeat}
		o.remind = time.Time{}
		o.from = later(at, step.repeat.Add(-time.Second)) // the clock of the node before may be ahead
	}
	if step.Job.Approval {
		return waitsForApproval
	}
	if !s.needsClaim(e.job) {
		return ""
	}
	s.remindOwed(e, now, at)
	if t.denial != nil {
		return s.reviewDenial(e, now)
	}
	for _, r := range s.cfg.History.Running(e.name) {
		// A run that a user has replaced by a repetition does not count.
		if other := s.step(e.name, r.Firing); !r.Firing.IsZero() && other.Run != nil && other.Run.ID == r.ID {
			return fmt.Sprintf("its round of %s is %s on node %s", r.Firing.UTC().Format(time.RFC3339), other.State, r.Node)
		}
	}
	return ""
}

// nextRound returns the next round of a step as a firing, or records why it can't run and returns nil.
func (d *Dispatcher) nextRound(e *entry) *firing {
	t := &e.owed.round
	f := &firing{entry: e, at: t.at, repeat: t.repeat, trigger: TriggerAfter, owed: true}
	switch {
	case !e.job.Enabled:
		d.giveUp(e, t.at, t.repeat, history.Cancelled, e.job.DisabledReason)
	case d.skipFailed(f):
		d.giveUp(e, t.at, t.repeat, history.Cancelled, "its newest run did not succeed, and onlyIfLastSucceeded is set")
	default:
		return f
	}
	return nil
}

// reviewDenial waits for the record of a round that the cluster did not grant to this process. When none
// can arrive any more, the owner writes one, so that the chain continues or stops.
func (d *Dispatcher) reviewDenial(e *entry, now time.Time) (waits string) {
	t := &e.owed.round
	v := t.denial
	holder := cmp.Or(v.HolderID, v.Holder)
	timeout := holderWait
	switch {
	case !d.hasQuorum() || !d.synced:
		t.denied = now
	case v.Code == election.CodeSplit, d.holderEnded(holder):
		timeout = propagationDelay
	case d.absentHolder(e, t.at) != "":
		t.denied = now
	}
	switch {
	case now.Sub(t.denied) < timeout || !d.owns(e.job):
		e.owed.from = now.Add(owedPause)
	case holder != "":
		d.giveUp(e, t.at, t.repeat, history.Lost, "it was claimed, and there is no record of a start: "+v.Reason)
	default:
		d.giveUp(e, t.at, t.repeat, history.Cancelled, "the cluster did not grant it: "+v.Reason)
	}
	return "the cluster did not grant it to this node: " + v.Reason
}

// giveUp records that a step ends a round without a process.
func (d *Dispatcher) giveUp(e *entry, at, repeat time.Time, outcome history.Outcome, reason string) {
	d.log.Warn("a step of a chain did not start", "job", e.name, "round", at.Format(time.RFC3339), "reason", reason)
	d.logHistoryError(e.job, d.endRound(e, &history.Run{Firing: at, Repeat: repeat, Trigger: string(TriggerAfter), Outcome: outcome, FailReason: reason}))
}

// endRound completes and writes the record of a step that has no process. It writes at once, because the
// step would owe the round again as long as there is no record.
func (d *Dispatcher) endRound(e *entry, r *history.Run) error {
	now := d.now()
	r.ID, r.Job, r.Attempt, r.Node, r.FinishedAt = cmp.Or(r.ID, newRunID(now)), e.name, 1, d.node(), now
	r.Unreported = e.job.notifies(r)
	if err := d.cfg.History.AddRun(*r); err != nil {
		return err
	}
	kind := RunFinished
	if r.Outcome == history.Cancelled && r.Trigger == string(TriggerAfter) {
		kind = RunAbandoned
	}
	d.emit(Event{Kind: kind, At: now, Job: e.job, RunID: r.ID, Trigger: Trigger(r.Trigger), Firing: r.Firing, Attempt: 1, Chained: true,
		Run: r, Result: &run.Result{StartedAt: now, FinishedAt: now}, RetryAt: d.nextAttempt(e, r),
		Permanent: r.Outcome != history.Success && !d.expectRetry(e, r)})
	d.evaluator().follow(r)
	return nil
}
