package scheduler

import (
	"cmp"
	"maps"
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Plan is the part of the configuration that the Dispatcher needs: the jobs, and a few settings of the cluster.
// Dispatcher.Apply puts a Plan into effect.
type Plan struct {
	Jobs      []*jobspec.Job // The jobs are in configuration order, and have unique names.
	Elect     bool           // An election is configured.
	InCluster bool           // A cluster is configured, with or without an election.
	// Backend names the cluster backend that stores the states; "" without election.
	Backend string
	// JobSet is the ID under which the cluster records which @reboot jobs have run; "" if there is
	// no election.
	JobSet string
	Node   string // Node is this node's new name, or empty to keep the current name.
	// Incomplete is set if some jobs are missing from Jobs because they could not be loaded. Their chains
	// wait, instead of counting as removed.
	Incomplete bool
}

// jobTable holds the jobs and chains of the Plan in effect.
type jobTable struct {
	*self
	history *history.DB
	loop    *core.Loop
	clock   *clock
	cluster *clusterView
	logs    *finishedLogs

	applied    bool
	loaded     Plan
	elect      bool
	backend    history.Backend
	jobSet     string
	incomplete bool
	lacking    map[string]bool // lacking caches the results of lacks, by key.

	unstoredKept bool // The stored unstoredValue is up to date.
	delayedKept  bool // The stored delayedValue is up to date.

	jobs   []*trackedJob // The jobs are in configuration order, followed by the retired jobs.
	byID   map[core.JobID]*trackedJob
	found  foundNames
	chains []*jobChain
	// finishing holds the chains whose delayed firings a stopping agent still starts in turn.
	finishing map[core.JobID]bool
	// kept holds the old job definitions of rounds that were open during a reload, by state key; see
	// core.Chain.Kept. They are not stored on disk, because they can contain secrets.
	kept map[string]map[core.Run]*jobspec.Job
}

// Apply puts a plan into effect, before or after Start; active runs keep the
// job they were started with.
func (d *Dispatcher) Apply(plan Plan) {
	d.pass() // The firings that are due start under the old plan.
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.isDelaying() {
		d.startRescheduled(plan)
	}
	if plan.Node != "" {
		d.name.Store(&plan.Node)
	}
	if d.plan.leavesBackend(plan) {
		for _, c := range d.plan.chains {
			d.outcomes.leave(c)
		}
		d.loop.ResetShared()
	}
	// This is done under mu, so that jobs and pauses change their names together.
	d.history.SetEntries(crontabEntries(plan.Jobs))
	d.history.Pauses.SetLabels(labelsByJob(plan.Jobs))
	d.cfg.Files.Keep(filesNeeded(plan.Jobs))
	d.plan.resolveNames(plan)
	d.load(plan)
}

// load gives the jobs of a plan to all parts.
func (d *Dispatcher) load(plan Plan) {
	d.plan.load(plan)
	d.runs.passRunsToSuccessors()
	d.roles.assign()
	d.ticker.restart(d.now())
	d.plan.configure()
	d.roles.storeNamings()
}

func (p *jobTable) leavesBackend(next Plan) bool { return p.applied && p.backend.Name != next.Backend }

// load replaces the jobs and the chains. The caller must then call configure to pass them to the loop.
func (p *jobTable) load(plan Plan) {
	now := p.now()
	keepsStates := !p.leavesBackend(plan)
	previous := make(map[string]*jobChain, len(p.chains))
	for _, c := range p.chains {
		previous[c.key()] = c
	}

	p.loaded = plan
	p.elect = plan.Elect
	p.jobSet = plan.JobSet
	p.incomplete = plan.Incomplete
	p.backend = p.history.LocalKV.UseBackend(plan.Backend, now)
	p.lacking = make(map[string]bool)
	p.unstoredKept, p.delayedKept = false, false

	p.replaceJobs(plan.Jobs)
	p.link(plan.Jobs)
	p.releaseMovedJobs(previous, now)
	for _, c := range p.chains {
		c.lane = localLane
		if p.shares(c.firsts[0].job) {
			c.lane = sharedLane
		}
		c.table = c.timetable()
		c.loaded = millis(now)
		if old := previous[c.key()]; old != nil && keepsStates {
			c.succeed(old)
		}
	}
	if !p.applied {
		p.restoreUnstored()
		p.restoreDelayed()
		p.applied = true
	}
	p.retire()
}

// succeed copies the fallback and timetable information from the chain's predecessor before a reload.
func (c *jobChain) succeed(old *jobChain) {
	c.fallback = old.fallback
	if old.table.Sum != c.table.Sum {
		c.previous = old.table
		return
	}
	c.previous = old.previous
	c.loaded = old.loaded
	c.loadedBeforeRestart = old.loadedBeforeRestart
	c.delayedAfter, c.mayHaveDelayed = old.delayedAfter, old.mayHaveDelayed
}

// named returns the chain whose ID appears in the state key, or nil.
func (p *jobTable) named(key string) *jobChain {
	if e := p.withID(core.JobOf(key)); e != nil && e.chain != nil && e.chain.id == e.id {
		return e.chain
	}
	return nil
}

// lacks reports whether the plan is incomplete and the state refers to a job that is missing from it.
func (p *jobTable) lacks(key string) bool {
	if _, known := p.lacking[key]; p.incomplete && !known {
		p.lacking[key] = p.withID(core.JobOf(key)) == nil ||
			slices.ContainsFunc(p.loop.State(key).Membership.Joined, func(m core.Mark) bool { return p.withID(m.Job) == nil })
	}
	return p.lacking[key]
}

// shares reports whether each firing of the job runs on a single elected node rather than on every node.
func (p *jobTable) shares(job *jobspec.Job) bool {
	return p.elect && job.ClusterPolicy != election.EveryNode
}

// nodeFilter returns the node whose records are relevant for the job: this node for a job that runs on every node,
// and "" (all nodes) for a shared job.
func (p *jobTable) nodeFilter(job *jobspec.Job) string {
	if p.shares(job) {
		return ""
	}
	return p.node()
}

// nodeFilterOfLane is nodeFilter for the jobs in a lane.
func (p *jobTable) nodeFilterOfLane(l core.Lane) string {
	if l == localLane {
		return p.node()
	}
	return ""
}

// replaceJobs gives the tracked jobs their new definitions. Open rounds keep the old definitions, unless the
// job was disabled or its node selector changed.
func (p *jobTable) replaceJobs(jobs []*jobspec.Job) {
	kept := make(map[string]map[core.Run]*jobspec.Job)
	for _, c := range p.chains {
		for _, key := range c.keys() {
			if open := p.openWork(key); len(open) > 0 {
				kept[key] = open
			}
		}
	}
	for _, e := range p.jobs {
		e.job, e.chain, e.retired = nil, nil, false
	}
	p.jobs, p.kept = make([]*trackedJob, len(jobs)), kept
	for i, job := range jobs {
		id := p.names().ID(job.Name)
		e := cmp.Or(p.byID[id], &trackedJob{id: id, owner: undecided})
		if e.lastJob != nil && queuesFirings(e.lastJob) {
			e.queued = millis(p.now())
		}
		e.name, e.job, e.lastJob, e.index = job.Name, job, job, i
		p.byID[id], p.jobs[i] = e, e
	}
	for _, open := range kept {
		maps.DeleteFunc(open, func(run core.Run, old *jobspec.Job) bool {
			job := p.byID[run.Job].job
			if job == nil {
				return !old.IsStep()
			}
			nodesChanged := job.Excluded != old.Excluded || job.Nodes.String() != old.Nodes.String()
			return !job.Enabled || nodesChanged
		})
		for run, old := range open {
			old = withPresentNames(old, p.names())
			open[run] = old
			if job := p.byID[run.Job].job; job != nil && run.Attempt == 0 {
				open[run] = updatedDefinition(old, job)
			}
		}
	}
}

// remove forgets a job that is no longer configured, as soon as it has no active runs.
func (p *jobTable) remove(e *trackedJob) {
	e.job, e.chain, e.retired = nil, nil, false
	p.logs.drop(e)
	if len(e.activeRuns) == 0 {
		delete(p.byID, e.id)
	}
}

// tracked returns the job with a present name, or nil. It may have been removed, and still have active runs.
func (p *jobTable) tracked(name string) *trackedJob {
	if e := p.byID[p.names().ID(name)]; e != nil && e.name == name {
		return e
	}
	return nil
}

// configured returns the job with a name in the current plan, or nil.
func (p *jobTable) configured(name string) *trackedJob { return p.tracked(name).ifConfigured() }

// withID is like configured for an ID.
func (p *jobTable) withID(id core.JobID) *trackedJob { return p.byID[id].ifConfigured() }

// ofRun is like configured for the job that a record belongs to.
func (p *jobTable) ofRun(r *history.Run) *trackedJob {
	return p.configured(p.history.JobOf(history.Record{Run: r}))
}

// recorded returns a job for recording an outcome. It returns a placeholder if the job is no longer tracked.
func (p *jobTable) recorded(id core.JobID) *trackedJob {
	if e := p.byID[id]; e != nil {
		return e
	}
	name := p.names().Name(id)
	return &trackedJob{id: id, name: name, lastJob: &jobspec.Job{Name: name}, owner: undecided}
}

// configure passes the chains to the loop.
func (p *jobTable) configure() {
	chains, sizes := make([]*core.Chain, 0, len(p.chains)), make(map[string]int)
	for _, c := range p.chains {
		for _, l := range []core.Lane{sharedLane, localLane, fallbackLane} {
			needed := l == c.lane || l == fallbackLane && c.fallback.Used() || len(p.loop.State(l.Key(c.id)).Rounds) > 0
			if needed && !p.abandons(l.Key(c.id)) {
				chains = append(chains, p.chainIn(c, l))
			}
		}
	}
	// The retired jobs are visited first, so that the current sizes of the limits take precedence.
	for _, e := range slices.Backward(p.jobs) {
		for _, limit := range e.job.Uses {
			sizes[limit.Key()] = limit.Slots
		}
	}
	p.loop.Configure(chains, sizes, p.clock.reading())
	p.wakeLoop()
}

// openFallback prepares the fallback lane for a request, and returns the chain's key in it.
func (p *jobTable) openFallback(c *jobChain) string {
	if !c.fallback.Used() {
		c.fallback.Open()
		p.loop.Set(p.chainIn(c, fallbackLane))
	}
	return fallbackLane.Key(c.id)
}

// jobOrDAG returns the named job or, failing that, a task of the named DAG. It returns nil if neither exists.
func (p *jobTable) jobOrDAG(name string) *trackedJob {
	e := p.configured(name)
	if i := slices.IndexFunc(p.jobs, func(e *trackedJob) bool { return e.job.DAG == name }); e == nil && name != "" && i >= 0 {
		e = p.jobs[i]
	}
	if e == nil || e.chain == nil {
		return nil
	}
	return e
}

// chainIn converts a chain to the core.Chain for the given lane.
func (p *jobTable) chainIn(c *jobChain, l core.Lane) *core.Chain {
	out := &core.Chain{Key: l.Key(c.id), Timetable: c.table, Loaded: c.loaded, Previous: c.previous, MaxWaiting: OwedLimit, SingleNode: l == localLane}
	for _, e := range c.members {
		if !e.retired {
			out.Jobs = append(out.Jobs, p.rulesOf(e.job, l))
		}
	}
	if l != localLane && c.mayRunAlone() {
		out.NeedsNoMajority = true
		out.DelayedAfter, out.MayHaveDelayed = c.delayedAfter, c.mayHaveDelayed
	}
	switch {
	case l == fallbackLane:
		out = c.fallback.Chain(out)
	case l != c.lane: // Only the chain's open rounds are left in this lane.
		out.Timetable, out.Previous = core.Never, c.table
	case l == localLane:
		out.FollowsClockBack = !c.firsts[0].job.Schedule.FixedTime()
		applySplay(out, lengthOf(c.splay))
	default:
		out.LoadedBeforeRestart = c.loadedBeforeRestart
	}
	out.Kept = p.keptRules(out.Key)
	return out
}

// touch makes the loop plan a chain again, in all lanes. c may be nil.
func (p *jobTable) touch(c *jobChain) {
	if c != nil {
		for _, key := range c.keys() {
			p.loop.Touch(key)
		}
	}
}
