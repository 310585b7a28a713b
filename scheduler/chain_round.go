package scheduler

import (
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// keptStep is what this process remembers of a job for as long as a round is in progress.
type keptStep struct {
	job    *Job         // its definition before a reload; nil: there was no reload
	reload time.Time    // when that was
	run    *history.Run // its newest ended attempt, which the history drops if the round takes long
}

// jobIn returns the definition of a job that applies to a round. mu is held.
func (d *Dispatcher) jobIn(e *entry, at time.Time) *Job {
	if job := d.rounds[keyOf(e.name, at)].job; job != nil && job.step() == e.lastJob.step() {
		return job
	}
	return e.lastJob
}

// newestAttempt returns the newest attempt of a job in a round, nil if none is known. mu is held.
func (d *Dispatcher) newestAttempt(job *Job, at time.Time) *history.Run {
	if run := d.cfg.History.Attempt(job.Name, at, d.runScope(job)); run != nil {
		return run
	}
	return d.rounds[keyOf(job.Name, at)].run
}

// keepOutcome remembers how a job ended in a round. mu is held.
func (d *Dispatcher) keepOutcome(e *entry, run *history.Run) {
	key := keyOf(e.name, run.Firing)
	if newest := d.newestAttempt(e.job, run.Firing); newest != nil && newest.Outcome != "" {
		kept := d.rounds[key]
		kept.run = newest
		d.rounds[key] = kept
	}
}

// dropDefinitions applies the new definitions to a round that a run repeats after a reload: the user may
// have repaired one. mu is held.
func (d *Dispatcher) dropDefinitions(c *jobChain, run *history.Run) {
	for _, member := range c.members {
		key := keyOf(member.name, run.Firing)
		if kept := d.rounds[key]; kept.job != nil && run.Repeat.After(kept.reload) {
			d.rounds[key] = keptStep{run: kept.run}
		}
	}
}

// roundsOf returns the rounds in which a job has something left to do. mu is held.
func (d *Dispatcher) roundsOf(e *entry) (rounds []time.Time) {
	if e.job.step() {
		for _, span := range e.owedFirings() {
			for at := span.First; !at.After(span.Last); at = at.Add(time.Second) {
				rounds = append(rounds, at)
			}
		}
	}
	for _, inst := range e.instances {
		rounds = append(rounds, inst.at)
	}
	for _, run := range d.cfg.History.Running(e.name) {
		rounds = append(rounds, run.Firing)
	}
	if e.retrying() {
		rounds = append(rounds, e.retry.at)
	}
	if e.handover != nil {
		rounds = append(rounds, e.handover.Firing)
	}
	return slices.DeleteFunc(rounds, time.Time.IsZero)
}

// inProgress returns each job of a chain with each round of that chain that is in progress. mu is held.
func (d *Dispatcher) inProgress() map[firingKey]bool {
	keys := make(map[firingKey]bool)
	for _, e := range d.jobs {
		if e.chain == nil {
			continue
		}
		for _, at := range d.roundsOf(e) {
			if keys[keyOf(e.name, at)] {
				continue
			}
			for _, member := range e.chain.members {
				keys[keyOf(member.name, at)] = true
			}
		}
	}
	return keys
}

// keepRounds is called before a reload. It keeps the present definitions for the rounds in progress, and
// returns the new jobs together with the removed steps that those rounds still need. mu is held.
func (d *Dispatcher) keepRounds(jobs []*Job) []*Job {
	for key := range d.inProgress() {
		// The definition of a job that can't run on this node is incomplete: it lacks RunAs.
		if job, kept := d.entries[key.job].job, d.rounds[key]; kept.job == nil && job.Enabled && !job.Excluded {
			d.rounds[key] = keptStep{job, d.now(), kept.run}
		}
	}
	for _, e := range d.jobs {
		e.retired = e.job.step() && len(d.roundsOf(e)) > 0
	}
	for _, job := range jobs {
		if e := d.entries[job.Name]; e != nil {
			e.retired = false
		}
	}
	jobs = slices.Clip(jobs)
	for _, e := range d.jobs {
		if e.retired {
			jobs = append(jobs, e.job)
		}
	}
	return jobs
}

// Retired returns the steps that a reload has removed and that rounds in progress still need. The
// cluster must keep voting on them.
func (d *Dispatcher) Retired() []*Job {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.DeleteFunc(d.plannedJobs(), func(j *Job) bool { return !d.entries[j.Name].retired })
}

// sweepRounds drops what was kept for rounds that have ended, at most once a second. It returns how long
// to wait before the next call. mu is held.
func (d *Dispatcher) sweepRounds() (again time.Duration) {
	if len(d.rounds) == 0 {
		return clockCheckWatched
	}
	if wait := time.Second - time.Since(d.swept); wait > 0 {
		return wait
	}
	d.swept = time.Now()
	needed := d.inProgress()
	maps.DeleteFunc(d.rounds, func(key firingKey, _ keptStep) bool {
		return d.entries[key.job] != nil && !needed[key] || len(needed) == 0
	})
	done := func(e *entry) bool { return e.retired && e.owed == nil && len(d.roundsOf(e)) == 0 }
	if slices.ContainsFunc(d.jobs, done) {
		d.jobs = slices.DeleteFunc(slices.Clone(d.jobs), func(e *entry) bool {
			if done(e) {
				e.job = nil
				d.logs.drop(e)
				delete(d.entries, e.name)
			}
			return e.job == nil
		})
		d.linkChains()
	}
	return clockCheckWatched
}
