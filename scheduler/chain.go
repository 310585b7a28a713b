package scheduler

import (
	"fmt"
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

// A job with After is a step of a chain. It owes each firing with which the chain begins, from that
// moment on, and may start once the jobs before it have ended. So a step is claimed, outlives its agent
// and moves to another node like any firing that could not run when it was due.

func (j *Job) step() bool { return len(j.After) > 0 }

// linkSteps finds the steps that come after each job, directly or not. mu is held.
func (d *Dispatcher) linkSteps() {
	d.steps = make(map[string][]*entry)
	var link func(name string, e *entry)
	link = func(name string, e *entry) {
		for _, before := range d.entries[name].job.After {
			if x := d.entries[before]; x == nil || x.job == nil {
				continue // the configuration would not have loaded
			}
			if list := d.steps[before]; len(list) == 0 || list[len(list)-1] != e {
				d.steps[before] = append(list, e)
				link(before, e)
			}
		}
	}
	for _, e := range d.jobs {
		if e.job.step() {
			link(e.name, e)
		}
	}
}

// follow makes the steps after a job owe a firing that has begun there. since is when the job was started.
// mu is held.
func (d *Dispatcher) follow(job string, at, since time.Time) {
	for _, e := range d.steps[job] {
		if held := d.table.HeldSince(e.job); e.job.Enabled && !d.ignores(e.job) && !held.IsZero() && since.After(held.Add(-election.ClockSkew)) && !d.settledStep(e, at) {
			d.owe(e, at, at)
		}
	}
	if len(d.steps[job]) > 0 {
		d.poke()
	}
}

// elsewhere reports whether another process has a firing, and has not told yet what it did. mu is held.
func (d *Dispatcher) elsewhere(job string, at time.Time) bool {
	key := firingKey{job, at.UnixNano()}
	closed, _ := d.opened.closed.has(key)
	return closed || d.opened.list[key] != nil
}

// settledStep reports whether a step has run for a firing, or never will. mu is held.
func (d *Dispatcher) settledStep(e *entry, at time.Time) bool {
	if d.elsewhere(e.name, at) {
		return true
	}
	if !d.needsClaim(e.job) {
		return d.cfg.History.Ran(e.name, at, d.node())
	}
	kept := history.DefaultLimits().RunsPerJob
	runs := d.cfg.History.ClusterRuns(e.name, kept)
	return d.cfg.History.Settled(e.name, at) || len(runs) == kept && at.Before(runs[0].Firing)
}

// upstream says for what a step waits, and which job keeps it from running at all. mu is held.
func (d *Dispatcher) upstream(e *entry, at time.Time) (waits, blocked string) {
	for _, name := range e.job.After {
		switch d.stepState(name, at) {
		case stepPending:
			waits = name + " has not ended"
		case stepFailed:
			if e.job.TriggerRule != AllDone {
				return "", name
			}
		}
	}
	return waits, ""
}

type stepState int

const (
	stepPending stepState = iota
	stepDone
	stepFailed
)

// stepState tells what became of a job for a firing of its chain. mu is held.
func (d *Dispatcher) stepState(name string, at time.Time) stepState {
	x := d.entries[name]
	if x == nil || x.job == nil {
		return stepFailed
	}
	settled := d.cfg.History.Settled(name, at) // before the run, which may be recorded right now
	run, goesOn := d.cfg.History.Attempt(name, at, d.ranHere(x.job))
	switch {
	case goesOn, run != nil && promises(run):
		return stepPending
	case run != nil && run.Outcome == history.Success:
		return stepDone
	case run != nil:
		return stepFailed
	case settled:
		return stepFailed
	case x.owed != nil && x.owed.list.has(at), d.elsewhere(name, at):
		return stepPending
	case x.job.step() || d.now().After(deadline(x.job, at).Add(holderWait)):
		return stepFailed
	}
	return stepPending // another first job of the chain, which is about to start
}

// skipBlocked ends the rounds of a step in which a job before it did not succeed, and says for what the
// next one waits. The history changes without mu, so each round is looked at once. mu is held.
func (d *Dispatcher) skipBlocked(e *entry) (waits string) {
	for e.owed != nil && len(e.owed.list) > 0 && !e.owed.busy && e.owed.granted == nil {
		at := e.owed.list.first()
		waits, blocked := d.upstream(e, at)
		if blocked == "" {
			return waits
		}
		d.decide(&firing{entry: e, at: at, trigger: TriggerAfter}, verdict{outcome: DecidedSkipped, code: CodeUpstream,
			reason: fmt.Sprintf("%s did not succeed: once it has, this job follows", blocked)})
		d.settleOwed(e, at, at)
	}
	return ""
}
