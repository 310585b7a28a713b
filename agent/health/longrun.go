package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// A run lasts too long if it is still in progress one grace period after its start. This rule finds
// hanging runs that do not make their job overdue, either because later runs succeed or because the
// job looks like a service.

// longRun returns the oldest run that lasts too long, or nil. It does not consider health.minGrace,
// which may allow more time.
func (e *evaluator) longRun() *Outstanding {
	if e.Definition.Schedule.Reboot() || len(e.Firings.Running) == 0 {
		return nil
	}
	allowed := max(e.runTimesOf(e.Firings.Ended).allowance(), e.Definition.SLA.MaxTimeSinceSuccess)
	for i := range e.Firings.Running {
		run := &e.Firings.Running[i]
		if e.since(run.StartedAt) <= allowed || !e.isExpectedToEnd(run) {
			continue
		}
		if !e.hasDetails() {
			return nil
		}
		lasted := timeOutside(e.suspensions(), e.Clock.Adjust(run.StartedAt), e.now)
		long := e.beyondGrace(e.firingOf(run), lasted)
		if long != nil {
			long.RunID = run.ID
		}
		return long
	}
	return nil
}

// firingOf returns the firing of the present schedule whose grace period applies to a run.
func (e *evaluator) firingOf(run *history.Run) time.Time {
	return cmp.Or(e.previousFiring(cmp.Or(run.Firing, run.StartedAt)), run.StartedAt)
}

// isExpectedToEnd reports whether a run is unlikely to be a service.
func (e *evaluator) isExpectedToEnd(run *history.Run) bool {
	return run.FollowsSuccess || e.Definition.ConcurrencyPolicy == jobspec.Forbid && e.isRare()
}

// addSlowRuns finds the runs in progress, on any host, that have taken longer than the job's runs
// should. Unlike the grace period, this limit does not depend on the schedule, on pauses or on drains.
func (e *evaluator) addSlowRuns() {
	if e.Exempt || len(e.Entry.RunningOn) == 0 {
		return
	}
	usual := e.runTimesOf(e.Runs).allowance()
	for _, run := range e.Entry.RunningOn {
		lasted := e.since(run.StartedAt.Time)
		if lasted <= max(e.MinGrace, e.Definition.timeLimit()) {
			continue
		}
		overtaken := slices.ContainsFunc(e.Runs, func(other *history.Run) bool {
			return succeeded(other) && other.StartedAt.After(run.StartedAt.Time) && e.replaces(run.Node, other)
		})
		if overtaken || lasted > usual { // A later slow success lengthens the usual time, but does not end a hang.
			e.results.Slow = append(e.results.Slow, SlowRun{RunningRun: run, Overtaken: overtaken})
		}
	}
}

// SlowRun is a run in progress that may hang.
type SlowRun struct {
	api.RunningRun
	Overtaken bool // A later run has succeeded.
}

// slowRunsElsewhere returns the runs of a cluster's job that may hang on reachable hosts other than the given one.
// These runs need their own problems. Otherwise, a silence for the given host would hide them too.
func (s subject) slowRunsElsewhere(node string) (runs []api.RunningRun) {
	if s.PerHost || node == "" {
		return nil
	}
	for _, run := range s.Slow {
		if run.Node != node && !run.Unreachable {
			runs = append(runs, run.RunningRun)
		}
	}
	return runs
}

// addLongRuns applies the rule to the job as a whole, and to each host that runs its own firings.
func (v *Verdict) addLongRuns() {
	if v.subject.Exempt {
		return
	}
	v.addLongRun(v.subject.Shared.LongRun, "")
	for _, p := range v.subject.Places {
		v.addLongRun(p.LongRun, p.Name)
	}
}

// addLongRun adds the condition for a run that a host has found. host is "" for a job that one node runs for the cluster.
func (v *Verdict) addLongRun(long *Outstanding, host string) {
	s := v.subject
	if !long.IsOverdue(s.MinGrace) {
		return
	}
	isOnHost := func(node string) bool { return host == "" || s.Alone || node == host }
	i := slices.IndexFunc(s.RunningOn, func(r api.RunningRun) bool { return r.ID == long.RunID && isOnHost(r.Node) })
	isOverdue := slices.ContainsFunc(v.conditions, func(c condition) bool {
		return (c.overdue && !c.isDelayed() || c.Code == api.CodeSLA) && (c.Node == "" || isOnHost(c.Node))
	})
	if i < 0 || s.RunningOn[i].Unreachable || isOverdue {
		return
	}
	grace := max(long.Grace, s.MinGrace)
	v.add(s.longRunning(s.RunningOn[i], grace))
	for _, run := range s.slowRunsElsewhere(s.RunningOn[i].Node) {
		if s.Now.Sub(run.StartedAt.Time) > grace {
			v.add(s.longRunning(run, grace))
		}
	}
}

func (s subject) longRunning(run api.RunningRun, grace time.Duration) condition {
	detail := inProgressText(run.StartedAt.Time) + ", which is longer than the grace period of " + durationText(grace)
	f := condition{since: run.StartedAt, inhibited: s.NoQuorum && !s.PerHost, Condition: api.Condition{
		Kind: api.ConditionLongRunning, Code: api.CodeLongRun, Node: run.Node, RunID: run.ID, Detail: failureText(run.Node, detail),
		Advice: s.hangAdvice(),
	}}
	f.advise(s.cancelOn(run.Node))
	return f
}

// hangAdvice returns the text that precedes the command to cancel a run.
func (s subject) hangAdvice() string {
	if s.Chained || s.Definition.Polls {
		return "If the run hangs"
	}
	return ifService + "If the run hangs"
}
