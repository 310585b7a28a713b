package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// The errors of Decide.
var (
	ErrNoApproval  = errors.New("the job is not an approval step")
	ErrNotWaiting  = errors.New("the job is not waiting for approval")
	ErrUnconfirmed = errors.New("the cluster has not confirmed the decision: check the state of the chain before you try again")
)

// proposalLife is how long the owner of a job accepts a decision after a user has made it.
const proposalLife = 15 * time.Second

// OnReject says what the rejection of an approval means for its round.
type OnReject string

// The values of OnReject. The jobs after the approval run in neither case, unless their rule is AllDone.
const (
	RejectFail OnReject = "fail" // it is recorded and reported as a failure
	RejectSkip OnReject = "skip" // it is recorded as cancelled, and the round counts as finished
)

// waitsForApproval is matched by the dashboard.
const waitsForApproval = "it waits for an approval"

// Approval is a user's decision on a round of a job with Approval.
type Approval struct {
	Job     string
	At      time.Time // the firing with which the round began; zero: the oldest that waits
	Granted bool
	Again   bool   // replace a rejection, or a decision that was lost with its node
	By      string // who; "" if not known
	Reason  string // why; may be ""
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

// Decide ends a round of a job that waits for an approval, and returns the instant of the round. In a
// cluster it proposes the decision to the owner of the job, which records only one, and waits for that
// record. The error is ErrUnknownJob, ErrDisabled, ErrStopping, ErrNoApproval, ErrNotWaiting, ErrUnconfirmed,
// or that of the history.
func (d *Dispatcher) Decide(ctx context.Context, a Approval) (at time.Time, err error) {
	proposal, err := d.newProposal(a)
	if err != nil {
		return at, err
	}
	ctx, cancel := context.WithTimeout(ctx, proposalLife)
	defer cancel()
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		if err = d.propose(proposal); !errors.Is(err, ErrUnconfirmed) {
			return proposal.Firing, err
		}
		select {
		case <-ctx.Done():
			return proposal.Firing, err
		case <-time.After(pause):
		}
	}
}

// newProposal returns the record that a decision leaves if it wins. mu is not held.
func (d *Dispatcher) newProposal(a Approval) (r history.Run, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.startable(a.Job); err != nil {
		return r, err
	}
	e, at := d.entries[a.Job], a.At.UTC()
	if at.IsZero() {
		at = e.owedFirings().first()
	}
	step := d.evaluator().step(e.name, at)
	r = history.Run{ID: newRunID(d.now()), Job: e.name, Firing: at, Repeat: step.repeat, Trigger: string(TriggerManual), StartedAt: d.now(), By: a.By}
	if a.Again {
		r.Repeat = d.nextRepeat(step)
	}
	switch {
	case !step.Job.Approval:
		return r, ErrNoApproval
	case at.IsZero() || !step.accepts(&r) || !e.owesRound(at) && !d.wasDue(e, at):
		return r, notWaiting(step.Run)
	case a.Granted:
		r.Outcome, r.Notes = history.Success, []string{a.text()}
	case step.Job.OnReject == RejectSkip:
		r.Outcome, r.FailReason = history.Cancelled, a.text()
	default:
		r.Outcome, r.FailReason = history.Failure, a.text()
	}
	return r, nil
}

// accepts reports whether a proposal can still decide an approval.
func (s *Step) accepts(proposal *history.Run) bool {
	if s.Run != nil {
		return s.State != StepSucceeded && proposal.Repeat.After(s.repeat)
	}
	return s.State == StepWaiting && len(s.awaits) == 0 && !proposal.Repeat.Before(s.repeat)
}

// notWaiting returns ErrNotWaiting, with the recorded decision if there is one.
func notWaiting(decision *history.Run) error {
	if decision == nil {
		return ErrNotWaiting
	}
	return fmt.Errorf("%w: %s", ErrNotWaiting, cmp.Or(decision.FailReason, cmp.Or(decision.Notes...)))
}

// propose returns the result of a proposal. While there is none, it submits the proposal and returns ErrUnconfirmed.
// mu is not held.
func (d *Dispatcher) propose(r history.Run) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	step := d.evaluator().step(r.Job, r.Firing)
	switch {
	case step.Run != nil && step.Run.ID == r.ID:
		return nil
	case !step.accepts(&r):
		return notWaiting(step.Run)
	case d.startable(r.Job) != nil: // an earlier submission may still win
	case !d.needsClaim(step.Job):
		return d.endRound(d.entries[r.Job], &r)
	default:
		d.cfg.History.Propose(r)
		d.arbitrate(r)
	}
	return ErrUnconfirmed
}

// arbitrate records a proposal if this node owns the job and no other proposal has won. It claims the round
// first, because a previous owner may have recorded a decision that has not arrived.
func (d *Dispatcher) arbitrate(r history.Run) {
	valid := func() bool {
		step := d.evaluator().step(r.Job, r.Firing)
		return d.startable(r.Job) == nil && step.Job.Approval && step.accepts(&r) && d.now().Sub(r.StartedAt) < proposalLife
	}
	e := d.entries[r.Job]
	if !valid() || !d.needsClaim(e.job) || !d.caughtUp || !d.owns(e.job) {
		return
	}
	job := e.job
	if !d.claimsRetries(job) {
		d.logHistoryError(job, d.endRound(e, &r))
		return
	}
	f := firing{entry: e, at: r.Firing, repeat: r.Repeat}
	claimAsync(d, []*firing{&f}, func(_ *firing, v election.Verdict) {
		// An approval can wait for longer than voters remember. Then only the records show a decision.
		free := v.Outcome == election.Denied && v.HolderID == "" || v.Outcome == election.Pending && d.ignoresPending(job)
		if (v.Outcome == election.Granted || free) && valid() {
			d.logHistoryError(job, d.endRound(d.entries[r.Job], &r))
		}
	})
}
