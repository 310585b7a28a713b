package ledger

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Summary condenses the result of Of into a few entries for Job.Earlier. Similar entries are merged into one, which has their
// total span and counts, and the other fields of the newest of them. An entry whose problem a later success has ended is
// dropped, unless it belongs to the newest outage.
//
// A summary stays valid as long as the job's only new records are scheduled results of later firings.
func (l *Ledger) Summary(job string) (summary []Entry) {
	type kind struct {
		standing                                                                      Standing
		action                                                                        Action
		hasFailure, hasFiring, isProblem, wasProblem, isOvertaken, needsCheck, counts bool
	}
	position := make(map[kind]int)
	outage := NewestOutage(l.Of(job))
	for _, e := range l.Of(job) {
		if !e.IsProblem && e.LaterSuccess != nil && e.LaterSuccess != outage {
			continue
		}
		k := kind{e.Standing, e.Remedy.Action, e.Failure != nil, e.HasFiring, e.IsProblem, e.WasProblem(), e.LaterSuccess != nil, e.Remedy.NeedsCheck, e.counts}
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
		summary[i].Job = nil // Otherwise the summary would keep all records of the job in memory.
	}
	return summary
}

// NewestOutage returns the success that has ended the newest outage among some entries, or nil.
func NewestOutage(entries []*Entry) (end *history.Run) {
	for _, e := range entries {
		hasEnded := e.WasProblem() || e.IsProblem && e.LaterSuccess != nil
		if hasEnded && (end == nil || e.LaterSuccess.FinishedAt.After(end.FinishedAt)) {
			end = e.LaterSuccess
		}
	}
	return end
}

// judgeAgain updates an entry of a summary with the successes that were recorded after the summary was made.
func (c *Chain) judgeAgain(e *Entry) {
	if e.LaterSuccess != nil {
		return
	}
	e.LaterSuccess = c.laterSuccess(e)
	if e.LaterSuccess != nil && e.IsLeft() && c.Jobs[0].OnlyNewestFiringMatters() {
		e.Standing, e.Why, e.isMadeGood = NotNeeded, madeGoodText, true
	}
	c.judgeProblem(e)
}

// outageKept is how long an outage still matters after its end. The notification of the recovery needs it, to name the firings
// that stay undone.
const outageKept = time.Hour

// Reach returns how far back the records must go for the ledger to be complete. It returns the zero time if these records do
// not show where the newest outage began. A caller that has only the newest records uses Reach to find out whether it needs
// older records.
func (l *Ledger) Reach() time.Time {
	c := l.chain
	oldest := cmp.Or(c.Mark.Oldest(), c.Now)
	reach := oldest
	for _, j := range c.Jobs {
		from := timing.Earlier(oldest, l.newestOutageOf(j))
		reach = timing.Earlier(reach, from)
		for _, e := range l.Of(j.Name) {
			if e.Since().After(from) { // A user may have repeated a much older firing.
				reach = timing.Earlier(reach, e.First)
			}
		}
	}
	return reach
}

// newestOutageOf returns the time of the last success before a job's newest outage, or zero if the records do not include such
// a success. It returns Chain.Now if the job has no outage that still matters. A repair does not end an outage, because it
// settles only its own firing.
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
		case s.Firing.IsZero() && len(c.Jobs) > 1: // A manual run does not overtake a round.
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
