package scheduler

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

const (
	// noticeWithin is the time within which nodes notice that one is gone, and within which
	// a record reaches all nodes.
	noticeWithin = 5 * time.Second
	// holderWait is how long after its deadline a firing is left to a process that has
	// claimed it and is out of reach. It must be over before voters forget their votes.
	holderWait = 2 * time.Minute
	// remindAfter is when other nodes are told of a firing that nobody has settled, and remindEvery
	// when they are told again: a node that was started, or frozen, meanwhile does not know of it.
	remindAfter = time.Second / 2
	remindEvery = 10 * time.Second
	// recordWait is how long records of other nodes take at most while all is well.
	recordWait = time.Second
	// openLimit bounds the open firings. Beyond it, the oldest are recorded as missed.
	openLimit = 50_000
)

// firingKey identifies a firing. Its instant is in Unix nanoseconds.
type firingKey struct {
	job string
	at  int64
}

func (f *firing) key() firingKey { return firingKey{f.entry.name, f.at.UnixNano()} }

// claim returns what is to be claimed for the firing: see election.Firing.Claim.
func (f *firing) claim() election.Firing {
	if !f.repeat.IsZero() {
		// The votes on the original instant are taken, or forgotten. Some stores round up to a second.
		return election.Firing{Job: f.entry.name, At: f.repeat.Add(-time.Second)}
	}
	return election.Firing{Job: f.entry.name, At: f.at}.Claim(f.number + 1)
}

// openFiring was due on this node and did not start here, and no node has recorded yet what
// became of it.
type openFiring struct {
	firing
	since time.Time // when this node began to wait for a record
	until time.Time // the last instant at which it may start
	lost  verdict   // what is recorded if no node ran it

	// holder is the process that has claimed the firing, "" if none is known, and since when
	// this node has seen no sign of it.
	holder, holderName string
	missing            time.Time

	remind   time.Time // when to tell the other nodes that it is open
	ready    time.Time // until then, a record of it may be on its way from another node
	lostHere bool      // it must not start any more, although its deadline is not over
	silent   bool      // its owner runs a version that records nothing for others
	other    string    // the last other node that owned it, "" if none did
	claiming bool      // a claim is under way, in order to record that it was missed
	retry    time.Time // when to claim again
	record   time.Time // when this node records that it was missed, without a claim; zero: not yet decided
}

// openFirings are firings of jobs that one node of the cluster runs. Each node keeps them
// until a record shows what became of them. If the node that was to run them fails, the
// next owner starts them, or claims them and records that they were missed. The claim makes
// that record the only one, and excludes that the firing runs later.
type openFirings struct {
	list   map[firingKey]*openFiring
	next   time.Time // the earliest instant at which to look at one; meaningless without a list
	closed closedFirings
	// progress is the instant of the firing that another node settled last, and when that was heard.
	progress struct{ at, heard time.Time }
	// oldest has the oldest open firing of each job; nil: the list has changed since.
	oldest map[string]time.Time
}

func newOpenFirings() openFirings {
	return openFirings{list: make(map[firingKey]*openFiring)}
}

func (o *openFirings) has(f *firing) bool { return o.list[f.key()] != nil }

// inOrder returns the firings, the oldest first.
func (o *openFirings) inOrder() []*openFiring {
	return slices.SortedFunc(maps.Values(o.list), func(a, b *openFiring) int {
		return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.entry.name, b.entry.name))
	})
}

// closedFirings has firings that are settled and must not be opened (again): records can arrive
// before a firing is due by this node's clock, and a clock that is set back makes firings due again.
// Each is kept for one to two times holderWait.
type closedFirings struct {
	// newer and older say whether a firing is settled, or was left to the process that claimed it.
	newer, older map[firingKey]bool
	since        time.Time // when newer was begun
}

func (c *closedFirings) add(key firingKey, settled bool, now time.Time) {
	if c.newer == nil || now.Sub(c.since).Abs() > holderWait {
		c.newer, c.older, c.since = make(map[firingKey]bool), c.newer, now
	}
	c.newer[key] = settled
}

