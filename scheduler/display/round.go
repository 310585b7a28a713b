package display

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Rounds returns the instants of the known rounds, the newest first. The round shown is listed even
// if it has only polls or archived runs. If retained is positive, it limits the number of finished
// rounds that are listed.
func (c *Chain) Rounds(shown time.Time, retained int) (rounds []time.Time) {
	var requested []time.Time
	hasAttempt := func(j *Job) bool {
		// The record of a poll can stay in the history after the record of the final result was dropped.
		hasAllRecords := c.HasOlder || !c.mayLackRuns(j.Name, shown)
		return hasAllRecords && c.entry(j.Name, shown).HasRun()
	}
	if !shown.IsZero() && slices.ContainsFunc(c.Jobs, hasAttempt) {
		requested = append(requested, shown)
	}
	over := 0
	for _, at := range c.knownRounds(requested) {
		isOpen := c.State.Rounds.At(core.TimeOf(at)) != nil
		if !isOpen {
			over++
		}
		if isOpen || retained <= 0 || over <= retained {
			rounds = append(rounds, at)
		}
	}
	return rounds
}

// knownRounds appends the rounds in the state and in the recent records to a list, and sorts the
// list with the newest round first.
func (c *Chain) knownRounds(all []time.Time) []time.Time {
	for _, round := range c.State.Rounds {
		all = append(all, round.Firing.UTC())
	}
	for _, j := range c.Jobs {
		all = append(all, c.closedByMove(&j.Definition)...)
		ended := c.Recent.ClusterRuns(j.Name, history.DefaultLimits().RunsPerJob)
		for _, run := range append(ended, c.Recent.Running(j.Name)...) {
			all = append(all, run.Firing)
		}
	}
	all = slices.DeleteFunc(all, time.Time.IsZero)
	slices.SortFunc(all, func(a, b time.Time) int { return b.Compare(a) })
	return slices.CompactFunc(all, time.Time.Equal)
}

// Unfinished returns the oldest round that is in progress or has stopped, and the job that holds it
// up. It ignores the rounds before a finished round, and the rounds up to doneUpTo. at is zero if
// there is no such round.
func (c *Chain) Unfinished(doneUpTo time.Time) (at time.Time, cause string) {
	var replaced []time.Time
	for _, j := range c.firstJobs() {
		replaced = append(replaced, c.replacedRounds(j)...)
	}
	for _, round := range c.knownRounds(replaced) {
		if !round.After(doneUpTo) {
			break
		}
		if step := c.firstUnfinishedStep(round); step != nil {
			at = round
			cause = step.job.Name + ": " + cmp.Or(step.Reason, string(step.State))
		} else if !c.firstJobWasSkipped(round) {
			// The search ends at a finished round. A round whose first job was skipped is over too, but does
			// not make up for an earlier round.
			break
		}
	}
	return at, cause
}

func (c *Chain) firstUnfinishedStep(at time.Time) *Step {
	for _, j := range c.Jobs {
		step := c.Step(j.Name, at)
		if step.State != Succeeded && step.State != Skipped && step.State != NotKnown {
			return step
		}
	}
	return nil
}

func (c *Chain) firstJobWasSkipped(at time.Time) bool {
	return slices.ContainsFunc(c.firstJobs(), func(j *Job) bool {
		e := c.entry(j.Name, at)
		return wasSkipped(e) && !e.HasRun() && !slices.ContainsFunc(j.Starting, at.Equal)
	})
}

// wentOnWithout reports whether a step after a job has run or waited in a round, and the job was not replaced there.
func (c *Chain) wentOnWithout(job string, at time.Time) bool {
	if c.entry(job, at).HasSkip(isReplacement) {
		return false
	}
	downstream := map[string]bool{job: true}
	for _, j := range c.Jobs {
		if slices.ContainsFunc(j.After, func(name string) bool { return downstream[name] }) {
			downstream[j.Name] = true
		}
		if downstream[j.Name] && (c.entry(j.Name, at).HasRun() || c.movedDuring(&j.Definition, at)) {
			return true
		}
	}
	return false
}
