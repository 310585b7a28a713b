package scheduler

import (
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
	DecidedDeferred  = "deferred"  // a retry was put off
	DecidedAbandoned = "abandoned" // a retry was given up
	DecidedRetired   = "retired"   // a pending @reboot one-shot will not run here
)

// The codes of the dispatcher's own verdicts, beside those of package election.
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
	CodeReplaced         = "replaced"          // a newer launch took its place before it started
	CodeCancelled        = "cancelled"         // cancelled before it started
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
	CodeBootRan          = "boot-ran"          // it has run since the machine booted
)

// Decided is the outcome of one firing, or of several in a row with the same verdict.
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

// decisionRing keeps a job's newest verdicts. Consecutive equal ones share a row.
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

// newest returns the newest verdict, or nil.
func (r *decisionRing) newest() *Decided {
	if len(r.rows) == 0 {
		return nil
	}
	v := r.rows[len(r.rows)-1]
	return &v
}

// firing is one firing of one job on its way from due to run.
type firing struct {
	entry   *entry
	at      time.Time // UTC; zero for @reboot
	trigger Trigger
	reason  string // of the newest pending verdict
	code    string
	number  int       // claims of the firing that can't be won any more
	asked   time.Time // when it was claimed first, with the monotonic reading
	refused bool      // the claim can't be won, and no other process is known to have the firing
	repeat  time.Time // see history.Run.Repeat
	owed    bool      // it could not run when it was due
	ahead   bool      // it is owed, and starts while an older firing of the job awaits its record

	// first and count are set if this stands for several firings with one verdict, of which at is
	// the newest.
	first time.Time
	count int64
}

// verdict is the outcome that the dispatcher records for a firing. It derives from an election.Decision,
// from the election.Verdict of a claim, or from a local cause such as a pause.
type verdict struct {
	outcome string
	code    string
	reason  string
	owner   string
}

// settles reports whether the verdict is that of the node whose firing it was, so that no other
// node has to start or record it.
func (v verdict) settles() bool {
	return v.outcome == DecidedSkipped && (v.code == CodePaused || v.code == CodeRunning ||
		v.code == CodeRunningElsewhere || v.code == CodeReplaced || v.code == CodeCancelled || v.code == CodeLastFailed)
}

func verdictOf(outcome string, v election.Decision) verdict {
	return verdict{outcome: outcome, code: v.Code, reason: v.Reason, owner: v.Owner}
}

// decide records a verdict on a firing. mu is held.
func (d *Dispatcher) decide(f *firing, v verdict) {
	row := Decided{
		Firing: f.at, At: d.now(), Trigger: f.trigger,
		Outcome: v.outcome, Code: v.code, Reason: v.reason, Owner: v.owner,
	}
	if f.count > 0 {
		row.First, row.Count = f.first, int(f.count)
	}
	f.entry.decided.add(row)
	switch {
	case v.outcome == DecidedMissed:
		m := d.missedOf(f, v, row.At)
		m.Unreported = f.entry.lastJob.OnMiss != nil
		f.entry.missed = m
		d.log.Warn("firing missed", "job", m.Job, "firing", m.Firing.Format(time.RFC3339), "firings", max(1, m.Count), "reason", m.Reason)
		d.records.missed(Event{Kind: FiringMissed, At: row.At, Job: f.entry.lastJob, Trigger: f.trigger, Firing: f.at, Missed: m})
	case v.settles() && !f.at.IsZero() && d.needsClaim(f.entry.lastJob):
		d.opened.closed.add(f.key(), true, row.At)
		d.cfg.History.Skip(f.entry.name, f.at)
	}
	if d.cfg.Events != nil {
		d.records.event(Event{
			Kind: FiringDecided, At: row.At, Job: f.entry.lastJob, Trigger: f.trigger, Firing: f.at, Decision: new(row),
		})
	}
}

// missedOf returns the record of a firing that did not run. mu is held.
func (d *Dispatcher) missedOf(f *firing, v verdict, at time.Time) *history.Missed {
	m := &history.Missed{
		Job: f.entry.name, Firing: f.at, At: at, Code: v.code, Reason: v.reason, Node: d.node(),
		Once: d.needsClaim(f.entry.lastJob), First: f.first, Count: f.count,
	}
	if v.code == CodeUntold {
		m.Holder = v.owner
	}
	return m
}
