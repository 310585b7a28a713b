package scheduler

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// spansKept bounds the spans remembered per job: one for each time that the
	// wall clock was set. Voters and stores refuse old instants on their own.
	spansKept = 16
	// absentKept bounds how many removed jobs are remembered.
	absentKept = 10000
)

// claimedSet records the firings that this process has claimed or started, so that they are not repeated
// after a reload, a change of coordinator or a backward clock step. Voters would not prevent that: they
// grant a repeated claim from the same instance.
//
// The firings of one job are asked for in ascending order as long as the clock is not
// set, so that all of them lie in one span; a clock that is set begins a new one. A
// clock that once jumped ahead by a year therefore blocks the firings that it claimed
// there, and not the year.
type claimedSet struct {
	epoch int
	spans map[string][]span
}

// span is a range of instants, both ends included, in Unix nanoseconds.
type span struct {
	from, to int64
	epoch    int
}

func newClaimedSet() claimedSet { return claimedSet{spans: make(map[string][]span)} }

// clockSet begins new spans.
func (c *claimedSet) clockSet() { c.epoch++ }

// has reports whether the job's firing at the instant was claimed.
func (c *claimedSet) has(job string, at time.Time) bool {
	ns := at.UnixNano()
	return slices.ContainsFunc(c.spans[job], func(s span) bool { return s.from <= ns && ns <= s.to })
}

// add records the job's firing at the instant.
func (c *claimedSet) add(job string, at time.Time) {
	ns := at.UnixNano()
	spans := c.spans[job]
	if n := len(spans); n > 0 && spans[n-1].epoch == c.epoch {
		last := &spans[n-1]
		last.from, last.to = min(last.from, ns), max(last.to, ns)
		return
	}
	if len(spans) == spansKept {
		spans = slices.Delete(spans, 0, 1)
	}
	c.spans[job] = append(spans, span{from: ns, to: ns, epoch: c.epoch})
}

// forget drops removed jobs beyond the bound, those last fired longest ago first.
func (c *claimedSet) forget(present map[string]*entry) {
	if len(c.spans) <= len(present)+absentKept {
		return
	}
	gone := slices.DeleteFunc(slices.Collect(maps.Keys(c.spans)), func(name string) bool { return present[name] != nil })
	newest := func(name string) int64 { return c.spans[name][len(c.spans[name])-1].to }
	slices.SortFunc(gone, func(a, b string) int { return cmp.Compare(newest(a), newest(b)) })
	for _, name := range gone[:max(0, len(gone)-absentKept)] {
		delete(c.spans, name)
	}
}
