package core

import (
	"bytes"
	"cmp"
	"slices"
)

const (
	// grantLimit is how long a write may take for its grants to be used. After that, other nodes may take this
	// one for silent. The next plan grants the work again.
	grantLimit Time = 3000
	// A failed write is repeated after a pause that grows between these.
	retryMin, retryMax Time = 20, 1000
	// endsEvery is how often the ends of runs that nothing waits for are written.
	endsEvery Time = 500
	// jumpLimit is how far the wall clock must get ahead of the uptime to count as set forward.
	jumpLimit Time = 5000
)

// Clock is a reading of a node's clocks.
type Clock struct {
	Wall   Time
	Uptime Time // of the agent; it is never set, and includes the time in which the machine was suspended
}

// Effects are what a Loop asks for. They must be carried out in this order.
type Effects struct {
	Answers []Answer
	Publish []Outcome // add to the history, unless it has them, and then call Loop.Delivered
	Start   []Start   // add to the journal, then start the processes; see the package comment
	Cancel  []Run
	Forget  []Run    // remove from the journal; this needs no sync
	Update  []string // keys; see the package comment
	Sleep   Time     // call Ready again after this time at the latest; 0: only after another call
}

// key is this node's side of one value in the store.
type key struct {
	name     string
	value    []byte // the newest copy
	stored   bool   // that is known to be stored: this node wrote it
	changed  bool   // something has changed since it was last planned
	busy     bool   // an update is under way
	wake     Time   // by the wall clock; 0: none
	retry    Time   // the uptime before which no update begins
	pause    Time   // before that
	failing  Time   // the uptime since which updates have failed, if pause is not 0
	proposal []byte // of the newest Change
	planned  Time   // the uptime then
	observed []byte // the newest copy that arrived since
	rewrite  bool   // the next review begins an update in any case
}

// unit is a chain with what this node has to add to its state.
type unit struct {
	key
	chain     *Chain         // without jobs if it was removed
	journal   map[Run]*Entry // nil if it is empty
	requests  []Request
	offered   map[Run]bool     // see Input
	published map[Outcome]bool // true once delivered
	awaited   []awaited        // outcomes that it does not publish yet
	foreign   []claim          // what other nodes held in the value that was planned last
	decision  *Decision        // of the newest Change, until that is stored
	inherited []Outcome        // the outbox that this decision began with
	next      Time             // the next firing, if this node plans it
	touched   bool             // it is in Loop.touched
	rewound   bool             // the newest plan had a State.Ahead
	wants     []Ticket         // of the newest plan
	reported  []Run            // the ended runs that it had
	asks      []Run            // see Input
	ours      map[Mark]bool    // see Input
}

// claim is a run with its holder. Copies that were never stored may give a run another one.
type claim struct {
	Run
	holder Holder
}

// Loop runs Plan for all chains of one agent. Its caller passes it events, then calls Ready and carries out the
// effects. It is not safe for concurrent use.
type Loop struct {
	me      Holder
	cluster Cluster
	started Time
	resumed Time // see Input
	loaded  Time
	clock   Clock
	jumped  Span

	units   map[string]*unit
	ordered []*unit // by key
	slots   slotsKey

	// Ready reviews only the touched units, until the first of the others is due.
	touched     []*unit
	touchedAll  bool
	wake, retry Time // the earliest key.wake and key.retry; 0: none

	guests map[string]bool // see Input.Guest
	asks   []Run           // that have yet to reach their homes
	shown  shownRounds
	out    Effects
}

// NewLoop returns the loop of an agent that has just started. journal has what the previous agents left in
// it. The caller adopts the processes of its runs, and calls Ended with Lost for those that it can't find.
func NewLoop(me Holder, cluster Cluster, journal []Entry, now Clock) *Loop {
	l := &Loop{me: me, cluster: cluster, started: now.Wall, clock: now, units: make(map[string]*unit)}
	l.slots = slotsKey{key: key{name: SlotsKey}, running: make(map[Run][]string), waiting: make(map[string][]Ticket)}
	for _, e := range journal {
		l.Adopt(e)
	}
	return l
}

