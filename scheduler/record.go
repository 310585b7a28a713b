package scheduler

import (
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// The outcomes of a decided firing.
const (
	DecidedRun       = "run"       // it was started, or handed to a launcher
	DecidedSkipped   = "skipped"   // not here, or nothing was started
	DecidedPending   = "pending"   // its claim is not settled
	DecidedDenied    = "denied"    // another process holds it
	DecidedMissed    = "missed"    // it did not run, and is recorded as missed
	DecidedDeferred  = "deferred"  // a retry was deferred
	DecidedAbandoned = "abandoned" // a retry was given up
	DecidedRetired   = "retired"   // a pending @reboot one-shot will not run here
)

// The codes of the dispatcher's own decisions, beside those of package election.
const (
	CodeGranted          = "granted"           // a claim was granted
	CodeDenied           = "denied"            // another instance holds the firing
	CodeUnsettled        = "unsettled"         // no verdict within the starting deadline
	CodeLate             = "late"              // past the starting deadline
	CodeUnclaimed        = "unclaimed"         // another node's to run, and no node claimed it
	CodeUntold           = "untold"            // its holder ended without recording whether it ran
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
	CodeManual           = "manual"            // a manual start counted as the boot run
	CodePaused           = "paused"            // a pause prevented the start
	CodeBootRan          = "boot-ran"          // it has run since the machine booted
)

// Decided is the outcome of one firing, or of several in a row with the same outcome. Dispatcher.record
// fills in the fields before Outcome.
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
}

// decisionsKept bounds the rows kept per job.
const decisionsKept = 16

// decisionRing keeps a job's newest decisions. Consecutive equal ones share a row.
type decisionRing struct{ rows []Decided }

func (r *decisionRing) add(v Decided) {
	if v.Count == 0 {
		v.First, v.Count = v.Firing, 1
	}
	if n := len(r.rows); n > 0 {
		last := &r.rows[n-1]
		switch {
		case last.Outcome == DecidedPending && last.Trigger == v.Trigger && last.Firing.Equal(v.Firing):
			*last = v
			return
		case last.Outcome == v.Outcome && last.Code == v.Code && last.Reason == v.Reason &&
			last.Owner == v.Owner && last.Trigger == v.Trigger && v.Outcome != DecidedPending &&
			!v.Firing.Before(last.Firing):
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

// newest returns the newest decision, or nil.
func (r *decisionRing) newest() *Decided {
	if len(r.rows) == 0 {
		return nil
	}
	v := r.rows[len(r.rows)-1]
	return &v
}

// settles reports whether the owner of the firing has skipped it, so that no other node has to start or
// record it.
func (v Decided) settles() bool {
	return v.Outcome == DecidedSkipped &&
		slices.Contains([]string{CodePaused, CodeRunning, CodeRunningElsewhere, CodeReplaced, CodeLastFailed}, v.Code)
}

func decided(outcome, code, reason, owner string) Decided {
	return Decided{Outcome: outcome, Code: code, Reason: reason, Owner: owner}
}

// decidedBy gives an outcome the explanation of the election.
func decidedBy(outcome string, v election.Decision) Decided {
	return decided(outcome, v.Code, v.Reason, v.Owner)
}

func skip(code, reason string) Decided   { return decided(DecidedSkipped, code, reason, "") }
func miss(code, reason string) Decided   { return decided(DecidedMissed, code, reason, "") }
func retire(code, reason string) Decided { return decided(DecidedRetired, code, reason, "") }

// RunningText explains why concurrencyPolicy Forbid prevents a start.
const RunningText = "the job is still running and concurrencyPolicy is Forbid"

var (
	stillRunning = skip(CodeRunning, RunningText)
	jobRemoved   = skip(CodeRemoved, "the job was removed or disabled")
	agentStopped = miss(election.CodeStopping, "the agent stopped before it could start")
	downtime     = miss(CodeDown, "no agent was running when it was due")
)

// tooLate is the decision on a firing that was reached after its deadline.
func tooLate(job *Job, at, now time.Time) Decided {
	return miss(CodeLate, fmt.Sprintf(
		"%s late, the starting deadline is %s", formatDelay(now, at), job.StartingDeadline))
}

// record adds the decision on a firing to the job's recent ones. It also stores a miss, and sends a final
// skip to the other nodes.
func (d *Dispatcher) record(f *firing, v Decided) {
	job := f.entry.lastJob
	if v.Outcome == DecidedMissed && v.Code != CodeUntold && d.dueInPause(f) {
		v = pausedThen // it was not to run anyway
	}
	v.Firing, v.First, v.Count, v.At, v.Trigger = f.at, f.first, int(f.count), d.now(), f.trigger
	f.entry.decided.add(v)
	switch {
	case v.Outcome == DecidedMissed:
		m := d.storeMissed(f, v, job.OnMiss != nil)
		f.entry.missed = m
		d.log.Warn("firing missed", "job", m.Job, "firing", m.Firing.Format(time.RFC3339), "firings", max(1, m.Count), "reason", m.Reason)
		d.emit(Event{Kind: FiringMissed, At: v.At, Job: job, Trigger: f.trigger, Firing: f.at, Missed: m})
	case v.settles() && !f.at.IsZero() && d.needsClaim(job):
		d.opened.closed.add(f.key(), true, v.At)
		d.cfg.History.Skip(job.Name, f.at)
	}
	d.emit(Event{Kind: FiringDecided, At: v.At, Job: job, Trigger: f.trigger, Firing: f.at, Decision: &v})
}

// storeMissed stores the record of a firing that did not run, and returns it.
func (d *Dispatcher) storeMissed(f *firing, v Decided, unreported bool) *history.Missed {
	m := &history.Missed{
		Job: f.entry.name, Firing: f.at, At: d.now(), Code: v.Code, Reason: v.Reason, Node: d.node(),
		Once: d.needsClaim(f.entry.lastJob), First: f.first, Count: f.count, Unreported: unreported,
	}
	if v.Code == CodeUntold {
		m.Holder = v.Owner
	}
	// The stored progress must not pass these firings before their record does.
	key := keyOf(m.Job, earliest(m.First, m.Firing))
	queued := d.store(f.entry.lastJob, func() error {
		err := d.cfg.History.AddMissed(*m)
		d.mu.Lock()
		defer d.mu.Unlock()
		d.unstored.remove(key)
		return err
	})
	if queued {
		d.unstored[key]++
	}
	return m
}

func (d *Dispatcher) logHistoryError(job *Job, err error) {
	if err != nil {
		d.log.Error("failed to write history", "job", job.Name, "error", err)
	}
}
