package scheduler

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/display"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Step is one job in one round of its chain.
type Step struct {
	display.Step
	Job *jobspec.Job // Job is the definition that applies to this round.
	// Awaiting lists every round in which this job is waiting for approval.
	Awaiting []Awaited
	Values   []StepValue // The values are in the order of Job.Parameters.
}

// Chain is one round of a chain.
type Chain struct {
	First  string      // First names one of the chain's first jobs.
	At     time.Time   // At is the round's firing time, or zero if no round is known.
	Rounds []time.Time // Rounds lists the known rounds, newest first, limited by Job.RetainRounds.
	Steps  []Step      // The steps are in dependency order.

	revision int64 // See core.Round.Revision.
}

// Chains is the part of a Dispatcher that shows, starts and approves the rounds of chains.
type Chains struct {
	*self
	mu        *monitor
	plan      *jobTable
	inspector *inspector
	requests  *requests
	manual    *manualStarts
}

// Round returns one round of the named DAG or of the named job's chain, or the newest round if at is zero. An
// independent job counts as a chain of one. The result ok is false if the name is unknown. The archived
// argument supplies records of the round that the history may have dropped.
func (cs Chains) Round(name string, at time.Time, archived ...history.Record) (c Chain, ok bool) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	return cs.round(name, at, archived...)
}

// round is Round while mu is held.
func (cs Chains) round(name string, at time.Time, archived ...history.Record) (c Chain, ok bool) {
	e := cs.plan.jobOrDAG(name)
	if e == nil {
		return c, false
	}
	open := cs.plan.openRounds(e.chain)
	shown := cs.inspector.showRounds(open, archived...)

	c = Chain{First: e.chain.members[0].name, At: at.UTC(), Rounds: shown.Rounds(at.UTC(), e.job.RetainRounds)}
	if at.IsZero() && len(c.Rounds) > 0 {
		c.At = c.Rounds[0]
	}
	c.revision = open.Rounds.At(millis(c.At)).Revision()
	known := slices.ContainsFunc(c.Rounds, c.At.Equal)
	if open.Rounds.At(millis(c.At)) != nil {
		shown = cs.inspector.showRounds(open, slices.Concat(archived, e.chain.keptRecords(c.At))...)
	}
	for _, member := range e.chain.members {
		step := Step{Job: member.job, Awaiting: cs.inspector.awaiting(open, member)}
		if known {
			step.Step = *shown.Step(member.name, c.At)
			step.Job = cs.plan.jobFor(open.runOf(member.id, millis(c.At)))
		}
		if known && member.job.UsesLimits() && cs.inspector.manualStartWaits(open, member, c.At) {
			repeat := "a repeat is " + cmp.Or(shown.SlotWait(member.name), "about to start")
			step.Reason = strings.TrimPrefix(step.Reason+"; "+repeat, "; ")
		}
		c.Steps = append(c.Steps, step)
	}
	if known {
		addValues(c.Steps)
	}
	return c, true
}

// Unfinished returns the oldest round of a job's chain that is in progress or has stopped, and the job that
// holds it up. Rounds older than the newest finished round are ignored. The returned time is zero if there is
// no such round. A job without steps counts as a chain only if it has jobspec.Job.OwnChainLimit.
func (cs Chains) Unfinished(job string) (at time.Time, cause string) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	e := cs.plan.configured(job)
	switch {
	case e == nil || e.chain == nil:
	case e.chained():
		return cs.inspector.show(e.chain).Unfinished(cs.plan.dismissals(e).LastFiring())
	case e.job.OwnChainLimit:
		return cs.inspector.show(e.chain).Unfinished(timing.Later(cs.plan.succeededUpTo(e), cs.plan.dismissals(e).LastFiring()))
	}
	return at, ""
}

// succeededUpTo returns the newest firing that a successful run of a job without steps has made up for.
func (p *jobTable) succeededUpTo(e *trackedJob) (upTo time.Time) {
	p.history.VisitRuns(e.name, p.nodeFilter(e.job), func(r *history.Run) {
		if r.Outcome == history.Success {
			upTo = timing.Later(upTo, cmp.Or(r.Firing, r.StartedAt))
		}
	})
	return upTo
}

// NextAttempt returns when the run's retry is due, or the zero time if there is no retry.
func (cs Chains) NextAttempt(r *history.Run) time.Time {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	e := cs.plan.ofRun(r)
	if e == nil || r.Outcome != history.Lost || r.Inferred { // For a lost run, RetryAt is certain only in an inferred record.
		return r.RetryAt
	}
	retry := e.job.Retry
	roundRetries := e.chained() && !r.Firing.IsZero() && retry.AllowsAnotherAfter(r.Attempt)
	if roundRetries || r.WasInterrupted() && RetryFollowsInterruption(retry, r.Trigger, r.Attempt) {
		return r.FinishedAt.Add(retry.InitialDelay)
	}
	return r.RetryAt
}
