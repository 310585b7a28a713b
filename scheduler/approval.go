package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// The errors of Decide.
var (
	ErrNoApproval  = errors.New("the job is not an approval step")
	ErrNotWaiting  = errors.New("the job is not waiting for approval")
	ErrUnconfirmed = errors.New("the cluster has not confirmed the decision: check its result before you try again")
)

// Approval is a user's decision to approve or reject an approval step in one round.
type Approval struct {
	Job     string
	At      time.Time // At is the round's firing time. Zero selects the oldest waiting round.
	Granted bool
	Again   bool   // Again replaces a rejection, or decides a round that has stopped without asking.
	By      string // By is the user who decided, if known.
	Reason  string // Reason is optional.
	// IfUnchanged makes the decision conditional, unless it is empty. See Chain.Fingerprints.
	IfUnchanged string
	Sees        func(job string) bool // Sees is the argument with which that fingerprint was made.
}

// text describes the decision, its author and its reason.
func (a *Approval) text() string {
	text := "rejected"
	if a.Granted {
		text = "approved"
	}
	if a.By != "" {
		text += " by " + a.By
	}
	if a.Reason != "" {
		text += ": " + a.Reason
	}
	return text
}

// Awaited is a round that waits for a decision on an approval. Its JSON form is sent to other nodes.
type Awaited struct {
	At time.Time // At is the round's firing time.
	// RequestedAt is when a user started or repeated the round. It is zero for a scheduled round.
	RequestedAt time.Time `json:"Asked"`
	Local       bool      // The round exists only on this node.
}

// Decide approves or rejects a waiting approval step, and returns the firing time of its round. If several
// decisions are made, even on different nodes, the first to be stored wins. The error is ErrUnknownJob,
// ErrDisabled, ErrStopping, ErrNoApproval, ErrNotWaiting, ErrChanged or ErrUnconfirmed.
func (cs Chains) Decide(ctx context.Context, a Approval) (at time.Time, err error) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.awaitCopies(ctx, func() bool { return cs.stateLacksApproval(&a) })
	if a.Again && !a.At.IsZero() {
		cs.manual.runs.recallRound(ctx, a.Job, a.At)
	}
	if err := cs.plan.startable(a.Job); err != nil {
		return at, err
	}
	e := cs.plan.tracked(a.Job)
	if !e.job.Approval {
		return at, ErrNoApproval
	}
	open := cs.plan.openRounds(e.chain)

	a.At = cmp.Or(a.At.UTC(), cs.oldestToDecide(open, e))
	q, record := cs.requestFor(&a, open)
	step := cs.inspector.showRounds(open).Step(a.Job, a.At)
	if a.At.IsZero() || (step.State != StepWaiting && !q.Again) { // The core would refuse it too.
		return a.At, cs.notWaiting(e, a.At)
	}
	if err := cs.checkUnchanged(a.Job, a.At, a.IfUnchanged, a.Sees); err != nil {
		return a.At, err
	}
	if a.IfUnchanged != "" { // The local copy of the state may be out of date, so the core checks again.
		q.IfRevision = cs.plan.loop.Rounds(q.Chain).At(q.Firing).Revision()
	}
	switch cs.requests.await(ctx, q, &decision{tracked: e, record: record}) {
	case core.Accepted:
		return a.At, nil
	case core.Unconfirmed:
		return a.At, ErrUnconfirmed
	case core.RoundChanged:
		return a.At, ErrChanged
	default:
		return a.At, cs.explainRefusal(ctx, e, a.At)
	}
}

// oldestToDecide returns the oldest round in which the approval is ready, or else the oldest round in which it
// is still waiting for other jobs. It returns the zero time if there is neither.
func (cs Chains) oldestToDecide(open *openRounds, e *trackedJob) time.Time {
	if reached := cs.inspector.awaiting(open, e); len(reached) > 0 {
		return reached[0].At
	}
	return timeOf(open.Rounds.OldestWaiting(e.id))
}

