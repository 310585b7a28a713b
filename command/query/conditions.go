package query

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

// conditionRows returns a row for each condition of a job, each followed by the suggested repair. It then adds a row
// for each worker from which the job is withheld. h may be nil.
func conditionRows(e base.Env, h *api.JobHealth, zone view.JobZone) (rows [][2]string) {
	if h == nil {
		return nil
	}
	for _, c := range h.Conditions {
		text := view.WithErrorLine(zone.Convert(view.ConditionText(c, e.Now(), false))+render.If(c.Silenced, view.SilencedMark), c.ErrorLine)
		rows = append(rows, [2]string{view.ConditionLabels[c.Kind], text}, [2]string{"", e.Addressed(view.RepairText(c))})
	}
	for _, w := range h.Withheld {
		rows = append(rows, [2]string{"Not on", view.WithheldText(w)})
	}
	return rows
}

// dismissalRows returns a row for each of the newest dismissals.
func dismissalRows(dismissals []api.Dismissal) [][2]string {
	const shown = 3
	return lists.Map(dismissals[max(0, len(dismissals)-shown):], func(d api.Dismissal) [2]string {
		what := render.Join(", and ", render.If(!d.First.IsZero(), render.Span(d.First, d.Last)), render.If(d.Manual, "manual runs up to "+render.Instant(d.UpTo)))
		return [2]string{"Dismissed", what + render.Prefixed(", by ", d.By) + ": " + d.Note}
	})
}

// problemKinds are the kinds of conditions that are problems, the worst first.
var problemKinds = []string{api.ConditionStopped, api.ConditionFailing, api.ConditionMissed, api.ConditionOverdue, api.ConditionLongRunning}

// problemsText names the problems of a job, and says whether the job is blocked. h may be nil.
func problemsText(h *api.JobHealth) string {
	kinds := slices.DeleteFunc(slices.Clone(problemKinds), func(kind string) bool { return h.Condition(kind) == nil })
	isUnsilenced := func(c api.Condition) bool { return c.IsProblem() && !c.Silenced }
	allSilenced := len(kinds) > 0 && !slices.ContainsFunc(h.Conditions, isUnsilenced)
	problems := strings.Join(kinds, ", ") + render.If(allSilenced, view.SilencedMark)
	return render.Join(", ", problems, render.If(h.Condition(api.ConditionBlocked) != nil, api.ConditionBlocked))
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
