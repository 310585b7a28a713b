package ledger

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// Chain is what a node knows about a chain. If each host has its own firings, it covers one host.
type Chain struct {
	Jobs []*Job // in the order of their dependencies
	// Period limits the firings that get an entry. A zero time means that there is no limit. The jobs must also have the
	// attempts, dismissals and successes that were recorded after the period.
	Period history.Span
	Now    time.Time
	// CompleteAfter is the time after which the records are complete. The record of an earlier success may be missing.
	CompleteAfter time.Time
	// ShowsTrials lets trials count as any other run, to show what has happened last.
	ShowsTrials bool
	// IsOfHost is set if each host of a cluster has its own firings.
	IsOfHost bool
	// Mark is set only for a chain with onMissed: run-all.
	Mark Mark
	// EarlierProblems is the Mark.Problems that a ledger of the firings before Period has produced.
	EarlierProblems []Range

	positions map[string]int // of the jobs, by name
}

// Job is one job of a Chain, with its records in any order.
type Job struct {
	*jobspec.Job
	IsRemote bool // The job belongs to a different host, so its definition lacks the parameters.

	Runs       []*history.Run // including those in progress
	Misses     []*history.Missed
	Skips      []outcome.Skip
	Dismissals history.Dismissals
	// Unaccounted lists firings that were due and have no record. Unjudged lists those whose records may be elsewhere.
	Unaccounted, Unjudged []history.Span
	// Earlier holds the summarized entries of the firings before Chain.Period; see Ledger.Summary.
	Earlier []Entry

	Progress *Progress   // nil if the node does not follow the state of the chain
	Awaiting []time.Time // the rounds that wait for the job's approval

	index
}

// Progress is what the state of a chain says about a job.
type Progress struct {
	Shared  bool           // The state is in the cluster's store.
	Open    []time.Time    // the rounds in which the job has not ended
	Pending []history.Span // The state has not decided these firings, or their records may not be written yet.
}

// RecordsSettle is how long the record of a start may take to reach a node that has caught up with the cluster.
const RecordsSettle = time.Minute

// Add adds a run, a miss, a skip or a dismissal.
func (j *Job) Add(r history.Record) {
	switch {
	case r.Run != nil:
		j.Runs = append(j.Runs, r.Run)
	case r.Missed != nil:
		j.Misses = append(j.Misses, r.Missed)
	case r.Annotation.Kind == history.SkipKind:
		j.Skips = append(j.Skips, outcome.ReadSkips(r.Node(), []history.Annotation{*r.Annotation})...)
	default:
		j.Dismissals = append(j.Dismissals, history.ReadDismissals([]history.Annotation{*r.Annotation})...)
	}
}

// Run returns the run with an ID, or nil.
func (j *Job) Run(id string) *history.Run {
	if i := slices.IndexFunc(j.Runs, func(run *history.Run) bool { return run.ID == id }); i >= 0 {
		return j.Runs[i]
	}
	return nil
}

// index finds the records of a job by their firing.
type index struct {
	position int   // in Chain.Jobs
	before   []int // the positions of the jobs that the job follows

	runs       map[int64][]*history.Run // oldest attempt first
	misses     map[int64]*history.Missed
	missRanges []*history.Missed // the records about several firings, newest first
	skips      map[int64][]outcome.Skip
	skipRanges []outcome.Skip
	byStart    []*history.Run // all runs that may have started; nil unless a run is lost

	successes    []success      // the successes that can overtake earlier firings, oldest first
	anySuccesses []success      // all successes, sorted by their start times
	plainRuns    []*history.Run // the successes without a firing, oldest first
}

func key(firing time.Time) int64 { return firing.UnixMilli() }

// buildIndex indexes the records of all jobs. It ignores a name in "after" that does not belong to an earlier job of the
// chain, because the definitions that a different host has published may be inconsistent.
func (c *Chain) buildIndex() {
	c.positions = make(map[string]int, len(c.Jobs))
	for i, j := range c.Jobs {
		j.index = index{position: i, runs: make(map[int64][]*history.Run, len(j.Runs))}
		for _, name := range j.After {
			if k, isKnown := c.positions[name]; isKnown {
				j.before = append(j.before, k)
			}
		}
		c.positions[j.Name] = i
		j.indexRuns()
		j.indexMisses()
		j.indexSkips()
	}
	for _, j := range c.Jobs {
		c.findSuccesses(j)
	}
}

func (j *Job) indexRuns() {
	for _, run := range j.Runs {
		if !run.Firing.IsZero() && !isRefusedStart(run) {
			j.runs[key(run.Firing)] = append(j.runs[key(run.Firing)], run)
		}
	}
	for _, runs := range j.runs {
		slices.SortFunc(runs, compareRecords)
	}
	if slices.ContainsFunc(j.Runs, func(run *history.Run) bool { return run.Outcome == history.Lost }) {
		j.byStart = slices.DeleteFunc(slices.Clone(j.Runs), func(run *history.Run) bool {
			return run.StartedAt.IsZero() && run.Outcome == history.Cancelled
		})
		slices.SortFunc(j.byStart, func(a, b *history.Run) int { return Began(a).Compare(Began(b)) })
	}
}