// reopen lets a firing be opened again that was closed when it became owed.
func (c *closedFirings) reopen(key firingKey) {
	delete(c.newer, key)
	delete(c.older, key)
}

func (c *closedFirings) has(key firingKey) (closed, settled bool) {
	if settled, closed = c.newer[key]; !closed {
		settled, closed = c.older[key]
	}
	return closed, settled
}

// remove ends the wait for a firing.
func (o *openFirings) remove(key firingKey) {
	delete(o.list, key)
	o.oldest = nil
}

// look notes that something is to be done at an instant.
func (o *openFirings) look(at time.Time) {
	if o.next.IsZero() || at.Before(o.next) {
		o.next = at
	}
}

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
	x := &openFiring{firing: f, lost: lost, since: d.now(), until: deadline(f.entry.subject, f.at), remind: f.at.Add(remindAfter)}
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
	d.poke()
	return x
}

// lose records that a firing did not run, once the cluster has granted this node to do so.
// mu is held.
func (d *Dispatcher) lose(f *firing, lost verdict) {
	lost.outcome = DecidedMissed
	if !d.needsClaim(f.entry.subject) && d.owes(f) {
		d.owe(f.entry, f.at, f.at)
		return
	}
	if d.needsClaim(f.entry.subject) && d.unchanged(f) {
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

// Learnt takes in what other nodes have recorded. It is safe to be called from any goroutine.
func (d *Dispatcher) Learnt(news []history.Entry) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now, chains := d.now(), d.survey()
	for i := range news {
		if r := news[i].Run; r != nil && !news[i].Dropped {
			d.learntRun(r)
			if e := d.entries[r.Job]; e != nil && e.job != nil && d.needsClaim(e.job) {
				chains.follow(r)
			}
		}
		job, at := news[i].Firing()
		if e := d.entries[job]; e != nil && (e.owed != nil || e.chain != nil) {
			d.poke() // an owed firing may wait for this record
		}
		switch {
		case at.IsZero():
			continue
		case news[i].Open != nil:
			d.reminded(job, at)
			continue
		}
		if m := news[i].Missed; m != nil && m.Count > 0 {
			d.learntDowntime(m)
		}
		d.learntOwed(&news[i], at)
		key := firingKey{job, at.UnixNano()}
		if d.opened.list[key] != nil || at.After(now) || d.yetToCome(job, at) {
			d.opened.remove(key)
			d.opened.closed.add(key, true, now)
			d.opened.progress.at, d.opened.progress.heard = at, now
		}
	}
}

// yetToCome reports whether the timetable has not handed out a firing yet. mu is held.
func (d *Dispatcher) yetToCome(job string, at time.Time) bool {
	e := d.entries[job]
	if e == nil || e.job == nil || d.table == nil {
		return false
	}
	next := d.table.NextOf(e.job)
	return !next.IsZero() && !next.After(at)
}

// reminded opens a firing that was due on another node and that no node has settled, unless this
// node knows of it. mu is held.
func (d *Dispatcher) reminded(job string, at time.Time) {
	e := d.entries[job]
	if e == nil || e.job == nil || !e.job.Enabled || d.phase != phaseRunning || !d.needsClaim(e.job) || at.After(d.now()) {
		return
	}
	if e.job.step() {
		d.survey().oweRound(e, at.UTC())
		return
	}
	f := firing{entry: e, at: at.UTC(), trigger: TriggerSchedule}
	if d.now().After(deadline(e.job, at).Add(holderWait)) {
		return // an old message
	}
	if closed, settled := d.opened.closed.has(f.key()); closed {
		if settled {
			d.cfg.History.Skip(job, at) // the other node has not heard of that
		}
		return
	}
	if !e.job.firesAt(at) || !d.unchanged(&f) || d.consumed.has(job, at) || d.opened.has(&f) || d.cfg.History.Settled(job, at) {
		return
	}
	if d.queues(&f, e.job.Decide(d.elect, d.view), d.now()) {
		if !d.yetToCome(job, at) {
			d.owe(e, f.at, f.at)
		}
		return
	}
	if d.owes(&f) { // it may be among what was due while this node was down, and must not run twice
		d.owe(e, f.at, f.at)
		return
	}
	if x := d.open(f, verdict{outcome: DecidedMissed, code: CodeUnclaimed, reason: "it was due while this node was started or frozen, and no other node claimed it"}); x != nil {
		x.ready = x.since.Add(recordWait)
		d.opened.look(x.ready)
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
			} else if f.number > 0 || d.askable(&f) {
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
		return false, now.Add(claimCall)
	case d.cfg.History.Settled(x.entry.name, x.at):
		return true, time.Time{}
	case x.holder != "" && d.alive(x, now):
		// As long as it goes on, it records itself what it did not start.
		return now.After(since.Add(noticeWithin)), now.Add(noticeWithin)
	case x.holder != "" && !d.ended(x) && now.Before(since.Add(holderWait)):
		return false, now.Add(noticeWithin)
	case x.holder != "" && now.Sub(x.missing) < noticeWithin:
		return false, x.missing.Add(noticeWithin) // its node may still tell what it did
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
		x.lost.reason += "; whether another node ran it is not known"
		x.holder = ""
		return false, x.record
	case now.Before(x.retry):
		return false, x.retry
	case d.view == nil || !d.view.Quorate() || d.coordinator == nil:
		return false, since.Add(holderWait)
	case d.view.Lease() != nil && v.Action != election.Run:
		// Only the holder of the lease can claim. It was told of the firing.
		return d.succeeded(), since.Add(holderWait)
	}
	x.claiming = true
	*losses = append(*losses, x)
	return false, now.Add(claimCall)
}

// turn returns how long this node waits before it records what nobody could claim. Of the nodes that
// reach each other, the one whose name comes first records it, and the others learn of that in time.
// mu is held.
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

// alive reports whether the process that has claimed a firing goes on as far as this node
// knows, and notes since when it does not. mu is held.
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

// claimLosses claims firings that nobody may start any more, and records those as missed that
// the cluster grants. mu is held.
func (d *Dispatcher) claimLosses(losses []*openFiring) {
	request := make([]election.Firing, len(losses))
	for i, x := range losses {
		request[i] = x.claim()
	}
	d.request(request, func(i int, v election.Verdict) { d.lossClaimed(losses[i], v) })
}

// request asks the cluster for firings once, in goroutines of their own, and calls answered for each,
// with mu held. mu is held.
func (d *Dispatcher) request(firings []election.Firing, answered func(i int, v election.Verdict)) {
	from := 0
	for batch := range slices.Chunk(firings, claimBatch) {
		c, first := d.coordinator, from
		from += len(batch)
		d.workers.Go(func() {
			ctx, cancel := context.WithTimeout(d.ctx, claimCall)
			defer cancel()
			verdicts := c.Claim(ctx, batch)
			d.mu.Lock()
			defer d.mu.Unlock()
			for i := range batch {
				var v election.Verdict
				if i < len(verdicts) {
					v = verdicts[i]
				}
				answered(first+i, v)
			}
			d.poke()
		})
	}
}

// lossClaimed takes the answer to the claim of a firing that nobody may start any more. mu is
// held.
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
		x.retry = now.Add(d.spread(time.Second))
	case v.Outcome == election.Denied: // nobody can win it, for example because most voters have just started
		x.record = now.Add(d.turn())
		x.retry = x.record
	}
	d.opened.look(x.retry)
}

