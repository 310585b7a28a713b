package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// This file finds out what has become of one job in one round.

const recordsDroppedText = "its recent records do not reach back to this round"

// stepEvidence is what the state and the history say about one job in one round.
type stepEvidence struct {
	at     time.Time
	open   bool        // the state has the round
	work   *core.Work  // nil if the state does not have the job in it
	result core.Result // 0 if the state has none
	missed *history.Missed
	paused bool // it is a first job, and was paused when it was due

	awaited  *Step // a job before it that has not ended
	obstacle *Step // a job before it that keeps it from running
}

// step returns the state of a job in a round.
func (r *rounds) step(name string, at time.Time) *Step {
	key := stepKey{name, millis(at)}
	if step := r.steps[key]; step != nil {
		return step
	}
	if r.steps == nil {
		r.steps = make(map[stepKey]*Step)
	}
	step := &Step{Job: &Job{Name: name}, ready: at}
	r.steps[key] = step

	known := r.gather(step, at)
	step.State, step.Reason = r.stateOfWork(step, known)
	if step.State != "" {
		return step
	}
	if step.Run != nil && (step.Run.Outcome != "" || known.result == 0) {
		unsettled := known.work != nil && known.work.Phase != core.Settled
		stateMayLag := !known.open && r.d.now().Sub(step.Run.FinishedAt) < deliverAfter
		step.State, step.Reason = stateOfRun(step, unsettled || stateMayLag)
		return step
	}
	r.explainWithoutRun(step, known)
	return step
}

// gather fills in the job and the run of a step, and returns what else is known about it.
func (r *rounds) gather(step *Step, at time.Time) stepEvidence {
	name, round := step.Job.Name, r.state.Rounds.At(millis(at))
	w := round.Of(name)
	run := core.Run{Chain: r.keyOf(name, at), Job: name, Firing: millis(at)}
	if w != nil {
		run.Request, step.repeat = w.Request, timeOf(w.Asked)
	}
	step.Job = cmp.Or(r.d.plan.jobFor(run), step.Job)

	known := stepEvidence{
		at: at, open: round != nil, work: w, result: r.resultOf(name, millis(at), w),
		missed: r.missed(name, at), paused: !step.Job.step() && r.paused(step.Job, at),
	}
	known.awaited, known.obstacle = r.readBefore(step, at, w == nil)
	scheduled := w != nil && w.Request == 0
	if last := r.attempt(step.Job, at); last != nil && (scheduled || !last.Repeat.Before(step.repeat)) {
		step.Run, step.repeat = last, last.Repeat
	}
	return known
}

// stateOfWork returns the state of a step that waits or runs, and "" for any other.
func (r *rounds) stateOfWork(step *Step, known stepEvidence) (state StepState, reason string) {
	switch w := known.work; {
	case w == nil:
	case w.Phase == core.Granted && r.d.roles.Presence(w.Holder) != core.Alive:
		return StepUnknown, "node " + cmp.Or(r.d.roles.nodeOf(w.Holder), "unknown") + " does not answer"
	case w.Phase == core.Granted:
		endIsRecorded := step.Run != nil && step.Run.Outcome != "" && step.Run.Attempt >= w.Attempt
		if !endIsRecorded {
			return StepRunning, ""
		}
	case w.IsWaitingRetry() && !step.Job.Approval:
		return StepRetrying, "the next attempt is due at " + timeOf(w.NotBefore).Format(time.RFC3339)
	case w.Phase == core.Waiting:
		return StepWaiting, r.waitsFor(step, known.awaited, known.at)
	}
	return "", ""
}

// explainWithoutRun sets the state of a step that has neither open work nor the record of an end. The cases go from
// the strongest evidence to none.
func (r *rounds) explainWithoutRun(step *Step, known stepEvidence) {
	name, at := step.Job.Name, known.at
	obstacle, awaited := known.obstacle, known.awaited
	absentFromState := !known.open && known.result == 0
	stateMayLag := r.lane == shared && r.d.now().Sub(step.ready) < deliverAfter
	switch {
	case known.result == core.Succeeded, known.result == core.Failed:
		step.State = resultStates[known.result]
	case obstacle != nil && obstacle.State != StepSkipped:
		step.State, step.Reason = StepBlocked, obstacle.Job.Name+" did not succeed"
		step.Presumed = known.result == 0 && !r.blocked(step, at)
		if step.Presumed && r.lane == shared && obstacle.Run != nil && (obstacle.State == StepLost || !obstacle.Run.RetryAt.IsZero()) {
			step.State, step.Reason = "", "this node lacks records of this round: ask another node"
		}
	case r.blocked(step, at):
		step.State, step.Reason = StepBlocked, blockedText
	case obstacle != nil:
		step.State, step.Reason = StepSkipped, obstacle.Job.Name+" was skipped"
		step.Presumed = obstacle.Presumed
	case known.result != 0 && known.result != core.Skipped:
		step.State = resultStates[known.result]
	case step.Job.switchedOff():
		step.State, step.Reason = StepSkipped, "the job was removed or disabled"
	case r.runMayBeDropped(name, known):
		step.Reason = recordsDroppedText
	case known.paused:
		step.State, step.Reason = StepSkipped, pausedText
	case known.missed != nil:
		step.State = StepMissed
	case r.whySkipped(step.Job, at) != "":
		step.State, step.Reason = StepSkipped, r.whySkipped(step.Job, at)
	case awaited == nil && r.d.upgrade.holds(r, name, at):
		step.State, step.Reason = StepWaiting, olderText
	case absentFromState && (awaited != nil || stateMayLag): // the history is ahead of the copy of the state
		step.State, step.Reason = StepWaiting, r.waitsFor(step, awaited, at)
	case step.Job.step() || known.result == core.Skipped || r.wentOnWithout(name, at):
		step.State, step.Reason = StepSkipped, "it is not part of this round"
		step.Presumed = absentFromState
	case r.skipMayBeDropped(name, at):
		step.Reason = recordsDroppedText
	default:
		step.State, step.Reason = StepMissed, "there is no record of a run"
		step.Presumed = !known.open
	}
}

