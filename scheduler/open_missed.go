package scheduler

import (
	"time"

	"github.com/yacron2/yacron2/election"
)

// overdue looks at a firing that may not start any more. It reports whether nothing is left to
// do, and else when to look again. mu is held.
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
	case d.view.Lease() != nil && v.Action != election.Run:
		// Only the holder of the lease can claim. It was notified of the firing.
		return d.hasSuccessor(), since.Add(holderWait)
	}
	x.claiming = true
	*misses = append(*misses, x)
	return false, now.Add(claimTimeout)
}

// recordDelay returns how long this node waits before it records a firing that no node could claim. Of the
// nodes that reach each other, the one whose name comes first records it, and the others learn of that
// in time. mu is held.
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
// mu is held.
func (d *Dispatcher) holderAlive(x *openFiring, now time.Time) bool {
	alive := false
	if d.view != nil {
		l := d.view.Lease()
		alive = x.holder == d.view.InstanceID() || l != nil && l.Fresh && l.HolderID == x.holder
		for _, p := range d.view.Peers() {
			alive = alive || (p.InstanceID == x.holder || p.NodeName == x.holder) && p.Status.Fresh()
		}
	}
	switch {
	case alive:
		x.missing = time.Time{}
	case x.missing.IsZero():
		x.missing = now
	}
	return alive
}

// missClaimed handles the verdict on the claim of an expired firing. mu is held.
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