// endOpen ends with this node. Firings that another node may still start are left to it; of the
// others, those are recorded as missed that nobody is known to have. mu is held.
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

// OldestOpen returns the oldest firing of a job of which this node does not know yet what became
// of it; the zero time if there is none. Votes on it must be kept.
func (d *Dispatcher) OldestOpen(job string) time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	o := &d.opened
	if o.oldest == nil {
		o.oldest = make(map[string]time.Time)
		for _, x := range slices.Backward(o.inOrder()) {
			o.oldest[x.entry.name] = x.at
		}
	}
	oldest := o.oldest[job]
	if e := d.entries[job]; e != nil {
		if e.owed != nil && len(e.owed.list) > 0 {
			oldest = earlierOf(oldest, e.owed.list.first())
		}
		if round := d.oldestRound(e); !round.IsZero() {
			oldest = earlierOf(oldest, round)
		}
		if r := e.retry; r != nil && r.promised != nil {
			oldest = earlierOf(oldest, claimedAt(r.promised))
		}
	}
	if run, ok := d.promised[job]; ok {
		oldest = earlierOf(oldest, claimedAt(&run))
	}
	return oldest
}

// OldestClaim returns the oldest instant that may still be claimed although it is long over; the zero time
// if there is none. Claims from then on must be kept.
func (d *Dispatcher) OldestClaim() (oldest time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range d.indebted {
		if len(e.owed.list) > 0 {
			oldest = earlierOf(oldest, e.owed.list.first())
		}
	}
	for _, run := range d.promised {
		oldest = earlierOf(oldest, claimedAt(&run))
	}
	return oldest
}

