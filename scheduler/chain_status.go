package scheduler

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/scheduler/display"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Step is one job in one round of its chain.
type Step struct {
	display.Step
	Job *Job // as it applies to that round
	// Awaiting has all rounds that wait for its approval, not only this one.
	Awaiting []Awaited
}

// Chain is one round of a chain.
type Chain struct {
	First  string      // the name of its first job, or of one of them
	At     time.Time   // the instant of the round; zero: none is known
	Rounds []time.Time // those that are known, within Job.RetainRounds, the newest first
	Steps  []Step      // each after the jobs that it follows
}

// Chains is the part of a Dispatcher that shows, starts and approves the rounds of chains.
type Chains struct {
	*self
	mu        *monitor
	plan      *jobTable
	inspector *inspector
	requests  *requests
	manual    *manualStarts
	upgrade   *upgrade
}

// Round returns a round of the chain of a job, or of a DAG; the newest round if at is zero. A job outside
// of chains is a chain of its own. ok is false if the name is unknown. archived are records of that round, which
// the history may have dropped.
func (cs Chains) Round(name string, at time.Time, archived ...history.Record) (c Chain, ok bool) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	e := cs.plan.jobOrDAG(name)
	if e == nil {
		return c, false
	}
	open := cs.plan.openRounds(e.chain)
	shown := cs.inspector.showRounds(open)
	shown.Archived = archived

	c = Chain{First: e.chain.members[0].name, At: at.UTC(), Rounds: shown.Rounds(at.UTC(), e.job.RetainRounds)}
	if at.IsZero() && len(c.Rounds) > 0 {
		c.At = c.Rounds[0]
	}
	known := slices.ContainsFunc(c.Rounds, c.At.Equal)
	for _, member := range e.chain.members {
		step := Step{Job: member.job, Awaiting: cs.inspector.awaiting(open, member)}
		if known {
			step.Step = *shown.Step(member.name, c.At)
			step.Job = cs.plan.jobFor(open.runOf(member.name, millis(c.At)))
		}
		if known && member.job.limited() && cs.inspector.manualStartWaits(open, member, c.At) {
			repeat := "a repeat is " + cmp.Or(shown.SlotWait(member.name), "about to start")
			step.Reason = strings.TrimPrefix(step.Reason+"; "+repeat, "; ")
		}
		c.Steps = append(c.Steps, step)
	}
	return c, true
}

// Unfinished returns the oldest round of a job's chain that is in progress or has stopped, and the job that
// holds it up. Rounds before a finished one do not count. at is zero if there is no such round.
func (cs Chains) Unfinished(job string) (at time.Time, cause string) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	e := cs.plan.configured(job)
	if e == nil || !e.chained() {
		return at, ""
	}
	return cs.inspector.show(e.chain).Unfinished()
}

// NextAttempt returns when the attempt after a run is due, zero if none follows.
func (cs Chains) NextAttempt(r *history.Run) time.Time {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	e := cs.plan.configured(r.Job)
	inRound := e != nil && e.chained() && !r.Firing.IsZero()
	if inRound && r.Outcome == history.Lost && !r.Inferred { // Only the inferred record of a loss has RetryAt.
		if retry := e.job.Retry; retry.Maximum < 0 || r.Attempt <= retry.Maximum {
			return r.FinishedAt.Add(retry.InitialDelay)
		}
	}
	return r.RetryAt
}
