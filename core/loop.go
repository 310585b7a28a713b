package core

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
)

const (
	// grantLimit is how long a write may take for its grants to be used. After that, other nodes may take this
	// one for silent. The next plan grants the work again.
	grantLimit Time = 3000
	// A failed write is repeated after a pause that grows between these.
	retryMin, retryMax Time = 20, 1000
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
	Start   []Entry   // add to the journal and sync it, then start the processes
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
	proposal []byte // of the newest Change
	planned  Time   // the uptime then
	observed []byte // the newest copy that arrived since
	rewrite  bool   // the next review begins an update in any case
}

// unit is a chain with what this node has to add to its state.
type unit struct {
	key
	chain     *Chain // without jobs if it was removed
	journal   map[Run]*Entry
	requests  []Request
	published map[Outcome]bool // true once delivered
	token     uint64           // State.Token of the value that was planned last
	decision  Decision         // of the newest plan
	reported  []Run            // the ended runs that it had
}

// Loop runs Plan for all chains of one agent. Its caller passes it events, then calls Ready and carries out the
// effects. It is not safe for concurrent use.
type Loop struct {
	me      Holder
	cluster Cluster
	started Time
	clock   Clock
	jumped  Span

	units   map[string]*unit
	ordered []*unit // by key
	slots   slotsKey
	out     Effects
}

// NewLoop returns the loop of an agent that has just started. journal has what the previous agents left in
// it. The caller adopts the processes of its runs, and calls Ended with Lost for those that it can't find.
func NewLoop(me Holder, cluster Cluster, journal []Entry, now Clock) *Loop {
	l := &Loop{me: me, cluster: cluster, started: now.Wall, clock: now, units: make(map[string]*unit)}
	l.slots.name = SlotsKey
	for _, e := range journal {
		l.unit(e.Chain).journal[e.Run] = &e
	}
	return l
}

// unit returns the unit of a key, which is new if there was none.
func (l *Loop) unit(name string) *unit {
	if l.units[name] == nil {
		u := &unit{key: key{name: name, changed: true}, chain: &Chain{Key: name}, journal: make(map[Run]*Entry)}
		i, _ := slices.BinarySearchFunc(l.ordered, name, func(u *unit, name string) int { return cmp.Compare(u.name, name) })
		l.units[name], l.ordered = u, slices.Insert(l.ordered, i, u)
	}
	return l.units[name]
}

// Configure replaces the chains and the sizes of the shared limits.
func (l *Loop) Configure(chains []*Chain, sizes map[string]int) {
	for _, u := range l.ordered {
		u.chain = &Chain{Key: u.name}
	}
	for _, c := range slices.SortedFunc(slices.Values(chains), func(a, b *Chain) int { return cmp.Compare(a.Key, b.Key) }) {
		l.unit(c.Key).chain = c
	}
	l.slots.sizes = sizes
	l.ClusterChanged()
}

// ClusterChanged says that the Cluster may answer differently now.
func (l *Loop) ClusterChanged() {
	for _, u := range l.ordered {
		u.changed = true
	}
	l.slots.changed = true
}

// Submit adds a request. Its answer follows in the Effects.
func (l *Loop) Submit(q Request) {
	u := l.unit(q.Chain)
	u.requests, u.changed = append(u.requests, q), true
}

// Ended says that the process of a run has ended. The caller has added that to the journal and to the history.
func (l *Loop) Ended(run Run, result Result, at Time) {
	u := l.unit(run.Chain)
	if e := u.journal[run]; e != nil {
		e.Result, e.EndedAt, u.changed = result, at, true
	}
}

