package judge

import (
	"cmp"
	"slices"
	"time"
)

// longRunCode is the code of the problem that a run is still in progress one grace period after its start.
const longRunCode = "long-run"

// LongRuns returns the runs of a job that have outlasted their grace period while later runs succeeded.
func (e *Evidence) LongRuns(job string) []Run {
	runs := e.runsOf(job)
	return filter(runs, func(r Run) bool {
		end := cmp.Or(r.End, e.To)
		killed := r.End.IsZero() && e.hit(r.Node, r.Start, end, PowerOff, Wipe)
		if killed || end.Sub(r.Start) <= e.Setup.MinGrace {
			return false
		}
		from := e.graceEnd(r)
		return slices.ContainsFunc(runs, func(later Run) bool { return later.succeeded() && within(later.Start, from, end) })
	})
}

// graceEnd returns the latest time at which a run begins to last too long. The successes during the run also count.
func (e *Evidence) graceEnd(r Run) time.Time {
	successes := filter(e.runsOf(r.Job), func(s Run) bool { return s.succeeded() && s.End.Before(cmp.Or(r.End, e.To)) })
	return r.Start.Add(e.grace(e.job(r.Job), successes))
}

// AwaitsReport reports whether the message about a long run has not arrived, but may still arrive in time.
func (e *Evidence) AwaitsReport(r Run) bool {
	return len(e.reportsOfLongRun(r)) == 0 && e.reportDeadline(Gap{Job: r.Job, From: e.graceEnd(r)}).After(e.To)
}

func (e *Evidence) reportsOfLongRun(r Run) []incident {
	return filter(e.incidents(), func(in incident) bool {
		return in.Code == longRunCode && in.Job == r.Job && in.began.After(r.Start)
	})
}

// unreportedLongRun checks that the receiver hears of a run that hangs while later runs succeed, and does not hear of a
// recovery before the run ends.
func unreportedLongRun(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, func(j Job) bool { return j.Locks }) {
		for _, r := range e.LongRuns(j.Name) {
			v.Cases++
			reports, end := e.reportsOfLongRun(r), cmp.Or(r.End, e.To)
			deadline := e.reportDeadline(Gap{Job: r.Job, From: e.graceEnd(r)})
			inTime := len(reports) > 0 && !reports[0].began.After(deadline)
			if !inTime && deadline.Before(end) {
				v.run(r, "lasted until %s, but no message had reported that by %s", end, deadline)
			}
			for _, in := range filter(reports, func(in incident) bool { return within(in.ended, r.Start, end) }) {
				v.run(r, "lasted until %s, but its recovery was sent at %s", end, in.ended)
			}
		}
	}
	return v
}
