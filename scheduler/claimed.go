package scheduler

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

const (
	// spansKept bounds each set of claimed or returned firings. Only late claims and clock steps leave gaps in
	// them, and voters and stores refuse old instants on their own.
	spansKept = 16
	// absentKept bounds how many removed jobs are remembered.
	absentKept = 10000
)

// claimedSet records the firings that this process has claimed or started, so that they are not repeated
// after a reload, a change of coordinator or a backward clock step. Voters would not prevent that: they
// grant a repeated claim from the same instance.
//
// Late firings are claimed after newer ones, so the gaps between claims are kept until the clock is set.
// Then all spans since the previous clock step become one. A clock that once jumped ahead by a year
// therefore blocks the firings that were claimed there, and not the year.
type claimedSet map[string]*claimedSpans

// claimedSpans are the claims of one job.
type claimedSpans struct {
	current firingSet // since the last clock step
	earlier firingSet // one span for each period between clock steps; they may overlap
	newest  time.Time // the firing added last
}

// clockSet ends the current period.
func (c claimedSet) clockSet() {
	for _, s := range c {
		if len(s.current) > 0 {
			s.earlier = append(s.earlier, history.Span{First: s.current.first(), Last: s.current.last()})
			s.earlier, s.current = s.earlier[max(0, len(s.earlier)-spansKept):], nil
		}
	}
}

// has reports whether the job's firing at the instant was claimed, or lies in a gap that is no longer kept.
func (c claimedSet) has(job string, at time.Time) bool {
	s := c[job]
	return s != nil && (s.current.has(at) || s.earlier.has(at))
}

// add records the job's firing at the instant.
func (c claimedSet) add(job *Job, at time.Time) {
	s := cmp.Or(c[job.Name], new(claimedSpans))
	c[job.Name], s.newest = s, at
	from := at
	if job.step() { // steps run their rounds in order, and a round can begin at any second
		from = earliest(at, s.current.first())
	}
	if s.current = s.current.with(job, from, at); len(s.current) > spansKept {
		s.current = s.current.with(job, s.current[0].First, s.current[1].Last)
	}
}

// forget drops removed jobs beyond the bound, those last fired longest ago first.
func (c claimedSet) forget(present map[string]*entry) {
	if len(c) <= len(present)+absentKept {
		return
	}
	gone := slices.DeleteFunc(slices.Collect(maps.Keys(c)), func(name string) bool { return present[name] != nil })
	slices.SortFunc(gone, func(a, b string) int { return c[a].newest.Compare(c[b].newest) })
	for _, name := range gone[:max(0, len(gone)-absentKept)] {
		delete(c, name)
	}
}
