package scheduler

import (
	"math"
	"slices"
	"sync"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// The loop knows jobs only by their IDs, and everything else uses their present names. This file keeps core.Names up to
// date, from the configuration and from the shared states. The history stores the result.

// foundNames holds what the shared states have shown about the names of jobs.
type foundNames struct {
	seen      map[string]core.Naming // seen is indexed by the key of the state.
	namings   []core.Naming          // These namings have not been resolved yet.
	scheduled []core.JobID           // A state uses these present names as IDs. They have not been resolved yet.
}

func (f *foundNames) isPending() bool { return len(f.namings)+len(f.scheduled) > 0 }

func (p *jobTable) names() core.Names { return p.history.Names() }

// resolveNames updates the names for the jobs of a plan, and reports whether they have changed.
func (p *jobTable) resolveNames(plan Plan) bool {
	known, found := p.names(), p.found
	p.found = foundNames{seen: found.seen}
	hasRenames := slices.ContainsFunc(plan.Jobs, func(j *jobspec.Job) bool { return j.RenamedFrom != "" })
	if known.IsEmpty() && !hasRenames && !found.isPending() {
		return false
	}
	jobs := lists.Map(plan.Jobs, func(j *jobspec.Job) core.NamedJob {
		return core.NamedJob{Name: j.Name, RenamedFrom: j.RenamedFrom, HasRecords: func() bool { return p.hasEarlierRecords(j, plan.Elect) }}
	})
	scheduled := sync.OnceValue(p.scheduledJobs)
	isID := func(name string) bool {
		return slices.Contains(found.scheduled, core.JobID(name)) || scheduled()[core.JobID(name)]
	}
	names := known.Resolve(jobs, found.namings, isID, millis(p.now()))
	host := ""
	if plan.InCluster {
		host = p.node()
	}
	p.history.SetNames(names, host)
	return !slices.Equal(names.All(), known.All())
}

// hasEarlierRecords reports whether a renamed job's new name has runs or missed firings that were recorded before the rename.
// Unless one node runs the job for the cluster, only the records of this node count.
func (p *jobTable) hasEarlierRecords(job *jobspec.Job, elect bool) bool {
	runs, misses := p.history.RecentRunRefs, p.history.Missed
	if elect && job.ClusterPolicy != election.EveryNode {
		runs, misses = p.history.ClusterRunRefs, p.history.ClusterMissed
	}
	return slices.ContainsFunc(runs(job.Name, math.MaxInt), func(r *history.Run) bool { return r.RenamedFrom != job.RenamedFrom }) ||
		slices.ContainsFunc(misses(job.Name, math.MaxInt), func(m history.Missed) bool { return m.RenamedFrom != job.RenamedFrom })
}

// scheduledJobs returns the jobs that the stored states schedule.
func (p *jobTable) scheduledJobs() map[core.JobID]bool {
	jobs := make(map[core.JobID]bool)
	for _, key := range p.loop.Keys() {
		if core.LaneOf(key) != fallbackLane {
			state := p.loop.State(key)
			for _, id := range state.ScheduledJobs(key) {
				jobs[id] = true
			}
		}
	}
	return jobs
}

// notice remembers what a shared state says about names, for Dispatcher.followNames.
func (p *jobTable) notice(key string, s *core.State) {
	if s.Naming != p.found.seen[key] && s.Naming.Key == core.JobOf(key) {
		p.found.seen[key] = s.Naming
		p.found.namings = append(p.found.namings, s.Naming)
	}
	if names := p.names(); !names.IsEmpty() {
		for _, id := range s.ScheduledJobs(key) {
			if naming := names.Naming(string(id)); naming.Key == id && naming.ID != id && naming.Predecessor != id && p.configured(naming.Name) != nil {
				p.found.scheduled = append(p.found.scheduled, id)
			}
		}
	}
}

// followNames links the jobs again if the shared states have changed their IDs. It runs before each write, so a node
// that has never seen a rename does not begin a second state for the job.
func (d *Dispatcher) followNames() {
	if d.plan.applied && d.plan.found.isPending() && d.plan.resolveNames(d.plan.loaded) {
		d.load(d.plan.loaded)
	}
}

// storeNamings tells the loop which namings to keep in the shared states. Only the leader stores namings.
func (r *roles) storeNamings() {
	var namings []core.Naming
	if names := r.plan.names(); r.leads && !names.IsEmpty() {
		for _, e := range r.plan.jobs {
			if e.chain != nil && e.chain.lane == sharedLane {
				namings = append(namings, names.Stored(e.id)...)
			}
		}
	}
	r.loop.SetNamings(namings)
}

// withPresentNames returns a kept definition in which all jobs have their present names.
func withPresentNames(job *jobspec.Job, names core.Names) *jobspec.Job {
	if names.IsEmpty() {
		return job
	}
	present := func(name string) string { return names.Present(name, 0) }
	next := *job
	next.Name, next.After = present(job.Name), lists.Map(job.After, present)
	next.Parameters = slices.Clone(job.Parameters)
	for i := range next.Parameters {
		next.Parameters[i].From = present(next.Parameters[i].From)
	}
	return &next
}
