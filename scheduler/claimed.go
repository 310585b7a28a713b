package scheduler

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"time"
)

const (
	// spansKept bounds each list of spans. Voters and stores refuse old instants on their own.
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
	current []span // consecutive firings since the last clock step, in ascending order
	earlier []span // one for each period between clock steps
	newest  int64  // the instant added last
}

// span is a range of instants, both ends included, in Unix nanoseconds.
type span struct{ from, to int64 }

// clockSet ends the current period.
func (c claimedSet) clockSet() {
	for _, s := range c {
		if n := len(s.current); n > 0 {
			s.earlier = append(s.earlier, span{s.current[0].from, s.current[n-1].to})
			s.earlier, s.current = s.earlier[max(0, len(s.earlier)-spansKept):], nil
		}
	}
}

// has reports whether the job's firing at the instant was claimed, or lies in a gap that is no longer kept.
func (c claimedSet) has(job string, at time.Time) bool {
	s, ns := c[job], at.UnixNano()
	contains := func(x span) bool { return x.from <= ns && ns <= x.to }
	return s != nil && (slices.ContainsFunc(s.current, contains) || slices.ContainsFunc(s.earlier, contains))
}

// add records the job's firing at the instant.
func (c claimedSet) add(job *Job, at time.Time) {
	s, ns := c[job.Name], at.UnixNano()
	if s == nil {
		s = new(claimedSpans)
		c[job.Name] = s
	}
	s.newest = ns
	i := sort.Search(len(s.current), func(i int) bool { return s.current[i].from > ns })
	// Steps run their rounds in order, and a round can begin at any second.
	if i > 0 && (job.step() || ns <= s.current[i-1].to || job.following(time.Unix(0, s.current[i-1].to)).Equal(at)) {
		s.current[i-1].to = max(s.current[i-1].to, ns)
		return
	}
	if s.current = slices.Insert(s.current, i, span{ns, ns}); len(s.current) > spansKept {
		s.current = slices.Replace(s.current, 0, 2, span{s.current[0].from, s.current[1].to})
	}
}

// forget drops removed jobs beyond the bound, those last fired longest ago first.
func (c claimedSet) forget(present map[string]*entry) {
	if len(c) <= len(present)+absentKept {
		return
	}
	gone := slices.DeleteFunc(slices.Collect(maps.Keys(c)), func(name string) bool { return present[name] != nil })
	slices.SortFunc(gone, func(a, b string) int { return cmp.Compare(c[a].newest, c[b].newest) })
	for _, name := range gone[:max(0, len(gone)-absentKept)] {
		delete(c, name)
	}
}
