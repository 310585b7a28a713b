package history

import (
	"slices"
)

// VisitRuns calls visit for the recent runs of a job without copying them: first for those that have ended, oldest
// first, and then for the others. With the name of this node, it leaves out the runs of other nodes. visit must not
// keep or change a run, or call the DB.
func (h *DB) VisitRuns(job, node string, visit func(*Run)) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	inScope := func(own, others []*record[Run]) []*record[Run] {
		all := slices.Clip(own)
		for _, k := range others {
			if node == "" && !k.value.HostJob || k.value.Node == node {
				all = append(all, k)
			}
		}
		if len(all) > len(own) {
			slices.SortFunc(all, compareEnds)
		}
		return all
	}
	others := h.book.others.runs.of(job)
	if former := h.book.others.runs.of(hostList(job, node)); len(former) > 0 { // from an earlier data directory
		others = slices.Concat(others, former)
	}
	for _, k := range inScope(h.book.own.runs.of(job), others) {
		if node != "" || !k.value.HostJob {
			visit(&k.value)
		}
	}
	for _, k := range inScope(h.book.own.started.byJob[job], h.book.others.started.byJob[job]) {
		visit(&k.value)
	}
}
