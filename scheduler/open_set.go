package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
)

// openFiring was due on this node and did not start here, and no node has recorded its outcome yet.
type openFiring struct {
	firing
	since    time.Time // when this node began to wait for a record
	until    time.Time // the last instant at which it may start
	ifMissed Decided   // what is recorded if no node ran it

	// holder is the process that has claimed the firing, "" if none is known, and since when
	// this node has seen no sign of it.
	holder, holderName string
	missing            time.Time

	remind   time.Time // when to tell the other nodes that it is open
	ready    time.Time // until then, a record of it may be on its way from another node
	yielded  bool      // it has waited once for another node; see headStart
	givenUp  bool      // it must not start any more, although its deadline is not over
	silent   bool      // its owner runs a version that records nothing for others
	other    string    // the last other node that owned it, "" if none did
	claiming bool      // a claim is under way, in order to record that it was missed
	retry    time.Time // when to claim again
	record   time.Time // when this node records that it was missed, without a claim; zero: not yet decided
}

// yield postpones the claim within the deadline, and returns until when.
func (d *Dispatcher) yield(x *openFiring, now time.Time) time.Time {
	x.yielded, x.ready = true, now.Add(d.headStart(x.entry.job, x.until.Sub(now)))
	return x.ready
}

func (x *openFiring) setHolder(v election.Verdict) {
	x.holder, x.holderName, x.missing = cmp.Or(v.HolderID, v.Holder), cmp.Or(v.Holder, v.HolderID), time.Time{}
}

// missDecision returns the decision that is recorded if no node has a record of the firing.
func (x *openFiring) missDecision() Decided {
	if x.holder == "" {
		return x.ifMissed
	}
	name := x.holderName
	if name == x.holder { // only the instance ID is known
		name = cmp.Or(x.ifMissed.Owner, name)
	}
	return Decided{Outcome: DecidedMissed, Code: CodeUntold, Owner: name, Reason: fmt.Sprintf(
		"it was granted to %s, which stopped without reporting whether the job started", name)}
}

// openFirings are firings of jobs that one node of the cluster runs. Each node keeps them until their
// outcome is recorded. If the node that was to run them fails, the next owner starts them, or claims
// them and records that they were missed. The claim makes that record the only one, and prevents the
// firing from running later.
type openFirings struct {
	byJob  map[string][]*openFiring // the oldest first
	count  int
	next   time.Time // the earliest instant at which to look at one; meaningless if there is none
	closed closedFirings
	// progress is the instant of the firing that another node settled last, and when that was heard.
	progress struct{ at, heard time.Time }
}

// search returns the position that a firing has, or would have, among those of its job.
func (o *openFirings) search(key firingKey) (i int, found bool) {
	return slices.BinarySearchFunc(o.byJob[key.job], key.at, func(x *openFiring, at int64) int { return cmp.Compare(x.at.UnixNano(), at) })
}

func (o *openFirings) get(key firingKey) *openFiring {
	if i, found := o.search(key); found {
		return o.byJob[key.job][i]
	}
	return nil
}

func (o *openFirings) has(f *firing) bool { return o.get(f.key()) != nil }

// add adds a firing, or replaces the one with the same key.
func (o *openFirings) add(x *openFiring) {
	key := x.key()
	o.remove(key)
	i, _ := o.search(key)
	o.byJob[key.job] = slices.Insert(o.byJob[key.job], i, x)
	o.count++
}

func (o *openFirings) remove(key firingKey) {
	i, found := o.search(key)
	if !found {
		return
	}
	o.count--
	if o.byJob[key.job] = slices.Delete(o.byJob[key.job], i, i+1); len(o.byJob[key.job]) == 0 {
		delete(o.byJob, key.job)
	}
}

// of returns a copy of the list of a job's firings.
func (o *openFirings) of(job string) []*openFiring { return slices.Clone(o.byJob[job]) }

// all iterates over the firings in no order.
func (o *openFirings) all(yield func(*openFiring) bool) {
	for _, list := range o.byJob {
		for _, x := range list {
			if !yield(x) {
				return
			}
		}
	}
}

// inOrder returns the firings, the oldest first.
func (o *openFirings) inOrder() []*openFiring {
	return slices.SortedFunc(o.all, func(a, b *openFiring) int {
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

// reviewAt schedules a review at the given time.
func (o *openFirings) reviewAt(at time.Time) {
	if o.next.IsZero() || at.Before(o.next) {
		o.next = at
	}
}

// OldestOpen returns the oldest firing of a job whose outcome this node does not know yet; the zero time
// if there is none. Votes on it must be kept.
func (d *Dispatcher) OldestOpen(job string) (oldest time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if open := d.opened.byJob[job]; len(open) > 0 {
		oldest = open[0].at
	}
	if e := d.entries[job]; e != nil {
		oldest = earliest(oldest, e.oldestClaim(), d.oldestRound(e))
		if r := e.retry; r != nil && r.failure != nil {
			oldest = earliest(oldest, claimedAt(r.failure))
		}
	}
	return oldest
}

// OldestClaim returns the oldest instant that may still be claimed although it is long over; the zero time
// if there is none. Claims from then on must be kept.
func (d *Dispatcher) OldestClaim() (oldest time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range d.reviews {
		oldest = earliest(oldest, e.oldestClaim())
	}
	return oldest
}

// oldestClaim returns the oldest instant of the job's owed firings and handed-over retry, or zero.
func (e *entry) oldestClaim() time.Time {
	if e.handover == nil {
		return e.owedFirings().first()
	}
	return earliest(e.owedFirings().first(), claimedAt(e.handover))
}
