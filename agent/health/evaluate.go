package health

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Verdict is the result of Evaluate. Checks returns its checks, and Health describes it for users.
type Verdict struct {
	// Needs is set if the timeline lacks something that a rule requires. The caller must add it, and evaluate again.
	Needs Need
	// Next is the earliest time at which the verdict can change without a new record or a change of the cluster. It is zero
	// if the verdict cannot change by itself.
	Next time.Time

	// Limits has a check for each limit of the job's sla, and LimitState is the input for the next evaluation.
	Limits     []LimitCheck
	LimitState LimitState

	subject    subject
	conditions []condition
}

// Need names a part of a Timeline that the caller collects only when Evaluate asks for it in Verdict.Needs.
type Need int

// The needs.
const (
	NeedsNothing        Need = iota
	NeedsDetails             // The caller must add Timeline.Details.
	NeedsLongestSuccess      // The caller must add Details.LongestSuccess.
)

// Evaluate decides the health of a job. It changes none of its arguments, and equal arguments give equal verdicts.
func Evaluate(policy Policy, timeline Timeline, now time.Time) Verdict {
	e := &evaluator{Policy: policy, Timeline: timeline, now: now}
	e.ignoreChecks()
	var v Verdict
	if timeline.Entry != nil {
		e.evaluateResults()
		e.Placement.Places = slices.Clone(e.Placement.Places) // The next two steps complete the reports in the places.
		e.evaluateFirings()
		e.addFirstRunsOfConfinedHosts()
		if e.needs != NeedsNothing {
			return Verdict{Needs: e.needs}
		}
		e.results.SwitchedOff = e.Definition.SwitchedOff && !e.isDisabledByHost()
		v = explain(e.subject())
		e.wakeForSchedule()
		for _, c := range v.conditions {
			e.wakeAt(c.AlertAt.Time)
		}
	}
	if timeline.Limits != nil {
		v.Limits, v.LimitState = e.evaluateLimits()
	}
	v.Next = e.next
	if e.canChangeAtAnyTime(v.conditions) {
		v.Next = now
	}
	return v
}

// evaluator holds the working data of one call of Evaluate.
type evaluator struct {
	Policy
	Timeline
	now time.Time

	results Results
	needs   Need
	next    time.Time
	// isPastGrace is set if only the Details or health.minGrace can keep the job from being overdue.
	isPastGrace bool
	frequent    *bool // frequent caches the result of isFrequent.
}

// subject returns the job with the results that have been found so far.
func (e *evaluator) subject() subject {
	return subject{e.Entry, &e.Policy, &e.Placement, &e.results, e.now}
}

// evaluateFirings applies the rules about the firings that this node follows.
func (e *evaluator) evaluateFirings() {
	if e.Firings == nil {
		return
	}
	found := FiringReport{HeldUntil: e.heldUntil(), Unaccounted: e.unaccountedFiring(), Cleanup: e.failedCleanup()}
	// An agent that has just started may lack the newest successes of other nodes.
	if e.PerHost || !e.Firings.JustStarted {
		found.Outstanding = e.outstanding()
		found.LongRun = e.longRun()
		found.Skips = e.skipStreak()
	}
	if !e.PerHost {
		e.results.Shared = found
		return
	}
	places := e.Placement.Places
	for i := range places {
		if places[i].Name == e.Placement.Self {
			places[i].FiringReport = found
		}
	}
}

// isDisabledByHost reports whether the job of another host is disabled because that host cannot run it.
func (e *evaluator) isDisabledByHost() bool {
	miss := e.results.PendingMiss()
	wasMissed := miss != nil && miss.Code == scheduler.CodeDisabled
	isUnready := slices.ContainsFunc(e.Placement.Places, func(p Place) bool { return p.Lacks != "" })
	return e.Entry.Remote && (wasMissed || isUnready)
}

