package scheduler

import (
	"container/list"
	"runtime"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/container"
	"github.com/yacron2/yacron2/store"
)

// buildParts constructs the parts of the Dispatcher. Each part receives only parts that were built before it,
// which prevents circular calls. There are two exceptions: the loop calls roles, and stores calls back into
// the Dispatcher to follow renames before a write, and to carry out its effects immediately.
func (d *Dispatcher) buildParts() {
	logs := &finishedLogs{limit: logBytes, of: make(map[*trackedJob]*list.Element)}
	d.buildKnowledge(logs)
	d.buildRecording()
	d.buildStarting(logs)
	d.stores = &stores{
		self: d.self, tasks: d.tasks, events: d.events, loop: d.loop, clock: d.clock,
		plan: d.plan, roles: d.roles, outcomes: d.outcomes, written: func() { d.carryOut() }, followNames: d.followNames,
		storeStatus: &d.roles.store, memory: store.NewLocal(nil, nil), stateErrors: make(map[string]error), updates: make(map[uint64]bool),
	}
	d.contact = &contact{
		self: d.self, tasks: d.tasks, history: d.history, loop: d.loop, clock: d.clock, store: &d.roles.store,
		confirming: make(map[core.Holder]bool),
	}
}

// buildKnowledge builds the loop, and the parts that know the jobs and the cluster.
func (d *Dispatcher) buildKnowledge(logs *finishedLogs) {
	d.roles = new(roles)
	d.loop = core.NewLoop(d.me, d.roles, nil, d.clock.reading())
	cluster := newClusterView(d.self, d.history, d.loop)
	d.plan = &jobTable{
		self: d.self, history: d.history, loop: d.loop, clock: d.clock, cluster: cluster, logs: logs,
		byID: make(map[core.JobID]*trackedJob), found: foundNames{seen: make(map[string]core.Naming)},
	}
	*d.roles = roles{clusterView: cluster, plan: d.plan, lacks: d.cfg.Lacks}
	d.inspector = &inspector{self: d.self, history: d.history, loop: d.loop, plan: d.plan, roles: d.roles}
}

// buildRecording builds the parts that record missed and skipped firings.
func (d *Dispatcher) buildRecording() {
	d.outcomes = &recorder{
		self: d.self, history: d.history, events: d.events, loop: d.loop,
		plan: d.plan, roles: d.roles, inspector: d.inspector, sharedUpTo: d.cfg.Shared,
	}
	d.ticker = &ticker{self: d.self, loop: d.loop, clock: d.clock, plan: d.plan, roles: d.roles, outcomes: d.outcomes}
}

// buildStarting builds the parts that request runs, and the supervisor that starts the processes.
func (d *Dispatcher) buildStarting(logs *finishedLogs) {
	d.requests = &requests{
		self: d.self, mu: &d.mu, history: d.history, loop: d.loop, outcomes: d.outcomes,
		decisions: make(map[uint64]*decision),
	}
	d.runs = &supervisor{
		self: d.self, tasks: d.tasks, cfg: &d.cfg, history: d.history, events: d.events, loop: d.loop,
		plan: d.plan, outcomes: d.outcomes, logs: logs, containers: container.NewRuns(d.cfg.TempDir),
		byRun: make(map[core.Run]*activeRun), asked: make(map[uint64]*activeRun),
		unwanted: make(map[core.JobID]cancellation), left: make(map[string]journaled),
		width: max(4, runtime.GOMAXPROCS(0)), patience: slowStart, detach: make(chan struct{}), leave: make(chan struct{}),
	}
	d.manual = &manualStarts{
		self: d.self, mu: &d.mu, history: d.history, loop: d.loop,
		plan: d.plan, roles: d.roles, inspector: d.inspector, requests: d.requests, runs: d.runs, synced: d.cfg.Synced,
	}
	d.reboots = &reboots{
		self: d.self, tasks: d.tasks, events: d.events,
		plan: d.plan, roles: d.roles, outcomes: d.outcomes, requests: d.requests, runs: d.runs,
		pending: make(map[string]*pendingReboot), fired: make(map[uint64]string),
	}
	d.Chains = Chains{
		self: d.self, mu: &d.mu,
		plan: d.plan, inspector: d.inspector, requests: d.requests, manual: d.manual,
	}
}

// restore loads the previous agent's journal and local states into the loop.
func (d *Dispatcher) restore() {
	states, journal := d.runs.load()
	for _, granted := range journal {
		d.loop.Adopt(granted)
	}
	d.contact.restore()
	for key, value := range states {
		if state, err := core.Decode(key, value); err == nil && state.AdoptGrants(d.me) {
			states[key] = state.Encode(key)
		}
	}
	d.stores.disk = store.NewLocal(states, d.history.LocalKV.Set)
	d.stores.diskFence = millis(d.history.LocalKV.Fence())
	for key, value := range states {
		d.loop.Observe(key, value)
	}
}
