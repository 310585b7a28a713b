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
	ordered []*trackedChain // The chains are sorted by key.

	slots     trackedSlots // slots tracks the shared limits.
	nodeSlots trackedSlots

	contactTimers map[Run]*contactTimer
	// inheritedContact is the uptime of the previous agent's last contact, or nil if that is not known.
	inheritedContact *Time
	absences         absences

	// Ready reviews only the chains marked as touched, unless a timer has expired.
	touched    []*trackedChain
	touchedAll bool
	wake       Time // wake is the earliest trackedKey.wake.
	retryAt    Time // retryAt is the earliest trackedKey.retryAt.

	inOtherChain       map[string]bool   // This holds Input.JobIsInOtherChain for each key.
	namings            map[string]Naming // This holds Input.Naming for each key.
	assignmentRequests []Run             // These have not been forwarded to the states of their jobs yet.
	out                Effects
}

// Clock is a reading of a node's clocks.
type Clock struct {
	Wall Time
	// Uptime is how long the agent has run. It is monotonic, and includes the time for which the
	// machine was suspended.
	Uptime Time
}

// Effects are the actions that a Loop asks its caller to perform. The caller must carry them out in the order of the
// fields, except that it may deliver Answers after Start.
type Effects struct {
	Answers []Answer
	// The caller adds each Release to the history, which must store it before replicating it; see
	// JobFacts.Releases.
	Release []Release
	// The caller adds each outcome to the history if it is missing there, and then calls Loop.Delivered.
	Publish []Outcome
	// The caller adds each run to the journal, and then starts its process.
	Start     []Start
	Cancel    []Run
	Interrupt []Interruption
	// The caller asks a majority how long these holders have been absent, and then calls
	// Loop.AbsenceConfirmed.
	Confirm []Holder
	// The caller searches the archive for the records of these jobs and firings, and calls Loop.Touch
	// if it finds any.
	Recall []Mark
	// The caller removes these runs from the journal. The removal does not have to be synced to disk.
	Forget []Run
	// The caller updates these keys in their stores; see Loop.Change.
	Update []string
	// Sleep is the longest time until the caller must call Ready again. If it is 0, the caller waits
	// for an event.
	Sleep Time
}

// trackedChain holds a chain, this node's copy of its state, and the local changes that are not stored yet.
type trackedChain struct {
	trackedKey
	chain   *Chain // The chain has no jobs if it was removed.
	decoded *decodedState
	touched bool // The chain is in Loop.touched.

	// These become the fields of Input with the same names. The maps are nil while they are empty.
	journal            map[Run]*Entry
	unusedGrants       map[Run]bool
	requests           []Request
	assignmentRequests []Run
	assignedFirings    map[Mark]bool

	// proposedGrants holds the unused grants that are not released yet.
	proposedGrants map[Run]proposedGrant

	// borrowed is OtherLanes.Borrowed, for a chain in the Alone lane.
	borrowed map[Mark]bool

	// published holds the outcomes in the outbox that were passed to Effects.Publish. The value is true once
	// the outcome is delivered.
	published map[Outcome]bool
	// withheld holds the outcomes that are not published yet.
	withheld []withheldOutcome

	// decision is the result of the latest call of Change, kept until it is stored. outboxBefore is the outbox
	// as that call read it.
	decision     *Decision
	outboxBefore Outbox

	// The following fields come from the newest plan, whether or not it led to a write.
	nextFiring    Time // nextFiring is 0 unless this node owns the state.
	tickets       []Ticket
	endsReported  []Run
	foreignGrants []foreignGrant
	valueWaits    map[Run]valueWait
	awaitsRecords bool // See Decision.AwaitsRecords.
	decidedEarly  bool // ClockRepair.DecidedEarly of the state is not empty.
}

// NewLoop returns the loop of an agent that has just started. The journal argument lists the entries that
// earlier agent processes left behind. The caller adopts the processes of those runs, and calls Ended with
// Lost for each process that it cannot find.
func NewLoop(me Holder, cluster Cluster, journal []Entry, now Clock) *Loop {
	l := &Loop{
		agent: Agent{Holder: me, Started: now.Wall}, cluster: cluster, clock: now,
		chains: make(map[string]*trackedChain), slots: newTrackedSlots(), nodeSlots: newTrackedSlots(),
	}
	for _, e := range journal {
		l.Adopt(e)
	}
	return l
}

// Continue tells the Loop that the previous agent process handed over at the given time. The time since then
// does not count as downtime.
func (l *Loop) Continue(at Time) {
	l.agent.Resumed = l.agent.Started
	l.agent.Started = min(l.agent.Started, at)
}

// touch returns the chain with the given key, and marks it for review by the next call of Ready. An unknown
// key counts as a removed chain.
func (l *Loop) touch(key string) *trackedChain {
	t := l.chains[key]
	if t == nil {
		t = &trackedChain{key: key, changed: true, chain: removedChain(key, l.agent.Started, Timetable{})}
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

// Ready returns the effects of the events and expired timers since Ready was last called.
func (l *Loop) Ready(now Clock) Effects {
	l.setClock(now)
	l.reviewChains()
	for l.assignNodeSlots() {
		l.reviewChains()
	}
	l.forwardAssignmentRequests()
	l.releaseTickets()
	l.review(&l.slots.trackedKey, l.slotsNeedUpdate)
	nextTimer := sooner(l.retryAt, sooner(l.interruptRunsOutOfContact(), l.askToConfirmAbsences()))

	out := l.out
	l.out = Effects{}
	if l.wake != 0 {
		out.Sleep = max(1, l.wake-now.Wall)
	}
	if nextTimer != 0 {
		out.Sleep = sooner(out.Sleep, nextTimer-now.Uptime)
	}
	return out
}

func (l *Loop) reviewChains() {
	for _, t := range l.chainsToReview() {
		t.touched = false
		l.expireRequests(t)
		l.releaseGrants(t)
		l.review(&t.trackedKey, func() bool { return l.needsUpdate(t) })
	}
	l.touched = nil
}

// chainsToReview returns the touched chains. If a timer has expired, it returns all chains, and reviewing them
// sets the timers again.
func (l *Loop) chainsToReview() []*trackedChain {
	if l.touchedAll || hasCome(l.wake, l.clock.Wall) || hasCome(l.retryAt, l.clock.Uptime) {
		l.touchedAll = false
		l.wake, l.retryAt = 0, 0
		return l.ordered
	}
	slices.SortFunc(l.touched, compareKeys)
	return l.touched
}

// hasCome reports whether the given time is non-zero and has been reached.
func hasCome(at, now Time) bool { return at != 0 && at <= now }

// review checks a key whose inputs have changed or whose timer has expired, and requests an update if a write
// is needed.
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

// jumpLimit is how far the wall clock must deviate from the uptime to count as a clock jump.
const jumpLimit Time = 5000

// setClock stores the current time and detects jumps of the wall clock.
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
		for i, q := range t.requests {
			// The receipts of the requests may have expired while the clocks were ahead.
			t.requests[i].firstProposed = min(q.firstProposed, now.Wall-receiptsKept)
		}
	}
}
