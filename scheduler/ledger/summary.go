package ledger

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Summary condenses the result of Of into a few entries for Job.Earlier. Each has the span and the sums of similar entries, and
// the other fields of the newest. Of the entries that are no longer a problem, it keeps only those of the newest outage.
//
// A summary stays valid while the job gets only scheduled results for later firings.
func (l *Ledger) Summary(job string) (summary []Entry) {
	type kind struct {
		standing                                              Standing
		hasRun, hasFiring, isProblem, isOvertaken, needsCheck bool
	}
	position := make(map[kind]int)
	outage := NewestOutage(l.Of(job))
	for _, e := range l.Of(job) {
		if !e.IsProblem && e.LaterSuccess != nil && e.LaterSuccess != outage {
			continue
		}
		k := kind{e.Standing, e.Failure != nil, e.HasFiring, e.IsProblem, e.LaterSuccess != nil, e.Remedy.NeedsCheck}
		i, isKnown := position[k]
		if !isKnown {
			position[k], summary = len(summary), append(summary, *e)
			continue
		}
		sum := *e
		if e.Since().Before(summary[i].Since()) {
			sum = summary[i]
		}
		sum.First, sum.Last = timing.Earlier(e.First, summary[i].First), timing.Later(e.Last, summary[i].Last)
		sum.Count, sum.Failures = e.Count+summary[i].Count, e.Failures+summary[i].Failures
		summary[i] = sum
	}
	for i := range summary {
		summary[i].Job = nil // The job refers to all records.
	}
	return summary
}

// NewestOutage returns the success that has ended the newest problem among some entries, or nil.
func NewestOutage(entries []*Entry) (end *history.Run) {
	for _, e := range entries {
		if e.WasProblem() && (end == nil || e.LaterSuccess.FinishedAt.After(end.FinishedAt)) {
			end = e.LaterSuccess
		}
	}
	return end
}

// judgeAgain applies the successes since a summary to one of its entries.
func (c *Chain) judgeAgain(e *Entry) {
	if e.LaterSuccess != nil {
		return
	}
	e.LaterSuccess = c.laterSuccess(e)
	if e.LaterSuccess != nil && e.IsLeft() && c.Jobs[0].OnlyNewestFiringMatters() {
		e.Standing, e.Why = NotNeeded, madeGoodText
	}
	c.judgeProblem(e)
}

// outageKept is how long after its end an outage is still needed, because a recovery names the firings that stay undone.
const outageKept = time.Hour

// Reach returns the oldest firing that can matter now, as far as the records show. It is zero if they show no limit. A caller
// that has only the newest records uses it to find out whether it needs more.
func (l *Ledger) Reach() time.Time {
	c := l.chain
	reach := cmp.Or(c.Mark, c.Now)
	for _, j := range c.Jobs {
		from := timing.Earlier(cmp.Or(c.Mark, c.Now), l.newestOutageOf(j))
		reach = timing.Earlier(reach, from)
		for _, e := range l.Of(j.Name) {
			if e.Since().After(from) { // A user may have repeated a much older firing.
				reach = timing.Earlier(reach, e.First)
			}
		}
	}
	return reach
}

// newestOutageOf returns the last success before a job's newest outage, or zero if the records have none. It returns the present
// if the job has no outage that still matters. Repairs count as part of an outage, because they end only their own problems.
func (l *Ledger) newestOutageOf(j *Job) (success time.Time) {
	c := l.chain
	var trouble time.Time
	for _, e := range l.Of(j.Name) {
		if e.Cause != Paused {
			trouble = timing.Later(trouble, e.Since())
		}
	}
	for _, run := range j.Runs {
		if run.IsForPastFiring(len(c.Jobs) > 1) {
			trouble = timing.Later(trouble, run.RepeatedAt)
		}
	}
	if trouble.IsZero() {
		return c.Now
	}
	for _, s := range j.successes {
		switch {
		case s.Firing.IsZero() && len(c.Jobs) > 1: // A manual run ends no round.
		case !s.at.After(trouble):
			success = s.at
		case c.Now.Sub(s.FinishedAt) > outageKept:
			return c.Now
		default:
			return success
		}
	}
	return success
}
