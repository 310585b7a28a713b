package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Streak describes the runs that have failed since a job last succeeded.
type Streak struct {
	// Span covers the firings of these runs. A run without a firing counts with its start.
	history.Span
	Failures   int
	IsBackfill bool // The newest run is for a past firing.
}

func dueAt(run *history.Run) time.Time { return cmp.Or(run.Firing, run.StartedAt, run.FinishedAt) }

func (s *Streak) add(failures int, oldest *history.Run) {
	s.Failures += failures
	s.First, s.Last = timing.Earlier(s.First, dueAt(oldest)), timing.Later(s.Last, dueAt(oldest))
}

// streakOf returns the streak that ends with an unsuccessful run. before has the earlier runs.
func (e *evaluator) streakOf(run *history.Run, before []*history.Run) Streak {
	streak := Streak{First: dueAt(run), Last: dueAt(run), IsBackfill: run.IsBackfill()}
	if !run.IsDroppedRetry() {
		streak.Failures++
	}
	dismissals := e.dismissalsOn(run.Node)
	complete := before[min(len(before), max(0, len(e.Runs)-completeRuns)):]
	for _, earlier := range slices.Backward(complete) {
		switch {
		case !e.replaces(earlier.Node, run), earlier.Outcome == history.Cancelled && !e.wasKilled(earlier):
		case succeeded(earlier) && earlier.IsForPastFiring(e.Chained) && earlier.Firing.Before(streak.Last):
		case dismissals.HasRun(earlier):
		case succeeded(earlier):
			return streak
		case !e.wasRepaired(earlier.Node, earlier.Firing):
			streak.add(1, earlier)
		}
	}

	// The archive is asked only for the newest failure, because a job can fail on very many hosts.
	if len(e.Runs) >= completeRuns && len(e.results.Latest) == 0 && e.FailuresBefore != nil {
		oldest := history.Record{Run: newestRuns(e.Runs)[0]}
		if failures, first := e.FailuresBefore(run.Node, dismissals.UpTo(), oldest.Time()); first != nil {
			streak.add(failures, first)
		}
	}
	return streak
}

// dismissalsOn returns the dismissals that apply to the results of a node.
func (t *Timeline) dismissalsOn(node string) history.Dismissals {
	if t.Dismissals == nil {
		return nil
	}
	return t.Dismissals(node)
}

// Undone returns the periods of the failures and the missed firings that are open problems, by node. The node is "" if one
// node runs the job for the cluster.
func (v Verdict) Undone() map[string]history.Span {
	periods := make(map[string]history.Span)
	for _, c := range v.conditions {
		if c.hidden || c.undone.First.IsZero() {
			continue
		}
		node := v.subject.hostOf(c.Node)
		known := cmp.Or(periods[node], c.undone)
		periods[node] = history.Span{First: timing.Earlier(known.First, c.undone.First), Last: timing.Later(known.Last, c.undone.Last)}
	}
	return periods
}

// Unaccounted returns the firing without a record that is an open problem on a node, or the zero time. node is as in Undone.
func (v Verdict) Unaccounted(node string) time.Time {
	for _, c := range v.conditions {
		if c.Code == api.CodeUnaccounted && v.subject.hostOf(c.Node) == node {
			return c.undone.First
		}
	}
	return time.Time{}
}
