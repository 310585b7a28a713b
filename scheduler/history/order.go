package history

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

const (
	// aheadLimit is how far in the future a record must be dated before its clock is considered wrong.
	aheadLimit = time.Minute
	// ownAheadLimit is the stricter limit for when this node records a run. It allows for normal clock skew in a
	// cluster.
	ownAheadLimit = 2 * time.Second
)

// compareEnds is like compareRuns, but takes Run.Order into account.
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

// setOrder sets Run.Order of a new record if an earlier run would sort after it because of a wrong clock. The misdated
// run would otherwise hide and evict later runs. Each node repeats this check, because the node that ran the job may
// not know the misdated run. live is false for a run that is loaded from the file.
func (b *recordSet) setOrder(k *record[Run], live bool) {
	run := &k.value
	newest := b.newestRun(runList(k))
	if newest == nil || compareEnds(k, newest) >= 0 {
		return
	}
	now := b.now()
	own := live && k.replicaID == ""
	limit := now.Add(aheadLimit)
	if own {
		limit = now.Add(ownAheadLimit)
	}
	hasHigherNumber := k.replicaID == newest.replicaID && k.number > newest.number
	justEnded := live && now.Sub(run.FinishedAt).Abs() < aheadLimit
	later := own || hasHigherNumber || justEnded
	isNewLoss := live && run.Outcome == Lost // a loss may be recorded late
	// If both runs are in the future, the new run is misdated too, or this node's clock is behind.
	onlyNewestIsAhead := newest.value.FinishedAt.After(limit) && !run.FinishedAt.After(limit)
	switch {
	case later && onlyNewestIsAhead:
		run.Order = endOf(newest).UnixMilli() + 1
	case (later || isNewLoss) && newest.value.Order > now.UnixMilli():
		run.Order = newest.value.Order // runs with the same Order are sorted by their ends
	}
}