// Continue says that the previous agent handed over at an instant, so that there was no downtime since.
func (l *Loop) Continue(at Time) { l.started, l.resumed = min(l.started, at), l.started }

// Adopt adds a run to the journal. One that no state has keeps its slots in this way.
func (l *Loop) Adopt(e Entry) {
	u := l.unit(e.Chain)
	if u.journal == nil {
		u.journal = make(map[Run]*Entry, 1)
	}
	if u.journal[e.Run] = &e; len(e.Uses) > 0 && e.Result == 0 {
		l.slots.running[e.Run], l.slots.changed = e.Uses, true
	}
}

// unit returns the unit of a key for a change. It is new if there was none.
func (l *Loop) unit(name string) *unit {
	if l.units[name] == nil {
		u := &unit{key: key{name: name, changed: true}, chain: &Chain{Key: name, Timetable: Never, Since: l.started, MaxWaiting: MaxWork}}
		i, _ := slices.BinarySearchFunc(l.ordered, name, func(u *unit, name string) int { return cmp.Compare(u.name, name) })
		l.units[name], l.ordered = u, slices.Insert(l.ordered, i, u)
	}
	u := l.units[name]
	if !u.touched {
		u.touched, l.touched = true, append(l.touched, u)
	}
	return u
}

var noChain = new(Chain)

// Configure replaces the chains and the sizes of the shared limits.
func (l *Loop) Configure(chains []*Chain, sizes map[string]int, now Clock) {
	configured := make(map[string]*Chain, len(chains))
	l.guests = make(map[string]bool)
	for _, c := range slices.SortedFunc(slices.Values(chains), func(a, b *Chain) int { return cmp.Compare(a.Key, b.Key) }) {
		l.unit(c.Key)
		configured[c.Key] = c
		for _, j := range c.Jobs {
			if j.Name != Name(c.Key) {
				l.guests[home(c.Key, j.Name)] = true
			}
		}
	}
	l.ordered = slices.DeleteFunc(l.ordered, func(u *unit) bool { return configured[u.name] == nil && u.spent(now.Wall) })
	clear(l.units)
	for _, u := range l.ordered {
		l.units[u.name] = u
		u.configure(cmp.Or(configured[u.name], noChain), now.Wall)
	}
	l.slots.sizes, l.loaded = sizes, now.Wall
	l.ClusterChanged()
}

// spent reports whether the chain was removed, and nothing is left of it. Without a majority, its state may only be unread.
func (u *unit) spent(now Time) bool {
	if u.chain.Before.Sum != 0 && !u.stored && now <= u.chain.Since+Retention {
		return false
	}
	return len(u.chain.Jobs)+len(u.value)+len(u.journal)+len(u.requests)+len(u.wants)+len(u.asks) == 0 && !u.busy && !u.rewrite
}

// Set replaces or adds one chain.
func (l *Loop) Set(c *Chain) { l.unit(c.Key).configure(c, l.clock.Wall) }

func (u *unit) configure(c *Chain, now Time) {
	old := u.chain
	if u.chain, u.changed = c, true; len(c.Jobs) > 0 {
		return
	}
	u.chain = &Chain{Key: u.name, Timetable: Never, Since: old.Since, Before: old.Before, MaxWaiting: MaxWork}
	if len(old.Jobs) > 0 {
		u.chain.Since, u.chain.Before = now, old.Timetable
	}
}

// ClusterChanged says that the Cluster may answer differently now, or that the store answers again. Failed updates
// are repeated at once.
func (l *Loop) ClusterChanged() {
	for _, u := range l.ordered {
		u.changed, u.retry = true, 0
	}
	l.slots.changed, l.slots.retry, l.touchedAll = true, 0, true
}

// Touch says that the Cluster may answer differently about one chain.
func (l *Loop) Touch(name string) {
	if l.units[name] != nil {
		l.unit(name).changed = true
	}
}

// Submit adds a request. Its answer follows in the Effects.
func (l *Loop) Submit(q Request) {
	u := l.unit(q.Chain)
	u.requests, u.changed = append(u.requests, q), true
}

// Withdraw takes back a request that has no answer yet. A job that it was to start on this node does not start.
func (l *Loop) Withdraw(q Request) {
	u := l.unit(q.Chain)
	u.requests, u.changed = slices.DeleteFunc(u.requests, func(x Request) bool { return x.ID == q.ID }), true
}