// indexMisses indexes the records that the archive would keep. A node that has lost the record of a miss writes it again, so
// its recent history can have a later copy, which a dismissal of the first one would not cover.
func (j *Job) indexMisses() {
	j.misses = make(map[int64]*history.Missed)
	scheduled := slices.DeleteFunc(slices.Clone(j.Misses), func(m *history.Missed) bool { return m.Manual || m.Firing.IsZero() })
	for _, m := range slices.Backward(history.BestMisses(scheduled)) {
		switch known := j.misses[key(m.Firing)]; {
		case !m.Oldest().Equal(m.Firing):
			j.missRanges = append(j.missRanges, m)
		case known == nil || m.At.After(known.At):
			j.misses[key(m.Firing)] = m
		}
	}
}

func (j *Job) indexSkips() {
	j.skips = make(map[int64][]outcome.Skip)
	for _, s := range j.Skips {
		if s.First.IsZero() {
			j.skips[key(s.Firing)] = append(j.skips[key(s.Firing)], s)
		} else {
			j.skipRanges = append(j.skipRanges, s)
		}
	}
}

// Began returns when a run began. For a run without a known start, it returns when the run was due or requested.
func Began(run *history.Run) time.Time {
	return cmp.Or(run.StartedAt, timing.Later(run.Firing, run.RepeatedAt), run.FinishedAt)
}

// compareRecords orders the runs of a firing, oldest first. If one attempt has two records, a success sorts last, so that it
// takes precedence.
func compareRecords(a, b *history.Run) int {
	if a.ID == b.ID || a.Outcome == history.Success || b.Outcome == history.Success {
		return cmp.Or(a.AttemptID().Compare(b.AttemptID()), cmp.Compare(weight(a.Outcome), weight(b.Outcome)))
	}
	return history.CompareAttempts(a, b)
}

func weight(o history.Outcome) int {
	switch o {
	case "":
		return -1
	case history.Success:
		return 1
	default:
		return 0
	}
}

// isRefusedStart reports whether a record describes a manual start that was never granted. Such a record does not affect the
// standing of its firing.
func isRefusedStart(run *history.Run) bool {
	isManual := run.Trigger == string(outcome.TriggerManual) && run.RepeatedAt.IsZero()
	return isManual && run.Outcome == history.Cancelled && run.StartedAt.IsZero() && run.Code != history.Requested
}

// missOf returns the record which says that the job has missed a firing, or nil. If several records cover the firing, a record
// whose code means that work was lost takes precedence.
func (j *Job) missOf(firing time.Time) *history.Missed {
	found := j.misses[key(firing)]
	for _, m := range j.missRanges {
		if (found == nil || outcome.LosesNoWork(found.Code)) && contains(history.Span{First: m.First, Last: m.Firing}, firing) {
			found = m
		}
	}
	return found
}

// skipsOf yields the skips of a firing.
func (j *Job) skipsOf(firing time.Time) iter.Seq[*outcome.Skip] {
	return func(yield func(*outcome.Skip) bool) {
		for _, skips := range [][]outcome.Skip{j.skips[key(firing)], j.skipRanges} {
			for i := range skips {
				if skips[i].Covers(firing) && !yield(&skips[i]) {
					return
				}
			}
		}
	}
}

// newestSkip returns the skip of a firing that belongs to the newest repeat, or nil. It ignores the skips whose RepeatedAt is
// before since.
func (j *Job) newestSkip(firing, since time.Time) (newest *outcome.Skip) {
	for s := range j.skipsOf(firing) {
		if !s.RepeatedAt.Before(since) {
			newest, since = s, s.RepeatedAt
		}
	}
	return newest
}

// isOpen reports whether the state shows that the job has not ended in a round.
func (j *Job) isOpen(firing time.Time) bool {
	return j.Progress != nil && slices.ContainsFunc(j.Progress.Open, firing.Equal)
}

// contains reports whether an instant is in a span. If s.Last is zero, the span has no end.
func contains(s history.Span, at time.Time) bool {
	return !at.Before(s.First) && (s.Last.IsZero() || !at.After(s.Last))
}

func anyContains(spans []history.Span, at time.Time) bool {
	return slices.ContainsFunc(spans, func(s history.Span) bool { return contains(s, at) })
}

// Clone returns a copy of a chain to which records can be added.
func (c *Chain) Clone() *Chain {
	clone := *c
	clone.Jobs = make([]*Job, len(c.Jobs))
	for i, j := range c.Jobs {
		k := *j
		k.Runs, k.Misses, k.Skips, k.Dismissals = slices.Clip(j.Runs), slices.Clip(j.Misses), slices.Clip(j.Skips), slices.Clip(j.Dismissals)
		clone.Jobs[i] = &k
	}
	return &clone
}