// runMayBeDropped reports whether a job may have had a run in a round that is older than its recent records.
func (r *rounds) runMayBeDropped(job string, known stepEvidence) bool {
	archiveConfirmsMiss := known.missed != nil && r.archived != nil
	hasNotRun := known.result != 0 || known.awaited != nil || archiveConfirmsMiss
	return !hasNotRun && !r.d.history.RunsSince(job).Before(known.at)
}

// skipMayBeDropped reports whether a round is older than the recent skips of a job.
func (r *rounds) skipMayBeDropped(job string, at time.Time) bool {
	skips := r.d.history.Notes(SkipKind, job)
	return len(skips) >= history.NotesPerJob && !skips[0].At.Before(at)
}

// attempt returns the newest attempt of a job in a round, or nil.
func (r *rounds) attempt(job *Job, at time.Time) *history.Run {
	node := r.d.plan.scope(job)
	last := r.d.history.Attempt(job.Name, at, node)
	for _, record := range r.archived {
		run := record.Run
		if run == nil || run.Job != job.Name || !history.InScope(node, run.Node, run.HostJob) {
			continue
		}
		if last == nil || cmp.Or(run.Repeat.Compare(last.Repeat), run.Attempt-last.Attempt, run.StartedAt.Compare(last.StartedAt)) > 0 {
			last = run
		}
	}
	return last
}

// readBefore fills in what follows from the jobs before a step. It returns one that has not ended, and one that
// keeps the step from running.
func (r *rounds) readBefore(step *Step, at time.Time, closed bool) (awaited, obstacle *Step) {
	for _, name := range step.Job.After {
		before := r.step(name, at)
		if closed {
			step.repeat = timing.Later(step.repeat, before.repeat)
		}
		if before.Run != nil {
			step.ready = timing.Later(step.ready, before.Run.FinishedAt)
		}
		switch {
		case before.State == "":
		case stepResults[before.State] == 0:
			awaited = cmp.Or(awaited, before)
		case before.State == StepSucceeded, step.Job.TriggerRule == AllDone:
		case before.State == StepSkipped && !before.Job.step() && r.movedDuring(step.Job, at): // that job came later
		case obstacle == nil || obstacle.State == StepSkipped:
			obstacle = before
		}
	}
	return awaited, obstacle
}

// resultOf returns how a job has ended in a round according to the state; 0 if that does not say.
func (r *rounds) resultOf(job string, at core.Time, w *core.Work) core.Result {
	if w != nil {
		return w.Result
	}
	for _, o := range slices.Backward(r.state.Outbox) {
		if o.Job == job && o.Firing == at && o.Final {
			return o.Result
		}
	}
	return 0
}

// missed returns the record that a firing of a job was missed, or nil.
func (r *rounds) missed(job string, at time.Time) *history.Missed {
	node := r.d.plan.scope(r.d.plan.recorded(job).lastJob)
	for _, m := range r.d.history.ClusterMissed(job, history.DefaultLimits().MissedPerJob) {
		if m.Covers(at) && (node == "" || m.Node == node) {
			return &m
		}
	}
	for _, record := range r.archived {
		if m := record.Missed; m != nil && m.Job == job && history.InScope(node, m.Node, m.HostJob) {
			return m
		}
	}
	return nil
}

// waitsFor says why a step has not started.
func (r *rounds) waitsFor(step, awaited *Step, at time.Time) string {
	e := r.d.plan.configured(step.Job.Name)
	switch first := r.oldestWaiting(step.Job.Name); {
	case awaited != nil:
		return awaited.Job.Name + " has not ended"
	case step.Job.Approval:
		return waitsForApproval
	case !first.IsZero() && first.Before(at):
		return "its round of " + first.Format(time.RFC3339) + " comes first"
	case e == nil || e.chain == nil:
		return ""
	}
	return r.obstacle(e, r.state.Rounds.At(millis(at)).Of(e.name))
}

// stateOfRun returns the state of a step by its newest record. open means that a retry may still follow.
func stateOfRun(step *Step, open bool) (state StepState, reason string) {
	switch run := step.Run; {
	case run.Outcome == "":
		return StepRunning, ""
	case run.Outcome == history.Success && step.Job.Approval:
		return StepSucceeded, cmp.Or(run.Notes...)
	case run.Outcome == history.Success:
		return StepSucceeded, ""
	case open && !run.RetryAt.IsZero():
		return StepRetrying, "the next attempt is due at " + run.RetryAt.UTC().Format(time.RFC3339)
	case run.Outcome == history.Lost:
		return StepLost, run.FailReason
	case run.Outcome == history.Cancelled && step.Job.Approval && run.Trigger == string(TriggerManual):
		return StepSkipped, run.FailReason
	default:
		return StepFailed, cmp.Or(run.Cause(), string(run.Outcome))
	}
}