// Ended says that the process of a run has ended. The caller has added that to the journal and to the history.
func (l *Loop) Ended(run Run, result Result, at Time) {
	u := l.unit(run.Chain)
	e := u.journal[run]
	if e == nil {
		return
	}
	if e.Result, e.EndedAt = result, at; len(e.Uses) > 0 {
		delete(l.slots.running, run)
		l.slots.want(u.wants, nil) // they may still have this run
		u.wants, l.slots.changed = nil, true
	}
	c := u.chain
	if result == Succeeded && len(c.Jobs) == 1 && len(e.Uses)+len(u.requests) == 0 && run.Request == 0 &&
		c.Jobs[0].Concurrency != Replace && len(u.journal) == 1 && !u.queues() {
		u.wake = sooner(u.wake, at+endsEvery-at%endsEvery) // many ends share one write
	} else {
		u.changed = true
	}
}

// queues reports whether the newest copy has more to do than one run.
func (u *unit) queues() bool {
	s, _ := Decode(u.name, u.value)
	return len(s.Backlog)+len(s.Rounds) != 1
}

func (l *Loop) key(name string) *key {
	if name == SlotsKey {
		return &l.slots.key
	}
	return &l.unit(name).key
}

// Observe passes on a copy of a value. It may be old, and it may never have been stored.
func (l *Loop) Observe(name string, value []byte) {
	if k := l.key(name); !bytes.Equal(k.value, value) {
		k.value, k.observed, k.stored, k.changed = value, value, false, true
	}
}

// Reset drops the copies of the keys that match, because their store was replaced.
func (l *Loop) Reset(match func(name string) bool) {
	for _, u := range l.ordered {
		if match(u.name) {
			l.Observe(u.name, nil)
			for _, a := range u.awaited { // no node will read that state again
				l.out.Publish = append(l.out.Publish, a.Outcome)
			}
			u.awaited, u.ours = nil, nil
		}
	}
	if match(SlotsKey) {
		l.Observe(SlotsKey, nil)
	}
}

// Rewrite asks for an update of a key even if nothing changes.
func (l *Loop) Rewrite(name string) {
	k := l.key(name)
	k.rewrite, k.changed = true, true
}

// Change returns the value that is to replace the stored one. fence is not 0 if the store may have lost writes
// up to that instant. For token, see Input. The error is ErrFormat, and the store must then write nothing.
func (l *Loop) Change(name string, value []byte, fence Time, token uint64, now Clock) (next []byte, err error) {
	l.read(now)
	k := l.key(name)
	if name == SlotsKey {
		next, err = l.changeSlots(value, fence)
	} else {
		next, err = l.change(l.units[name], value, fence, token)
	}
	k.proposal, k.planned, k.observed, k.rewrite = next, now.Uptime, nil, false
	return next, err
}

// Failed says that the update of a key has failed, or that its result is unknown.
func (l *Loop) Failed(name string, now Clock) {
	k := l.key(name)
	if k.pause == 0 {
		k.failing = now.Uptime
	}
	k.pause = min(max(2*k.pause, retryMin), retryMax)
	// Competing nodes pause for different times.
	k.retry = now.Uptime + k.pause/2 + Time(uint64(l.me)*uint64(now.Uptime+1)%uint64(k.pause/2)) //nolint:gosec // any bits will do
	k.busy, k.stored, k.changed, k.rewrite = false, false, true, true
}

// Stored says that the result of the newest Change of a key is stored.
func (l *Loop) Stored(name string, now Clock) {
	l.read(now)
	k := l.key(name)
	// A copy that arrived meanwhile may be newer, and the store does not send it again.
	k.rewrite = k.rewrite || k.observed != nil && !bytes.Equal(k.observed, k.proposal)
	k.value, k.busy, k.stored, k.pause = k.proposal, false, true, 0
	k.changed, k.observed = k.changed || k.rewrite || name == SlotsKey, nil
	if name == SlotsKey {
		l.slotsStored()
	} else {
		l.act(l.units[name])
	}
}