// requestFor returns the request for a decision, and the record to write if the request is accepted.
func (cs Chains) requestFor(a *Approval, open *openRounds) (core.Request, history.Run) {
	run := open.runOf(cs.plan.names().ID(a.Job), millis(a.At))
	gate := cs.plan.jobFor(run)
	q := core.Request{Action: core.Reject, Chain: run.Chain, Job: run.Job, Firing: run.Firing}
	if a.Granted {
		q.Action = core.Approve
	}
	if a.Again {
		past := cs.plan.pastRound(open.chain, a.At)
		stateHasRound := open.Rounds.At(run.Firing) != nil
		isInformed := stateHasRound || past.hasLaterRecords(cs.manual.hasCaughtUp())
		if allowed, replaces := past.mayDecideAgain(gate); allowed && isInformed {
			q.Again = true
			q.Replaces = millis(replaces)
			past.describeIn(&q)
		}
	}
	record := a.record(gate.OnReject, cs.now())
	if w := open.Rounds.At(run.Firing).Of(run.Job); w != nil && w.Phase == core.Waiting { // Before a reload, the step may have been a command with failed attempts.
		record.Attempt = w.Attempt
	}
	return q, record
}

func (a *Approval) record(onReject jobspec.OnReject, now time.Time) history.Run {
	r := history.Run{Firing: a.At, Trigger: string(TriggerManual), Attempt: 1, StartedAt: now, By: a.By}
	switch {
	case a.Granted:
		r.Outcome = history.Success
		r.Notes = []string{a.text()}
	case onReject == jobspec.RejectSkip:
		r.Outcome, r.Code = history.Cancelled, history.Requested
		r.FailReason = a.text()
	default:
		r.Outcome = history.Failure
		r.FailReason = a.text()
	}
	return r
}

// explainRefusal waits for the record of the winning decision to be replicated, and returns an error that
// describes that decision. It releases mu temporarily.
func (cs Chains) explainRefusal(ctx context.Context, e *trackedJob, at time.Time) error {
	cs.awaitCopies(ctx, func() bool { return e.chain != nil && cs.decisionOn(e, at) == nil })
	if e.chain == nil {
		return ErrUnknownJob
	}
	return cs.notWaiting(e, at)
}

// awaitCopies waits at most deliverAfter for the local history and state to agree, that is, for behind to
// return false. It releases mu temporarily.
func (cs Chains) awaitCopies(ctx context.Context, behind func() bool) {
	ctx, cancel := context.WithTimeout(ctx, deliverAfter)
	defer cancel()
	for ctx.Err() == nil && behind() {
		cs.mu.unlocked(func() { <-time.After(deliverAfter / 100) })
	}
}

// stateLacksApproval reports whether an approval is pending according to the history, but not yet according to
// the local copy of the state.
func (cs Chains) stateLacksApproval(a *Approval) bool {
	e := cs.plan.configured(a.Job)
	if e == nil || e.chain == nil {
		return false
	}
	open := cs.plan.openRounds(e.chain)
	at := cmp.Or(a.At.UTC(), timeOf(open.Rounds.OldestWaiting(e.id)))
	if at.IsZero() || !cs.inspector.showRounds(open).Step(a.Job, at).AwaitsApproval {
		return false
	}
	return !slices.ContainsFunc(cs.inspector.awaiting(open, e), func(w Awaited) bool { return w.At.Equal(at) })
}

// decisionOn returns the recorded decision on a round, or nil.
func (cs Chains) decisionOn(e *trackedJob, at time.Time) *history.Run {
	return cs.inspector.show(e.chain).Step(e.name, at).Run
}

// notWaiting returns ErrNotWaiting, with the reason if a record shows it.
func (cs Chains) notWaiting(e *trackedJob, at time.Time) error {
	if decision := cs.decisionOn(e, at); decision != nil {
		return fmt.Errorf("%w: %s", ErrNotWaiting, cmp.Or(decision.FailReason, cmp.Or(decision.Notes...)))
	}
	past := cs.plan.pastRound(e.chain, at)
	if ended, _ := past.results(); past.Of(e.name).WasFenced() && past.mayHaveWaitedAt(e.job, ended) {
		return fmt.Errorf("%w: the cluster has lost data, so this round may already have been decided. "+
			"If the steps after it have not run, add -again", ErrNotWaiting)
	}
	return ErrNotWaiting
}
