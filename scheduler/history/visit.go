package history

import (
	"slices"
)

// InScope reports whether a record of a node counts in a scope, which is the name of one node or "" for the cluster.
// A host's own job may have the name of a shared one.
func InScope(scope, node string, hostJob bool) bool {
	return node == scope || scope == "" && !hostJob
}

// VisitRuns calls visit for the recent runs of a job without copying them: first for those that have ended, oldest
// first, and then for the others. With the name of this node, it leaves out the runs of other nodes. visit must not
// keep or change a run, or call the DB.
func (h *DB) VisitRuns(job, node string, visit func(*Run)) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	merged := func(own, others []*record[Run]) []*record[Run] {
		all := slices.Clip(own)
		for _, k := range others {
			if InScope(node, k.value.Node, k.value.HostJob) {
				all = append(all, k)
			}
		}
		if len(all) > len(own) {
			slices.SortFunc(all, compareEnds)
		}
		return all
	}
	others := h.records.others.runs.of(job)
	if former := h.records.others.runs.of(hostList(job, node)); len(former) > 0 { // from an earlier data directory
		others = slices.Concat(others, former)
	}
	for _, k := range merged(h.records.own.runs.of(job), others) {
		if node != "" || !k.value.HostJob {
			visit(&k.value)
		}
	}
	for _, k := range merged(h.records.own.started.byJob[job], h.records.others.started.byJob[job]) {
		visit(&k.value)
	}
}
