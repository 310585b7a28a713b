package scheduler

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// OwedLimit is how many firings of a job wait at most. Older ones are recorded as missed.
const OwedLimit = 1000

// Plan is a configuration as the Dispatcher sees it.
type Plan struct {
	Jobs  []*Job // in configuration order, names unique
	Elect bool   // election is configured
	// Backend names the cluster backend that has the states; "" without election.
	Backend string
	// JobSet is the ID under which the cluster records which @reboot jobs have run; "" if there is
	// no election.
	JobSet string
	Node   string // this node's name from now on; "" keeps it
	// Incomplete: Jobs lacks some that could not be loaded. Their chains wait, instead of counting as removed.
	Incomplete bool
}

// planned is the Plan in effect.
type planned struct {
	d          *Dispatcher
	applied    bool
	elect      bool
	backend    history.Backend
	jobSet     string
	incomplete bool
	lacking    map[string]bool // results of lacks, by key

	unstoredKept bool // unstoredValue is up to date

	jobs    []*entry // in configuration order, and then the retired ones
	entries map[string]*entry
	chains  []*jobChain
	// kept has, by key, the definitions with which the rounds began that were open at a reload; see core.Chain.Kept.
	kept map[string]map[core.Run]*Job
}

// entry is the state of one job name. It remains after the job is removed while instances run.
type entry struct {
	name    string
	job     *Job      // nil while no such job is configured
	lastJob *Job      // the last known definition; never nil
	chain   *jobChain // nil if job is nil
	index   int       // in the configuration
	moved   time.Time // when a reload last moved the job to another chain
	retired bool      // a removed step that open rounds still need

	owner  *election.Decision // by the newest view, and shared with other entries; never nil
	role   core.Role          // in the shared lane
	held   bool               // it waits for the pauses of the other nodes
	next   time.Time          // its coming firing; zero: none
	passed core.Time          // the newest firing that was due while this node did not own it
	queued core.Time          // until when an earlier definition let its firings wait for a slot, or to catch up; 0: none did

	awaitsRecord bool // a decision has depended on a run that only the history shows

	instances []*instance
	decided   decisionRing
}

var undecided = new(election.Decision)

// jobChain is a set of jobs that are connected by After, the tasks of a DAG, or else one job.
type jobChain struct {
	name    string   // the lowest among its first jobs
	members []*entry // the first jobs, and then each step after the jobs that it follows
	firsts  []*entry
	lane    core.Lane // in which it gets new firings, unless it is alone

	table, previous             core.Timetable // see core.Chain
	loaded, loadedBeforeRestart core.Time
	fallback                    core.Fallback
}

func (c *jobChain) key() string { return c.lane.Key(c.name) }

// keys returns the keys of all states that may have rounds of the chain, its own first.
func (c *jobChain) keys() []string {
	keys := []string{c.key()}
	for _, l := range []core.Lane{shared, local, alone} {
		if l != c.lane {
			keys = append(keys, l.Key(c.name))
		}
	}
	return keys
}

// isAlone reports whether the chain gets its firings in the alone lane.
func (c *jobChain) isAlone() bool { return c.fallback.Active() }

// chained reports whether a job has rounds.
func (e *entry) chained() bool {
	return e.chain != nil && (len(e.chain.members) > 1 || e.job.DAG != "")
}