// Delivered says that outcomes would survive the loss of this node. They leave the state with its next write.
func (l *Loop) Delivered(outcomes []Outcome) {
	for _, o := range outcomes {
		if u := l.unit(o.Chain); u.published != nil {
			u.published[o] = true
		}
	}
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

// Rewrite asks for an update of a key even if nothing changes.
func (l *Loop) Rewrite(name string) {
	k := l.key(name)
	k.rewrite, k.changed = true, true
}

// Change returns the value that is to replace the stored one. fence is not 0 if the store may have lost writes
// up to that instant. The error is ErrFormat, and the store must then write nothing.
func (l *Loop) Change(name string, value []byte, fence Time, now Clock) (next []byte, err error) {
	l.read(now)
	k := l.key(name)
	if name == SlotsKey {
		next, err = l.changeSlots(value)
	} else {
		next, err = l.plan(l.units[name], value, fence)
	}
	k.proposal, k.planned, k.observed = next, now.Uptime, nil
	return next, err
}

// Failed says that the update of a key has failed, or that its result is unknown.
func (l *Loop) Failed(name string, now Clock) {
	k := l.key(name)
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
	k.rewrite = k.observed != nil && !bytes.Equal(k.observed, k.proposal)
	k.value, k.busy, k.stored, k.changed, k.pause = k.proposal, false, true, true, 0
	if name == SlotsKey {
		l.slotsStored()
	} else {
		l.act(l.units[name])
	}
}

// act turns a stored decision into effects.
func (l *Loop) act(u *unit) {
	d := &u.decision
	published := make(map[Outcome]bool, len(d.State.Outbox))
	for _, o := range d.State.Outbox {
		delivered, known := u.published[o]
		if published[o] = delivered; !known {
			l.out.Publish = append(l.out.Publish, o)
		}
	}
	u.published = published
	for _, s := range d.Starts {
		late := l.clock.Uptime-u.planned > grantLimit || s.Until != 0 && l.clock.Wall > s.Until
		if !late && (len(s.Uses) == 0 || l.slots.held[s.Run]) {
			u.journal[s.Run] = &s.Entry
			l.out.Start = append(l.out.Start, s.Entry)
		}
	}
	for _, run := range u.reported {
		delete(u.journal, run)
		l.out.Forget = append(l.out.Forget, run)
	}
	for _, a := range d.Answers {
		l.answer(u, a)
	}
	l.out.Cancel = append(l.out.Cancel, d.Cancels...)
}

func (l *Loop) answer(u *unit, a Answer) {
	if i := slices.IndexFunc(u.requests, func(q Request) bool { return q.ID == a.ID }); i >= 0 {
		u.requests, l.out.Answers = slices.Delete(u.requests, i, i+1), append(l.out.Answers, a)
	}
}

// plan plans a chain from a value, and returns the next one.
func (l *Loop) plan(u *unit, value []byte, fence Time) ([]byte, error) {
	s, err := Decode(u.name, value)
	if err != nil {
		u.decision = Decision{}
		return nil, err
	}
	if fence != 0 {
		s = s.Fenced(fence)
	}
	for _, r := range s.Rounds {
		for _, w := range r.Work {
			if w.held() && w.Token > u.token {
				l.cluster.Heard(w.Holder)
			}
		}
	}
	u.token = s.Token
	u.decision = Plan(u.chain, s, Input{
		Cluster: l.cluster, Me: l.me, Now: l.clock.Wall, Started: l.started, Jumped: l.jumped,
		Journal: u.journal, Slots: l.slots.held, Delivered: u.published, Requests: u.requests,
	})
	u.wake, u.reported = u.decision.Wake, nil
	for _, run := range slices.SortedFunc(maps.Keys(u.journal), compareRuns) {
		if u.journal[run].Result != 0 {
			u.reported = append(u.reported, run)
		}
	}
	l.slots.changed = true
	return u.decision.State.Encode(u.name), nil
}

// needsUpdate plans a chain from its newest copy, and reports whether that has to be written.
func (l *Loop) needsUpdate(u *unit) bool {
	before, _ := Decode(u.name, u.value) // Change reports the error
	next, _ := l.plan(u, u.value, 0)
	d := &u.decision
	// A copy that is not known to be stored may vanish, with the firings that it shows as handled.
	doubtful := !u.stored && decides(l.cluster, u.chain.firsts()) &&
		(len(before.Rounds) > 0 || slices.ContainsFunc(before.Outbox, func(o Outcome) bool { return !u.published[o] }))
	if doubtful || u.rewrite || len(d.Starts)+len(d.Answers)+len(u.reported) > 0 {
		return true
	}
	l.out.Cancel = append(l.out.Cancel, d.Cancels...)
	before.forget(u.published, l.clock.Wall) // that alone is not worth a write
	return !bytes.Equal(next, before.Encode(u.name))
}

// read notes the time, and whether the wall clock was set.
func (l *Loop) read(now Clock) {
	expected := l.clock.Wall + now.Uptime - l.clock.Uptime
	switch step := now.Wall - expected; {
	case step > jumpLimit:
		l.jumped = Span{expected, now.Wall}
	case step < -jumpLimit:
		l.jumped, l.started = Span{}, min(l.started, now.Wall)
		l.ClusterChanged()
	}
	l.clock = now
}

// Ready returns the effects of all calls since the last one, and of the time that has passed.
func (l *Loop) Ready(now Clock) Effects {
	l.read(now)
	for _, u := range l.ordered {
		l.expire(u)
		l.review(&u.key, func() bool { return l.needsUpdate(u) })
	}
	l.review(&l.slots.key, l.slotsNeedUpdate)
	out := l.out
	l.out = Effects{}
	return out
}

// review begins an update of a key if it is due and needed.
func (l *Loop) review(k *key, needed func() bool) {
	sleep := func(d Time) { l.out.Sleep = min(cmp.Or(l.out.Sleep, d), d) }
	switch {
	case k.busy:
		return
	case l.clock.Uptime < k.retry:
		sleep(k.retry - l.clock.Uptime)
		return
	case k.changed || k.wake != 0 && k.wake <= l.clock.Wall:
		k.busy, k.changed = needed(), false
	}
	if k.busy {
		l.out.Update = append(l.out.Update, k.name)
	} else if k.wake != 0 {
		sleep(k.wake - l.clock.Wall)
	}
}

// expire gives up the requests whose writes have kept failing. One that waits for a slot stays.
func (l *Loop) expire(u *unit) {
	if u.pause == 0 || u.busy {
		return
	}
	for _, q := range slices.Clone(u.requests) {
		if l.clock.Wall > q.At+RequestLimit {
			l.answer(u, Answer{q.ID, Unconfirmed})
		}
	}
}
