package scheduler

import (
	"errors"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// The errors of Decide.
var (
	ErrNoApproval = errors.New("the job does not wait for approvals")
	ErrNotWaiting = errors.New("the job does not wait for an approval now")
)

// OnReject says what the rejection of an approval means for its round.
type OnReject string

// The values of OnReject. The jobs after the approval run in neither case, unless their rule is AllDone.
const (
	RejectFail OnReject = "fail" // it is recorded and reported as a failure
	RejectSkip OnReject = "skip" // it is recorded as cancelled, and the round counts as finished
)

const waitsForApproval = "it waits for an approval"

// Approval is a user's decision on a round of a job with Approval.
type Approval struct {
	Job     string
	At      time.Time // the firing with which the round began; zero: the oldest that waits
	Granted bool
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

// Decide ends a round of a job that waits for an approval, and returns the instant of the round. A round
// that was rejected can be approved later by naming it. The error is ErrUnknownJob, ErrDisabled, ErrStopping,
// ErrNoApproval, ErrNotWaiting, or that of the history.
func (d *Dispatcher) Decide(a Approval) (at time.Time, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.startableLocked(a.Job); err != nil {
		return at, err
	}
	e := d.entries[a.Job]
	if at = a.At.UTC(); at.IsZero() && e.owed != nil && len(e.owed.list) > 0 {
		at = e.owed.list.first()
	}
	step := d.survey().step(e.name, at)
	record := &history.Run{Firing: at, Repeat: step.repeat, Trigger: string(TriggerManual), StartedAt: d.now(), By: a.By}
	switch {
	case !step.Job.Approval:
		return at, ErrNoApproval
	case a.Granted && !a.At.IsZero() && step.Run != nil && step.State != StepSucceeded:
		record.Repeat = d.nextRepeat(step)
	case at.IsZero() || step.State != StepWaiting || len(step.awaits) > 0 || !e.owesRound(at) && !d.wasDue(e, at):
		return at, ErrNotWaiting
	}
	switch {
	case a.Granted:
		record.Outcome, record.Notes = history.Success, []string{a.text()}
	case step.Job.OnReject == RejectSkip:
		record.Outcome, record.FailReason = history.Cancelled, a.text()
	default:
		record.Outcome, record.FailReason = history.Failure, a.text()
	}
	return at, d.endRound(e, record)
}