// hasDetails reports whether the timeline has its Details, and asks for them otherwise.
func (e *evaluator) hasDetails() bool {
	if e.Details == nil {
		e.needs = NeedsDetails
	}
	return e.Details != nil
}

// wakeAt notes that the verdict can change at the given time. It does nothing for the zero time.
func (e *evaluator) wakeAt(at time.Time) {
	if !at.IsZero() && (e.next.IsZero() || at.Before(e.next)) {
		e.next = at
	}
}

// wakeForSchedule notes when the next firing becomes due, when the previous firing must have a record, and when a pause ends.
func (e *evaluator) wakeForSchedule() {
	lags := []time.Duration{e.Splay}
	if e.Firings != nil {
		lags = append(lags, e.recordDeadline())
	}
	for _, lag := range lags {
		if firing := e.nextFiring(e.now.Add(-lag)); !firing.IsZero() {
			e.wakeAt(firing.Add(lag))
		}
	}
	if pause := e.Status.Pause; pause != nil {
		e.wakeAt(pause.Until)
	}
}

// canChangeAtAnyTime reports whether the verdict depends on live state whose changes leave no record.
func (e *evaluator) canChangeAtAnyTime(conditions []condition) bool {
	if e.Entry == nil || e.Definition.SLA != (jobspec.SLA{}) {
		return true
	}
	s := e.Status
	isRunning := s.Running || len(e.Entry.RunningOn) > 0 || len(e.Grants) > 0
	isQueued := s.Owed != nil || s.Waiting != ""
	if isRunning || isQueued || s.Retries+s.OpenRounds > 0 {
		return true
	}
	dependsOnOtherJobs := e.Chained && len(conditions) > 0
	if dependsOnOtherJobs || e.isPastGrace && len(conditions) == 0 {
		return true
	}
	isTransient := func(c condition) bool { return !c.isResult() || c.hidden || c.isQuiet() }
	return e.results.Misdated || slices.ContainsFunc(conditions, isTransient)
}

func (e *evaluator) nextFiring(after time.Time) time.Time {
	return e.Definition.Schedule.Next(after, e.Definition.Location)
}

func (e *evaluator) previousFiring(upTo time.Time) time.Time {
	return e.Definition.Schedule.Prev(upTo, e.Definition.Location)
}

// latest returns the time of the most recent of some past events.
func (e *evaluator) latest(events ...time.Time) time.Time { return e.Clock.Latest(e.now, events...) }

// since returns the time that has elapsed since an event.
func (e *evaluator) since(event time.Time) time.Duration { return e.now.Sub(e.Clock.Adjust(event)) }

// Results returns the runs and the missed firings on which the verdict is based.
func (v Verdict) Results() *Results { return v.subject.Results }

// Report returns what a host tells the other nodes. The host must be the only place in the evaluated timeline.
func (v Verdict) Report() JobReport {
	s := v.subject
	report := s.Places[0].JobReport
	report.IsOverdue = !s.Exempt && (report.Outstanding.IsOverdue(s.MinGrace) || report.LongRun.IsOverdue(s.MinGrace))
	if len(s.Misses) > 0 {
		report.Missed = &s.Misses[0].Missed
	}
	if len(s.Backlogs) > 0 {
		report.Undone = undoneOf(s.Backlogs[0].Open)
	}
	if len(s.Failures) > 0 {
		f := &s.Failures[0]
		report.FailedAgain = f.IsAgain
		report.Failed = &api.Run{
			ID: f.ID, Node: f.Node, Outcome: f.Outcome, Cause: f.Cause, Attempt: f.Attempt,
			Firing: f.Run.Firing, FinishedAt: f.FinishedAt, RetryAt: f.RetryAt,
		}
		if v := f.Values; v != nil { // The advice repeats these values.
			report.Failed.Values = &api.Values{Set: v.Set, Unknown: v.Unknown, BadSource: v.BadSource, Missing: v.Missing}
		}
		report.FailedSince = api.At(f.Open.First)
	}
	return report
}
