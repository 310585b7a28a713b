package scheduler

import (
	"time"

	"github.com/yacron2/yacron2/election"
)

const (
	// propagationDelay is the time within which nodes notice that one is gone, and within which
	// a record reaches all nodes.
	propagationDelay = 5 * time.Second
	// holderWait is how long after its deadline a firing is left to a process that has
	// claimed it and is out of reach. It must be over before voters forget their votes.
	holderWait = 2 * time.Minute
	// remindAfter is the delay before other nodes are reminded of an unsettled firing, and remindEvery
	// the interval between reminders. A node that was down or frozen when it was due does not know of
	// it.
	remindAfter = time.Second / 2
	remindEvery = 10 * time.Second
	// recordWait is how long records of other nodes take at most while all is well.
	recordWait = time.Second
	// contestWait is how long a claim waits for a node that is about to take the job over.
	contestWait = time.Second / 2
	// openLimit bounds the open firings. Beyond it, the oldest are recorded as missed.
	openLimit = 50_000
)

// reloadOpen ends the wait for the firings of a job that is gone, disabled, or has another schedule
// or zone than the one that they were due by. Those that can't start any more are recorded. It is
// called before e.job changes. mu is held.
func (d *Dispatcher) reloadOpen(e *entry, job *Job) {
	if e.job == nil || job != nil && job.Enabled && identityOf(e.job) == identityOf(job) {
		return
	}
	now := d.now()
	for _, x := range d.opened.of(e.name) {
		d.opened.remove(x.key())
		if (x.givenUp || now.After(x.until)) && x.holder == "" && !x.silent && !d.cfg.History.Settled(e.name, x.at) {
			d.record(&x.firing, x.missDecision())
		}
	}
}

// open keeps a firing that does not start here, with the decision to be recorded if no node
// runs it. mu is held.
func (d *Dispatcher) open(f firing, lost Decided) *openFiring {
	key := f.key()
	if closed, _ := d.opened.closed.has(key); closed || f.entry.job == nil { // the job may be removed during a claim
		return nil
	}
	x := &openFiring{firing: f, ifMissed: lost, since: d.now(), until: deadline(f.entry.lastJob, f.at), remind: f.at.Add(remindAfter)}
	if d.opened.count >= openLimit {
		d.record(&x.firing, lost)
		return nil
	}
	d.opened.add(x)
	d.opened.reviewAt(later(x.since, earlier(x.until, x.remind)))
	d.wakeLoop()
	return x
}

// recordMiss records that a firing did not run, once the cluster has granted this node to do so.
// mu is held.
func (d *Dispatcher) recordMiss(f *firing, lost Decided) {
	lost.Outcome = DecidedMissed
	if !d.needsClaim(f.entry.lastJob) && d.canCatchUp(f) {
		d.owe(f.entry, f.at, f.at)
		return
	}
	if d.needsClaim(f.entry.lastJob) && d.unchanged(f) {
		if f.refused {
			f.number++
		}
		if x := d.open(*f, lost); x != nil {
			x.givenUp = true
		}
		return
	}
	d.record(f, lost)
}

// unchanged reports whether the job of a firing is still the one that was due. mu is held.
func (d *Dispatcher) unchanged(f *firing) bool {
	job := f.entry.job
	if job == nil || d.table == nil {
		return false
	}
	held := d.table.HeldSince(job)
	return !held.IsZero() && (f.at.After(held) || !f.at.After(d.startedAt))
}

// watchHolder keeps a firing that another process has claimed, until there is a record of it. mu is
// held.
func (d *Dispatcher) watchHolder(f *firing, v election.Verdict) {
	x := d.open(*f, Decided{Outcome: DecidedMissed, Code: CodeUntold, Owner: v.Holder})
	if x != nil {
		x.number++
		x.setHolder(v)
	}
}

// reviewOpen starts, claims or records the open firings whose turn it is. It returns those to
// be claimed, the oldest first. mu is held.
func (d *Dispatcher) reviewOpen(now time.Time, viewChanged bool) (claims []*firing) {
	o := &d.opened
	if o.count == 0 || !viewChanged && now.Before(o.next) {
		return nil
	}
	if !o.next.IsZero() && now.Sub(o.next) > propagationDelay { // this process was held up, and records may be on their way
		for x := range o.all {
			x.since = now
		}
	}
	o.next = time.Time{}
	var misses []*openFiring
	for _, x := range o.inOrder() {
		job := x.entry.job
		v := d.ownership(job)
		over, again := false, x.until
		if v.Owner != "" && v.Owner != d.node() {
			x.other = v.Owner
		}
		if v.Code == election.CodeNoNode && x.ifMissed.Code == CodeUnclaimed {
			x.ifMissed = unclaimed(v) // its owner was already gone when it was due
		}
		switch {
		case x.at.After(now.Add(election.ClockSkew)):
			over = true // the clock was ahead, and the firing is yet to come
		case x.givenUp || now.After(x.until):
			if over, again = d.overdue(x, v, now, &misses); over {
				o.closed.add(x.key(), false, now)
			}
		case now.Before(x.ready):
			again = x.ready
		case x.holder != "" && (job.ClusterPolicy == election.Leader || d.usesLease() || d.holderAlive(x, now)):
			// It starts the job, or records why not.
		case x.holder != "" && now.Sub(x.missing) < propagationDelay/2:
			again = x.missing.Add(propagationDelay / 2)
		case job.ClusterPolicy == election.PreferLeader && x.holder == "" && x.other != "" && d.cfg.Silent(x.other):
			over = true // that node starts it without a claim and without sharing a record
		case x.holder == "" && d.queues(&x.firing, v, now):
			over = true
			d.queue(&x.firing, v, now)
		case !d.mayClaim(job, v):
		case !x.yielded && d.contested(job):
			again = x.yield(now)
		default:
			over = true
			if d.skipPaused(&x.firing, now) {
				break
			}
			f := x.firing
			f.trigger = TriggerLate
			if !d.mustClaim(job) {
				d.fireUnclaimed(&f, v)
			} else if f.number > 0 || d.prepareClaim(&f) {
				claims = append(claims, &f)
			}
		}
		if over {
			o.remove(x.key())
			continue
		}
		if quiet := o.progress.heard.Add(remindAfter); x.at.Equal(o.progress.at) && x.remind.Before(quiet) && !now.Before(o.progress.heard) {
			x.remind = quiet // its owner is still starting the jobs of this instant
		}
		if !now.Before(x.remind) {
			x.remind = now.Add(remindEvery)
			d.cfg.History.Remind(x.entry.name, x.at)
		}
		o.reviewAt(earlier(again, x.remind))
	}
	claimAsync(d, misses, d.missClaimed)
	return claims
}

// endOpen resolves the open firings at shutdown. Those that another node may still start are left to it.
// The rest are recorded as missed unless they have a known holder. mu is held.
func (d *Dispatcher) endOpen(now time.Time) {
	for _, x := range d.opened.inOrder() {
		d.opened.remove(x.key())
		if x.holder == "" && x.number == 0 && d.leaveOwed(&x.firing) {
			continue
		}
		if (x.givenUp || now.After(x.until)) && !x.silent && !(x.holder != "" && d.holderAlive(x, now)) || !d.hasSuccessor() && x.holder == "" {
			d.record(&x.firing, x.missDecision())
		} else if x.holder == "" {
			d.cfg.History.Remind(x.entry.name, x.at) // the others may have been started since it was due
		}
	}
}
