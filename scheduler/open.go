package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
)

const (
	// noticeWithin is the time within which nodes notice that one is gone, and within which
	// a record reaches all nodes.
	noticeWithin = 5 * time.Second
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
	for _, x := range d.opened.inOrder() {
		if x.entry != e {
			continue
		}
		d.opened.remove(x.key())
		if (x.lostHere || now.After(x.until)) && x.holder == "" && !x.silent && !d.cfg.History.Settled(e.name, x.at) {
			d.decide(&x.firing, x.loss())
		}
	}
}

// open keeps a firing that does not start here, with the verdict to be recorded if no node
// runs it. mu is held.
func (d *Dispatcher) open(f firing, lost verdict) *openFiring {
	key := f.key()
	if closed, _ := d.opened.closed.has(key); closed || f.entry.job == nil { // the job may be removed during a claim
		return nil
	}
	x := &openFiring{firing: f, lost: lost, since: d.now(), until: deadline(f.entry.lastJob, f.at), remind: f.at.Add(remindAfter)}
	if len(d.opened.list) >= openLimit {
		d.decide(&x.firing, lost)
		return nil
	}
	d.opened.list[key] = x
	d.opened.oldest = nil
	if at := earlier(x.until, x.remind); at.After(x.since) {
		d.opened.look(at)
	} else {
		d.opened.look(x.since)
	}
	d.wakeLoop()
	return x
}

// lose records that a firing did not run, once the cluster has granted this node to do so.
// mu is held.
func (d *Dispatcher) lose(f *firing, lost verdict) {
	lost.outcome = DecidedMissed
	if !d.needsClaim(f.entry.lastJob) && d.owes(f) {
		d.owe(f.entry, f.at, f.at)
		return
	}
	if d.needsClaim(f.entry.lastJob) && d.unchanged(f) {
		if f.refused {
			f.number++
		}
		if x := d.open(*f, lost); x != nil {
			x.lostHere = true
		}
		return
	}
	d.decide(f, lost)
}

// unchanged reports whether the job of a firing is still the one that was due. mu is held.
func (d *Dispatcher) unchanged(f *firing) bool {
	job := f.entry.job
	if job == nil || d.table == nil {
		return false
	}
	held := d.table.HeldSince(job)
	return !held.IsZero() && (f.at.After(held) || !f.at.After(d.began))
}

// held keeps a firing that another process has claimed, until there is a record of it. mu is
// held.
func (d *Dispatcher) held(f *firing, v election.Verdict) {
	x := d.open(*f, verdict{outcome: DecidedMissed, code: CodeUntold, owner: v.Holder})
	if x != nil {
		x.number++
		x.holder, x.holderName = cmp.Or(v.HolderID, v.Holder), cmp.Or(v.Holder, v.HolderID)
	}
}

// reviewOpen starts, claims or records the open firings whose turn it is. It returns those to
// be claimed, the oldest first. mu is held.
func (d *Dispatcher) reviewOpen(now time.Time, viewChanged bool) (claims []*firing) {
	o := &d.opened
	if len(o.list) == 0 || !viewChanged && now.Before(o.next) {
		return nil
	}
	if !o.next.IsZero() && now.Sub(o.next) > noticeWithin { // this process was held up, and records may be on their way
		for _, x := range o.list {
			x.since = now
		}
	}
	o.next = time.Time{}
	var losses []*openFiring
	for _, x := range o.inOrder() {
		job := x.entry.job
		v := job.Decide(d.elect, d.view)
		over, again := false, x.until
		if v.Owner != "" && v.Owner != d.node() {
			x.other = v.Owner
		}
		if v.Code == election.CodeNoNode && x.lost.code == CodeUnclaimed {
			x.lost = unclaimed(v) // its owner was already gone when it was due
		}
		switch {
		case x.at.After(now.Add(election.ClockSkew)):
			over = true // the clock was ahead, and the firing is yet to come
		case x.lostHere || now.After(x.until):
			if over, again = d.overdue(x, v, now, &losses); over {
				o.closed.add(x.key(), false, now)
			}
		case now.Before(x.ready):
			again = x.ready
		case x.holder != "" && (job.ClusterPolicy == election.Leader || d.view != nil && d.view.Lease() != nil || d.alive(x, now)):
			// It starts the job, or records why not.
		case x.holder != "" && now.Sub(x.missing) < noticeWithin/2:
			again = x.missing.Add(noticeWithin / 2)
		case job.ClusterPolicy == election.PreferLeader && x.holder == "" && x.other != "" && d.cfg.Silent(x.other):
			over = true // that node starts it without a claim and without telling the others
		case x.holder == "" && d.queues(&x.firing, v, now):
			over = true
			d.queue(&x.firing, v, now)
		case !d.mayClaim(job, v):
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
		o.look(earlier(again, x.remind))
	}
	d.claimLosses(losses)
	return claims
}

// endOpen resolves the open firings at shutdown. Those that another node may still start are left to it.
// The rest are recorded as missed unless they have a known holder. mu is held.
func (d *Dispatcher) endOpen(now time.Time) {
	for _, x := range d.opened.inOrder() {
		if x.holder == "" && x.number == 0 && d.leaves(&x.firing) {
			continue
		}
		if (x.lostHere || now.After(x.until)) && !x.silent && !(x.holder != "" && d.alive(x, now)) || !d.succeeded() && x.holder == "" {
			d.decide(&x.firing, x.loss())
		} else if x.holder == "" {
			d.cfg.History.Remind(x.entry.name, x.at) // the others may have been started since it was due
		}
	}
	clear(d.opened.list)
	d.opened.oldest = nil
}

// succeeded reports whether another node takes over when this one stops. mu is held.
func (d *Dispatcher) succeeded() bool {
	if d.view == nil {
		return false
	}
	if l := d.view.Lease(); l != nil {
		return l.Fresh && l.HolderID != "" && !l.Leading
	}
	return slices.ContainsFunc(d.view.Peers(), func(p election.Peer) bool { return p.Status.Fresh() && !p.Stopping })
}

// fireUnclaimed starts a firing of a clustered job without a claim, since no majority can be
// asked. mu is held.
func (d *Dispatcher) fireUnclaimed(f *firing, v election.Decision) {
	d.consumed.add(f.entry.name, f.at)
	d.fire(f, verdictOf(DecidedRun, v))
}
