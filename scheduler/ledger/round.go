package ledger

import (
	"iter"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// Round describes the results of all jobs for one firing, or for consecutive firings with the same results.
type Round struct {
	Firings
	Entries []Entry // one for each job of the chain

	positions    map[string]int // by job name
	isBehindStop []bool         // for each entry; see Repeats
}

// The values of Entry.Why that several rules share.
const (
	MayHaveRunText = "it may have run"
	dismissedText  = "it was dismissed"
	passedOverText = "a person has continued the round after it"
)

// roundOf combines the records of all jobs for some firings.
func (c *Chain) roundOf(f Firings) Round {
	r := Round{Firings: f, positions: c.positions, Entries: make([]Entry, 0, len(c.Jobs))}
	for _, j := range c.Jobs {
		r.Entries = append(r.Entries, c.entryOf(j, &r))
	}
	c.markLostRecords(&r)
	r.markPassedOver()
	for i := range r.Entries {
		e := &r.Entries[i]
		c.decideStanding(e, &r)
		r.findStop(e)
		e.counts = c.Mark.counts(e, f.sample())
		c.judgeProblem(e)
	}
	for i := range r.Entries {
		if e := &r.Entries[i]; e.IsStop || e.IsProblem || e.GoesOn() && e.Failure != nil {
			e.Remedy = c.remedyOf(e, &r)
			e.Remedy.NeedsCheck = e.Standing == Unknown || r.Repeats(e) && r.Doubt() != ""
		}
	}
	return r
}

// before yields the entries of the jobs that a job follows.
func (r *Round) before(j *Job) iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		for _, k := range j.before {
			if !yield(&r.Entries[k]) {
				return
			}
		}
	}
}

// follows reports whether one of the jobs that a job follows has a matching entry.
func (r *Round) follows(j *Job, matches func(*Entry) bool) bool {
	return slices.ContainsFunc(j.before, func(k int) bool { return matches(&r.Entries[k]) })
}

// isDue reports whether all jobs before a job have succeeded.
func (r *Round) isDue(j *Job) bool {
	return !r.follows(j, func(b *Entry) bool { return b.Cause != Succeeded })
}

// Of returns the entry of a job. For a job that is not in the chain, it returns an entry without any record.
func (r *Round) Of(job string) *Entry {
	if i, isKnown := r.positions[job]; isKnown {
		return &r.Entries[i]
	}
	return &Entry{Job: &Job{Job: &jobspec.Job{Name: job}}, Span: r.Span}
}

// Select returns the matching entries.
func (r *Round) Select(matches func(*Entry) bool) (entries []*Entry) {
	for i := range r.Entries {
		if matches(&r.Entries[i]) {
			entries = append(entries, &r.Entries[i])
		}
	}
	return entries
}

// Has reports whether an entry matches.
func (r *Round) Has(matches func(*Entry) bool) bool { return len(r.Select(matches)) > 0 }

// Doubt says why a repair of the round could repeat work that was done, or returns "". It includes the later steps that the
// repair would start.
func (r *Round) Doubt() string {
	for i := range r.Entries {
		e := &r.Entries[i]
		if e.Standing == Unknown && (e.IsStop || r.Repeats(e) && e.Run != nil && e.Run.Outcome == history.Lost) {
			return e.Why
		}
	}
	return ""
}

// markPassedOver marks the unsuccessful jobs as not needed if a person has continued the round after them with chain retry
// -from. A step with all_done runs even if the jobs before it fail, so a repeat of that step does not mark those jobs.
func (r *Round) markPassedOver() {
	for i := range slices.Backward(r.Entries) {
		e := &r.Entries[i]
		if !e.beginsRepeat && !e.isPassedOver || e.Job.TriggerRule == jobspec.AllDone {
			continue
		}
		for b := range r.before(e.Job) {
			if b.Cause.LeavesUndone() {
				b.Standing, b.Why, b.isPassedOver = NotNeeded, passedOverText, true
			}
		}
	}
}

// decideStanding sets the standing of an entry, given the standings of the earlier jobs.
func (c *Chain) decideStanding(e *Entry, r *Round) {
	switch {
	case e.Standing != "":
	case e.Cause == Succeeded:
		e.Standing = Done
	case e.Cause == Active, e.Cause == Awaiting:
		e.Standing = Pending
	case e.Cause == Absent:
		e.Standing, e.Why = NotNeeded, "it is not part of this round"
	case e.Cause == Skipped:
		e.Standing = NotNeeded
	case e.Cause == Blocked && !r.follows(e.Job, (*Entry).IsLeft) && r.follows(e.Job, (*Entry).GoesOn):
		e.Standing = Pending // The jobs before it are being repeated.
	default:
		c.settle(e, r)
	}
}

