package outcome

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Action is what the owner does next about an outcome that it has published.
type Action uint8

// The actions.
const (
	Release Action = iota // let the outcome leave the state, once other nodes have what this one has written
	Wait                  // ask again later
	Write                 // write a record, and release the outcome once other nodes have that
)

// RecordWait is how long the record of a run is awaited from a node that is alive.
const RecordWait = 30 * time.Second

// pending is an outcome of the shared state that was published some time ago.
type pending struct {
	*Input
	waited time.Duration
}

// completeRules say whether such an outcome still lacks the record of its run. The first one that applies decides.
var completeRules = []struct {
	name    string
	applies func(pending) bool
	action  Action
	record  func(*Input) Record
}{
	{"complete-no-run", func(p pending) bool { return !AwaitsRecord(p.Outcome, p.Agent) }, Release, nothing},
	{"complete-recorded", endIsRecorded, Release, nothing},
	{"complete-replaced", leavesNoRecord, Release, nothing},
	{"complete-being-cancelled", cancelIsUnexplained, Wait, nothing},
	{"complete-on-its-way", recordMayArrive, Wait, nothing},
	{"complete-replaced-unmarked", wasReplacedWithoutMark, Write, noteReplaced},
}

// Complete applies the completeRules to an outcome that was published some time ago. If none applies, the record of its
// run is inferred.
func Complete(in *Input, waited time.Duration) (Action, Record) {
	for _, rule := range completeRules {
		if rule.applies(pending{in, waited}) {
			return rule.action, rule.record(in)
		}
	}
	return Write, inferRun(in)
}

// AwaitsRecord reports whether another agent should have recorded a run or a decision for an outcome. Otherwise a caller need
// not collect an Input. An earlier agent of this node counts as another one, because a power failure may have taken its records.
func AwaitsRecord(o core.Outcome, by Agent) bool {
	ranUnderThisAgent := o.Holder == by.Holder && o.Firing > core.TimeOf(by.Started)
	if o.Firing == 0 || ranUnderThisAgent { // Without a firing, only its own record identifies a run.
		return false
	}
	switch o.Result {
	case core.Succeeded, core.Failed, core.Lost:
		return true
	case core.Cancelled:
		return o.Holder != 0
	default:
		return o.Cause == core.Rejected
	}
}

// endIsRecorded reports whether the history says at least as much as the outcome, or has dropped that record already.
func endIsRecorded(p pending) bool {
	switch known := p.Known.Attempt; {
	case known == nil:
		return p.HolderIsLegacy || (p.Asked == 0 && p.Known.hasDroppedRunOf(p.Firing.UTC()))
	case known.Outcome == history.Lost:
		return p.Result == core.Lost
	default:
		return known.Outcome != ""
	}
}

// leavesNoRecord implements "a replaced run has only a note". It gets a record only in place of a wrong loss.
func leavesNoRecord(p pending) bool {
	return p.Result == core.Cancelled && wasReplaced(p.Input) && p.Known.Attempt == nil
}

// cancelIsUnexplained waits for the node of a cancelled run, until that says whether the run leaves a record or is gone.
func cancelIsUnexplained(p pending) bool {
	return p.Result == core.Cancelled && p.Known.Attempt != nil && p.Known.Attempt.Outcome == ""
}

// recordMayArrive implements "a run's own node records its end". Any node may have decided an approval.
func recordMayArrive(p pending) bool {
	authorMayBeAlive := !p.wasGranted() || (p.HolderAnswers && !p.wasHeldHere())
	return authorMayBeAlive && p.waited < RecordWait
}

// wasReplacedWithoutMark is for version 0.4, which neither marks a replaced run in the state nor writes its note.
func wasReplacedWithoutMark(p pending) bool {
	return p.Result == core.Cancelled && p.Job.Replaces && p.Known.Attempt == nil
}