// act turns a stored decision into effects.
func (l *Loop) act(u *unit) {
	d := u.decision
	l.publish(u)
	l.answerAsks(u)
	u.decision, u.inherited, u.offered = nil, nil, nil
	for _, s := range d.Starts {
		late := l.clock.Uptime-u.planned > grantLimit || s.Until != 0 && l.clock.Wall > s.Until
		if late || len(s.Uses) > 0 && !l.slots.held.cover(s.Run, s.Uses) || s.Manual && u.request(s.Request) < 0 {
			u.offer(s.Run)
			u.changed = true
			d.Answers = slices.DeleteFunc(d.Answers, func(a Answer) bool { return s.Manual && a.ID == s.Request })
			continue
		}
		l.Adopt(s.Entry)
		l.out.Start = append(l.out.Start, s)
	}
	for _, run := range u.reported {
		if delete(u.journal, run); len(u.journal) == 0 {
			u.journal = nil
		}
		l.out.Forget = append(l.out.Forget, run)
	}
	for _, a := range d.Answers {
		l.answer(u, a)
	}
	l.out.Cancel = append(l.out.Cancel, d.Cancels...)
}

func (u *unit) offer(run Run) {
	if u.offered == nil {
		u.offered = make(map[Run]bool, 1)
	}
	u.offered[run] = true
}

// request returns the index of a request that has no answer yet, or -1.
func (u *unit) request(id uint64) int {
	return slices.IndexFunc(u.requests, func(q Request) bool { return q.ID == id })
}

func (l *Loop) answer(u *unit, a Answer) {
	if i := u.request(a.ID); i >= 0 {
		u.requests, l.out.Answers = slices.Delete(u.requests, i, i+1), append(l.out.Answers, a)
		u.changed = u.changed || a.Reply != Accepted // it may have kept a round open
	}
}

// change plans a chain from a stored value, and returns the next one.
func (l *Loop) change(u *unit, value []byte, fence Time, token uint64) ([]byte, error) {
	s, err := Decode(u.name, value)
	if err != nil {
		return nil, err
	}
	if fence > max(s.Imported, s.Fence) {
		s = s.Fenced(fence)
	}
	u.decision, u.inherited = new(l.plan(u, s, token)), s.Outbox
	for _, start := range u.decision.Starts {
		u.offer(start.Run)
	}
	for _, a := range u.decision.Answers {
		if q := &u.requests[u.request(a.ID)]; a.Reply == Accepted {
			q.proposed = sooner(q.proposed, l.clock.Wall)
		}
	}
	return u.decision.State.Encode(u.name), nil
}

// plan calls Plan with what this node knows.
func (l *Loop) plan(u *unit, s State, token uint64) Decision {
	known := u.foreign
	u.foreign = nil
	for _, r := range s.Rounds {
		for _, w := range r.Work {
			if c := (claim{Run{u.name, w.Job, r.Firing, w.Request, w.Attempt}, w.Holder}); w.Held() && w.Holder != l.me {
				if u.foreign = append(u.foreign, c); !slices.Contains(known, c) {
					l.cluster.Heard(w.Holder)
				}
			}
		}
	}
	d := Plan(u.chain, s, Input{
		Cluster: l.cluster, Me: l.me, Now: l.clock.Wall, Started: l.started, Loaded: l.loaded, Resumed: l.resumed, Jumped: l.jumped,
		Token: token, Journal: u.journal, Offered: u.offered, Slots: l.slots.held, Delivered: u.published, Requests: u.requests,
		Guest: l.guests[u.name], Asks: u.asks, Ours: u.ours,
	})
	l.asks = append(l.asks, d.Asks...) // the homes are written at the same time as the chain
	u.reported, u.rewound = nil, len(d.State.Ahead) > 0
	for run, e := range u.journal {
		if e.Result != 0 {
			u.reported = append(u.reported, run)
		}
	}
	slices.SortFunc(u.reported, compareRuns)
	l.slots.want(u.wants, d.Wants)
	if u.wake, u.wants, u.next = d.Wake, d.Wants, 0; d.Records {
		u.next = d.State.Next
		u.wakeForAwaited(l.clock)
	} else {
		u.restartWaits(d.State.Outbox)
	}
	return d
}

