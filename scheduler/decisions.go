package scheduler

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// The outcomes of a decided firing.
const (
	DecidedRun       = "run"       // it was started, or handed to a launcher
	DecidedSkipped   = "skipped"   // not here, or nothing was started
	DecidedPending   = "pending"   // its claim is not settled
	DecidedDenied    = "denied"    // another process holds it
	DecidedMissed    = "missed"    // it did not run, and is recorded as missed
	DecidedDeferred  = "deferred"  // not used since 0.3; the metric keeps its label
	DecidedAbandoned = "abandoned" // a retry was given up
	DecidedRetired   = "retired"   // a pending @reboot one-shot will not run here
)

// The codes of the dispatcher's own decisions, beside those of package election.
const (
	CodeGranted          = "granted"           // the cluster's store has the grant
	CodeDenied           = "denied"            // another process runs the @reboot job
	CodeUnsettled        = "unsettled"         // the cluster's store did not answer
	CodeLate             = "late"              // past the starting deadline
	CodeUnclaimed        = "unclaimed"         // another node's to run, and no node claimed it
	CodeFenced           = "fenced"            // it may have run under a state that was lost
	CodeSuperseded       = "superseded"        // a newer firing of the job was due as well
	CodeRunning          = "running"           // an instance runs, and the job forbids another
	CodeRunningElsewhere = "running-elsewhere" // a run is still active on another node
	CodeReplaced         = "replaced"          // replaced by a newer run before it started
	CodeAlreadyClaimed   = "already-claimed"   // the clock was set back over a firing that was claimed
	CodeRemoved          = "removed"           // the job is gone or disabled
	CodeDisabled         = "disabled"          // this machine cannot run the job, see Job.DisabledReason
	CodeDown             = "down"              // no agent was running when it was due
	CodeOwed             = "owed"              // it could not run when it was due, and is still to run
	CodeSlot             = "slot"              // it got a slot of each of its shared limits
	CodeCovered          = "covered"           // a newer firing ran in its place
	CodeAfter            = "after"             // the jobs before it have ended
	CodeUpstream         = "upstream-failed"   // a job before it did not succeed
	CodeLastFailed       = "last-failed"       // the newest run of the job did not succeed
	CodeManual           = "manual"            // a person has started it, which may count as the boot run, or cancelled its retry
	CodePaused           = "paused"            // a pause prevented the start
	CodeBootRan          = "boot-ran"          // it has run since the machine booted
)

// Decided is the outcome of one firing, or of several in a row with the same outcome. recorder.note
// fills in At, and First and Count for one firing.
type Decided struct {
	Firing  time.Time // scheduled instant (the newest of a row); zero for @reboot
	First   time.Time // the oldest of a row
	Count   int       // how many firings the row has
	At      time.Time // when it was decided
	Trigger Trigger
	Outcome string // one of the Decided constants
	Code    string // short and stable
	Reason  string // human-readable
	Owner   string // node that runs it, as far as known
	Node    string // that decided; "": this one
}

// decisionsKept bounds the rows kept per job.
const decisionsKept = 16

// decisionRing keeps a job's newest decisions. Consecutive equal ones share a row. A pending one stays until the
// next decision on its firing.
type decisionRing struct{ rows []Decided }

func (r *decisionRing) add(job *Job, v Decided) {
	if v.Count == 0 {
		v.First, v.Count = v.Firing, 1
	}
	r.rows = slices.DeleteFunc(r.rows, func(old Decided) bool {
		return old.Outcome == DecidedPending && !old.Firing.Before(v.First) && !old.Firing.After(v.Firing)
	})
	if n := len(r.rows); n > 0 {
		last := &r.rows[n-1]
		if v.Outcome != DecidedPending && v.repeats(last) && v.follows(job, last.Firing) {
			last.Firing, last.At = v.Firing, v.At
			last.Count += v.Count
			return
		}
		if n == decisionsKept {
			r.rows = slices.Delete(r.rows, 0, 1)
		}
	}
	r.rows = append(r.rows, v)
}

// repeats reports whether two decisions differ only in their firings.
func (v Decided) repeats(other *Decided) bool {
	sameReason := v.Code == other.Code && v.Reason == other.Reason && v.Owner == other.Owner
	return sameReason && v.Outcome == other.Outcome && v.Trigger == other.Trigger
}

// follows reports whether a decision continues after a firing. Only retries and misses can leave a gap.
func (v Decided) follows(job *Job, firing time.Time) bool {
	if v.Firing.Before(firing) {
		return false
	}
	mayBeOutOfOrder := v.Trigger == TriggerRetry || v.Outcome == DecidedMissed
	leavesGap := mayBeOutOfOrder && job.Schedule != nil && job.Schedule.Next(firing, job.Location).Before(v.First)
	return !leavesGap
}

// newest returns the newest decision, or nil.
func (r *decisionRing) newest() *Decided {
	if len(r.rows) == 0 {
		return nil
	}
	v := r.rows[len(r.rows)-1]
	return &v
}

// decisionOn returns a decision on a run, without an outcome.
func decisionOn(r core.Run) Decided {
	v := Decided{Firing: timeOf(r.Firing), Trigger: TriggerSchedule}
	switch {
	case r.Attempt > 1:
		v.Trigger = TriggerRetry
	case r.Firing == 0:
		v.Trigger = TriggerReboot
	}
	return v
}

// with returns the decision with an outcome.
func (v Decided) with(outcome, code, reason string) Decided {
	v.Outcome, v.Code, v.Reason, v.Owner = outcome, code, reason, ""
	return v
}

// because returns the decision with an outcome that the election explains.
func (v Decided) because(outcome string, why election.Decision) Decided {
	v.Outcome, v.Code, v.Reason, v.Owner = outcome, why.Code, why.Reason, why.Owner
	return v
}

// RunningText explains why concurrencyPolicy Forbid prevents a start.
const RunningText = "the job is still running and concurrencyPolicy is Forbid"

// LastFailedText explains why onlyIfLastSucceeded does.
const LastFailedText = "the newest run did not succeed, and onlyIfLastSucceeded is set: fix the cause and start the job manually"

func (s *recorder) logHistoryError(job *Job, err error) {
	if err != nil {
		s.d.log.Error("failed to write history", "job", job.Name, "error", err)
	}
}
