package command

import (
	"cmp"
	"slices"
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

// dismissalRows returns a row for each of the newest dismissals.
func dismissalRows(dismissals []api.Dismissal) [][2]string {
	const shown = 3
	return lists.Map(dismissals[max(0, len(dismissals)-shown):], func(d api.Dismissal) [2]string {
		what := join(", and ", textIf(!d.First.IsZero(), spanText(d.First, d.Last)), textIf(d.Manual, "manual runs up to "+instantText(d.UpTo)))
		return [2]string{"Dismissed", what + prefixed(", by ", d.By) + ": " + d.Note}
	})
}

func repairText(c api.Condition) string { return c.Advice + ": " + c.Command }

// conditionRows returns a row for each condition of a job, each followed by the suggested repair. It then adds a row
// for each worker from which the job is withheld. h may be nil.
func conditionRows(h *api.JobHealth, now time.Time, zone jobZone) (rows [][2]string) {
	if h == nil {
		return nil
	}
	for _, c := range h.Conditions {
		text := withErrorLine(zone.convert(conditionText(c, now, false))+textIf(c.Silenced, silencedMark), c.ErrorLine)
		rows = append(rows, [2]string{conditionLabels[c.Kind], text}, [2]string{"", repairText(c)})
	}
	for _, w := range h.Withheld {
		rows = append(rows, [2]string{"Not on", withheldText(w)})
	}
	return rows
}

// problemKinds are the kinds of conditions that are problems, the worst first.
var problemKinds = []string{api.ConditionStopped, api.ConditionFailing, api.ConditionMissed, api.ConditionOverdue, api.ConditionLongRunning}

// problemsText names the problems of a job, and says whether the job is blocked. h may be nil.
func problemsText(h *api.JobHealth) string {
	kinds := slices.DeleteFunc(slices.Clone(problemKinds), func(kind string) bool { return h.Condition(kind) == nil })
	isUnsilenced := func(c api.Condition) bool { return c.IsProblem() && !c.Silenced }
	allSilenced := len(kinds) > 0 && !slices.ContainsFunc(h.Conditions, isUnsilenced)
	problems := strings.Join(kinds, ", ") + textIf(allSilenced, silencedMark)
	return join(", ", problems, textIf(h.Condition(api.ConditionBlocked) != nil, api.ConditionBlocked))
}

// pauseOf returns the pause that keeps a job from running, or nil.
func pauseOf(j *api.Job) *api.Pause {
	switch {
	case j.Health == nil:
		return j.Paused
	case j.Health.Condition(api.ConditionPaused) == nil:
		return nil
	case len(j.PausedOn) == 0, j.Paused != nil && j.Paused.Everywhere:
		return j.Paused
	}
	return &j.PausedOn[0]
}

// pausedNodes lists the nodes that have their own pause of a job.
func pausedNodes(j *api.Job) string {
	return strings.Join(lists.Map(j.PausedOn, func(p api.Pause) string { return p.Node }), ", ")
}
