package inspect

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// This file finds the undone firings of a job. It reads the archive only around the firings that were unsuccessful, so that the
// successes of a frequent job cost nothing.

const (
	// setbackGap is the shortest time between two setbacks for which the records in between are not read.
	setbackGap = 6 * time.Hour
	// undoneResolution is the length of the periods within which undone firings are combined. Days begin at such a period in all
	// time zones.
	undoneResolution = 15 * time.Minute
)

// A Setback is a record that may have left some firings undone, such as a failed run.
type Setback struct {
	Node    string
	Firings history.Span
}

// Undone returns api.UndoneFirings.Standings: the open problems of a job, and the firings of some setbacks that are still undone.
func (in *Inspector) Undone(ctx context.Context, job *scheduler.JobStatus, setbacks []Setback) (standings []api.Standing) {
	s := in.clusterSnapshot(ctx)
	hosts := []string{""}
	if s.sourceOn(job, "").host != "" {
		hosts = lists.Map(s.placesOf(job.Job, job.Host), func(p health.Place) string { return p.Name })
	}
	firings := make(map[string][]history.Span) // by host
	for _, setback := range setbacks {
		host := s.sourceOn(job, setback.Node).host
		firings[host] = append(firings[host], setback.Firings)
	}
	for _, host := range hosts {
		standings = append(standings, combine(s.undoneOn(s.sourceOn(job, host), job.Job.Name, firings[host]), host)...)
	}
	slices.SortStableFunc(standings, func(a, b api.Standing) int { return a.First.Compare(b.First.Time) })
	return standings
}

// undoneOn returns the entries of a job that are a problem, and those among some firings that a later success has overtaken.
func (s *snapshot) undoneOn(src chainSource, job string, firings []history.Span) []*ledger.Entry {
	problems := slices.DeleteFunc(s.ledgerOf(src).entriesOf(job), func(e *ledger.Entry) bool { return !e.HasFiring || !e.IsProblem })
	isKnown := func(span history.Span) bool {
		return slices.ContainsFunc(problems, func(e *ledger.Entry) bool { return !span.First.Before(e.First) && !span.Last.After(e.Last) })
	}
	undone := slices.Clone(problems)
	for _, period := range joinClose(slices.DeleteFunc(firings, isKnown)) {
		l := s.jobLedgerOf(src, job, period)
		for _, e := range l.all.Of(job) {
			isWanted := e.HasFiring && e.IsLeft() && (e.IsProblem || e.WasProblem())
			if isWanted && !e.Last.Before(l.completeFrom) && !isKnown(e.Span) {
				undone = append(undone, e)
			}
		}
	}
	return undone
}

// joinClose sorts some periods, and joins those that are less than setbackGap apart.
func joinClose(periods []history.Span) (joined []history.Span) {
	slices.SortFunc(periods, func(a, b history.Span) int { return a.First.Compare(b.First) })
	for _, period := range periods {
		if n := len(joined); n > 0 && period.First.Sub(joined[n-1].Last) < setbackGap {
			joined[n-1].Last = timing.Later(joined[n-1].Last, period.Last)
		} else {
			joined = append(joined, period)
		}
	}
	return joined
}

// combine sorts the entries of one host, and converts them. See undoneResolution.
func combine(entries []*ledger.Entry, host string) (standings []api.Standing) {
	slices.SortFunc(entries, func(a, b *ledger.Entry) int { return a.First.Compare(b.First) })
	for _, e := range entries {
		next := api.Standing{First: api.At(e.First), Last: api.At(e.Last), Count: e.Count, Standing: string(e.Standing), Problem: e.IsProblem, Node: host}
		if n := len(standings); n > 0 && continues(&standings[n-1], &next) {
			standings[n-1].Last = next.Last
			standings[n-1].Count += next.Count
		} else {
			standings = append(standings, next)
		}
	}
	return standings
}

func continues(earlier, next *api.Standing) bool {
	isClose := earlier.Last.Truncate(undoneResolution).Equal(next.Last.Truncate(undoneResolution))
	return isClose && earlier.Standing == next.Standing && earlier.Problem == next.Problem
}
