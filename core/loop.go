package core

import (
	"cmp"
	"slices"
)

// Loop runs Plan for all chains of one agent. Its caller passes it events, then calls Ready and carries out the
// effects. It is not safe for concurrent use.
type Loop struct {
	agent   Agent
	cluster Cluster
	clock   Clock

	chains  map[string]*trackedChain
	ordered []*trackedChain // by key
	slots   trackedSlots

	// Ready reviews only the touched chains, until the first of the others is due.
	touched    []*trackedChain
	touchedAll bool
	wake       Time // the earliest trackedKey.wake
	retryAt    Time // the earliest trackedKey.retryAt

	inOtherChain       map[string]bool // by key; see Input.JobIsInOtherChain
	assignmentRequests []Run           // that have yet to reach the states of their jobs
	out                Effects
}

// Clock is a reading of a node's clocks.
type Clock struct {
	Wall   Time
	Uptime Time // of the agent; it is never set, and includes the time in which the machine was suspended
}

// Effects are what a Loop asks for. They must be carried out in this order.
type Effects struct {
	Answers []Answer
	Publish []Outcome // add to the history, unless it has them, and then call Loop.Delivered
	Start   []Start   // add to the journal, then start the processes
	Cancel  []Run
	Forget  []Run    // remove from the journal; this needs no sync
	Update  []string // update these keys in their stores; see Loop.Change
	Sleep   Time     // call Ready again after this time at the latest; 0: only after another call
}

// trackedChain is a chain, this node's copy of its state, and what this node has to add to that.
type trackedChain struct {
	trackedKey
	chain   *Chain // without jobs if it was removed
	decoded *decodedState
	touched bool // it is in Loop.touched

	// These become the fields of Input with the same names. The maps are nil while they are empty.
	journal            map[Run]*Entry
	unusedGrants       map[Run]bool
	requests           []Request
	assignmentRequests []Run
	assignedFirings    map[Mark]bool

	// borrowed is OtherLanes.Borrowed, for a chain in the lane Alone.
	borrowed map[Mark]bool

	// published has the outcomes in the outbox that went to Effects.Publish. The value is true once they are delivered.
	published map[Outcome]bool
	// withheld has the outcomes that are not published yet.
	withheld []withheldOutcome

	// decision is that of the newest Change, until it is stored. outboxBefore is what that Change has read.
	decision     *Decision
	outboxBefore Outbox

	// These are from the newest plan, whether or not it led to a write.
	nextFiring    Time // 0 unless this node owns the state
	tickets       []Ticket
	endsReported  []Run
	foreignGrants []foreignGrant
	decidedEarly  bool // the state has ClockRepair.DecidedEarly
}

// NewLoop returns the loop of an agent that has just started. journal has what the previous agents left in
// it. The caller adopts the processes of its runs, and calls Ended with Lost for those that it can't find.
func NewLoop(me Holder, cluster Cluster, journal []Entry, now Clock) *Loop {
	l := &Loop{
		agent: Agent{Holder: me, Started: now.Wall}, cluster: cluster, clock: now,
		chains: make(map[string]*trackedChain), slots: newTrackedSlots(),
	}
	for _, e := range journal {
		l.Adopt(e)
	}
	return l
}

// Continue says that the previous agent handed over at an instant, so that there was no downtime since.
func (l *Loop) Continue(at Time) {
	l.agent.Resumed = l.agent.Started
	l.agent.Started = min(l.agent.Started, at)
}

// touch returns the chain with a key, and lets the next Ready review it. An unknown key counts as a removed chain.
func (l *Loop) touch(key string) *trackedChain {
	t := l.chains[key]
	if t == nil {
		t = &trackedChain{trackedKey: trackedKey{key: key, changed: true}, chain: removedChain(key, l.agent.Started, Timetable{})}
		i, _ := slices.BinarySearchFunc(l.ordered, t, compareKeys)
		l.ordered = slices.Insert(l.ordered, i, t)
		l.chains[key] = t
	}
	if !t.touched {
		t.touched = true
		l.touched = append(l.touched, t)
	}
	return t
}

func compareKeys(a, b *trackedChain) int { return cmp.Compare(a.key, b.key) }

// Ready returns the effects of all calls since the last one, and of the time that has passed.
func (l *Loop) Ready(now Clock) Effects {
	l.setClock(now)
	for _, t := range l.chainsToReview() {
		t.touched = false
		l.expireRequests(t)
		l.review(&t.trackedKey, func() bool { return l.needsUpdate(t) })
	}
	l.touched = nil
	l.forwardAssignmentRequests()
	l.review(&l.slots.trackedKey, l.slotsNeedUpdate)

	out := l.out
	l.out = Effects{}
	if l.wake != 0 {
		out.Sleep = max(1, l.wake-now.Wall)
	}
	if l.retryAt != 0 {
		out.Sleep = sooner(out.Sleep, l.retryAt-now.Uptime)
	}
	return out
}

// chainsToReview returns the touched chains. If a timer has expired it returns all, whose review sets the timers anew.
func (l *Loop) chainsToReview() []*trackedChain {
	if l.touchedAll || hasCome(l.wake, l.clock.Wall) || hasCome(l.retryAt, l.clock.Uptime) {
		l.touchedAll = false
		l.wake, l.retryAt = 0, 0
		return l.ordered
	}
	slices.SortFunc(l.touched, compareKeys)
	return l.touched
}

// hasCome reports whether an instant, which may be 0 for none, is not in the future.
func hasCome(at, now Time) bool { return at != 0 && at <= now }

// review begins an update of a key if something has changed or is due, and a write is needed for that.
func (l *Loop) review(k *trackedKey, needsUpdate func() bool) {
	if k.updating {
		return
	}
	if l.clock.Uptime < k.retryAt {
		l.retryAt = sooner(l.retryAt, k.retryAt)
		return
	}
	if k.changed || hasCome(k.wake, l.clock.Wall) {
		k.updating = needsUpdate()
		k.changed = false
	}
	if k.updating {
		l.out.Update = append(l.out.Update, k.key)
	} else if k.wake != 0 {
		l.wake = sooner(l.wake, k.wake)
	}
}

// jumpLimit is how far the wall clock must move against the uptime to count as set.
const jumpLimit Time = 5000

// setClock notes the time, and whether the wall clock was set.
func (l *Loop) setClock(now Clock) {
	expected := l.clock.Wall + now.Uptime - l.clock.Uptime
	l.clock = now
	if now.Wall > expected+jumpLimit {
		l.agent.ClockJump = Span{expected, now.Wall}
	}
	if now.Wall >= expected-jumpLimit {
		return
	}
	l.agent.ClockJump = Span{}
	l.agent.Started = min(l.agent.Started, now.Wall)
	l.agent.Reloaded = min(l.agent.Reloaded, now.Wall)
	l.ClusterChanged()
	for _, t := range l.ordered {
		for i, q := range t.requests { // Their receipts may have expired while the clocks were ahead.
			t.requests[i].firstProposed = min(q.firstProposed, now.Wall-receiptsKept)
		}
	}
}
