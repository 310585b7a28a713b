package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
)

// overdue looks at a firing that may not start any more. It reports whether nothing is left to
// do, and else when to look again. mu is held.
func (d *Dispatcher) overdue(x *openFiring, v election.Decision, now time.Time, losses *[]*openFiring) (over bool, again time.Time) {
	since := x.until
	if x.lostHere || since.Before(x.since) {
		since = x.since // it was given up, or noticed late
	}
	switch {
	case x.silent && x.holder == "" && !x.lostHere:
		return true, time.Time{} // whether its owner ran it is not known
	case x.claiming:
		return false, now.Add(claimTimeout)
	case d.cfg.History.Settled(x.entry.name, x.at):
		return true, time.Time{}
	case x.holder != "" && d.alive(x, now):
		// A live holder records its own missed firings.
		return now.After(since.Add(noticeWithin)), now.Add(noticeWithin)
	case x.holder != "" && !d.ended(x) && now.Before(since.Add(holderWait)):
		return false, now.Add(noticeWithin)
	case x.holder != "" && now.Sub(x.missing) < noticeWithin:
		return false, x.missing.Add(noticeWithin) // a record from its node may still arrive
	case now.Before(since.Add(noticeWithin)):
		return false, since.Add(noticeWithin) // a record may be on its way
	case x.holder == "" && x.number == 0 && x.count == 0 && d.owes(&x.firing):
		d.owe(x.entry, x.at, x.at)
		if o := x.entry.owed; o != nil && !x.asked.IsZero() && len(o.unsure) < OwedLimit {
			o.unsure = append(o.unsure, x.at)
		}
		if x.entry.job.Excluded { // the node that is to run it may have started since the last reminder
			d.cfg.History.Remind(x.entry.name, x.at)
		}
		return true, time.Time{}
	case x.count > 0 && v.Action != election.Run && v.Code != election.CodeNoNode && d.view != nil && d.view.Quorate():
		return false, now.Add(noticeWithin) // another node records them all at once
	case !x.record.IsZero():
		if now.Before(x.record) {
			return false, x.record
		}
		d.decide(&x.firing, x.loss())
		return true, time.Time{}
	case !now.Before(since.Add(holderWait)):
		x.record = now.Add(d.turn())
		x.lost = x.loss()
		x.lost.reason += mayHaveRun
		x.holder = ""
		return false, x.record
	case now.Before(x.retry):
		return false, x.retry
	case d.view == nil || !d.view.Quorate() || d.coordinator == nil:
		return false, since.Add(holderWait)
	case d.view.Lease() != nil && v.Action != election.Run:
		// Only the holder of the lease can claim. It was notified of the firing.
		return d.succeeded(), since.Add(holderWait)
	}
	x.claiming = true
	*losses = append(*losses, x)
	return false, now.Add(claimTimeout)
}

// turn returns how long this node waits before it records a firing that no node could claim. Of the
// nodes that reach each other, the one whose name comes first records it, and the others learn of that
// in time. mu is held.
func (d *Dispatcher) turn() time.Duration {
	if d.view == nil {
		return 0
	}
	before := 0
	for _, p := range d.view.Peers() {
		if p.Status.Fresh() && !p.Stopping && p.NodeName < d.node() {
			before++
		}
	}
	return time.Duration(before) * noticeWithin
}

// alive reports whether the holder of a firing appears to be running, and records since when it has not.
// mu is held.
func (d *Dispatcher) alive(x *openFiring, now time.Time) bool {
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

// ended reports whether the process that has claimed a firing has certainly ended: every
// configured peer answers, and none is that process. mu is held.
func (d *Dispatcher) ended(x *openFiring) bool {
	return d.view != nil && d.view.Lease() == nil && !slices.ContainsFunc(d.view.Peers(), func(p election.Peer) bool {
		return !p.Status.Fresh() || p.InstanceID == x.holder
	})
}

// claimLosses claims expired firings and records the granted ones as missed. mu is held.
func (d *Dispatcher) claimLosses(losses []*openFiring) {
	request := make([]election.Firing, len(losses))
	for i, x := range losses {
		request[i] = x.claim()
	}
	d.request(request, func(i int, v election.Verdict) { d.lossClaimed(losses[i], v) })
}

// lossClaimed handles the verdict on the claim of an expired firing. mu is held.
func (d *Dispatcher) lossClaimed(x *openFiring, v election.Verdict) {
	x.claiming = false
	if d.opened.list[x.key()] != x {
		return // a record has arrived meanwhile
	}
	now := d.now()
	x.retry = now.Add(noticeWithin)
	if v.Outcome == election.Denied {
		x.number++
	}
	switch {
	case v.Outcome == election.Granted:
		d.opened.remove(x.key())
		d.decide(&x.firing, x.loss())
		return
	case v.Outcome == election.Denied && v.Held:
		x.holder, x.holderName, x.missing = cmp.Or(v.HolderID, v.Holder), cmp.Or(v.Holder, v.HolderID), time.Time{}
		d.alive(x, now)
	case v.Outcome == election.Denied && v.HolderID != "": // several nodes want to record it
		x.retry = now.Add(d.jitter(time.Second))
	case v.Outcome == election.Denied: // no process can win it, e.g. because most voters have just started
		x.record = now.Add(d.turn())
		x.retry = x.record
	}
	d.opened.look(x.retry)
}
