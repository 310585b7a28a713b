package display

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// This file finds the records of a job in a round.

// attempt returns the newest attempt of a job in a round, or nil.
func (c *Chain) attempt(job string, at time.Time) *history.Run {
	newest := c.Records.Attempt(job, at, c.scope())
	for _, record := range c.Archived {
		run := record.Run
		if run == nil || run.Job != job || !history.InScope(c.scope(), run.Node, run.HostJob) {
			continue
		}
		if newest == nil || history.CompareAttempts(run, newest) > 0 {
			newest = run
		}
	}
	return newest
}

// hasRun reports whether a run of a job for a firing is known, or is about to start here.
func (c *Chain) hasRun(j *Job, at time.Time) bool {
	return c.Records.Ran(j.Name, at, c.scope()) || slices.ContainsFunc(j.Starting, at.Equal)
}

// recentMisses returns the recent missed firings of a job.
func (c *Chain) recentMisses(job string) []history.Missed {
	return c.Records.ClusterMissed(job, history.DefaultLimits().MissedPerJob)
}

// missOf returns a record which says that a job has missed a firing, or nil.
func (c *Chain) missOf(job string, at time.Time) *history.Missed {
	for _, record := range c.Archived {
		if m := record.Missed; m != nil && m.Job == job && history.InScope(c.scope(), m.Node, m.HostJob) {
			return m
		}
	}
	recent := c.recentMisses(job)
	if i := slices.IndexFunc(recent, func(m history.Missed) bool { return m.Covers(at) && (!c.Shared || !m.HostJob) }); i >= 0 {
		return &recent[i]
	}
	return nil
}

func (c *Chain) wasMissed(job string, at time.Time) bool { return c.missOf(job, at) != nil }

// wasFenced reports whether a job has missed a firing because the cluster may have lost writes.
func (c *Chain) wasFenced(job string, at time.Time) bool {
	m := c.missOf(job, at)
	return m != nil && m.Code == outcome.CodeFenced
}

// closedByMove returns the rounds in which a step was waiting when it moved to another chain. After its first job was
// renamed, no other record of the chain shows these rounds.
func (c *Chain) closedByMove(job *Definition) (closed []time.Time) {
	if !job.isStep() {
		return nil
	}
	for _, m := range c.recentMisses(job.Name) {
		if m.Reason == outcome.MovedText {
			closed = append(closed, m.Firing)
		}
	}
	return closed
}

// movedDuring reports whether a round is one of closedByMove.
func (c *Chain) movedDuring(job *Definition, at time.Time) bool {
	return slices.ContainsFunc(c.closedByMove(job), at.Equal)
}

// recentSkips returns the recent skips of a job, oldest first.
func (c *Chain) recentSkips(job string) []outcome.Skip {
	if c.skips == nil {
		c.skips = make(map[string][]outcome.Skip)
	}
	if _, known := c.skips[job]; !known {
		c.skips[job] = outcome.ReadSkips(c.scope(), c.Records.Notes(outcome.SkipKind, job))
	}
	return c.skips[job]
}

// skipOfFirstJob returns the stored skip of a first job in a round. It is zero if there is none, or the job was replaced.
func (c *Chain) skipOfFirstJob(job *Definition, at time.Time) outcome.Skip {
	if job.isStep() {
		return outcome.Skip{}
	}
	for _, skip := range c.recentSkips(job.Name) {
		if skip.Covers(at) && skip.Code != outcome.CodeReplaced {
			return skip
		}
	}
	return outcome.Skip{}
}

// replacedRounds returns the rounds in which a job was replaced. They may have no record of a run.
func (c *Chain) replacedRounds(j *Job) (rounds []time.Time) {
	if !j.Replaces {
		return nil
	}
	for _, skip := range c.recentSkips(j.Name) {
		if skip.Code == outcome.CodeReplaced {
			rounds = append(rounds, skip.Firing)
		}
	}
	return rounds
}