// Apply puts a plan into effect, before or after Start; running instances keep the
// job they were started with.
func (d *Dispatcher) Apply(plan Plan) {
	d.pass() // what is due starts under the old plan
	d.mu.Lock()
	defer d.mu.Unlock()
	p := &d.plan
	if plan.Node != "" {
		d.name.Store(&plan.Node)
	}
	moved := p.applied && p.backend.Name != plan.Backend
	if moved {
		for _, c := range p.chains {
			d.outcomes.leave(c)
		}
		d.loop.ResetShared()
	}
	p.elect, p.jobSet, p.incomplete, p.unstoredKept = plan.Elect, plan.JobSet, plan.Incomplete, false
	p.lacking = make(map[string]bool)
	now := d.now()
	p.backend = d.history.Values.UseBackend(plan.Backend, now)
	previous := make(map[string]*jobChain, len(p.chains))
	for _, c := range p.chains {
		previous[c.key()] = c
	}
	p.replaceJobs(plan.Jobs)
	p.link()
	p.releaseMovedJobs(previous, now)
	for _, c := range p.chains {
		c.lane, c.loaded = local, millis(now)
		if p.shares(c.firsts[0].job) {
			c.lane = shared
		}
		c.table = c.timetable()
		if old := previous[c.key()]; old != nil && !moved {
			c.previous, c.fallback = old.table, old.fallback
			if old.table.Sum == c.table.Sum {
				c.previous, c.loaded, c.loadedBeforeRestart = old.previous, old.loaded, old.loadedBeforeRestart
			}
		}
	}
	if !p.applied {
		p.restoreUnstored()
		p.applied = true
	}
	p.retire()
	d.roles.reloaded()
	p.configure()
}

// releaseMovedJobs drops the kept definitions of the jobs that are now in another chain. The core then records their
// waiting work in the old state as removed.
func (p *planned) releaseMovedJobs(previous map[string]*jobChain, now time.Time) {
	movedFrom := func(chain string, e *entry) bool { return e.chain != nil && e.chain.name != chain }
	for _, old := range previous {
		for _, e := range old.members {
			if movedFrom(old.name, e) {
				e.moved = now
			}
		}
	}
	for key, kept := range p.kept {
		maps.DeleteFunc(kept, func(run core.Run, _ *Job) bool { return movedFrom(core.Name(key), p.entries[run.Job]) })
	}
}

// named returns the chain that has the name in a key, or nil.
func (p *planned) named(key string) *jobChain {
	if e := p.configured(core.Name(key)); e != nil && e.chain != nil && e.chain.name == e.name {
		return e.chain
	}
	return nil
}

// lacks reports whether a state has a job that may only be missing because the plan is incomplete.
func (p *planned) lacks(key string) bool {
	if _, known := p.lacking[key]; p.incomplete && !known {
		p.lacking[key] = p.configured(core.Name(key)) == nil ||
			slices.ContainsFunc(p.d.loop.State(key).Membership.Joined, func(m core.Mark) bool { return p.configured(m.Job) == nil })
	}
	return p.lacking[key]
}

// shares reports whether one node of the cluster runs the firings of a job.
func (p *planned) shares(job *Job) bool { return p.elect && job.ClusterPolicy != election.EveryNode }

// replaceJobs gives the entries their new definitions. Open rounds keep the old ones, unless the job is disabled
// or has other nodes.
func (p *planned) replaceJobs(jobs []*Job) {
	kept := make(map[string]map[core.Run]*Job)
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
	p.jobs, p.kept = make([]*entry, len(jobs)), kept
	for i, job := range jobs {
		e := cmp.Or(p.entries[job.Name], &entry{name: job.Name, owner: undecided})
		if e.lastJob != nil && e.lastJob.queues() {
			e.queued = millis(p.d.now())
		}
		e.job, e.lastJob, e.index = job, job, i
		p.entries[job.Name], p.jobs[i] = e, e
	}
	for _, open := range kept {
		maps.DeleteFunc(open, func(run core.Run, old *Job) bool {
			job := p.entries[run.Job].job
			if job == nil {
				return !old.step()
			}
			nodesChanged := job.Excluded != old.Excluded || job.Nodes.String() != old.Nodes.String()
			return !job.Enabled || nodesChanged
		})
		for run, old := range open {
			if job := p.entries[run.Job].job; job != nil && run.Attempt == 0 {
				open[run] = old.updated(job)
			}
		}
	}
}

