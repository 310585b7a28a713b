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
	TriggerAfter    Trigger = "after" // the jobs before it have ended
)

// The outcomes of a decided firing.
const (
	DecidedRun       = "run"       // it was started, or handed to a launcher
	DecidedSkipped   = "skipped"   // this node did not start it
	DecidedPending   = "pending"   // its claim is not settled
	DecidedDenied    = "denied"    // another process holds it
	DecidedMissed    = "missed"    // it did not run, and is recorded as missed
	DecidedAbandoned = "abandoned" // a retry was given up
	DecidedRetired   = "retired"   // a pending @reboot one-shot will not run here
)

// The codes of the scheduler's own decisions, beside those of package election.
const (
	CodeGranted          = "granted"           // the cluster's store has the grant
	CodeDenied           = "denied"            // another process runs the @reboot job
	CodeUnsettled        = "unsettled"         // the cluster's store did not answer
	CodeLate             = "late"              // past the starting deadline
	CodeUnclaimed        = "unclaimed"         // another node should have run it, but no node claimed it
	CodeFenced           = "fenced"            // it may have run under a state that was lost
	CodeSuperseded       = "superseded"        // a newer firing of the job was due as well
	CodeRunning          = "running"           // a run is in progress, and the job forbids another
	CodeRunningElsewhere = "running-elsewhere" // a run is still active on another node
	CodeReplaced         = "replaced"          // replaced by a newer run before it started
	CodeAlreadyClaimed   = "already-claimed"   // the clock was set back to before a firing that was already claimed
	CodeRemoved          = "removed"           // the job is gone or disabled
	CodeDisabled         = "disabled"          // this machine cannot run the job, see Job.DisabledReason
	CodeDown             = "down"              // no agent was running when it was due
	CodeOwed             = "owed"              // it could not run when it was due, and is still to run
	CodeSlot             = "slot"              // it got a slot of each of its shared limits
	CodeCovered          = "covered"           // a newer firing ran in its place
	CodeAfter            = "after"             // the jobs before it have ended
	CodeUpstream         = "upstream-failed"   // a job before it did not succeed
	CodeLastFailed       = "last-failed"       // the newest run of the job did not succeed
	CodeManual           = "manual"            // a user started the job, possibly in place of its boot run, or cancelled its retry
	CodePaused           = "paused"            // a pause prevented the start
	CodeCron             = "cron"              // a running cron reads the entry too
	CodeBootRan          = "boot-ran"          // it has run since the machine booted
)

// Decided is the outcome of one firing, or of consecutive firings with the same outcome. The scheduler fills in At.
// For a single firing, it also fills in First and Count.
type Decided struct {
	Firing  time.Time // the scheduled time of the newest firing; zero for @reboot
	First   time.Time // the scheduled time of the oldest firing
	Count   int       // the number of firings
	At      time.Time // when it was decided
	Trigger Trigger
	Outcome string // one of the Decided constants
	Code    string // short and stable
	Reason  string // human-readable
	Owner   string // node that runs it, as far as known
	Node    string // the node that decided; "" for this node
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
