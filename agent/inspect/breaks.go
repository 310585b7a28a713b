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
		breaks = append(breaks, q.drainsOfAllNodes()...)
	}
	slices.SortFunc(breaks, func(a, b history.Span) int { return a.First.Compare(b.First) })
	return breaks
}

// drainsOfAllNodes returns the periods in which all nodes of the job were drained.
func (q *search) drainsOfAllNodes() []history.Span {
	common := q.drainsOf(q.nodes[0])
	for _, node := range q.nodes[1:] {
		common = intersect(common, q.drainsOf(node))
	}
	return common
}

// drainsOf returns the drains of a node. If the current drain is too old to be on record, it has no beginning.
func (q *search) drainsOf(node string) []history.Span {
	drains := q.drains().Periods(node)
	if q.view.Drained(node) {
		drains = append(drains, history.Span{First: q.drains().Since(node), Last: q.now})
	}
	return drains
}

// intersect returns the periods that are in both lists.
func intersect(these, those []history.Span) (common []history.Span) {
	for _, a := range these {
		for _, b := range those {
			overlap := history.Span{First: timing.Later(a.First, b.First), Last: timing.Earlier(a.Last, b.Last)}
			if overlap.First.Before(overlap.Last) {
				common = append(common, overlap)
			}
		}
	}
	return common
}

// skipBreaks moves since to the end of the newest break in which the job had a firing. It ignores a break that began when
// the job was already overdue, or during a run that has still not ended.
func (q *search) skipBreaks(since time.Time, breaks []history.Span) time.Time {
	// The history keeps only the last few pauses. A skipped firing is the evidence of an older one.
	skipped := q.lastSkip(scheduler.CodePaused)
	due := skipped.Add(q.status.Delay)
	if !slices.ContainsFunc(breaks, func(b history.Span) bool { return !due.Before(b.First) && !due.After(b.Last) }) {
		since = q.latest(since, skipped)
	}
	for _, b := range breaks {
		end := timing.Earlier(b.Last, q.now)
		firing := q.job.Schedule.Prev(end.Add(-q.status.Delay), q.job.Location)
		if firing.IsZero() || firing.Add(q.status.Delay).Before(b.First) {
			continue
		}
		outlastsBreak := func(run history.Run) bool { return run.StartedAt.After(since) && run.StartedAt.Before(b.First) }
		if !slices.ContainsFunc(q.running, outlastsBreak) && !q.wasOverdue(since, breaks, b.First) {
			since = q.latest(since, end)
		}
	}
	return since
}

// timeOutside returns how much of the time between two instants is not in any of the sorted periods.
func timeOutside(periods []history.Span, from, to time.Time) (total time.Duration) {
	for _, p := range periods {
		total += max(0, timing.Earlier(p.First, to).Sub(from))
		from = timing.Later(from, p.Last)
	}
	return total + max(0, to.Sub(from))
}
