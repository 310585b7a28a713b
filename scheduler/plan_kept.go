package scheduler

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// This file lets open rounds keep their original job definitions across a reload.

// openWork returns the job definitions that a reload must preserve for a state. They cover runs in progress
// and the unfinished work of rounds with several jobs.
func (p *jobTable) openWork(key string) (open map[core.Run]*jobspec.Job) {
	for _, r := range p.loop.State(key).Rounds {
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
			if w.Kind == core.CatchUp && w.IsWaitingFirstAttempt() {
				// Like the backlog, waiting catch-up work uses the new definition.
				continue
			}
			if c := p.byID[w.Job].chain; c == nil || c.id != core.JobOf(key) { // The job has left this chain.
				continue
			}
			if w.AfterSum != 0 && w.AfterSum != core.AfterSum(p.names().IDs(job.After)) {
				// The round began with a different definition.
				continue
			}
			if len(r.Work) > 1 {
				run.Attempt = 0
			}
			if open == nil {
				open = make(map[core.Run]*jobspec.Job)
			}
			open[run] = job
		}
	}
	return open
}

// updatedDefinition returns the definition that an open round uses after a reload. The definition takes over changes to
// the shared limits. After a change from an approval to a command or back, or a change to the job's files, it takes over
// all settings, because a new script may depend on them. It keeps its old dependencies, so that the job cannot bypass an
// approval.
func updatedDefinition(j, to *jobspec.Job) *jobspec.Job {
	next := *j
	if to.Approval != j.Approval || !to.Files.Equal(j.Files) {
		next = *to
		next.After, next.TriggerRule = j.After, j.TriggerRule
	} else if slices.Equal(to.Uses, j.Uses) {
		return j
	}
	next.Uses = to.Uses
	return &next
}

// releaseMovedJobs drops the kept definitions of the jobs that are now in another chain. The core then records their
// waiting work in the old state as removed.
func (p *jobTable) releaseMovedJobs(previous map[string]*jobChain, now time.Time) {
	movedFrom := func(chain core.JobID, e *trackedJob) bool { return e.chain != nil && e.chain.id != chain }
	for _, old := range previous {
		for _, e := range old.members {
			if movedFrom(old.id, e) {
				e.moved = now
			}
		}
	}
	for key, kept := range p.kept {
		maps.DeleteFunc(kept, func(run core.Run, _ *jobspec.Job) bool { return movedFrom(core.JobOf(key), p.byID[run.Job]) })
	}
}

// retire handles jobs that were removed from the configuration. Steps that an open round still needs stay in
// their chain, marked as retired. All other removed jobs are forgotten.
func (p *jobTable) retire() {
	needed := make(map[string]bool)
	for _, c := range p.chains {
		for _, key := range c.keys() {
			if p.kept[key] == nil {
				continue
			}
			needed[key] = true
			for _, run := range slices.SortedFunc(maps.Keys(p.kept[key]), func(a, b core.Run) int { return cmp.Compare(a.Job, b.Job) }) {
				if e := p.byID[run.Job]; e.job == nil {
					e.job, e.chain, e.retired = p.kept[key][run], c, true
					p.jobs, c.members = append(p.jobs, e), append(c.members, e)
				}
			}
		}
	}
	maps.DeleteFunc(p.kept, func(key string, _ map[core.Run]*jobspec.Job) bool { return !needed[key] })
	for _, e := range p.byID {
		if e.job == nil {
			p.remove(e)
		}
	}
}

// jobFor returns the definition that applies to a run, nil if its job is not known.
func (p *jobTable) jobFor(run core.Run) *jobspec.Job {
	e, kept := p.byID[run.Job], p.kept[run.Chain]
	if e == nil {
		return nil
	}
	exact := kept[run]
	run.Attempt = 0
	return cmp.Or(exact, kept[run], e.lastJob)
}

// keepsDefinitionOf reports whether a round in any lane still uses a former definition of a job.
func (p *jobTable) keepsDefinitionOf(e *trackedJob) bool {
	for _, key := range e.chain.keys() {
		for run := range p.kept[key] {
			if run.Job == e.id {
				return true
			}
		}
	}
	return false
}

// sweep drops the old job definitions and retired steps that the state's open rounds no longer need.
func (p *jobTable) sweep(key string) {
	kept := p.kept[key]
	if len(kept) == 0 {
		return
	}
	open, ended := p.openWork(key), make(map[core.JobID]bool)
	maps.DeleteFunc(kept, func(run core.Run, _ *jobspec.Job) bool {
		ended[run.Job] = ended[run.Job] || open[run] == nil
		return open[run] == nil
	})
	if len(kept) == 0 {
		delete(p.kept, key)
	}
	for id, over := range ended {
		e := p.byID[id]
		if e != nil {
			p.touch(e.chain)
		}
		retired := e != nil && e.retired
		if !over || !retired || p.keepsDefinitionOf(e) {
			continue
		}
		e.chain.members = slices.DeleteFunc(slices.Clone(e.chain.members), func(m *trackedJob) bool { return m == e })
		p.jobs = slices.DeleteFunc(slices.Clone(p.jobs), func(m *trackedJob) bool { return m == e })
		p.remove(e)
	}
}

// keptRules returns core.Chain.Kept for a key.
func (p *jobTable) keptRules(key string) (rules map[core.Run]*core.Job) {
	for run, job := range p.kept[key] {
		if rules == nil {
			rules = make(map[core.Run]*core.Job, len(p.kept[key]))
		}
		rules[run] = p.rulesOf(job, core.LaneOf(key))
	}
	return rules
}
