package view

import (
	"cmp"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// ConditionLabels name the kinds of conditions in why and job show.
var ConditionLabels = map[string]string{
	api.ConditionStopped: "Stopped", api.ConditionFailing: "Failing", api.ConditionMissed: "Missed", api.ConditionOverdue: "Overdue",
	api.ConditionLongRunning: "Long run", api.ConditionApproval: "To approve", api.ConditionPaused: "Paused", api.ConditionNodePause: "Node pause",
	api.ConditionBlocked: "Blocked", api.ConditionWaiting: "Waiting", api.ConditionSkipped: "Skipped",
}

// SilencedMark follows the name or the description of a silenced problem.
const SilencedMark = " (silenced)"

// HealthOf returns the agent's judgement of a job. It is empty if the query has covered only the connected node.
func HealthOf(j *api.Job) *api.JobHealth { return cmp.Or(j.Health, &api.JobHealth{}) }

// listedSteps is the maximum number of blocked steps that are listed by name for a condition.
const listedSteps = 3

// ConditionText describes a condition. It omits the name of the node if the agent is alone.
func ConditionText(c api.Condition, now time.Time, isAlone bool) string {
	text := render.Join(" ", render.Ago(c.At.Time, now), c.Detail)
	if rest, hasNode := strings.CutPrefix(c.Detail, "on "+c.Node+": "); hasNode && isAlone {
		text = render.Join(": ", render.Ago(c.At.Time, now), rest)
	}
	return render.Join("; ", text, streakText(c), BlocksText(c))
}

// streakText says how many firings of a failing job are undone, if there are several.
func streakText(c api.Condition) string {
	if c.Failures == 0 || c.Undone == nil || c.Undone.Count < 2 {
		return ""
	}
	return render.Count(int(c.Undone.Count), "firing") + " undone since " + render.Instant(c.Undone.First)
}

// BlocksText names the steps that a condition holds up, or returns "" if there are none.
func BlocksText(c api.Condition) string {
	return render.Prefixed("it holds up ", render.Names(c.Blocks, listedSteps))
}

// RepairText returns the advice for a condition, followed by the command that carries it out.
func RepairText(c api.Condition) string { return c.Advice + ": " + c.Command }

// PausedNodes lists the nodes that have their own pause of a job.
func PausedNodes(j *api.Job) string {
	return strings.Join(lists.Map(j.PausedOn, func(p api.Pause) string { return p.Node }), ", ")
}

// WithheldText names the workers that do not get a job, and gives the reason.
func WithheldText(w api.Withheld) string {
	return render.Names(w.Nodes, render.ListedHosts) + ": " + w.Reason
}
