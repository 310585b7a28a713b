package scheduler

import (
	"fmt"
	"time"

	"github.com/yacron2/yacron2/election"
)

// tick fires what is due. The late claims are asked for first. mu is held.
func (d *Dispatcher) tick(now time.Time, claims []*firing) {
	due := d.table.Due(now)
	if len(due) > 0 {
		defer d.cfg.History.Due()
	}
	for _, batch := range due {
		for i := range batch.Missed {
			d.supersede(&batch.Missed[i], now)
		}
		for _, job := range batch.Jobs {
			e := d.entries[job.Name]
			if e == nil || e.job != job {
				continue
			}
			f := &firing{entry: e, at: batch.At, trigger: TriggerSchedule}
			if d.due(f, now) {
				claims = append(claims, f)
			}
		}
		d.claim(claims)
		claims = nil
	}
	d.claim(claims)
}

// due decides about one due firing and reports whether it has to be claimed. mu is held.
func (d *Dispatcher) due(f *firing, now time.Time) bool {
	e, job := f.entry, f.entry.job
	if !f.at.After(e.newest) {
		// The clock was set back, and this instant comes for the second time.
		if d.consumed.has(e.name, f.at) {
			d.claimedBefore(f)
			return false
		}
		if d.opened.has(f) || d.needsClaim(job) && d.cfg.History.Settled(e.name, f.at) {
			return false
		}
	}
	e.newest = f.at
	v := job.Decide(d.elect, d.view)
	switch {
	case d.ignores(job):
		d.skipExcluded(f, now)
	case d.queues(f, v, now):
		d.queue(f, v, now)
	case !d.mayClaim(job, v):
		d.decide(f, verdictOf(DecidedSkipped, v))
		silent := v.Owner != "" && d.cfg.Silent(v.Owner)
		if silent && job.ClusterPolicy == election.PreferLeader {
			break // its owner claims nothing either, so it is unknown whether it ran
		}
		if x := d.open(*f, unclaimed(v)); x != nil {
			x.silent = silent
		}
	case d.skipPaused(f, now), d.joins(f), d.skipFailed(f):
	case job.DisabledReason != "":
		d.decide(f, verdict{outcome: DecidedMissed, code: CodeDisabled, reason: job.DisabledReason})
	case now.After(deadline(job, f.at)):
		d.lose(f, tooLate(job, f.at, now))
	case d.mustClaim(job):
		return d.prepareClaim(f)
	case d.needsClaim(job):
		d.fireUnclaimed(f, v)
	default:
		d.fire(f, verdictOf(DecidedRun, v))
	}
	return false
}

// unclaimed is the verdict on a firing that is not this node's, if no node runs it.
func unclaimed(v election.Decision) verdict {
	lost := verdictOf(DecidedMissed, v)
	if v.Code == election.CodeNotLeader || v.Code == election.CodeNotOwner || v.Code == election.CodeTwin {
		lost.code, lost.reason = CodeUnclaimed, "no node claimed it; when it was due: "+v.Reason
	}
	return lost
}

// prepareClaim reports whether a firing that is this node's is to be claimed, and consumes it. A firing that
// would not start anyway is not claimed. mu is held.
func (d *Dispatcher) prepareClaim(f *firing) bool {
	e := f.entry
	if d.consumed.has(e.name, f.at) {
		d.claimedBefore(f)
		return false
	}
	if e.job.ConcurrencyPolicy == Forbid && len(e.instances) > 0 {
		d.decide(f, stillRunning())
		return false
	}
	d.consumed.add(e.name, f.at)
	return true
}

// claimedBefore decides about a firing that this process has claimed before. mu is held.
func (d *Dispatcher) claimedBefore(f *firing) {
	v := verdict{outcome: DecidedSkipped, code: CodeAlreadyClaimed,
		reason: "the clock was set back, and this firing was claimed before"}
	if last := f.entry.decided.newest(); last == nil || last.Code != v.code {
		d.log.Warn("the job waits until the clock has passed what was claimed before", "job", f.entry.name,
			"firing", f.at.Format(time.RFC3339), "reason", v.reason)
	}
	d.decide(f, v)
}

// fire hands a firing that needs no claim to the launchers. mu is held.
func (d *Dispatcher) fire(f *firing, v verdict) {
	d.enqueue(&launch{entry: f.entry, firing: f, verdict: v, trigger: f.trigger, attempt: 1})
}

// supersede records the older firings of a job that is due several times, after a late
// wake-up. What this node knows of the cluster is as old as its sleep, so firings of clustered
// jobs are left open: other nodes may have run them. mu is held.
func (d *Dispatcher) supersede(m *Missed, now time.Time) {
	e := d.entries[m.Job.Name]
	if e == nil || e.job != m.Job || len(m.At) == 0 || d.ignores(m.Job) {
		return
	}
	if d.owes(&firing{entry: e, at: m.At[0]}) || m.Job.limited() && d.needsClaim(m.Job) && !d.leapt(m.At[0]) {
		d.owe(e, m.First, m.At[len(m.At)-1])
		if e.owed != nil && d.needsClaim(m.Job) {
			e.owed.from = now.Add(noticeWithin) // other nodes may have run them: wait for their records
		}
		return
	}
	shared := d.needsClaim(m.Job)
	mine := d.mayClaim(m.Job, m.Job.Decide(d.elect, d.view))
	if shared && !mine {
		window := deadline(e.job, now).Sub(now)
		m.At = append(m.At, d.table.Past(e.job, now.Add(-window-1), m.At[0].Add(-1))...)
	}
	for i, at := range m.At {
		reason := fmt.Sprintf("noticed %s after its instant, when a newer firing was due as well", late(now, at))
		if i == 0 && m.Unlisted > 0 {
			reason += fmt.Sprintf("; so were %d more before it", m.Unlisted)
		}
		f := firing{entry: e, at: at, trigger: TriggerSchedule}
		lost := verdict{outcome: DecidedMissed, code: CodeSuperseded, reason: reason}
		switch {
		case !shared:
			d.decide(&f, lost)
		case d.consumed.has(e.name, at), d.opened.has(&f): // the clock was set back before
		case mine:
			d.lose(&f, lost)
		default:
			d.open(f, lost)
		}
	}
}

// RunningText explains why concurrencyPolicy Forbid prevents a start.
const RunningText = "an instance of the job still runs, and concurrencyPolicy is Forbid"

// stillRunning is the verdict on a firing that concurrencyPolicy Forbid keeps from
// starting.
func stillRunning() verdict {
	return verdict{outcome: DecidedSkipped, code: CodeRunning, reason: RunningText}
}