// needsUpdate plans a chain from its newest copy, and reports whether that has to be written.
func (l *Loop) needsUpdate(u *unit) bool {
	if !u.changed && len(u.chain.Jobs) < 2 && (u.next != 0 && u.next <= l.clock.Wall || u.unreported()) || len(u.asks) > 0 {
		return true // a firing is due, a run has ended, or another chain asks
	}
	before, err := Decode(u.name, u.value)
	if err != nil {
		return u.chain.ownedBy(l.cluster) // Change reports the error
	}
	d := l.plan(u, before, 0)
	// A copy that is not known to be stored may vanish, with the firings that it shows as handled.
	doubtful := !u.stored && len(before.Rounds) > 0
	if d.Records && (doubtful || u.unrecorded(before.Outbox, l.clock)) || u.rewrite || len(d.Starts)+len(d.Answers)+len(u.reported) > 0 {
		return true
	}
	l.out.Cancel = append(l.out.Cancel, d.Cancels...)
	before.forget(u.published, l.clock.Wall) // that alone is not worth a write
	return !bytes.Equal(d.State.Encode(u.name), before.Encode(u.name))
}

// read notes the time, and whether the wall clock was set.
func (l *Loop) read(now Clock) {
	expected := l.clock.Wall + now.Uptime - l.clock.Uptime
	switch step := now.Wall - expected; {
	case step > jumpLimit:
		l.jumped = Span{expected, now.Wall}
	case step < -jumpLimit:
		l.jumped, l.started, l.loaded = Span{}, min(l.started, now.Wall), min(l.loaded, now.Wall)
		l.ClusterChanged()
		for _, u := range l.ordered {
			for i := range u.requests { // their receipts may have expired while the clocks were ahead
				u.requests[i].proposed = min(u.requests[i].proposed, now.Wall-receiptsKept)
			}
		}
	}
	l.clock = now
}

// Ready returns the effects of all calls since the last one, and of the time that has passed.
func (l *Loop) Ready(now Clock) Effects {
	l.read(now)
	units := l.touched
	if l.touchedAll || l.wake != 0 && l.wake <= now.Wall || l.retry != 0 && l.retry <= now.Uptime {
		units, l.touchedAll, l.wake, l.retry = l.ordered, false, 0, 0
	} else {
		slices.SortFunc(units, func(a, b *unit) int { return cmp.Compare(a.name, b.name) })
	}
	for _, u := range units {
		u.touched = false
		l.expire(u)
		l.review(&u.key, func() bool { return l.needsUpdate(u) })
	}
	l.touched = nil
	l.passAsks()
	l.review(&l.slots.key, l.slotsNeedUpdate)
	out := l.out
	if l.out = (Effects{}); l.wake != 0 {
		out.Sleep = max(1, l.wake-now.Wall)
	}
	if l.retry != 0 {
		out.Sleep = sooner(out.Sleep, l.retry-now.Uptime)
	}
	return out
}

// sooner returns the lower of two times, of which a may be 0 for none.
func sooner(a, b Time) Time { return min(cmp.Or(a, b), b) }

// review begins an update of a key if it is due and needed.
func (l *Loop) review(k *key, needed func() bool) {
	switch {
	case k.busy:
		return
	case l.clock.Uptime < k.retry:
		l.retry = sooner(l.retry, k.retry)
		return
	case k.changed || k.wake != 0 && k.wake <= l.clock.Wall:
		k.busy, k.changed = needed(), false
	}
	if k.busy {
		l.out.Update = append(l.out.Update, k.name)
	} else if k.wake != 0 {
		l.wake = sooner(l.wake, k.wake)
	}
}

// expire gives up the requests whose writes have kept failing. One that waits for a slot stays.
func (l *Loop) expire(u *unit) {
	if u.pause == 0 || u.busy || l.clock.Uptime-u.failing < RequestLimit/2 {
		return
	}
	for _, q := range slices.Clone(u.requests) {
		if l.clock.Wall > q.At+RequestLimit && !slices.ContainsFunc(u.wants, func(t Ticket) bool { return t.Request == q.ID }) {
			l.answer(u, Answer{ID: q.ID, Reply: Unconfirmed})
		}
	}
}
