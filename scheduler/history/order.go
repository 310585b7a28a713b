package history

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

const (
	// aheadLimit is how far in the future a record must be to count as dated by another clock than the present one.
	aheadLimit = time.Minute
	// ownAheadLimit replaces it when this node records a run. The clocks of a cluster may differ by so much.
	ownAheadLimit = 2 * time.Second
)

// compareEnds is compareRuns with regard to Run.Order.
func compareEnds(a, b *record[Run]) int {
	if a.value.Order == b.value.Order {
		return compareRuns(&a.value, &b.value)
	}
	return cmp.Or(endOf(a).Compare(endOf(b)), compareRuns(&a.value, &b.value))
}

func endOf(k *record[Run]) time.Time {
	return timing.Later(k.value.FinishedAt, time.UnixMilli(k.value.Order))
}

// newestRun returns the newest ended run of a job on any node, or nil. job may be a hostList.
func (b *recordSet) newestRun(job string) (newest *record[Run]) {
	for _, runs := range [...][]*record[Run]{b.own.runs.of(job), tail(b.others.runs.of(job), 1)} {
		for _, k := range runs {
			if newest == nil || compareEnds(k, newest) > 0 {
				newest = k
			}
		}
	}
	return newest
}

// setOrder sets Run.Order of a new record, if a wrong clock has put an earlier run after it. That run would otherwise hide
// and push out the later ones. The run's node does this first. The others repeat it, because that node may lack the earlier
// run. live is false for a run from the file.
func (b *recordSet) setOrder(k *record[Run], live bool) {
	run := &k.value
	newest := b.newestRun(runList(k))
	if newest == nil || compareEnds(k, newest) >= 0 {
		return
	}
	now := b.now()
	own := live && k.origin == ""
	limit := now.Add(aheadLimit)
	if own {
		limit = now.Add(ownAheadLimit)
	}
	hasHigherNumber := k.origin == newest.origin && k.number > newest.number
	justEnded := live && now.Sub(run.FinishedAt) < aheadLimit
	later := own || hasHigherNumber || justEnded
	isNewLoss := live && run.Outcome == Lost // a loss may be recorded late
	switch {
	case run.FinishedAt.After(limit): // it is misdated itself, or this clock is behind
	case later && newest.value.FinishedAt.After(limit):
		run.Order = endOf(newest).UnixMilli() + 1
	case (later || isNewLoss) && newest.value.Order > now.UnixMilli():
		run.Order = newest.value.Order // runs with the same Order are sorted by their ends
	}
}