// updated returns the definition for the rest of an open round after a reload: it has the new limits, and follows
// a change between approval and command. Its place in the round stays, or it could overtake an approval.
func (j *Job) updated(to *Job) *Job {
	next := *j
	if to.Approval != j.Approval {
		next = *to
		next.After, next.TriggerRule = j.After, j.TriggerRule
	} else if slices.Equal(to.Uses, j.Uses) {
		return j
	}
	next.Uses = to.Uses
	return &next
}

// retire lists the removed steps that open rounds still need with the chain that has these rounds, and forgets
// the other removed jobs.
func (p *planned) retire() {
	needed := make(map[string]bool)
	for _, c := range p.chains {
		for _, key := range c.keys() {
			if p.kept[key] == nil {
				continue
			}
			needed[key] = true
			for _, run := range slices.SortedFunc(maps.Keys(p.kept[key]), func(a, b core.Run) int { return strings.Compare(a.Job, b.Job) }) {
				if e := p.entries[run.Job]; e.job == nil {
					e.job, e.chain, e.retired = p.kept[key][run], c, true
					p.jobs, c.members = append(p.jobs, e), append(c.members, e)
				}
			}
		}
	}
	maps.DeleteFunc(p.kept, func(key string, _ map[core.Run]*Job) bool { return !needed[key] })
	for _, e := range p.entries {
		if e.job == nil {
			p.remove(e)
		}
	}
}

// remove forgets a job that is no longer configured, as soon as it has no instances.
func (p *planned) remove(e *entry) {
	e.job, e.chain, e.retired = nil, nil, false
	p.d.runs.logs.drop(e)
	if len(e.instances) == 0 {
		delete(p.entries, e.name)
	}
}

// openWork returns the present definitions of a state's runs in progress, and of the work that is left in its
// rounds with several jobs.
func (p *planned) openWork(key string) (open map[core.Run]*Job) {
	for _, r := range p.d.loop.State(key).Rounds {
		for _, w := range r.Work {
			run := core.Run{Chain: key, Job: w.Job, Firing: r.Firing, Request: w.Request, Attempt: w.Attempt}
			// The definition of a job that can't run on this node is incomplete: it lacks RunAs.
			job := p.jobFor(run)
			if job == nil || !job.Enabled {
				continue
			}
			inProgress := w.Phase == core.Granted || w.Phase != core.Settled && len(r.Work) > 1
			if r.Firing == 0 || !inProgress {
				continue
			}
			if w.Origin == core.CatchUp && w.IsWaitingFirstAttempt() { // like the backlog, it follows a reload
				continue
			}
			if c := p.entries[w.Job].chain; c == nil || c.name != core.Name(key) { // the job has left this chain
				continue
			}
			if w.AfterSum != 0 && w.AfterSum != core.AfterSum(job.After) { // the round began with another definition
				continue
			}
			if len(r.Work) > 1 {
				run.Attempt = 0
			}
			if open == nil {
				open = make(map[core.Run]*Job)
			}
			open[run] = job
		}
	}
	return open
}

// jobFor returns the definition that applies to a run, nil if its job is not known.
func (p *planned) jobFor(run core.Run) *Job {
	e, kept := p.entries[run.Job], p.kept[run.Chain]
	if e == nil {
		return nil
	}
	exact := kept[run]
	run.Attempt = 0
	return cmp.Or(exact, kept[run], e.lastJob)
}

// keepsDefinitionOf reports whether a round in any lane still uses a former definition of a job.
func (p *planned) keepsDefinitionOf(e *entry) bool {
	for _, key := range e.chain.keys() {
		for run := range p.kept[key] {
			if run.Job == e.name {
				return true
			}
		}
	}
	return false
}

