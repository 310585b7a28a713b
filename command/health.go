package command

import (
	"cmp"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

// conditionLabels name the kinds of conditions in why and job show.
var conditionLabels = map[string]string{
	api.ConditionStopped: "Stopped", api.ConditionFailing: "Failing", api.ConditionMissed: "Missed", api.ConditionOverdue: "Overdue",
	api.ConditionLongRunning: "Long run", api.ConditionApproval: "To approve", api.ConditionPaused: "Paused", api.ConditionNodePause: "Node pause",
	api.ConditionBlocked: "Blocked", api.ConditionWaiting: "Waiting",
}

// silencedMark follows the name or the description of a silenced problem.
const silencedMark = " (silenced)"

// healthOf returns the agent's judgement of a job. It is empty if the query has covered only the connected node.
func healthOf(j *api.Job) *api.JobHealth { return cmp.Or(j.Health, &api.JobHealth{}) }

// listedSteps is the maximum number of blocked steps that are listed by name for a condition.
const listedSteps = 3

// conditionText describes a condition. It omits the name of the node if the agent is alone.
func conditionText(c api.Condition, now time.Time, isAlone bool) string {
	text := join(" ", ago(c.At.Time, now), c.Detail)
	if rest, hasNode := strings.CutPrefix(c.Detail, "on "+c.Node+": "); hasNode && isAlone {
		text = join(": ", ago(c.At.Time, now), rest)
	}
	return join("; ", text, streakText(c), blocksText(c))
}

// streakText says how many firings of a failing job are undone, if there are several.
func streakText(c api.Condition) string {
	if c.Failures == 0 || c.Undone == nil || c.Undone.Count < 2 {
		return ""
	}
	return count(int(c.Undone.Count), "firing") + " undone since " + instantText(c.Undone.First)
}

func blocksText(c api.Condition) string {
	return prefixed("it holds up ", namesText(c.Blocks, listedSteps))
}

func repairText(c api.Condition) string { return c.Advice + ": " + c.Command }

// pausedNodes lists the nodes that have their own pause of a job.
func pausedNodes(j *api.Job) string {
	return strings.Join(lists.Map(j.PausedOn, func(p api.Pause) string { return p.Node }), ", ")
}

func withheldText(w api.Withheld) string { return namesText(w.Nodes, listedHosts) + ": " + w.Reason }
