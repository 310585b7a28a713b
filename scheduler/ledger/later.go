package ledger

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// The onMissed setting of a chain's first job decides what ends the problem of an undone firing:
//
//	run-all    only its own success or a dismissal ends the problem of a firing
//	skip       a later scheduled success ends the problem too, and so does a manual run of a job without steps
//	run-once   any later success makes the firing unnecessary

const madeGoodText = "a later run has succeeded, and only the newest firing matters"

// success is a successful run, or a declined approval with onReject: skip.
type success struct {
	*history.Run
	at time.Time // its firing, or the start of a run without a firing
}

// findSuccesses adds the successes of a job to its index. It ignores the runs that are dated in the future, because a wrong
// clock must not end a problem.
func (c *Chain) findSuccesses(j *Job) {
	for _, run := range j.Runs {
		isDecision := j.Approval && run.Outcome == history.Cancelled
		if run.Outcome != history.Success && !isDecision || wallclock.InFuture(run.FinishedAt, c.Now) {
			continue
		}
		j.anySuccesses = append(j.anySuccesses, success{run, Began(run)})
		switch {
		case run.Firing.IsZero():
			j.successes, j.plainRuns = append(j.successes, success{run, Began(run)}), append(j.plainRuns, run)
		case run.RepeatedAt.IsZero() && !run.Backfill:
			j.successes = append(j.successes, success{run, run.Firing})
		case c.Jobs[0].OnlyNewestFiringMatters() && j.isOwn(run), c.isInNewRound(run):
			j.successes = append(j.successes, success{run, run.Firing})
		}
	}
	byTime := func(a, b success) int { return a.at.Compare(b.at) }
	slices.SortFunc(j.successes, byTime)
	slices.SortFunc(j.anySuccesses, byTime)
	slices.SortFunc(j.plainRuns, func(a, b *history.Run) int { return a.StartedAt.Compare(b.StartedAt) })
}

func (j *Job) isOwn(run *history.Run) bool {
	own, _ := j.splitTrials(j.runs[key(run.Firing)], nil)
	return slices.Contains(own, run)
}

// isInNewRound reports whether a run belongs to a new round that a user has started, and not to a repeat or a past firing.
// Such a round overtakes the earlier rounds, as a scheduled round does.
func (c *Chain) isInNewRound(run *history.Run) bool {
	if run.IsForPastFiring(len(c.Jobs) > 1) || c.schedule().has(run.Firing) {
		return false
	}
	isOfEarlierPass := func(other *history.Run) bool {
		return other.Outcome != history.Success && other.RepeatedAt.Before(run.RepeatedAt)
	}
	return !slices.ContainsFunc(c.Jobs, func(j *Job) bool { return slices.ContainsFunc(j.runs[key(run.Firing)], isOfEarlierPass) })
}

// laterSuccess returns the first success that has overtaken an entry, or nil.
func (c *Chain) laterSuccess(e *Entry) *history.Run {
	since, all := e.Since(), e.Job.successes
	if !e.HasFiring {
		all = e.Job.anySuccesses
	} else if c.Jobs[0].OnlyNewestFiringMatters() {
		since = e.Last
	}
	i, _ := slices.BinarySearchFunc(all, since.Add(time.Nanosecond), func(s success, at time.Time) int { return s.at.Compare(at) })
	for _, s := range all[i:] {
		// A manual run does not overtake a round with several jobs, because it does not start the later steps.
		if !s.Firing.IsZero() || !e.HasFiring || len(c.Jobs) == 1 && e.Job.standsIn(s.Run, e.Run) {
			return s.Run
		}
	}
	return nil
}

// standsIn reports whether a run without a firing can replace a firing's run, because it used that firing's own values. last
// is the firing's previous run that was not a trial, or nil.
func (j *Job) standsIn(run, last *history.Run) bool {
	return !run.Trial && j.hasOwnValues(run.Values, last)
}

// judgeProblem sets Entry.IsProblem. It also sets LaterSuccess for the pending entries and for those without a firing, which
// settle does not see.
func (c *Chain) judgeProblem(e *Entry) {
	if e.GoesOn() || !e.HasFiring {
		e.LaterSuccess = c.laterSuccess(e)
	}
	e.IsProblem = c.isUnwanted(e) && (e.LaterSuccess == nil || e.counts)
}

// isUnwanted reports whether an entry is undone or unknown for a reason that should be reported. That excludes what a person
// has intended, such as a pause, and a step that only waits for a failed job.
func (c *Chain) isUnwanted(e *Entry) bool {
	switch {
	case !e.IsLeft(), c.isMisdated(e):
		return false
	case e.Cause == Blocked:
		return e.IsStop
	case e.WasCancelled():
		return len(c.Jobs) > 1 // The cancellation has stopped a round.
	}
	return e.Cause != Paused && e.Cause != Unjudged
}

// isMisdated reports whether a result is dated in the future, which means that it was recorded with a wrong clock. Such a
// result is not a problem, because a firing that is not due yet can still run.
func (c *Chain) isMisdated(e *Entry) bool {
	if e.Run != nil {
		return wallclock.InFuture(e.At, c.Now)
	}
	return e.Last.After(c.Now.Add(election.ClockSkew)) || wallclock.Misdated(e.At, c.Now)
}

// WasProblem reports whether an entry would be a problem if the job had not succeeded since.
func (e *Entry) WasProblem() bool {
	isOpen := e.IsLeft() || e.isMadeGood
	isIntended := e.Cause == Paused || e.Cause == Unjudged || e.WasCancelled()
	return isOpen && !isIntended && !e.IsProblem && e.LaterSuccess != nil
}

// Results returns those runs of a job that were its latest result when they ended; see core.LatestResult. The runs must be
// sorted by their end times.
func Results(job *jobspec.Job, runs []*history.Run) []*history.Run {
	j := &Job{Job: job, Runs: runs}
	if slices.ContainsFunc(runs, (*history.Run).IsBackfill) {
		j.runs = make(map[int64][]*history.Run)
		j.indexRuns()
	}
	var latest core.LatestResult
	return slices.DeleteFunc(history.LatestLast(slices.Clone(runs)), func(run *history.Run) bool {
		record := outcome.ForCore(run)
		record.IsTrial = run.Trial || run.IsBackfill() && !j.isOwn(run)
		return !latest.Add(&record)
	})
}
