package ledger

import (
	"maps"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Action is what a person can do about an entry.
type Action uint8

// The actions.
const (
	// Repair runs the firing with its own values.
	Repair Action = iota + 1
	// Repeat runs the firing again after a person has cancelled its run. A repair does not start such a firing.
	Repeat
	// Supply is like Repeat, but the person must give the values in Remedy.Missing, or repeat the jobs in Remedy.From.
	Supply
	// Continue resumes the round at the jobs in Remedy.From, without running the jobs before them.
	Continue
	// Approve asks for a new decision on an approval.
	Approve
	// Reschedule means that the present schedule lacks the firing, which has no run to repeat.
	Reschedule
	// Start starts the job or its chain anew, because there is no firing to repeat.
	Start
	// Confirm asks the person to dismiss the firing, because a manual run seems to have done all its work.
	Confirm
)

// Remedy says how to settle an entry.
type Remedy struct {
	Action  Action
	From    []string // jobs of the chain
	Missing []string // parameters
	// NeedsCheck is set if the action could repeat work that was done, so that the person must check that first.
	NeedsCheck bool
	// Removed names a parameter that was set for the firing, and that the job no longer has.
	Removed string
}

// remedyOf chooses the remedy of a job that has not done its work.
func (c *Chain) remedyOf(e *Entry, r *Round) Remedy {
	hasBegun := r.Has(func(other *Entry) bool { return other.Run != nil }) // It needs no place in the present schedule then.
	values := e.valuesRemedy()
	switch {
	case e.Cause == Blocked && !c.mayBeDoneByHand(e):
		return c.unblock(e, r)
	case e.Job.Approval:
		return Remedy{Action: Approve}
	case !hasBegun && (r.IsUnlisted || !c.schedule().has(r.First)):
		return Remedy{Action: Reschedule}
	case len(c.Jobs) > 1 && !e.GoesOn() && c.mayBeDoneByHand(e):
		return r.continueAfter(e)
	case e.Cause == Failed && e.Run.Outcome == history.Cancelled && e.Run.Code == history.Requested:
		return Remedy{Action: Repeat, Missing: values.Missing}
	}
	return values
}

// mayBeDoneByHand reports whether a successful manual run may have done the work of a firing. Only the last firing before the
// manual run qualifies, and only if the run had that firing's values.
func (c *Chain) mayBeDoneByHand(e *Entry) bool {
	run := e.manualSuccess()
	if run == nil {
		return false
	}
	next := c.schedule().next(e.First)
	return (next.IsZero() || next.After(run.StartedAt)) && e.Job.standsIn(run, e.Run)
}

// valuesRemedy returns Supply if the recorded values of the entry's failure cannot be used again, and otherwise Repair.
func (e *Entry) valuesRemedy() Remedy {
	if e.Failure == nil {
		return Remedy{Action: Repair}
	}
	v := e.Failure.RecordedValues()
	for _, name := range slices.Sorted(maps.Keys(v.Set)) {
		if !e.Job.IsRemote && e.Job.parameter(name) == nil {
			return Remedy{Action: Supply, Removed: name}
		}
	}
	return RemedyOfValues(v)
}

// RemedyOfValues returns Supply if a value of a failed run was invalid, unknown or missing, and otherwise Repair.
func RemedyOfValues(v *history.RunValues) Remedy {
	switch {
	case v.BadSource != "":
		return Remedy{Action: Supply, From: []string{v.BadSource}}
	case len(v.Unknown) > 0 || v.Missing != "":
		return Remedy{Action: Supply, Missing: slices.Concat(v.Unknown, strings.Fields(v.Missing))}
	}
	return Remedy{Action: Repair}
}

// continueAfter returns the remedy for a job that has since succeeded in a manual run. The round can continue at the steps
// that follow the job. The job must instead be repaired if a step needs values from it, or if one of the next steps is an
// approval, has the rule all_done, or also waits for a different job.
func (r *Round) continueAfter(e *Entry) Remedy {
	var next []string
	for i := range r.Entries {
		step := &r.Entries[i]
		wasInRound := step.Cause != Absent || e.Run == nil
		if step.Standing == Done || step.Job.SwitchedOff() || !wasInRound {
			continue
		}
		if slices.Contains(step.Job.Sources(), e.Job.Name) {
			return Remedy{Action: Repair}
		}
		if !r.follows(step.Job, func(b *Entry) bool { return b == e }) {
			continue
		}
		needsOtherJob := r.follows(step.Job, func(b *Entry) bool { return b != e && b.Standing != Done && !b.Job.SwitchedOff() })
		if step.Job.Approval || step.Job.TriggerRule == jobspec.AllDone || needsOtherJob {
			return Remedy{Action: Repair}
		}
		next = append(next, step.Job.Name)
	}
	if len(next) == 0 {
		return Remedy{Action: Confirm}
	}
	return Remedy{Action: Continue, From: next}
}

// unblock returns the remedy for a blocked step whose earlier jobs show no failure, for example because the failed job was
// removed. The round continues at the earliest jobs before the step that have not succeeded, or else at the step itself.
func (c *Chain) unblock(e *Entry, r *Round) Remedy {
	isNeeded := map[*Entry]bool{e: true}
	var from []string
	for i := range slices.Backward(r.Entries) {
		step := &r.Entries[i]
		if !isNeeded[step] {
			continue
		}
		hasAllInput := !r.follows(step.Job, func(b *Entry) bool { return b.Standing != Done && !b.isPassedOver })
		for b := range r.before(step.Job) { // A blocked approval asks again only after a repeat of the jobs before it.
			isNeeded[b] = isNeeded[b] || b.Standing != Done && !b.isPassedOver || hasAllInput && step.Job.Approval
		}
		switch {
		case !hasAllInput, step.Job.Approval && step.Job.IsStep():
		case !step.Job.IsStep() && !c.schedule().has(r.First): // The values with which a user began the round are not known.
			return Remedy{Action: Start, From: []string{step.Job.Name}}
		default:
			from = append(from, step.Job.Name)
		}
	}
	slices.Reverse(from)
	return Remedy{Action: Continue, From: from}
}
