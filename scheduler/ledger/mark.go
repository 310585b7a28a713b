package ledger

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// MaxRanges bounds Mark.Problems.
const MaxRanges = 32

// Mark says which firings of a chain with onMissed: run-all remain a problem although later firings succeed. With it, the
// ledger need not read the whole history, and a problem outlasts its records. Its JSON form is stored.
type Mark struct {
	// From is the time up to which the mark summarises the history. The firings that were due or repeated since then are
	// judged by their records.
	From time.Time `json:"from"`
	// Problems lists the firings that were a problem when the mark was made, oldest first. A listed firing without a record is
	// unknown.
	Problems []Range `json:"problems,omitempty"`
	// IsInherited is set if the mark was made for the whole cluster, and now applies to one host, or the reverse. A listed firing
	// without a record then belongs to a different host.
	IsInherited bool `json:"-"`
}

// Range describes several firings. Count is less than the number of firings in the span if distant ranges were joined.
type Range struct {
	history.Span
	Count int64 `json:"count"`
}

// IsZero reports whether the chain has no mark.
func (m Mark) IsZero() bool { return m.From.IsZero() }

// Oldest returns the time of the oldest firing that counts, or the zero time.
func (m Mark) Oldest() time.Time {
	oldest := m.From
	for _, r := range m.Problems {
		oldest = timing.Earlier(oldest, r.First)
	}
	return oldest
}

// Count returns the number of listed firings.
func (m Mark) Count() (n int64) {
	for _, r := range m.Problems {
		n += r.Count
	}
	return n
}

// Union merges two marks. The result has the earlier From, and the Problems of both marks.
func (m Mark) Union(other Mark) Mark {
	if m.IsZero() {
		return other
	}
	m.From = timing.Earlier(m.From, cmp.Or(other.From, m.From))
	m.IsInherited = m.IsInherited || other.IsInherited
	for _, r := range other.Problems {
		if !slices.ContainsFunc(m.Problems, r.Equal) {
			m.Problems = append(slices.Clip(m.Problems), r)
		}
	}
	return m
}

// Equal reports whether two ranges are the same.
func (r Range) Equal(other Range) bool {
	return r.First.Equal(other.First) && r.Last.Equal(other.Last) && r.Count == other.Count
}

func (m Mark) lists(firing time.Time) bool {
	return slices.ContainsFunc(m.Problems, func(r Range) bool { return contains(r.Span, firing) })
}

// counts reports whether the firings of an entry remain a problem after a later success.
func (m Mark) counts(e *Entry, firing time.Time) bool {
	return !m.IsZero() && (!e.Since().Before(m.From) || m.lists(firing))
}

// markLostRecords handles a round that the mark lists as a problem, but whose records no longer show a problem or a repair,
// for example because retention has deleted them. It sets the cause Unaccounted for the jobs that were due and have no record.
func (c *Chain) markLostRecords(r *Round) {
	isExplained := func(e *Entry) bool {
		if e.Cause == Succeeded { // A repeat or a retry has settled the firing.
			return e.Run.IsBackfill() || e.Run.Attempt > 1
		}
		return e.Cause != Absent
	}
	if c.Mark.IsInherited || !c.Mark.lists(r.sample()) || r.Has(isExplained) {
		return
	}
	for _, e := range r.Select(func(e *Entry) bool { return e.Cause == Absent && !e.Job.SwitchedOff() && r.isDue(e.Job) }) {
		e.Cause = Unaccounted
	}
}

// NextMark returns the mark that replaces Chain.Mark. The records of all firings before settled must be complete, and these
// firings must have been decided.
func (l *Ledger) NextMark(settled time.Time) Mark {
	c := l.chain
	problems := slices.Clone(c.EarlierProblems)
	for i := range l.Rounds {
		r := &l.Rounds[i]
		if c.staysListed(r) {
			problems = append(problems, Range{r.Span, r.Count})
		}
		for _, e := range r.Select((*Entry).GoesOn) {
			settled = timing.Earlier(settled, e.Since())
		}
	}
	return Mark{From: timing.Later(c.Mark.From, settled), Problems: c.join(problems)}
}

// staysListed reports whether the next mark lists a round. A repair that is in progress has not yet removed its firing.
func (c *Chain) staysListed(r *Round) bool {
	isListed := c.Mark.lists(r.sample())
	return r.Has(func(e *Entry) bool { return e.counts && e.IsProblem || isListed && e.GoesOn() })
}

// join sorts ranges, and joins those that touch. If more than MaxRanges remain, it also closes the shortest gaps.
func (c *Chain) join(ranges []Range) []Range {
	slices.SortFunc(ranges, func(a, b Range) int { return a.First.Compare(b.First) })
	ranges = joinIf(ranges, func(a, b Range) bool { return !b.First.After(a.Last) || c.schedule().next(a.Last).Equal(b.First) })
	if len(ranges) <= MaxRanges {
		return ranges
	}
	gaps := make([]time.Duration, len(ranges)-1)
	for i := range gaps {
		gaps[i] = ranges[i+1].First.Sub(ranges[i].Last)
	}
	slices.Sort(gaps)
	longest := gaps[len(ranges)-MaxRanges-1]
	return joinIf(ranges, func(a, b Range) bool { return b.First.Sub(a.Last) <= longest })
}

func joinIf(sorted []Range, belongTogether func(a, b Range) bool) (joined []Range) {
	for _, r := range sorted {
		if n := len(joined); n > 0 && belongTogether(joined[n-1], r) {
			joined[n-1].Last, joined[n-1].Count = timing.Later(joined[n-1].Last, r.Last), joined[n-1].Count+r.Count
		} else {
			joined = append(joined, r)
		}
	}
	return joined
}