// settle sets the standing of a job that has not done its work. The work is not needed if it was dismissed or has become
// unnecessary. Otherwise it is undone, or unknown if there is a doubt.
func (c *Chain) settle(e *Entry, r *Round) {
	e.LaterSuccess = c.laterSuccess(e)
	e.Dismissal = e.findDismissal(r.sample())
	isSettled := func(b *Entry) bool {
		return b.Standing == NotNeeded && b.Cause.LeavesUndone() && !b.isPassedOver
	}
	switch {
	case e.Dismissal != nil:
		e.Standing, e.Why = NotNeeded, dismissedText
	case e.LaterSuccess != nil && c.Jobs[0].OnlyNewestFiringMatters():
		e.Standing, e.Why, e.isMadeGood = NotNeeded, madeGoodText, true
	case e.Cause == Blocked && !r.follows(e.Job, (*Entry).IsLeft) && r.follows(e.Job, isSettled):
		e.Standing, e.Why = NotNeeded, "a job before it is not needed"
	default:
		e.Standing = Undone
		if e.Why = c.doubt(e); e.Why != "" {
			e.Standing = Unknown
		}
	}
}

func (e *Entry) findDismissal(firing time.Time) *history.Dismissal {
	for i := range e.Job.Dismissals {
		if d := &e.Job.Dismissals[i]; d.Covers(firing, e.At) && (e.Cause != Paused || d.Paused) {
			return d
		}
	}
	return nil
}

// doubt says why the work of an unsuccessful job may have been done, or returns "".
func (c *Chain) doubt(e *Entry) string {
	run, miss := e.Run, e.Miss
	isLost := run != nil && run.Outcome != history.Failure && run.Outcome != history.Cancelled // A later version may add outcomes.
	isInDoubt := miss != nil && (miss.Code == outcome.CodeFenced || miss.Doubt != "")
	// The job ran once for the whole cluster at that time, so a different host may have finished the firing.
	wasShared := c.IsOfHost && (run != nil && run.Holder != 0 || miss != nil && miss.Once)
	hadSucceeded := func(earlier *history.Run) bool {
		return earlier.Outcome == history.Success && !slices.Contains(e.trials, earlier)
	}
	switch {
	case isLost, isInDoubt, wasShared, e.Cause == Unaccounted, e.Cause == Unjudged:
		return MayHaveRunText
	case e.HasSuccessfulTrial():
		return "a trial with other values has succeeded"
	case run != nil && slices.ContainsFunc(e.Job.runs[key(run.Firing)], hadSucceeded):
		return "it had succeeded before it was repeated"
	case e.manualSuccess() != nil:
		return "a manual run has succeeded since"
	case !e.At.After(c.CompleteAfter):
		return "the record of a later success may be gone"
	}
	return ""
}

// manualSuccess returns the job's newest success without a firing, if it began after the firing was first attempted.
func (e *Entry) manualSuccess() *history.Run {
	attempted := e.First
	if runs := e.Job.runs[key(e.First)]; len(runs) > 0 && e.Job.missOf(e.First) == nil {
		attempted = timing.Later(attempted, runs[0].StartedAt)
	}
	if n := len(e.Job.plainRuns); n > 0 && e.Job.plainRuns[n-1].StartedAt.After(attempted) {
		return e.Job.plainRuns[n-1]
	}
	return nil
}

// findStop decides whether a repair begins at a job. It begins at the earliest jobs that are undone or unknown.
func (r *Round) findStop(e *Entry) {
	if !r.follows(e.Job, r.Repeats) {
		e.IsStop = e.IsLeft()
		return
	}
	if r.isBehindStop == nil {
		r.isBehindStop = make([]bool, len(r.Entries))
	}
	r.isBehindStop[e.Job.position] = true
}

// Repeats reports whether a repair of the round starts a job: a stop, or a later step that is not done.
func (r *Round) Repeats(e *Entry) bool { return e.IsStop || r.IsBehindStop(e) && e.Standing != Done }

// IsBehindStop reports whether a job follows one that a repair of the round starts.
func (r *Round) IsBehindStop(e *Entry) bool {
	return r.isBehindStop != nil && r.isBehindStop[e.Job.position]
}

// HasOlderResult reports whether the result of a step is from before the last repeat of an earlier job.
func (r *Round) HasOlderResult(e *Entry) bool {
	return e.Run != nil && r.follows(e.Job, func(b *Entry) bool { return e.Run.RepeatedAt.Before(b.repeatedAt) })
}
