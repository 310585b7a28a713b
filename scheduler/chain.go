package scheduler

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// TriggerRule says when a step of a chain runs.
type TriggerRule string

// The values of TriggerRule.
const (
	AllSuccess TriggerRule = "all_success" // all jobs before it have succeeded
	AllDone    TriggerRule = "all_done"    // they have ended, whatever the outcome
)

func (j *Job) step() bool { return len(j.After) > 0 }

// jobChain is a set of jobs that are connected by After, or that are tasks of one DAG.
type jobChain struct {
	members []*entry // each after the jobs that it follows
	firsts  []*entry // the members that are no steps
}

// linkChains sets the chain of each job.
func (d *Dispatcher) linkChains() {
	neighbours := make(map[*entry][]*entry)
	connect := func(a, b *entry) {
		neighbours[a], neighbours[b] = append(neighbours[a], b), append(neighbours[b], a)
	}
	dags := make(map[string]*entry)
	d.chains = chainCache{}
	for _, e := range d.jobs {
		e.chain, e.next = nil, nil
	}
	for _, e := range d.jobs {
		for _, before := range d.jobsBefore(e) {
			connect(e, before)
			before.next = append(before.next, e)
		}
		if dag := e.job.DAG; dag != "" {
			dags[dag] = cmp.Or(dags[dag], e)
			connect(e, dags[dag])
		}
	}
	var join func(*entry, *jobChain)
	join = func(e *entry, c *jobChain) {
		if e.chain == nil {
			e.chain = c
			for _, other := range neighbours[e] {
				join(other, c)
			}
		}
	}
	listed := make(map[*entry]bool)
	var list func(*entry)
	list = func(e *entry) {
		if listed[e] {
			return
		}
		listed[e] = true
		for _, before := range d.jobsBefore(e) {
			list(before)
		}
		e.chain.members = append(e.chain.members, e)
		if !e.job.step() {
			e.chain.firsts = append(e.chain.firsts, e)
		}
	}
	for _, e := range d.jobs {
		if e.job.step() || len(neighbours[e]) > 0 {
			join(e, new(jobChain))
			list(e)
		}
	}
}

// jobsBefore returns the configured jobs that a job follows directly.
func (d *Dispatcher) jobsBefore(e *entry) (list []*entry) {
	for _, name := range e.job.After {
		if before := d.entries[name]; before != nil && before.job != nil {
			list = append(list, before)
		}
	}
	return list
}

// follow processes a run that has started or ended: the steps of its chain owe its round.
func (s *evaluator) follow(run *history.Run) {
	d := s.Dispatcher
	e := d.configured(run.Job)
	if e == nil || e.chain == nil || run.Firing.IsZero() || d.table == nil {
		return
	}
	d.touch(e)
	at, began := run.Firing.UTC(), roundStart(e.job, run)
	d.keepOutcome(e, run)
	steps := e.next
	if key := (roundKey{e.chain, at.UnixNano(), later(at, run.Repeat).UnixNano()}); began.After(d.chains.followed[key]) {
		d.chains.followed[key], steps = began, e.chain.members
		if !run.Repeat.IsZero() {
			d.dropDefinitions(e.chain, run)
			clear(d.chains.succeeded)
			clear(s.steps)
		}
	}
	if e.job.step() && s.step(e.name, at).State != StepWaiting {
		d.settleOwed(e, at, at)
	}
	for _, step := range steps {
		if step.job.step() && d.takesPart(step, began) {
			s.oweRound(step, at)
		}
	}
}

// roundStart returns when the round of a run was started or repeated, as far as that run shows.
func roundStart(job *Job, run *history.Run) time.Time {
	if !job.step() && run.Attempt == 1 {
		return later(run.Firing, run.StartedAt)
	}
	return later(run.Firing, run.Repeat)
}

// takesPart reports whether a step was configured when a round started.
func (d *Dispatcher) takesPart(e *entry, began time.Time) bool {
	since := d.table.HeldSince(e.job)
	if since.IsZero() || e.retired {
		return false
	}
	if !since.After(d.startedAt) && !d.previous.Until.IsZero() && d.previous.Knows(e.job.ScheduleSum()) {
		since = d.previous.Until.Add(-election.ClockSkew) // older rounds are among the stored owed firings
	}
	return !began.Before(since)
}

// oweRound makes a step owe a round in which it has yet to run.
func (s *evaluator) oweRound(e *entry, at time.Time) {
	if e.owesRound(at) || s.ignores(e.job) || s.step(e.name, at).State != StepWaiting {
		return
	}
	if !s.needsClaim(e.job) || !s.forgotten(s.step(e.name, at), at) {
		s.owe(e, at, at)
	}
}

// followed reports whether a step comes after the job.
func (e *entry) followed() bool { return len(e.next) > 0 }

// restoreRounds finds the rounds that the previous agent started, but did not store as owed before it was
// killed.
func (d *Dispatcher) restoreRounds() {
	s := d.evaluator()
	for _, e := range d.jobs {
		if e.chain == nil {
			continue
		}
		for _, run := range d.knownRuns(e) {
			s.follow(&run)
		}
	}
}

// oldestRound returns the oldest round for which a job of a chain may be claimed without owing it now: one
// that has yet to start, is retried, or whose run may get lost. It is zero if there is none.
func (d *Dispatcher) oldestRound(e *entry) (oldest time.Time) {
	if e.chain == nil || e.job == nil {
		return oldest
	}
	for _, first := range e.chain.firsts {
		oldest = earliest(oldest, first.owedFirings().first())
	}
	return earliest(append(d.roundsOf(e), oldest)...)
}

// keptStep is what this process remembers of a job for as long as a round is in progress.
type keptStep struct {
	job    *Job         // its definition before a reload; nil: there was no reload
	reload time.Time    // when that was
	run    *history.Run // its newest ended attempt, which the history drops if the round takes long
}

// jobIn returns the definition of a job that applies to a round.
func (d *Dispatcher) jobIn(e *entry, at time.Time) *Job {
	if job := d.rounds[keyOf(e.name, at)].job; job != nil && job.step() == e.lastJob.step() {
		return job
	}
	return e.lastJob
}

// newestAttempt returns the newest attempt of a job in a round, nil if none is known.
func (d *Dispatcher) newestAttempt(job *Job, at time.Time) *history.Run {
	if run := d.cfg.History.Attempt(job.Name, at, d.runScope(job)); run != nil {
		return run
	}
	return d.rounds[keyOf(job.Name, at)].run
}

// keepOutcome remembers how a job ended in a round.
func (d *Dispatcher) keepOutcome(e *entry, run *history.Run) {
	key := keyOf(e.name, run.Firing)
	if newest := d.newestAttempt(e.job, run.Firing); newest != nil && newest.Outcome != "" {
		kept := d.rounds[key]
		kept.run = newest
		d.rounds[key] = kept
	}
}

// dropDefinitions applies the new definitions to a round that a run repeats after a reload: the user may
// have repaired one.
func (d *Dispatcher) dropDefinitions(c *jobChain, run *history.Run) {
	for _, member := range c.members {
		key := keyOf(member.name, run.Firing)
		if kept := d.rounds[key]; kept.job != nil && run.Repeat.After(kept.reload) {
			d.rounds[key] = keptStep{run: kept.run}
		}
	}
}

// roundsOf returns the rounds in which a job has something left to do.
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

// inProgress returns each job of a chain with each round of that chain that is in progress.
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
// returns the new jobs together with the removed steps that those rounds still need.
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
// to wait before the next call.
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
