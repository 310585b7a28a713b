package scheduler

import (
	"cmp"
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

// consumed records the firings that this process has claimed or started, so that they are not repeated
// after a reload, a change of coordinator or a backward clock step. Voters would not prevent that: they
// grant a repeated claim from the same instance.
//
// The firings of one job are asked for in ascending order as long as the clock is not
// set, so that all of them lie in one span; a clock that is set begins a new one. A
// clock that once jumped ahead by a year therefore blocks the firings that it claimed
// there, and not the year.
type consumed struct {
	epoch int
	spans map[string][]span
}

// span is a range of instants, both ends included, in Unix nanoseconds.
type span struct {
	from, to int64
	epoch    int
}

func newConsumed() consumed { return consumed{spans: make(map[string][]span)} }

// clockSet begins new spans.
func (c *consumed) clockSet() { c.epoch++ }

// has reports whether the job's firing at the instant is consumed.
func (c *consumed) has(job string, at time.Time) bool {
	ns := at.UnixNano()
	return slices.ContainsFunc(c.spans[job], func(s span) bool { return s.from <= ns && ns <= s.to })
}

// add consumes the job's firing at the instant.
func (c *consumed) add(job string, at time.Time) {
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
func (c *consumed) forget(present map[string]*entry) {
	if len(c.spans) <= len(present)+absentKept {
		return
	}
	type absent struct {
		name string
		to   int64
	}
	var gone []absent
	for name, spans := range c.spans {
		if present[name] == nil {
			gone = append(gone, absent{name, spans[len(spans)-1].to})
		}
	}
	slices.SortFunc(gone, func(a, b absent) int { return cmp.Compare(a.to, b.to) })
	for _, a := range gone[:max(0, len(gone)-absentKept)] {
		delete(c.spans, a.name)
	}
}
