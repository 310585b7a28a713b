package inspect

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// breaks returns the periods in which the user did not want the job to run, because the job was paused or its nodes
// were drained. They are sorted by their beginning, and may overlap.
func (q *search) breaks() []history.Span {
	breaks := q.cfg.History.Pauses.Periods(q.job.Name)
	runner := cmp.Or(q.scope, q.job.Decide(q.elect, q.view).Owner)
	breaks = append(breaks, q.cfg.History.NodePausePeriods(q.job.Name, runner, q.runs.Node)...)
	if q.view != nil && len(q.nodes) > 0 {
		if !slices.ContainsFunc(q.nodes, func(node string) bool { return !q.view.Drained(node) }) {
			breaks = append(breaks, history.Span{Last: q.now})
		}
		if len(q.nodes) == 1 {
			breaks = append(breaks, q.drains().Periods(q.nodes[0])...)
		}
	}
	slices.SortFunc(breaks, func(a, b history.Span) int { return a.First.Compare(b.First) })
	return breaks
}

// lastFiringIn returns the end of the newest break in which the job had a firing, or zero. The history keeps only the
// last few pauses, so a firing that was skipped for a pause counts too.
func (q *search) lastFiringIn(breaks []history.Span) time.Time {
	last := q.lastSkip(scheduler.CodePaused)
	for _, b := range breaks {
		end := timing.Earlier(b.Last, q.now)
		firing := q.job.Schedule.Prev(end.Add(-q.status.Delay), q.job.Location)
		if !firing.IsZero() && !firing.Add(q.status.Delay).Before(b.First) {
			last = timing.Later(last, end)
		}
	}
	return last
}

// timeOutside returns how much of the time between two instants is not in any of the sorted periods.
func timeOutside(periods []history.Span, from, to time.Time) (total time.Duration) {
	for _, p := range periods {
		total += max(0, timing.Earlier(p.First, to).Sub(from))
		from = timing.Later(from, p.Last)
	}
	return total + max(0, to.Sub(from))
}
