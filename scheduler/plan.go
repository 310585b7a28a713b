package scheduler

import "github.com/yacron2/yacron2/election"

// Plan is a configuration as the Dispatcher sees it.
type Plan struct {
	Jobs  []*Job // in configuration order, names unique
	Elect bool   // election is configured
	// Backend names the cluster backend that grants claims; "" without election.
	Backend string
	// JobSet is the ID under which the cluster records which @reboot jobs have run; "" if there is
	// no election.
	JobSet string
	Node   string // this node's name from now on; "" keeps it
}

// Apply puts a plan into effect, before or after Start; running instances keep the
// job they were started with.
func (d *Dispatcher) Apply(plan Plan) {
	d.pass() // with the newest view
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.now()
	if d.phase == phaseRunning && d.planned {
		d.tick(now, nil) // fire what is due under the old plan
	}
	plan.Jobs = d.keepRounds(plan.Jobs)
	before := d.entries
	d.entries = make(map[string]*entry, len(plan.Jobs))
	d.jobs = make([]*entry, 0, len(plan.Jobs))
	for _, job := range plan.Jobs {
		e := before[job.Name]
		if e == nil {
			e = &entry{name: job.Name}
		}
		delete(before, job.Name)
		d.entries[job.Name] = e
		d.jobs = append(d.jobs, e)
		if !job.Enabled {
			d.abandonRetry(e, abandonedDisabled)
		}
		if job.Excluded && (!plan.Elect || job.ClusterPolicy == election.EveryNode) {
			d.abandonRetry(e, abandonedMoved)
		}
		d.reloadOpen(e, job)
		d.reloadOwed(e, job)
		e.job, e.lastJob = job, job
	}
	for name, e := range before {
		d.abandonRetry(e, abandonedRemoved)
		d.reloadOpen(e, nil)
		d.reloadOwed(e, nil)
		e.job = nil
		d.logs.drop(e)
		if len(e.instances) > 0 {
			d.entries[name] = e
		}
	}
	d.linkChains()
	d.claimed.forget(d.entries)
	d.elect, d.jobSet, d.backend.Name = plan.Elect, plan.JobSet, plan.Backend
	if plan.Node != "" {
		d.name.Store(&plan.Node)
	}
	d.planned = true
	if d.table != nil {
		d.table.Replace(plan.Jobs, now)
	} else if d.phase == phaseRunning {
		d.table = NewTimetable(plan.Jobs, now)
		d.restore()
	}
	d.saveJobs()
	d.announceChange()
}

// plannedJobs returns the jobs in configuration order. mu is held.
func (d *Dispatcher) plannedJobs() []*Job {
	jobs := make([]*Job, len(d.jobs))
	for i, e := range d.jobs {
		jobs[i] = e.job
	}
	return jobs
}

// configured returns the entry of a job in the current plan, or nil. mu is held.
func (d *Dispatcher) configured(name string) *entry {
	if e := d.entries[name]; e != nil && e.job != nil {
		return e
	}
	return nil
}
