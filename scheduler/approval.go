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
)

// The errors of Decide.
var (
	ErrNoApproval  = errors.New("the job is not an approval step")
	ErrNotWaiting  = errors.New("the job is not waiting for approval")
	ErrUnconfirmed = errors.New("the cluster has not confirmed the decision: check its result before you try again")
)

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
	Again   bool   // replace a rejection, or decide a round that has stopped without asking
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

// Awaited is a round that waits for a decision on an approval.
type Awaited struct {
	At    time.Time // the firing with which it began
	Asked time.Time // when a user started or repeated it; zero: the schedule started it
	Local bool      // only this node knows it
}

// awaiting returns the rounds in which a job can be approved now, oldest first.
func (r *rounds) awaiting(e *entry) (list []Awaited) {
	if !e.job.Approval {
		return nil
	}
	for _, round := range r.state.Rounds {
		w, at := round.Of(e.name), timeOf(round.Firing)
		if w == nil || w.Phase != core.Waiting {
			continue
		}
		key := r.keyOf(e.name, at)
		if job := r.d.loop.Reached(key, round.Firing, e.name); job != nil && job.Approval {
			list = append(list, Awaited{at, timeOf(w.Asked), core.LaneOf(key) != shared})
		}
	}
	return list
}

// decision is a request that starts no process, and waits for its answer.
type decision struct {
	entry  *entry      // nil: it leaves no record
	record history.Run // that it leaves if it wins
	reply  core.Reply  // 0 until it is answered
}

// await submits the request of a decision, and returns its reply. It unlocks mu meanwhile.
func (s *recorder) await(ctx context.Context, q core.Request, v *decision) core.Reply {
	d := s.d
	s.decisions[d.plan.submit(q).ID] = v
	ctx, cancel := context.WithTimeout(ctx, time.Duration(core.RequestLimit)*time.Millisecond)
	defer cancel()
	_ = d.mu.await(ctx, func() bool { return v.reply != 0 })
	if v.reply == core.Accepted && core.LaneOf(q.Chain) == local {
		d.mu.unlocked(func() { _ = d.history.AddStarting(ctx, nil, true) }) // syncs the state; the history logs a failure
	}
	return cmp.Or(v.reply, core.Unconfirmed)
}

// Decide ends a round of a job that waits for an approval, and returns the instant of the round. Of several
// decisions, on any nodes, the first one that is stored wins. The error is ErrUnknownJob, ErrDisabled,
// ErrStopping, ErrNoApproval, ErrNotWaiting or ErrUnconfirmed.
func (cs Chains) Decide(ctx context.Context, a Approval) (at time.Time, err error) {
	d := cs.d
	d.mu.Lock()
	defer d.mu.Unlock()
	d.outcomes.awaitCopies(ctx, func() bool { return d.plan.settling(&a) })
	if err := d.runs.startable(a.Job); err != nil {
		return at, err
	}
	e := d.plan.entries[a.Job]
	if !e.job.Approval {
		return at, ErrNoApproval
	}
	rounds := d.plan.rounds(e.chain)
	if d.upgrade.holds(rounds, a.Job, a.At) {
		return at, fmt.Errorf("%w on this node: %s", ErrNotWaiting, olderText)
	}
	at = a.At.UTC()
	if at.IsZero() {
		at = rounds.oldestWaiting(a.Job)
		if ready := rounds.awaiting(e); len(ready) > 0 { // an older round may not have come this far
			at = ready[0].At
		}
	}
	step := rounds.step(a.Job, at)
	past := d.plan.pastRound(e.chain, at)
	allowed, replaces := past.mayDecideAgain(step.Job)
	again := a.Again && allowed
	if at.IsZero() || step.State != StepWaiting && !again {
		return at, notWaiting(step.Run)
	}
	q := core.Request{Action: core.Reject, Chain: rounds.keyOf(a.Job, at), Job: a.Job, Firing: millis(at), Again: again}
	if again {
		q.Replaces, q.Ended = millis(replaces), past.results()
	}
	v := &decision{entry: e, record: history.Run{Firing: at, Trigger: string(TriggerManual), Attempt: 1, StartedAt: d.now(), By: a.By}}
	if w := rounds.state.Rounds.At(q.Firing).Of(a.Job); w != nil && w.Phase == core.Waiting { // it may have been a command that failed
		v.record.Attempt = w.Attempt
	}
	switch r := &v.record; {
	case a.Granted:
		q.Action, r.Outcome, r.Notes = core.Approve, history.Success, []string{a.text()}
	case step.Job.OnReject == RejectSkip:
		r.Outcome, r.FailReason = history.Cancelled, a.text()
	default:
		r.Outcome, r.FailReason = history.Failure, a.text()
	}
	switch d.outcomes.await(ctx, q, v) {
	case core.Accepted:
		return at, nil
	case core.Unconfirmed:
		return at, ErrUnconfirmed
	}
	// The record of the decision that has won is on its way.
	winner := func() *history.Run { return d.plan.rounds(e.chain).step(a.Job, at).Run }
	d.outcomes.awaitCopies(ctx, func() bool { return e.chain != nil && winner() == nil })
	if e.chain == nil {
		return at, ErrUnknownJob
	}
	return at, notWaiting(winner())
}

// awaitCopies waits while the history or the state is behind the other, up to deliverAfter. It unlocks mu meanwhile.
func (s *recorder) awaitCopies(ctx context.Context, behind func() bool) {
	ctx, cancel := context.WithTimeout(ctx, deliverAfter)
	defer cancel()
	for ctx.Err() == nil && behind() {
		s.d.mu.unlocked(func() { <-time.After(deliverAfter / 100) })
	}
}

// settling reports whether the history shows that a round waits for a decision, but the state does not yet.
func (p *planned) settling(a *Approval) bool {
	e := p.configured(a.Job)
	if e == nil || e.chain == nil {
		return false
	}
	r := p.rounds(e.chain)
	at := cmp.Or(a.At.UTC(), r.oldestWaiting(a.Job))
	return !at.IsZero() && r.step(a.Job, at).Reason == waitsForApproval &&
		!slices.ContainsFunc(r.awaiting(e), func(w Awaited) bool { return w.At.Equal(at) })
}

// answer records a decision if it has won.
func (s *recorder) answer(a core.Answer) {
	v := s.decisions[a.ID]
	if v == nil {
		return
	}
	delete(s.decisions, a.ID)
	v.reply, v.record.Repeat = a.Reply, timeOf(a.Asked)
	if a.Reply == core.Accepted && v.entry != nil {
		s.addRun(v.entry, RunFinished, &v.record, nil)
	}
	s.d.mu.announce()
}

// notWaiting returns ErrNotWaiting, with the recorded decision if there is one.
func notWaiting(decision *history.Run) error {
	if decision == nil {
		return ErrNotWaiting
	}
	return fmt.Errorf("%w: %s", ErrNotWaiting, cmp.Or(decision.FailReason, cmp.Or(decision.Notes...)))
}
