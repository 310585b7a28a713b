package scheduler

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// StepState is the state of a job in one round of its chain.
type StepState string

// The values of StepState.
const (
	StepWaiting   StepState = "waiting"
	StepRunning   StepState = "running"
	StepUnknown   StepState = "unknown" // it started on a node that does not answer
	StepRetrying  StepState = "retrying"
	StepSucceeded StepState = "succeeded"
	StepFailed    StepState = "failed"
	StepLost      StepState = "lost"    // its result is not known, and no retry is left
	StepBlocked   StepState = "blocked" // a job before it did not succeed
	StepSkipped   StepState = "skipped" // it does not run, and that is no failure
	StepMissed    StepState = "missed"
)

// stepResults has the states that are final, unless a user repeats the round.
var stepResults = map[StepState]core.Result{
	StepSucceeded: core.Succeeded, StepFailed: core.Failed, StepLost: core.Lost, StepBlocked: core.Blocked,
	StepSkipped: core.Skipped, StepMissed: core.Missed,
}

// resultStates is its inverse.
var resultStates = map[core.Result]StepState{
	core.Succeeded: StepSucceeded, core.Failed: StepFailed, core.Cancelled: StepFailed, core.Lost: StepLost, core.Unknown: StepLost,
	core.Blocked: StepBlocked, core.Skipped: StepSkipped, core.Missed: StepMissed,
}

// Step is one job in one round of its chain.
type Step struct {
	Job    *Job
	State  StepState    // "" if the round is not known, or its records of this job were dropped
	Reason string       // explains State; may be ""
	Run    *history.Run // the newest attempt, without an Outcome while it runs; nil: none
	// Awaiting has all rounds that wait for its approval, not only this one.
	Awaiting []Awaited
	// Presumed is set if State follows only from the absence of a record. It is wrong if this node lacks records.
	Presumed bool

	repeat time.Time // the newest history.Run.Repeat of this job and those before it
	ready  time.Time // when the last job before it ended
}

// Chain is one round of a chain.
type Chain struct {
	First  string      // the name of its first job, or of one of them
	At     time.Time   // the instant of the round; zero: none is known
	Rounds []time.Time // those that are known, within Job.RetainRounds, the newest first
	Steps  []Step      // each after the jobs that it follows
}

// Chains is the part of a Dispatcher that shows, starts and approves the rounds of chains.
type Chains struct{ d *Dispatcher }

// Round returns a round of the chain of a job, or of a DAG; the newest round if at is zero. A job outside
// of chains is a chain of its own. ok is false if the name is unknown. archived are records of that round, which
// the history may have dropped.
func (cs Chains) Round(name string, at time.Time, archived ...history.Record) (c Chain, ok bool) {
	d := cs.d
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.jobOrDAG(name)
	if e == nil {
		return c, false
	}
	r := d.plan.rounds(e.chain)
	c = Chain{First: r.members[0].name, At: at.UTC(), Rounds: r.known()}
	r.archived = archived
	hasAttempt := func(e *entry) bool { return r.attempt(e.job, at) != nil }
	if len(archived) > 0 && slices.ContainsFunc(r.members, hasAttempt) {
		c.Rounds = r.known(c.At)
	}
	if left := e.job.RetainRounds; left > 0 {
		c.Rounds = slices.DeleteFunc(c.Rounds, func(round time.Time) bool {
			if r.state.Rounds.At(millis(round)) != nil {
				return false
			}
			left--
			return left < 0
		})
	}
	if at.IsZero() && len(c.Rounds) > 0 {
		c.At = c.Rounds[0]
	}
	known := slices.ContainsFunc(c.Rounds, c.At.Equal)
	for _, member := range r.members {
		step := Step{Job: member.job}
		if known {
			step = *r.step(member.name, c.At)
		}
		if known && member.job.limited() && r.queued(member.name, c.At) {
			step.Reason = strings.TrimPrefix(step.Reason+"; a repeat is "+cmp.Or(d.runs.slotWait(member), "about to start"), "; ")
		}
		step.Awaiting = r.awaiting(member)
		c.Steps = append(c.Steps, step)
	}
	return c, true
}

// Unfinished returns the oldest round of a job's chain that is in progress or has stopped, and the job that
// holds it up. Rounds before a finished one do not count. at is zero if there is no such round.
func (cs Chains) Unfinished(job string) (at time.Time, cause string) {
	d := cs.d
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.configured(job)
	if e == nil || !e.chained() {
		return at, ""
	}
	r := d.plan.rounds(e.chain)
	for _, round := range r.known(r.replaced(r.firsts...)...) {
		i := slices.IndexFunc(r.members, func(m *entry) bool {
			state := r.step(m.name, round).State
			return state != StepSucceeded && state != StepSkipped && state != ""
		})
		if i < 0 && slices.ContainsFunc(r.firsts, func(m *entry) bool { return !r.ran(m, round) && r.whySkipped(m.job, round) != "" }) {
			continue // it is over, but does not make up for an earlier one
		} else if i < 0 {
			break
		}
		step := r.step(r.members[i].name, round)
		at, cause = round, step.Job.Name+": "+cmp.Or(step.Reason, string(step.State))
	}
	return at, cause
}

// NextAttempt returns when the attempt after a run is due, zero if none follows.
func (cs Chains) NextAttempt(r *history.Run) time.Time {
	d := cs.d
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.configured(r.Job)
	inRound := e != nil && e.chained() && !r.Firing.IsZero()
	if inRound && r.Outcome == history.Lost && !r.Inferred { // Only the inferred record of a loss has RetryAt.
		if retry := e.job.Retry; retry.Maximum < 0 || r.Attempt <= retry.Maximum {
			return r.FinishedAt.Add(retry.InitialDelay)
		}
	}
	return r.RetryAt
}
