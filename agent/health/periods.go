package health

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

func sortPeriods(periods []history.Span) {
	slices.SortFunc(periods, func(a, b history.Span) int { return a.First.Compare(b.First) })
}

// contains reports whether an instant is in one of the periods.
func contains(periods []history.Span, at time.Time) bool {
	return slices.ContainsFunc(periods, func(p history.Span) bool { return !at.Before(p.First) && !at.After(p.Last) })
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

// timeOutside returns how much of the time between two instants is not in any of the sorted periods.
func timeOutside(periods []history.Span, from, to time.Time) (total time.Duration) {
	for _, p := range periods {
		total += max(0, timing.Earlier(p.First, to).Sub(from))
		from = timing.Later(from, p.Last)
	}
	return total + max(0, to.Sub(from))
}
