package scheduler

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// firingKey identifies a firing. Its instant is in Unix nanoseconds.
type firingKey struct {
	job string
	at  int64
}

func (f *firing) key() firingKey { return firingKey{f.entry.name, f.at.UnixNano()} }

// openFiring was due on this node and did not start here, and no node has recorded its outcome yet.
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

// openFirings are firings of jobs that one node of the cluster runs. Each node keeps them until their
// outcome is recorded. If the node that was to run them fails, the next owner starts them, or claims
// them and records that they were missed. The claim makes that record the only one, and prevents the
// firing from running later.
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

// look schedules a review at the given time.
func (o *openFirings) look(at time.Time) {
	if o.next.IsZero() || at.Before(o.next) {
		o.next = at
	}
}

// OldestOpen returns the oldest firing of a job whose outcome this node does not know yet; the zero time
// if there is none. Votes on it must be kept.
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
	for _, e := range d.owing {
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

// loss returns the verdict that is recorded if no node has a record of the firing.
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
