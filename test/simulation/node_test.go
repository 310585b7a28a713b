package simulation

import (
	"maps"
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// node is a machine.
type node struct {
	*world
	index   int
	name    string
	offset  Time // of its wall clock
	wrong   bool // the clock is off by itself
	dead    bool
	agent   *agent // nil: none is running
	disk    *disk
	running []*process // also those that have ended without an agent, until one adopts them

	members          []string // in its configuration
	voting           []string // those with a vote in its roster; see changeRoles
	drained          *node    // as far as it knows; nil: none
	edition          int
	missing          election.Lacks // the jobs that it can't start
	loaded, reloaded Time
	zone             Time                   // how much later a local time is with its zone data
	pauses           map[core.JobID][]pause // as far as they have reached it
}

// pause is a pause as one node knows it.
type pause struct {
	core.Span
	heard Time
}

// disk is a data directory.
type disk struct {
	holder          core.Holder
	journal, synced []core.Entry // with and without what a power failure drops
	local           map[string][]byte
	acceptor        register.Disk
	cells           map[string]register.Cell
	delayed         map[string]Time // by key; nil unless there is an outage

	releases []core.Release // of all nodes, as far as they have arrived

	history   *history.DB // nil in a scenario without records
	replicaID string      // of that history
}

// agent is one start of the agent on a node.
type agent struct {
	*node
	loop    *core.Loop
	gossip  *register.Node
	roster  core.PresenceTracker
	voter   voter // with the real election
	roles   map[core.JobID]core.Role
	leads   bool
	lacks   election.Lacks // node.missing, as far as it has noticed
	booted  Time
	frozen  Time
	wake    Time
	planned map[string]plan // by key
	offered []core.Run      // the grants that it has proposed
	watched map[string]int  // the revisions of the shared store that it has seen

	outvoted, outageBegan Time
	delayedAfter          map[string]Time // disk.delayed of the previous agent
	fallbacks             map[core.JobID]core.Fallback
	memory                map[string][]byte // the states of the lane Alone

	alternates map[core.JobID][]string // by job
	incomplete []publishedOutcome
	merged     [machines]Time // when it last fetched the history of each node
}

// plan says when a key was last planned.
type plan struct{ at, order Time }

func (n *node) now() Time    { return n.time + n.offset }
func (n *node) awake() bool  { return n.agent != nil && n.agent.frozen <= n.time }
func (a *agent) alive() bool { return a.node.agent == a }

func (a *agent) clock() core.Clock { return core.Clock{Wall: a.now(), Uptime: a.time - a.booted} }

func (a *agent) Role(key string, job core.JobID) core.Role {
	switch {
	case core.LaneOf(key) == core.Alone:
		return core.Owner
	case a.fallbacks[core.JobID(key)].Active():
		return core.Bystander
	}
	return a.roles[job]
}

func (a *agent) Presence(h core.Holder) core.Presence {
	p := a.roster.Presence(h)
	if p == core.Gone {
		a.gone[h] = a.time
	}
	return p
}

// Holders returns the journals of all nodes. The agent learns of them from the history.
func (a *agent) Holders(Time) (holders []core.Holder) {
	for _, n := range a.nodes {
		if n.disk != nil && a.store == gossip && !n.isConfined() {
			holders = append(holders, n.disk.holder)
		}
	}
	return holders
}

func (a *agent) RecordDelay() Time { return a.recordDelay }

func (a *agent) Heard(h core.Holder) { a.roster.Heard(h) }

// The agent stands between a store and the loop, so that the checks see each write.

func (a *agent) Observe(key string, value []byte)  { a.loop.Observe(key, value) }
func (a *agent) Rewrite(key string)                { a.loop.Rewrite(key) }
func (a *agent) Failed(key string, now core.Clock) { a.loop.Failed(key, now) }

func (a *agent) Stored(key string, now core.Clock) {
	if a.firstWrite[key] == 0 {
		a.firstWrite[key] = a.time
	}
	if a.loop.Stored(key, now); a.regroups && a.loop.State(key).Progress.Next != 0 {
		a.scheduled[key] = append(a.scheduled[key], core.Span{First: a.planned[key].at, Last: a.planned[key].at})
	}
}

func (a *agent) Change(key string, value []byte, fence Time, now core.Clock) ([]byte, error) {
	next, err := a.loop.Change(key, value, fence, 0, now)
	a.planned[key] = plan{a.time, a.next()}
	a.proposed(a, key, value, next, fence, err)
	return next, err
}

func (n *node) boot() {
	if n.agent != nil || n.dead {
		return
	}
	n.addToTrace("boot", n.name)
	if n.disk == nil {
		n.disk = &disk{holder: core.Holder(n.next()), local: make(map[string][]byte), cells: make(map[string]register.Cell)}
		n.holders[n.disk.holder] = n
		n.addHistory()
		n.loaded, n.reloaded, n.emptied = n.now(), 0, n.time
	}
	a := &agent{node: n, booted: n.time, lacks: n.missing, planned: make(map[string]plan), watched: make(map[string]int),
		fallbacks: make(map[core.JobID]core.Fallback), memory: make(map[string][]byte), delayedAfter: n.disk.delayed,
		roster: core.PresenceTracker{SuspectAfter: suspectAfter, SilentAfter: silentAfter, GoneAfter: goneAfter}}
	n.agent, a.loop = a, core.NewLoop(n.disk.holder, a, n.disk.journal, a.clock())
	a.loop.Configure(n.configuration(), sizes[n.edition], a.clock())
	for _, e := range n.disk.journal {
		i := slices.IndexFunc(n.running, func(p *process) bool { return p.Run == e.Run && p.holder == n.disk.holder })
		switch {
		case e.Result != 0:
		case i < 0:
			a.end(e.Run, core.Lost, false)
		case n.running[i].result != 0:
			a.reap(n.running[i])
		}
	}
	n.running = slices.DeleteFunc(n.running, func(p *process) bool { return p.result != 0 })
	a.recoverRecords()
	switch n.store {
	case local:
		for _, key := range slices.Sorted(maps.Keys(n.disk.local)) {
			a.Observe(key, n.disk.local[key])
		}
	case gossip:
		saved := n.disk.acceptor
		if saved.Cells = nil; len(n.disk.cells) == 0 { // it has not taken part yet
			n.emptied = n.time
		}
		for _, key := range slices.Sorted(maps.Keys(n.disk.cells)) {
			saved.Cells = append(saved.Cells, n.disk.cells[key])
		}
		a.gossip = register.New(register.Config{Name: n.name, Process: uint64(n.next()), Nodes: n.members, Owns: a.owns, Worker: n.isWorker,
			Confined: n.readableBy, Skew: skew, Margin: skew, Timeout: 200, BeatEvery: 500, RecoverAfter: n.recoverAfter()}, saved, a)
	}
	n.after(1, a, func() {})
}

type damage int

const (
	agentOnly damage = iota
	power
	diskOnly // the jobs go on, as they do when an agent without a data directory crashes
	powerAndDisk
)

func (n *node) crash(down Time, d damage) {
	if n.agent == nil {
		return
	}
	n.addToTrace("crash", n.name, d)
	for _, run := range n.agent.offered { // the next agent can't know that they did not start
		n.interrupted[run] = n.interrupted[run] || n.ran[run] == nil
	}
	n.agent = nil
	if d == power || d == powerAndDisk {
		for _, e := range slices.Concat(n.disk.journal, n.disk.synced) {
			n.interrupted[e.Run] = true
		}
		n.disk.journal = slices.Clone(n.disk.synced)
		for _, p := range n.running {
			if p.result == 0 {
				p.result = core.Lost
			}
		}
		n.running = nil
	}
	if d >= diskOnly {
		n.wiped, n.lostDisk[n.disk.holder] = n.time, true
		n.disk = nil
		n.loseRecords()
	}
	n.after(down, nil, n.boot)
}

// survives reports whether the agent lives to cause one more effect.
func (a *agent) survives() bool {
	if a.trap > 0 && a.alive() {
		if a.trap--; a.trap == 0 {
			a.crash(a.upTo(500), damage(a.rand.IntN(2)))
		}
	}
	return a.alive()
}

// step carries out the effects of whatever has happened to the agent.
func (a *agent) step() {
	if !a.alive() {
		return
	}
	sleep := end
	if a.gossip != nil {
		a.exchange()
	}
	if e := a.loop.Ready(a.clock()); a.carryOut(e) && e.Sleep > 0 {
		sleep = e.Sleep
	}
	if a.gossip != nil && a.alive() {
		sleep = min(sleep, a.exchange())
	}
	if at := a.time + sleep; a.wake <= a.time || at < a.wake {
		a.wake = at
		a.after(sleep, a, func() {})
	}
}

func (a *agent) carryOut(e core.Effects) (alive bool) {
	for _, answer := range e.Answers {
		a.answered(answer)
	}
	a.disk.releases = append(a.disk.releases, e.Release...)
	if len(e.Publish) > 0 && a.survives() {
		a.publish(a.node, e.Publish)
		a.recordOutcomes(e.Publish)
		a.after(100+a.upTo(400), a, func() {
			a.deliver(e.Publish)
			a.loop.Delivered(e.Publish)
		})
	}
	a.checkRunOnce(e.Start)
	if len(e.Start) > 0 && a.survives() {
		for _, start := range e.Start {
			if core.LaneOf(start.Chain) != core.Alone {
				a.disk.journal = append(a.disk.journal, start.Entry)
			}
		}
		if a.store == local || a.oneIn(2) { // else the sync comes later
			a.disk.synced = slices.Clone(a.disk.journal)
		}
		for _, entry := range e.Start {
			if a.survives() {
				a.start(entry)
			} else {
				a.interrupted[entry.Run] = true
			}
		}
	}
	if !a.alive() {
		return false
	}
	for _, p := range a.running {
		if slices.Contains(e.Cancel, p.Run) && !p.cancelled {
			p.cancelled = true
			a.replacing(p)
			a.after(a.upTo(300), nil, func() { p.end(core.Cancelled) })
		}
	}
	a.disk.journal = slices.DeleteFunc(a.disk.journal, func(x core.Entry) bool { return slices.Contains(e.Forget, x.Run) })
	if len(e.Update) > 0 && a.survives() {
		a.update(e.Update)
	}
	return a.alive()
}

// process is a run of a job. It goes on when its agent crashes.
type process struct {
	core.Entry
	kind      core.WorkKind
	node      *node
	holder    core.Holder
	plan      plan
	away      Time // of its node, when it started
	result    core.Result
	ended     Time // 0: not yet, or by a power failure
	seen      Time // the plan.order at which an agent learned of that
	cancelled bool
	noRetry   bool // its exit code is in retry.exceptCodes
	record    core.Record
	arrived   [machines]arrival
	stored    history.Run // its own record in the real history
}

func (a *agent) start(e core.Start) {
	p := &process{Entry: e.Entry, kind: e.Kind, node: a.node, holder: a.disk.holder, plan: a.planned[e.Chain], away: a.away[a.index]}
	p.record = core.Record{
		Firing: e.Firing, RequestedAt: e.RequestedAt, Request: e.Request, Attempt: e.Attempt,
		Started: a.now(), Manual: e.Kind == core.Manual, Node: a.name, IsTrial: core.IsTrial(e.Request),
	}
	if core.LaneOf(e.Chain) == core.Alone {
		p.record.AloneSince = a.fallbacks[e.Job].AloneSince(a.loop, e)
	}
	hasValues := a.checkValues(e)
	p.record.ID = recordID(p)
	a.started(p)
	a.addRecord(p)
	a.recordStart(p)
	a.running = append(a.running, p)
	j, result := a.jobs[e.Job], core.Succeeded
	lasts := j.lasts
	if !hasValues {
		result, p.noRetry, lasts = core.Failed, true, 0
	} else if a.mixed && a.time > relief {
		lasts = 10
	} else if j.fails > 0 && a.oneIn(j.fails) {
		result, p.noRetry = core.Failed, a.records && a.oneIn(5)
	} else if a.isSickFor(j) {
		result = core.Failed
	}
	a.after(lasts, nil, func() { p.end(result) })
}

func (p *process) end(result core.Result) {
	n := p.node
	if p.result != 0 {
		return
	}
	p.result, p.ended = result, n.time
	if a := n.agent; a != nil {
		n.after(0, a, func() {
			n.running = slices.DeleteFunc(n.running, func(other *process) bool { return other == p })
			if p.holder == n.disk.holder {
				a.reap(p)
			}
		})
	}
}

// reap records the end of a process, and tells the loop.
func (a *agent) reap(p *process) {
	a.recordEnd(p, p.result)
	p.record.Result, p.record.Ended, p.record.NoRetry = p.result, a.now(), p.noRetry
	p.record.RetryFollows = a.jobs[p.Job].IsSource && !p.noRetry && a.loop.NextAttempt(p.Run, p.result, a.now()) != 0
	p.record.SeenToEnd = core.LaneOf(p.Chain) == core.Shared
	p.arrived[a.index].end = a.time
	if p.result == core.Cancelled { // A replaced run leaves no record.
		p.arrived = [machines]arrival{}
	}
	if p.noRetry {
		a.loop.PreventRetry(p.Run)
	}
	a.end(p.Run, p.result, p.noRetry)
	if a.records && (a.regroups || a.wipes || a.jobs[p.Job].preferLeader) { // Work in another state may have waited for it.
		a.touchStatesOf(p.Job)
	}
}

// end adds the end of a run to the journal, without a sync.
func (a *agent) end(run core.Run, result core.Result, noRetry bool) {
	for i := range a.disk.journal {
		if e := &a.disk.journal[i]; e.Run == run {
			e.Result, e.EndedAt, e.NoRetry = result, a.now(), noRetry
		}
	}
	if p := a.ran[run]; p != nil {
		p.seen = a.serial
	}
	a.loop.Ended(run, result, a.now())
}