// sweep drops the definitions of a state's rounds that have ended, and the retired steps that no round needs.
func (p *planned) sweep(key string) {
	kept := p.kept[key]
	if len(kept) == 0 {
		return
	}
	open, ended := p.openWork(key), make(map[string]bool)
	maps.DeleteFunc(kept, func(run core.Run, _ *Job) bool {
		ended[run.Job] = ended[run.Job] || open[run] == nil
		return open[run] == nil
	})
	if len(kept) == 0 {
		delete(p.kept, key)
	}
	for name, over := range ended {
		e := p.entries[name]
		if e != nil {
			p.touch(e.chain)
		}
		retired := e != nil && e.retired
		if !over || !retired || p.keepsDefinitionOf(e) {
			continue
		}
		e.chain.members = slices.DeleteFunc(slices.Clone(e.chain.members), func(m *entry) bool { return m == e })
		p.jobs = slices.DeleteFunc(slices.Clone(p.jobs), func(m *entry) bool { return m == e })
		p.remove(e)
	}
}

// configured returns the entry of a job in the current plan, or nil.
func (p *planned) configured(name string) *entry {
	if e := p.entries[name]; e != nil && e.job != nil {
		return e
	}
	return nil
}

// recorded returns the entry with which an outcome of a job is recorded. The job may have been removed.
func (p *planned) recorded(name string) *entry {
	if e := p.entries[name]; e != nil {
		return e
	}
	return &entry{name: name, lastJob: &Job{Name: name}, owner: undecided}
}

// configure passes the chains to the loop.
func (p *planned) configure() {
	d := p.d
	chains, sizes := make([]*core.Chain, 0, len(p.chains)), make(map[string]int)
	for _, c := range p.chains {
		for _, l := range []core.Lane{shared, local, alone} {
			needed := l == c.lane || l == alone && c.fallback.Used() || len(d.loop.State(l.Key(c.name)).Rounds) > 0
			if needed && !d.roles.abandons(l) {
				chains = append(chains, p.chainIn(c, l))
			}
		}
	}
	for _, e := range slices.Backward(p.jobs) { // the retired ones first, because their sizes may be outdated
		for _, limit := range e.job.Uses {
			sizes[limit.Name] = limit.Slots
		}
	}
	d.loop.Configure(chains, sizes, d.clock.reading())
	d.wakeLoop()
}

// openAlone prepares the alone lane for a request, and returns the chain's key in it.
func (p *planned) openAlone(c *jobChain) string {
	if !c.fallback.Used() {
		c.fallback.Open()
		p.d.loop.Set(p.chainIn(c, alone))
	}
	return alone.Key(c.name)
}

// jobOrDAG returns the job with a name, else a task of the DAG with that name, else nil.
func (p *planned) jobOrDAG(name string) *entry {
	e := p.configured(name)
	if i := slices.IndexFunc(p.jobs, func(e *entry) bool { return e.job.DAG == name }); e == nil && name != "" && i >= 0 {
		e = p.jobs[i]
	}
	if e == nil || e.chain == nil {
		return nil
	}
	return e
}

// chainIn returns a chain as the loop needs it for one lane.
func (p *planned) chainIn(c *jobChain, l core.Lane) *core.Chain {
	out := &core.Chain{Key: l.Key(c.name), Timetable: c.table, Loaded: c.loaded, Previous: c.previous, MaxWaiting: OwedLimit, SingleNode: l == local}
	for _, e := range c.members {
		if !e.retired {
			out.Jobs = append(out.Jobs, e.job.rules(l))
		}
	}
	switch {
	case l == alone:
		out = c.fallback.Chain(out)
	case l != c.lane: // Only its open rounds are left there.
		out.Timetable, out.Previous = core.Never, c.table
	case l == local:
		out.FollowsClockBack = !c.firsts[0].job.Schedule.FixedTime()
		applySplay(out, c.splayOn(p.d.node()))
	default:
		out.LoadedBeforeRestart = c.loadedBeforeRestart
	}
	out.Kept = p.keptRules(out.Key)
	return out
}

// keptRules returns core.Chain.Kept for a key.
func (p *planned) keptRules(key string) (rules map[core.Run]*core.Job) {
	for run, job := range p.kept[key] {
		if rules == nil {
			rules = make(map[core.Run]*core.Job, len(p.kept[key]))
		}
		rules[run] = job.rules(core.LaneOf(key))
	}
	return rules
}
