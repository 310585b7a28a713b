package scheduler

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A job with After is a step of a chain. A round is all that follows from one firing of the chain's
// first jobs, and is identified by the instant of that firing. Each step owes a round from its start,
// on all nodes, so it is claimed, survives a restart and moves to another node like any owed firing.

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

// linkChains sets the chain of each job. mu is held.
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

// jobsBefore returns the configured jobs that a job follows directly. mu is held.
func (d *Dispatcher) jobsBefore(e *entry) (list []*entry) {
	for _, name := range e.job.After {
		if before := d.entries[name]; before != nil && before.job != nil {
			list = append(list, before)
		}
	}
	return list
}

// follow processes a run that has started or ended: the steps of its chain owe its round. mu is held.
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

// takesPart reports whether a step was configured when a round started. mu is held.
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

// oweRound makes a step owe a round in which it has yet to run. mu is held.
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
// killed. mu is held.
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
// that has yet to start, is retried, or whose run may get lost. It is zero if there is none. mu is held.
func (d *Dispatcher) oldestRound(e *entry) (oldest time.Time) {
	if e.chain == nil || e.job == nil {
		return oldest
	}
	for _, first := range e.chain.firsts {
		oldest = earliest(oldest, first.owedFirings().first())
	}
	return earliest(append(d.roundsOf(e), oldest)...)
}
