package repair

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

const (
	hiddenText  = "this token does not cover the whole chain"
	runningText = "it is running or will be retried"
)

// rules lists the reasons for leaving a stopped round alone. Each function returns "" unless its reason applies, and the first
// reason decides.
var rules = []struct {
	state  string
	reason func(p *planner, v *verdict) string
}{
	{api.RepairNeedsAccess, func(p *planner, _ *verdict) string { return textIf(p.Hidden, hiddenText) }},
	{api.RepairNeedsHost, func(p *planner, _ *verdict) string { return p.Refusal }},
	{api.RepairInProgress, isRunning},
	{api.RepairNoRecords, lacksRecords},
	{api.RepairRejected, anyStop(wasRejected, "the round was rejected")},
	{api.RepairCancelled, anyStop(hasRemedy(ledger.Repeat), "a person has cancelled the run")},
	{api.RepairJobDisabled, anyStop(func(e *ledger.Entry) bool { return !e.Job.Enabled }, "the job is disabled")},
	{api.RepairJobPaused, isPausedNow},
	{api.RepairNeedsPaused, wasPaused},
	{api.RepairUnscheduled, anyStop(hasRemedy(ledger.Reschedule), "the present schedule lacks the firing (see yacron2 run -at -again)")},
	{api.RepairNeedsUser, needsUser},
	{api.RepairNeedsHost, mayBeRepairedInGap},
	{api.RepairNeedsLost, mayHaveRun},
	{api.RepairNeedsHost, hasObstacle},
}

// judge returns the plan for a round. Its state is "" if the round needs nothing.
func (p *planner) judge(r *ledger.Round) verdict {
	v := verdict{Round: r, stops: r.Select(func(e *ledger.Entry) bool { return e.IsStop })}
	isSilent := func(e *ledger.Entry) bool { return hasBegun(e) && slices.Contains(p.Silent, e.Run) }
	isRepeating := func(e *ledger.Entry) bool { return e.GoesOn() && e.IsRepeated() }
	switch silent := r.Select(isSilent); {
	case len(silent) > 0:
		v.state, v.reason, v.stops = api.RepairNoRecords, "it has started on "+silent[0].Run.Node+", which does not answer", nil
	case len(v.stops) > 0:
		p.judgeStopped(&v)
	case r.Has(func(e *ledger.Entry) bool { return e.Cause == ledger.Awaiting }) && !r.Has(hasBegun):
		v.state, v.reason = api.RepairApproval, "the round waits for an approval"
	case r.Has(isRepeating) && !p.Hidden && p.Refusal == "":
		v.state, v.action = api.RepairRepeating, "wait for the repeat that is in progress"
	case r.Has((*ledger.Entry).GoesOn):
		v.state, v.reason = api.RepairInProgress, runningText
	}
	return v
}

func (p *planner) judgeStopped(v *verdict) {
	for _, rule := range rules {
		if v.reason = rule.reason(p, v); v.reason != "" {
			v.state = rule.state
			return
		}
	}
	v.state, v.action = api.RepairReady, "run again"
	switch {
	case slices.ContainsFunc(v.stops, func(e *ledger.Entry) bool { return e.Job.IsStep() }):
		v.action = "continue from the step" + textIf(len(v.stops) > 1, "s") + " " + strings.Join(namesOf(v.stops), ", ")
	case !slices.ContainsFunc(v.stops, func(e *ledger.Entry) bool { return e.Run != nil }):
		v.action = "catch up"
	}
	v.action += valuesText(v.stops)
	if kept := keptSteps(v.Round); len(kept) > 0 {
		v.action += ", without " + strings.Join(kept, ", ")
	}
}

// valuesText lists the values that a user has set for the failed runs, because the repair uses them again.
func valuesText(stops []*ledger.Entry) string {
	var values []string
	for _, e := range stops {
		if e.Run == nil {
			continue
		}
		for name, value := range e.Run.RecordedValues().Set {
			values = append(values, name+"="+value)
		}
	}
	slices.Sort(values)
	return textIf(len(values) > 0, " with "+shell.Join(values...))
}

