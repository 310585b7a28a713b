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
	// jobSetWait is how long a PreferLeader firing waits for the record of a node with another job set.
	jobSetWait = 3 * time.Second
	// openLimit bounds the open firings. Beyond it, the oldest are recorded as missed.
	openLimit = 50_000
)

// reloadOpen ends the wait for the firings of a job that is gone, disabled, or has another schedule
// or zone than the one that they were due by. Those that can't start any more are recorded. It is
// called before e.job changes.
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
// runs it.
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

// unchanged reports whether the job of a firing is still the one that was due.
func (d *Dispatcher) unchanged(f *firing) bool {
	job := f.entry.job
	if job == nil || d.table == nil {
		return false
	}
	held := d.table.HeldSince(job)
	return !held.IsZero() && (f.at.After(held) || !f.at.After(d.startedAt))
}

// watchHolder keeps a firing that another process has claimed, until there is a record of it.
func (d *Dispatcher) watchHolder(f *firing, v election.Verdict) {
	x := d.open(*f, Decided{Outcome: DecidedMissed, Code: CodeUntold, Owner: v.Holder})
	if x != nil {
		x.number++
		x.setHolder(v)
	}
}

// reviewOpen starts, claims or records the open firings whose turn it is. It returns those to
// be claimed, the oldest first.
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
		case !x.yielded && d.headStart(job, x.until.Sub(now)) > 0:
			again = d.yield(x, now)
		default:
			over = true
			if d.skipPaused(&x.firing, now) || d.skipFailed(&x.firing) {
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
// The rest are recorded as missed unless they have a known holder.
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

// overdue looks at a firing that may not start any more. It reports whether nothing is left to
// do, and else when to look again.
func (d *Dispatcher) overdue(x *openFiring, v election.Decision, now time.Time, misses *[]*openFiring) (over bool, again time.Time) {
	since := x.until
	if x.givenUp || since.Before(x.since) {
		since = x.since // it was given up, or noticed late
	}
	switch {
	case x.silent && x.holder == "" && !x.givenUp:
		return true, time.Time{} // whether its owner ran it is not known
	case x.claiming:
		return false, now.Add(claimTimeout)
	case d.cfg.History.Settled(x.entry.name, x.at):
		return true, time.Time{}
	case x.holder != "" && d.holderAlive(x, now):
		// A live holder records its own missed firings.
		return now.After(since.Add(propagationDelay)), now.Add(propagationDelay)
	case x.holder != "" && !d.holderEnded(x.holder) && now.Before(since.Add(holderWait)):
		return false, now.Add(propagationDelay)
	case x.holder != "" && now.Sub(x.missing) < propagationDelay:
		return false, x.missing.Add(propagationDelay) // a record from its node may still arrive
	case now.Before(since.Add(propagationDelay)):
		return false, since.Add(propagationDelay) // a record may be on its way
	case x.holder == "" && x.number == 0 && x.count == 0 && d.canCatchUp(&x.firing):
		d.owe(x.entry, x.at, x.at)
		if o := x.entry.owed; o != nil && !x.asked.IsZero() && len(o.unconfirmed) < OwedLimit {
			o.unconfirmed = append(o.unconfirmed, x.at)
		}
		if x.entry.job.Excluded { // the node that is to run it may have started since the last reminder
			d.cfg.History.Remind(x.entry.name, x.at)
		}
		return true, time.Time{}
	case x.count > 0 && v.Action != election.Run && v.Code != election.CodeNoNode && d.hasQuorum():
		return false, now.Add(propagationDelay) // another node records them all at once
	case !x.record.IsZero():
		if now.Before(x.record) {
			return false, x.record
		}
		d.record(&x.firing, x.missDecision())
		return true, time.Time{}
	case !now.Before(since.Add(holderWait)):
		x.record = now.Add(d.recordDelay())
		x.ifMissed = x.missDecision()
		x.ifMissed.Reason += mayHaveRun
		x.holder = ""
		return false, x.record
	case now.Before(x.retry):
		return false, x.retry
	case !d.hasQuorum() || d.coordinator == nil:
		return false, since.Add(holderWait)
	case d.usesLease() && v.Action != election.Run:
		// Only the holder of the lease can claim. It was notified of the firing.
		return d.hasSuccessor(), since.Add(holderWait)
	}
	x.claiming = true
	*misses = append(*misses, x)
	return false, now.Add(claimTimeout)
}

// recordDelay returns how long this node waits before it records a firing that no node could claim. Of the
// nodes that reach each other, the one whose name comes first records it, and the others learn of that
// in time.
func (d *Dispatcher) recordDelay() time.Duration {
	if d.view == nil {
		return 0
	}
	before := 0
	for _, p := range d.view.Peers() {
		if p.Status.Fresh() && !p.Stopping && p.NodeName < d.node() {
			before++
		}
	}
	return time.Duration(before) * propagationDelay
}

// holderAlive reports whether the holder of a firing appears to be running, and records since when it has not.
func (d *Dispatcher) holderAlive(x *openFiring, now time.Time) bool {
	l := d.lease()
	alive := d.view != nil && x.holder == d.view.InstanceID() || l != nil && l.Fresh && l.HolderID == x.holder ||
		d.anyPeer(func(p election.Peer) bool {
			return (p.InstanceID == x.holder || p.NodeName == x.holder) && p.Status.Fresh()
		})
	switch {
	case alive:
		x.missing = time.Time{}
	case x.missing.IsZero():
		x.missing = now
	}
	return alive
}

// missClaimed handles the verdict on the claim of an expired firing.
func (d *Dispatcher) missClaimed(x *openFiring, v election.Verdict) {
	x.claiming = false
	if d.opened.get(x.key()) != x {
		return // a record has arrived meanwhile
	}
	now := d.now()
	x.retry = now.Add(propagationDelay)
	if v.Outcome == election.Denied {
		x.number++
	}
	switch {
	case v.Outcome == election.Granted:
		d.opened.remove(x.key())
		d.record(&x.firing, x.missDecision())
		return
	case v.Outcome == election.Denied && v.Held:
		x.setHolder(v)
		d.holderAlive(x, now)
	case v.Outcome == election.Denied && v.HolderID != "": // several nodes want to record it
		x.retry = now.Add(d.jitter(time.Second))
	case v.Outcome == election.Denied: // no process can win it, e.g. because most voters have just started
		x.record = now.Add(d.recordDelay())
		x.retry = x.record
	}
	d.opened.reviewAt(x.retry)
}
