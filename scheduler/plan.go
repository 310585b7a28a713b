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
}

// planned is the Plan in effect.
type planned struct {
	d       *Dispatcher
	applied bool
	elect   bool
	backend history.Backend
	jobSet  string

	jobs    []*entry // in configuration order, and then the retired ones
	entries map[string]*entry
	chains  []*jobChain
	// kept has the definitions with which the rounds began that were open at a reload; see core.Chain.Kept.
	kept map[core.Run]*Job
}

// entry is the state of one job name. It remains after the job is removed while instances run.
type entry struct {
	name    string
	job     *Job      // nil while no such job is configured
	lastJob *Job      // the last known definition; never nil
	chain   *jobChain // nil if job is nil
	index   int       // in the configuration
	retired bool      // a removed step that open rounds still need

	owner  election.Decision // by the newest view
	role   core.Role         // in the shared lane
	held   bool              // it waits for the pauses of the other nodes
	next   time.Time         // its coming firing; zero: none
	passed time.Time         // the newest firing that was due while this node did not own it

	instances []*instance
	finished  finishedLog
	decided   decisionRing
}

// jobChain is a set of jobs that are connected by After, the tasks of a DAG, or else one job.
type jobChain struct {
	name    string   // the lowest among its first jobs
	members []*entry // the first jobs, and then each step after the jobs that it follows
	firsts  []*entry
	lane    lane // in which it gets new firings, unless it is alone

	table, before core.Timetable // see core.Chain
	since         core.Time
	// alone is the period in which its firings were decided in the alone lane. Last is 0 while that lasts.
	alone core.Span
}

func (c *jobChain) key() string { return c.lane.key(c.name) }

// isAlone reports whether the chain gets its firings in the alone lane.
func (c *jobChain) isAlone() bool { return c.alone.First != 0 && c.alone.Last == 0 }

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
		d.loop.Reset(func(key string) bool { return laneOf(key) == shared })
	}
	p.elect, p.jobSet, p.applied = plan.Elect, plan.JobSet, true
	p.backend = d.history.UseBackend(plan.Backend, d.now())
	previous := make(map[string]*jobChain, len(p.chains))
	for _, c := range p.chains {
		previous[c.key()] = c
	}
	p.replaceJobs(plan.Jobs)
	p.link()
	for _, c := range p.chains {
		c.lane, c.since = local, millis(d.now())
		if p.shares(c.firsts[0].job) {
			c.lane = shared
		}
		c.table = c.timetable()
		if old := previous[c.key()]; old != nil && !moved {
			if c.before, c.alone = old.table, old.alone; old.table.Sum == c.table.Sum {
				c.before, c.since = old.before, old.since
			}
		}
	}
	d.roles.reloaded()
	p.configure()
}

// shares reports whether one node of the cluster runs the firings of a job.
func (p *planned) shares(job *Job) bool { return p.elect && job.ClusterPolicy != election.EveryNode }

// replaceJobs gives the entries their new definitions. Open rounds of chains keep the old ones, unless the job
// is disabled or can no longer run here.
func (p *planned) replaceJobs(jobs []*Job) {
	keys := make([]string, len(p.chains))
	for i, c := range p.chains {
		keys[i] = c.key()
	}
	kept := p.openWork(keys...)
	before := p.entries
	p.entries, p.jobs = make(map[string]*entry, len(jobs)), make([]*entry, 0, len(jobs))
	for i, job := range jobs {
		e := cmp.Or(before[job.Name], &entry{name: job.Name})
		delete(before, job.Name)
		e.job, e.lastJob, e.index, e.retired = job, job, i, false
		p.entries[job.Name], p.jobs = e, append(p.jobs, e)
	}
	for run, old := range kept {
		if e := before[run.Job]; e != nil && old.step() {
			e.retired = true
		} else if e := p.entries[run.Job]; e == nil || !e.job.Enabled || e.job.Excluded != old.Excluded || e.job.step() != old.step() {
			delete(kept, run)
		}
	}
	p.kept = kept
	for _, e := range slices.SortedFunc(maps.Values(before), func(a, b *entry) int { return strings.Compare(a.name, b.name) }) {
		if e.retired {
			p.entries[e.name], p.jobs = e, append(p.jobs, e)
		} else {
			p.entries[e.name] = e
			p.remove(e)
		}
	}
}

