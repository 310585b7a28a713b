package scheduler

import (
	"fmt"
	"time"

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

// firing is one firing of one job on its way from due to run.
type firing struct {
	entry   *entry
	at      time.Time // UTC; zero for @reboot
	trigger Trigger
	reason  string // of the newest pending decision
	code    string
	number  int       // claims of the firing that can't be won any more
	asked   time.Time // when it was claimed first, with the monotonic reading
	refused bool      // the claim can't be won, and no other process is known to have the firing
	repeat  time.Time // see history.Run.Repeat
	owed    bool      // it could not run when it was due
	ahead   bool      // it is owed, and starts while an older firing of the job awaits its record

	// first and count are set if this stands for several firings with one decision, of which at is
	// the newest.
	first time.Time
	count int64
}

// firingKey identifies a firing. Its instant is in Unix nanoseconds.
type firingKey struct {
	job string
	at  int64
}

func keyOf(job string, at time.Time) firingKey { return firingKey{job, at.UnixNano()} }

func (f *firing) key() firingKey { return keyOf(f.entry.name, f.at) }

// claim returns the key to claim for the firing: see election.Firing.Claim.
func (f *firing) claim() election.Firing {
	if !f.repeat.IsZero() {
		// The votes on the original instant are taken, or forgotten. Some stores round up to a second.
		return election.Firing{Job: f.entry.name, At: f.repeat.Add(-time.Second)}
	}
	return election.Firing{Job: f.entry.name, At: f.at}.Claim(f.number + 1)
}

// onTime is how late a firing may start even if its job is never to start late: no process
// starts at the very instant.
const onTime = time.Second

// deadline is until when a firing of the job may start.
func deadline(job *Job, at time.Time) time.Time {
	return at.Add(max(job.StartingDeadline, onTime))
}

// formatDelay formats the delay of a firing.
func formatDelay(now, at time.Time) string { return now.Sub(at).Round(time.Millisecond).String() }

// tick fires what is due. The late claims are asked for first.
func (d *Dispatcher) tick(now time.Time, claims []*firing) {
	due := d.table.Due(now)
	for _, x := range due {
		e := d.entries[x.Job.Name]
		if e == nil || e.job != x.Job {
			continue
		}
		if len(x.Missed) > 0 && !d.ignores(e.job) {
			d.supersede(e, x, now)
		}
		if f := (&firing{entry: e, at: x.At, trigger: TriggerSchedule}); d.decide(f, now) {
			claims = append(claims, f)
		}
	}
	d.claim(claims)
	if len(due) > 0 {
		d.cfg.History.Due()
	}
}

// decide handles one due firing, and reports whether it has to be claimed.
func (d *Dispatcher) decide(f *firing, now time.Time) bool {
	e, job := f.entry, f.entry.job
	if !f.at.After(e.newest) {
		// The clock was set back, and this instant comes for the second time.
		if d.claimed.has(e.name, f.at) {
			d.claimedBefore(f)
			return false
		}
		if d.opened.has(f) || d.needsClaim(job) && d.cfg.History.Settled(e.name, f.at) {
			return false
		}
	}
	e.newest = f.at
	v := d.ownership(job)
	switch {
	case d.ignores(job):
		d.skipExcluded(f, now)
	case d.queues(f, v, now):
		d.queue(f, v, now)
	case !d.mayClaim(job, v):
		d.record(f, decidedBy(DecidedSkipped, v))
		silent := v.Owner != "" && d.cfg.Silent(v.Owner)
		if silent && job.ClusterPolicy == election.PreferLeader {
			break // its owner claims nothing either, so it is unknown whether it ran
		}
		if x := d.open(*f, unclaimed(v)); x != nil {
			x.silent = silent
		}
	case d.skipPaused(f, now), d.queueBehindOwed(f), d.skipFailed(f):
	case job.DisabledReason != "":
		d.record(f, miss(CodeDisabled, job.DisabledReason))
	case now.After(deadline(job, f.at)):
		d.recordMiss(f, tooLate(job, f.at, now))
	case d.headStart(job, deadline(job, f.at).Sub(now)) > 0:
		if x := d.open(*f, miss(CodeUnclaimed, "it was due during a change of leader, and no node claimed it")); x != nil {
			d.opened.reviewAt(d.yield(x, now))
		}
	case d.mustClaim(job):
		return d.prepareClaim(f)
	case d.needsClaim(job):
		d.fireUnclaimed(f, v)
	default:
		d.fire(f, 0, decidedBy(DecidedRun, v))
	}
	return false
}

// skipExcluded decides about a firing of a job that this node ignores. If no other node can run it
// either, a single agent or the leader records it as missed.
func (d *Dispatcher) skipExcluded(f *firing, now time.Time) {
	job, v := f.entry.job, d.view
	unavailable := !d.elect && v == nil
	if v != nil && v.Lease() == nil && v.Quorate() && v.IsAvailableLeader() && !job.catchesUp() {
		unavailable = v.Among(job.Nodes).AvailableLeader() == "" && !d.anyPeer(func(p election.Peer) bool {
			return p.Status.Fresh() && job.Nodes.Matches(p.NodeName, p.Tags) // with another job set
		})
	}
	switch {
	case !unavailable:
		d.record(f, decidedBy(DecidedSkipped, job.Nodes.Excluded()))
	case !d.skipPaused(f, now):
		d.record(f, decidedBy(DecidedMissed, job.Nodes.Unavailable()))
	}
}

// skipFailed skips a firing whose job runs only after a success, if its newest run had none.
func (d *Dispatcher) skipFailed(f *firing) bool {
	if !f.entry.job.OnlyIfLastSucceeded {
		return false
	}
	last := d.newestRun(f.entry.job)
	if last == nil || last.Outcome == history.Success {
		return false
	}
	d.record(f, skip(CodeLastFailed, fmt.Sprintf(
		"the newest run ended with %s, and onlyIfLastSucceeded is set: fix the cause and start the job manually", last.Outcome)))
	return true
}

// unclaimed is the decision on a firing that is not this node's, if no node runs it.
func unclaimed(v election.Decision) Decided {
	lost := decidedBy(DecidedMissed, v)
	if v.Code == election.CodeNotLeader || v.Code == election.CodeNotOwner || v.Code == election.CodeTwin {
		lost.Code, lost.Reason = CodeUnclaimed, "no node claimed it; when it was due: "+v.Reason
	}
	return lost
}

// prepareClaim reports whether a firing that is this node's must be claimed, and notes the claim. A firing that
// would not start anyway is not claimed.
func (d *Dispatcher) prepareClaim(f *firing) bool {
	e := f.entry
	if d.claimed.has(e.name, f.at) {
		d.claimedBefore(f)
		return false
	}
	if e.job.ConcurrencyPolicy == Forbid && len(e.instances) > 0 {
		d.record(f, stillRunning)
		return false
	}
	d.claimed.add(e.job, f.at)
	return true
}

// claimedBefore decides about a firing that this process has claimed before.
func (d *Dispatcher) claimedBefore(f *firing) {
	v := skip(CodeAlreadyClaimed, "the clock was set back, and this firing was claimed before")
	if last := f.entry.decided.newest(); last == nil || last.Code != v.Code {
		d.log.Warn("skipping firings that were claimed before the clock was set back", "job", f.entry.name,
			"firing", f.at.Format(time.RFC3339), "reason", v.Reason)
	}
	d.record(f, v)
}

// fireUnclaimed starts a firing of a clustered job without a claim, since no majority can be
// asked.
func (d *Dispatcher) fireUnclaimed(f *firing, v election.Decision) {
	d.claimed.add(f.entry.job, f.at)
	d.fire(f, 0, decidedBy(DecidedRun, v))
}

// supersede records the older firings of a job that is due several times, after a late
// wake-up. What this node knows of the cluster is as old as its sleep, so firings of clustered
// jobs are left open: other nodes may have run them.
func (d *Dispatcher) supersede(e *entry, m Due, now time.Time) {
	shared := d.needsClaim(e.job)
	if d.canCatchUp(&firing{entry: e, at: m.Missed[0]}) || e.job.limited() && shared && !d.jumpedOver(m.Missed[0]) {
		d.owe(e, m.First, m.Missed[len(m.Missed)-1])
		if e.owed != nil && (shared || d.view != nil) {
			e.owed.from = now.Add(propagationDelay) // other nodes may have run or paused them: wait for their records
		}
		return
	}
	mine := d.mayClaim(e.job, d.ownership(e.job))
	if shared && !mine {
		window := deadline(e.job, now).Sub(now)
		m.Missed = append(m.Missed, d.table.Past(e.job, now.Add(-window-1), m.Missed[0].Add(-1))...)
	}
	for i, at := range m.Missed {
		reason := fmt.Sprintf("noticed %s late, when a newer firing was also due", formatDelay(now, at))
		if i == 0 && m.Unlisted > 0 {
			reason += fmt.Sprintf("; %d earlier firings were also missed", m.Unlisted)
		}
		f := firing{entry: e, at: at, trigger: TriggerSchedule}
		lost := miss(CodeSuperseded, reason)
		switch {
		case !shared:
			d.record(&f, lost)
		case d.claimed.has(e.name, at), d.opened.has(&f): // the clock was set back before
		case mine:
			d.recordMiss(&f, lost)
		default:
			d.open(f, lost)
		}
	}
}