// isDismissible reports whether the connected node can dismiss the firings of a verdict.
func (p *planner) isDismissible(v *verdict) bool {
	switch v.state {
	case api.RepairNeedsAccess, api.RepairInProgress, api.RepairRepeating, api.RepairApproval, api.RepairNoRecords, api.RepairNeedsPaused:
		return false
	}
	return p.Refusal == "" && (p.Host == "" || p.IsAway || p.Obstacles[p.Jobs[0].Name] == "") // A shared job can be dismissed without its owner.
}

func textIf(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

func anyStop(matches func(*ledger.Entry) bool, reason string) func(*planner, *verdict) string {
	return func(_ *planner, v *verdict) string { return textIf(slices.ContainsFunc(v.stops, matches), reason) }
}

func hasRemedy(action ledger.Action) func(*ledger.Entry) bool {
	return func(e *ledger.Entry) bool { return e.Remedy.Action == action }
}

func hasBegun(e *ledger.Entry) bool    { return e.Cause == ledger.Active && e.Run != nil }
func wasRejected(e *ledger.Entry) bool { return e.Job.Approval && e.Run != nil }

// keptSteps returns the steps that a repair does not start again, because they are done.
func keptSteps(r *ledger.Round) []string {
	return namesOf(r.Select(func(e *ledger.Entry) bool { return r.IsBehindStop(e) && !r.Repeats(e) }))
}

// isRunning refuses the repair while a later step runs despite the failure, because the repair would replace that run.
func isRunning(_ *planner, v *verdict) string {
	return textIf(v.Has(func(e *ledger.Entry) bool { return v.IsBehindStop(e) && hasBegun(e) }), runningText)
}

func lacksRecords(p *planner, v *verdict) string {
	if slices.ContainsFunc(v.stops, func(e *ledger.Entry) bool { return e.Cause == ledger.Unjudged }) {
		return "this node has no record of the firing (see yacron2 audit)"
	}
	return p.Outdated
}

// isPausedNow refuses the repair if any job that it would start is paused, because the round would skip that job.
func isPausedNow(p *planner, v *verdict) string {
	return textIf(v.Has(func(e *ledger.Entry) bool { return v.Repeats(e) && p.Chain.Paused[e.Job.Name] }), "the job is paused")
}

func wasPaused(p *planner, v *verdict) string {
	isSkipped := slices.ContainsFunc(v.stops, func(e *ledger.Entry) bool { return e.Cause == ledger.Paused })
	return textIf(isSkipped && !p.Options.Paused, "a pause has skipped it (add -paused)")
}

func needsUser(p *planner, v *verdict) string {
	for _, e := range v.stops {
		switch name := e.Job.Name; {
		case p.IsService:
			return "the job keeps a process running (add -from, or use yacron2 run)"
		case e.Job.Approval:
			return "nobody has decided the approval " + name + " (see yacron2 chain approve -again)"
		case e.Cause == ledger.Blocked:
			return "no failure explains why " + name + " was blocked (see yacron2 chain retry -from)"
		case e.Remedy.Removed != "":
			return name + " no longer has the parameter " + e.Remedy.Removed + " (see yacron2 run -at -again)"
		case e.Remedy.Action == ledger.Supply:
			return "a value of " + name + " is secret, unknown or invalid (see yacron2 why -at)"
		}
	}
	return ""
}

// mayBeRepairedInGap leaves a firing alone if the state would refuse its repair, because this node cannot know the last request.
func mayBeRepairedInGap(p *planner, v *verdict) string {
	isUnknown := func(repeat scheduler.Repeat) bool {
		isRecorded := v.Has(func(e *ledger.Entry) bool { return !e.LastRequest().Before(repeat.At) })
		return !v.First.After(repeat.Last) && !v.Last.Before(repeat.First) && !isRecorded
	}
	return textIf(slices.ContainsFunc(p.RepeatsInGap, isUnknown),
		"it may have been repaired during a gap in this node's records (use another node, or wait up to an hour)")
}

// mayHaveRun refuses to repeat work that may have been done, unless the user has given -lost.
func mayHaveRun(p *planner, v *verdict) string {
	return textIf(v.Doubt() != "" && !p.Lost, v.Doubt()+" (add -lost)")
}

func hasObstacle(p *planner, v *verdict) string {
	for _, e := range v.stops {
		if obstacle := p.Obstacles[e.Job.Name]; obstacle != "" {
			return obstacle
		}
	}
	return ""
}
