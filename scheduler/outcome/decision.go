package outcome

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Trigger says why a run was started.
type Trigger string

// The triggers.
const (
	TriggerSchedule Trigger = "schedule"
	TriggerLate     Trigger = "late"
	TriggerRetry    Trigger = "retry"
	TriggerReboot   Trigger = "reboot"
	TriggerManual   Trigger = "manual"
	TriggerAfter    Trigger = "after" // The jobs before the step have ended.
)

// The outcomes of a decided firing.
const (
	DecidedRun       = "run"       // The firing was started, or handed to a launcher.
	DecidedSkipped   = "skipped"   // This node did not start the firing.
	DecidedPending   = "pending"   // The claim for the firing is not settled.
	DecidedDenied    = "denied"    // Another process has claimed the firing.
	DecidedMissed    = "missed"    // The firing did not run, and is recorded as missed.
	DecidedAbandoned = "abandoned" // A retry was given up.
	DecidedRetired   = "retired"   // A pending @reboot job will not run here.
)

// The codes of the scheduler's own decisions, beside those of package election.
const (
	CodeGranted          = "granted"           // The cluster's store has the grant.
	CodeDenied           = "denied"            // Another process runs the @reboot job.
	CodeUnsettled        = "unsettled"         // The cluster's store did not answer.
	CodeLate             = "late"              // The starting deadline has passed.
	CodeUnclaimed        = "unclaimed"         // Another node should have run the firing, but no node claimed it.
	CodeFenced           = "fenced"            // The firing may have run under a state that was lost.
	CodeSuperseded       = "superseded"        // A newer firing of the job was due as well.
	CodeRunning          = "running"           // A run is in progress, and the job forbids another.
	CodeRunningElsewhere = "running-elsewhere" // A run is still active on another node.
	CodeReplaced         = "replaced"          // A newer run replaced the firing before it started.
	CodeAlreadyClaimed   = "already-claimed"   // The clock was set back to before a firing that was already claimed.
	CodeRemoved          = "removed"           // The job is gone or disabled.
	CodeDisabled         = "disabled"          // This machine cannot run the job; see Job.DisabledReason.
	CodeDown             = "down"              // No agent was running when the firing was due.
	CodeOwed             = "owed"              // The firing could not run when it was due, and must still run.
	CodeSlot             = "slot"              // The run got a slot of each of its limits.
	CodeCovered          = "covered"           // A newer firing ran instead.
	CodeAfter            = "after"             // The jobs before the step have ended.
	CodeUpstream         = "upstream-failed"   // A job before the step did not succeed.
	CodeLastFailed       = "last-failed"       // The newest run of the job did not succeed.
	CodeCondition        = "condition"         // The job's condition has skipped the run.
	CodeManual           = "manual"            // A user started the job, even as its boot run, or cancelled its retry.
	CodePaused           = "paused"            // A pause prevented the start.
	CodeCron             = "cron"              // A running cron daemon reads the entry too.
	CodeBootRan          = "boot-ran"          // The job has run since the machine booted.
)

// Decided is the outcome of one firing, or of consecutive firings with the same outcome. The scheduler fills in At.
// For a single firing, it also fills in First and Count.
type Decided struct {
	Firing  time.Time // Firing is the scheduled time of the newest firing, or zero for @reboot.
	First   time.Time // First is the scheduled time of the oldest firing.
	Count   int       // Count is the number of firings.
	At      time.Time // At is the time of the decision.
	Trigger Trigger
	Outcome string // Outcome is one of the Decided constants.
	Code    string // Code is short and stable.
	Reason  string // Reason is meant for people to read.
	Owner   string // Owner is the node that runs the firing, as far as that is known.
	Node    string // Node is the node that decided, or "" for this node.
	Doubt   history.Doubt
}

// DecisionOn returns a decision on a run, without an outcome.
func DecisionOn(r core.Run) Decided {
	v := Decided{Firing: r.Firing.UTC(), Trigger: TriggerSchedule}
	switch {
	case r.Attempt > 1:
		v.Trigger = TriggerRetry
	case r.Firing == 0:
		v.Trigger = TriggerReboot
	}
	return v
}

// With returns the decision with an outcome.
func (v Decided) With(outcome, code, reason string) Decided {
	return v.Because(outcome, explained(code, reason))
}

// OutOfReach returns the decision on a missed firing that an unreachable node may have run.
func (v Decided) OutOfReach() Decided {
	v.Reason += OutOfReachText
	v.Doubt = history.OutOfReach
	return v
}

// Because returns the decision with an outcome that the election explains.
func (v Decided) Because(outcome string, why election.Decision) Decided {
	v.Outcome = outcome
	v.Code = why.Code
	v.Reason = why.Reason
	v.Owner = why.Owner
	return v
}

// LosesNoWork reports whether a firing that was missed with the given code needs no repair.
func LosesNoWork(code string) bool {
	return code == CodeRunning || code == CodeCovered || code == CodeRemoved
}