// earlierOf is earlier, where the zero time stands for none.
func earlierOf(a, b time.Time) time.Time {
	if a.IsZero() {
		return b
	}
	return earlier(a, b)
}

// loss returns the verdict that is recorded if no node tells of the firing.
func (x *openFiring) loss() verdict {
	if x.holder == "" {
		return x.lost
	}
	name := x.holderName
	if name == x.holder { // a process that no peer is any more
		name = cmp.Or(x.lost.owner, name)
	}
	return verdict{outcome: DecidedMissed, code: CodeUntold, owner: name, reason: fmt.Sprintf(
		"it was granted to %s, which ended before it told whether it had started the job", name)}
}

// succeeded reports whether another node goes on when this one stops. mu is held.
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
	d.fire(f, of(DecidedRun, v))
}

// needsClaim reports whether one node of the cluster runs the firings of a job. mu is held.
func (d *Dispatcher) needsClaim(job *Job) bool {
	return d.elect && job.ClusterPolicy != election.EveryNode
}

// mustClaim reports whether a firing of the job must be granted by the cluster before it
// starts. A PreferLeader job starts without that where no majority can be asked. mu is held.
func (d *Dispatcher) mustClaim(job *Job) bool {
	return d.needsClaim(job) && (job.ClusterPolicy == election.Leader ||
		d.coordinator != nil && d.view != nil && d.view.Quorate())
}

// mayClaim reports whether a firing of the job is this node's according to a decision. The
// owner of a PreferLeader job claims while its view still converges, and only starts the job
// if the claim is granted. mu is held.
func (d *Dispatcher) mayClaim(job *Job, v election.Decision) bool {
	return v.Action == election.Run ||
		job.ClusterPolicy == election.PreferLeader && v.Code == election.CodeHold && v.Owner == d.node() && d.mustClaim(job)
}

// late tells how late a firing is.
func late(now, at time.Time) string { return now.Sub(at).Round(time.Millisecond).String() }

// onTime is how late a firing may start even if its job is never to start late: no process
// starts at the very instant.
const onTime = time.Second

// deadline is until when a firing of the job may start.
func deadline(job *Job, at time.Time) time.Time {
	return at.Add(max(job.StartingDeadline, onTime))
}

// tooLate is the verdict on a firing that was reached after its deadline.
func tooLate(job *Job, at, now time.Time) verdict {
	return verdict{outcome: DecidedMissed, code: CodeLate, reason: fmt.Sprintf(
		"reached %s after its instant, the starting deadline is %s", late(now, at), job.StartingDeadline)}
}