// remove forgets a job that is no longer configured, as soon as it has no instances.
func (p *planned) remove(e *entry) {
	e.job, e.chain = nil, nil
	if p.d.runs.logs.drop(e); len(e.instances) == 0 {
		delete(p.entries, e.name)
	}
}

// openWork returns the present definitions of the runs in progress, and of the work that is left in the open
// rounds of chains.
func (p *planned) openWork(keys ...string) map[core.Run]*Job {
	open := make(map[core.Run]*Job)
	for _, key := range keys {
		for _, r := range p.d.loop.State(key).Rounds {
			for _, w := range r.Work {
				run := core.Run{Chain: key, Job: w.Job, Firing: r.Firing, Request: w.Request}
				// The definition of a job that can't run on this node is incomplete: it lacks RunAs.
				if job := p.jobFor(run); job != nil && job.Enabled && r.Firing != 0 && (w.Held() || !w.Settled && len(r.Work) > 1) {
					open[run] = job
				}
			}
		}
	}
	return open
}

// jobFor returns the definition that applies to a run, nil if its job is not known.
func (p *planned) jobFor(run core.Run) *Job {
	run.Attempt = 0
	if e := p.entries[run.Job]; e != nil {
		return cmp.Or(p.kept[run], e.lastJob)
	}
	return nil
}

// sweep drops the definitions of a chain's rounds that have ended, and the retired steps that no round needs.
func (p *planned) sweep(key string) {
	if len(p.kept) == 0 {
		return
	}
	open, needed, before := p.openWork(key), make(map[string]bool), len(p.kept)
	for run, job := range p.kept {
		if run.Chain == key && open[run] == nil {
			delete(p.kept, run)
		} else if job.step() {
			needed[run.Job] = true
		}
	}
	if len(p.kept) == before {
		return
	}
	for _, e := range p.jobs {
		if e.retired && !needed[e.name] {
			if e.chain != nil {
				e.chain.members = slices.DeleteFunc(slices.Clone(e.chain.members), func(m *entry) bool { return m == e })
			}
			p.remove(e)
			p.jobs = slices.DeleteFunc(slices.Clone(p.jobs), func(m *entry) bool { return m == e })
		}
	}
}

// configured returns the entry of a job in the current plan, or nil.
func (p *planned) configured(name string) *entry {
	if e := p.entries[name]; e != nil && e.job != nil {
		return e
	}
	return nil
}

// configure passes the chains to the loop.
func (p *planned) configure() {
	d := p.d
	chains, sizes := make([]*core.Chain, 0, len(p.chains)), make(map[string]int)
	for _, c := range p.chains {
		for _, l := range []lane{shared, local, alone} {
			needed := l == c.lane || l == alone && c.alone.First != 0 || len(d.loop.State(l.key(c.name)).Rounds) > 0
			if needed && !d.roles.abandons(l) {
				chains = append(chains, p.chainIn(c, l))
			}
		}
		for _, e := range c.members {
			for _, limit := range e.job.Uses {
				sizes[limit.Name] = limit.Slots
			}
		}
	}
	d.loop.Configure(chains, sizes, d.reading())
	d.wakeLoop()
}

// openAlone prepares the alone lane for a request, and returns the chain's key in it.
func (p *planned) openAlone(c *jobChain) string {
	if c.alone.First == 0 {
		c.alone = core.Span{First: 1, Last: 1} // no firing
		p.d.loop.Set(p.chainIn(c, alone))
	}
	return alone.key(c.name)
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
func (p *planned) chainIn(c *jobChain, l lane) *core.Chain {
	out := &core.Chain{Key: l.key(c.name), Timetable: c.table, Since: c.since, Before: c.before, MaxWaiting: OwedLimit, Sole: l == local}
	switch {
	case l == alone && c.isAlone():
		out.Since = max(c.since, c.alone.First)
	case l != c.lane:
		out.Timetable, out.Before, out.Since = core.Never, c.table, max(c.since, c.alone.Last)
	case l == local:
		out.Rewinds = !c.firsts[0].job.Schedule.FixedTime()
	}
	for _, e := range c.members {
		if !e.retired {
			out.Jobs = append(out.Jobs, e.job.rules(l))
		}
	}
	for run, job := range p.kept {
		if run.Chain == out.Key {
			if out.Kept == nil {
				out.Kept = make(map[core.Run]*core.Job)
			}
			out.Kept[run] = job.rules(l)
		}
	}
	return out
}
