package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// A host that decides its own firings reports the problems in its own ledger. The other nodes need these reports, because the
// records of many hosts can push that host's records out of their recent history.

// addReports adds the problems that hosts have reported, unless this node has the records or knows of a later success.
func (e *evaluator) addReports() {
	for i := range e.Placement.Places {
		p := &e.Placement.Places[i]
		e.addReportedFailure(p)
		e.addReportedMiss(p)
		e.addReportedBacklog(p)
	}
}

// Results returns the part of a report that stays true while its host is away.
func (r JobReport) Results() JobReport {
	return JobReport{Failed: r.Failed, FailedAgain: r.FailedAgain, FailedSince: r.FailedSince, Missed: r.Missed, Undone: r.Undone}
}

// HasResults reports whether a job has failed or missed firings that are a problem.
func (r *SelfReport) HasResults() bool {
	for _, job := range r.Jobs {
		if job.Failed != nil || job.Missed != nil || job.Undone != nil {
			return true
		}
	}
	return false
}

func (e *evaluator) addReportedBacklog(p *Place) {
	u := p.Undone
	if u == nil || slices.ContainsFunc(e.results.Backlogs, func(b Backlog) bool { return b.Node == p.Name }) {
		return
	}
	coversAll := func(d history.Dismissal) bool {
		return d.Covers(u.First.Time, u.Last.Time) && d.Covers(u.Last.Time, u.Last.Time)
	}
	if p.Down && slices.ContainsFunc(e.dismissalsOn(p.Name), coversAll) {
		e.results.Dismissed = append(e.results.Dismissed, p.Name)
		return
	}
	work := workOf(u.First.Time, u.Last.Time, u.InDoubt)
	work.Open.Firings = u.Count
	e.results.Backlogs = append(e.results.Backlogs, Backlog{p.Name, work})
}

// hasSucceededSince reports whether the job has succeeded on a host in a run that was due after the given time. A run without
// a firing counts from its start. Backfills and trials do not count.
func (e *evaluator) hasSucceededSince(host string, at time.Time) bool {
	return slices.ContainsFunc(e.Runs, func(run *history.Run) bool {
		return run.Node == host && succeeded(run) && !run.IsBackfill() && !run.Trial && cmp.Or(run.Firing, run.StartedAt).After(at)
	})
}

func (e *evaluator) addReportedFailure(p *Place) {
	run := p.Failed
	if run == nil {
		return
	}
	if i := slices.IndexFunc(e.results.Failures, func(f Failure) bool { return f.Node == p.Name }); i >= 0 {
		if f := &e.results.Failures[i]; f.ID == run.ID {
			f.IsAgain = f.IsAgain || p.FailedAgain
			f.Open.First = timing.Earlier(f.Open.First, cmp.Or(p.FailedSince.Time, f.Open.First))
		}
		return
	}
	hasRecord := slices.ContainsFunc(newestRuns(e.Runs), func(known *history.Run) bool { return known.ID == run.ID })
	switch {
	case e.dismissalsOn(p.Name).Find(run.Firing.Time, run.FinishedAt.Time) != nil:
		e.results.Dismissed = append(e.results.Dismissed, p.Name)
	case !hasRecord && !e.hasSucceededSince(p.Name, cmp.Or(run.Firing, run.FinishedAt).Time):
		f := Failure{Run: *run, IsAgain: p.FailedAgain}
		f.Work = workOf(p.FailedSince.Time, cmp.Or(run.Firing, run.FinishedAt).Time, run.Outcome == api.OutcomeLost)
		f.Work.Firing, f.HasRun = run.Firing.Time, true
		if run.Firing.IsZero() || f.Open.First.Before(f.Open.Last) { // The report does not say how many firings are undone.
			f.Open.Firings = 0
		}
		if v := run.Values; v != nil {
			f.Remedy = ledger.RemedyOfValues(&history.RunValues{Unknown: v.Unknown, BadSource: v.BadSource, Missing: v.Missing})
		}
		e.results.Failures = append(e.results.Failures, f)
	}
}

func (e *evaluator) addReportedMiss(p *Place) {
	m := p.Missed
	if m == nil || slices.ContainsFunc(e.results.Misses, func(known Miss) bool { return known.Node == p.Name }) {
		return
	}
	switch {
	case e.dismissalsOn(p.Name).Find(m.Firing.Time, m.At.Time) != nil:
		e.results.Dismissed = append(e.results.Dismissed, p.Name)
	case !e.hasSucceededSince(p.Name, m.Firing.Time):
		miss := Miss{Missed: *m, Work: workOf(m.First.Time, m.Firing.Time, m.MayHaveRun || m.Code == scheduler.CodeFenced)}
		miss.Open.Firings = max(1, m.Count)
		miss.Drained = e.wasDrained(&history.Missed{Node: p.Name, Firing: m.Firing.Time, Code: m.Code})
		e.results.Misses = append(e.results.Misses, miss)
	}
}
