package query

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

// This file describes the results of firings, and prints the tables of why.

// shownRows keeps the table of the other firings short.
const shownRows = 6

// printOthers lists the results besides the lead, newest first. Consecutive results that read the same share a row.
func (x *explanation) printOthers(e base.Env) {
	var groups [][]api.FiringResult // each newest first
	previous := ""
	for _, r := range slices.Backward(x.others) {
		text := fmt.Sprintln(r.Last.IsZero(), x.resultText(&r), x.explainedReasonOf(&r))
		if text != previous {
			groups, previous = append(groups, nil), text
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], r)
	}
	shown := groups[:min(len(groups), shownRows)]
	e.PrintSection([]string{"FIRING", "RESULT", "NODE", "REASON"}, lists.Map(shown, x.rowOf), "NODE", "REASON")
	if len(shown) < len(groups) {
		e.Printf("-verbose lists the older ones.\n")
	}
}

// rowOf returns one row for consecutive results that have the same description. They must be sorted newest first.
func (x *explanation) rowOf(same []api.FiringResult) []string {
	newest := same[0]
	newest.First, newest.Count = newest.Last, 1
	earlier := int64(-1)
	for _, ofFiring := range lists.Group(same, func(r api.FiringResult) int64 { return r.At.UnixMilli() }) { // Several hosts can share it.
		earlier += ofFiring[0].Count
	}
	times := x.zone.Convert(timesOf(&newest)) + render.If(earlier > 0, fmt.Sprintf(" and %d earlier", earlier))
	nodes := lists.Distinct(lists.Map(same, func(r api.FiringResult) string { return r.Node }))
	slices.Sort(nodes)
	reason := x.explainedReasonOf(&newest)
	if reason != "" && reason == x.explainedReasonOf(x.lead) {
		reason = "as above"
	}
	return []string{times, x.resultText(&newest), render.If(!x.isAlone, render.Names(nodes, render.FewHosts)), reason}
}

// timesOf formats the firings of a result. A start without a firing is followed by its trigger.
func timesOf(r *api.FiringResult) string {
	trigger := ""
	switch {
	case !r.Last.IsZero():
	case len(r.Runs) > 0:
		trigger = r.Runs[0].Trigger
	case len(r.Running) > 0:
		trigger = r.Running[0].Trigger
	}
	return firingsText(r.First, r.At, r.Count) + render.If(trigger != "", " ("+trigger+")")
}

// attemptOf returns the number of the attempt that a result describes, or 0 if it describes none.
func attemptOf(r *api.FiringResult) int {
	if len(r.Running) > 0 {
		return r.Running[len(r.Running)-1].Attempt
	}
	return cmp.Or(endedRun(r), new(api.Run)).Attempt
}

func (x *explanation) attemptNoun() string { return cmp.Or(render.If(x.job.Polls, "poll"), "attempt") }

func (x *explanation) resultText(r *api.FiringResult) string {
	n := attemptOf(r)
	return r.Result + codeRemark(r) + render.If(n > 1, " ("+render.Count(n, x.attemptNoun())+")")
}

// reasonOf explains a result. For a poll, it omits what a condition of the job already says.
func (x *explanation) reasonOf(r *api.FiringResult) string {
	reason := r.Reason
	switch run := endedRun(r); {
	case len(r.Running) > 0:
		active := r.Running[len(r.Running)-1]
		reason = render.Join("; ", "since "+render.Instant(active.StartedAt)+render.If(active.Unreachable, unreachableText), x.Placements[active.ID])
	case view.IsPoll(run) && x.Health.Condition(api.ConditionWaiting) != nil:
	case run != nil:
		reason = render.Join("; ", reasonText(run), x.Placements[run.ID])
	case r.Result == api.ResultNoRecord:
		reason = "the firing was left to that node"
	}
	return x.zone.Convert(reason)
}

// explainedReasonOf is reasonOf with the line of output that explains a failure.
func (x *explanation) explainedReasonOf(r *api.FiringResult) string {
	return view.WithErrorLine(x.reasonOf(r), cmp.Or(endedRun(r), new(api.Run)).ErrorLine)
}

// printRecords lists the agent's records as they are.
func (x *explanation) printRecords(e base.Env) {
	if len(x.Running) > 0 {
		e.Printf("\n")
		render.Pairs(e.Stdout, lists.Map(x.Running, func(r api.RunningRun) [2]string { return runningRow(r, x.zone) }))
	}
	e.PrintSection([]string{"FIRING", "TRIGGER", "OUTCOME", "CAUSE", "OWNER", "REASON"}, lists.Map(x.Decisions, func(d api.Decision) []string {
		firings := x.zone.Convert(firingsText(d.First, d.Firing, int64(d.Count)))
		return []string{firings, d.Trigger, d.Outcome, d.Code, string(d.Owner), x.zone.Convert(d.Reason)}
	}))
	printMissed(e, x.Missed, x.zone)
	printRuns(e, x.Runs, x.zone)
}

// firingsText formats a single firing, or a range of n firings.
func firingsText(first, last api.Instant, n int64) string {
	return cmp.Or(render.Span(first, last), "at start") + render.If(n > 1, fmt.Sprintf(" (%d)", n))
}
