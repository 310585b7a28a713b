package scheduler

import (
	"cmp"
	"slices"
	"time"
)

// Chain is one round of a chain.
type Chain struct {
	First  string      // the name of its first job, or of one of them
	At     time.Time   // the instant of the round; zero: none is known
	Rounds []time.Time // those that are known, within Job.RetainRounds, the newest first
	Steps  []Step      // each after the jobs that it follows
}

// Chain returns a round of the chain of a job, or of a DAG; the newest round if at is zero. A job outside
// of chains is a chain of its own. ok is false if the name is unknown.
func (d *Dispatcher) Chain(name string, at time.Time) (c Chain, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.jobOrDAG(name)
	if e == nil {
		return c, false
	}
	members := []*entry{e}
	if e.chain != nil {
		members = e.chain.members
	}
	c = Chain{First: members[0].name, At: at.UTC(), Rounds: d.knownRounds(members)}
	if left := e.job.RetainRounds; left > 0 {
		active := d.inProgress()
		c.Rounds = slices.DeleteFunc(c.Rounds, func(round time.Time) bool {
			if active[keyOf(e.name, round)] {
				return false
			}
			left--
			return left < 0
		})
	}
	if at.IsZero() && len(c.Rounds) > 0 {
		c.At = c.Rounds[0]
	}
	clear(d.chains.succeeded) // a repetition may be about to start
	s, known := d.evaluator(), slices.ContainsFunc(c.Rounds, c.At.Equal)
	for _, member := range members {
		step := Step{Job: member.job}
		if known {
			step = s.status(member, c.At)
		}
		c.Steps = append(c.Steps, step)
	}
	return c, true
}

// jobOrDAG returns the job with a name, else a task of the DAG with that name, else nil.
func (d *Dispatcher) jobOrDAG(name string) *entry {
	if e := d.configured(name); e != nil {
		return e
	}
	for _, e := range d.jobs {
		if name != "" && e.job.DAG == name {
			return e
		}
	}
	return nil
}

// knownRounds returns the rounds of some jobs, the newest first.
func (d *Dispatcher) knownRounds(members []*entry) (rounds []time.Time) {
	for _, e := range members {
		rounds = append(rounds, d.roundsOf(e)...)
		for _, r := range d.knownRuns(e) {
			rounds = append(rounds, r.Firing)
		}
	}
	slices.SortFunc(rounds, func(a, b time.Time) int { return b.Compare(a) })
	return slices.CompactFunc(slices.DeleteFunc(rounds, time.Time.IsZero), time.Time.Equal)
}

// status is step, with what this node knows besides the records.
func (s *evaluator) status(e *entry, at time.Time) Step {
	step := *s.step(e.name, at)
	switch holder := s.absentHolder(e, at); {
	case holder != "" && (step.State == StepWaiting || step.State == StepRetrying):
		step.State, step.Reason = StepUnknown, mayRunOn(holder)
	case step.Run == nil && e.job.switchedOff():
		step.State = StepSkipped
	case step.State != StepWaiting || !step.Job.step():
	case !e.owesRound(at):
		if s.caughtUp && !s.takesPart(e, later(at, step.repeat)) {
			step.State, step.Reason = StepSkipped, "it is not part of this round"
		}
	case step.Reason != "":
	case step.Job.Approval:
		step.Reason = waitsForApproval
	case e.owed.list.first().Before(at):
		step.Reason = "its round of " + e.owed.list.first().Format(time.RFC3339) + " comes first"
	default:
		step.Reason = e.owed.waits
	}
	return step
}

// Unfinished returns the oldest round of a job's chain that is in progress or has stopped, and the job that
// holds it up. Rounds before a finished one do not count. at is zero if there is no such round.
func (d *Dispatcher) Unfinished(job string) (at time.Time, cause string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.configured(job)
	if e == nil || e.chain == nil {
		return at, ""
	}
	s := d.evaluator()
	for _, round := range d.knownRounds(e.chain.members) {
		i := slices.IndexFunc(e.chain.members, func(m *entry) bool {
			state := s.status(m, round).State
			return state != StepSucceeded && state != StepSkipped
		})
		if i < 0 {
			break
		}
		step := s.status(e.chain.members[i], round)
		at, cause = round, step.Job.Name+": "+cmp.Or(step.Reason, string(step.State))
	}
	return at, cause
}
