package history

import (
	"slices"
)

// PassesNodeFilter reports whether a node's record passes a filter, which is a node name or "" for the cluster. A
// host's own job does not count for the cluster, even if it has the name of a shared job.
func PassesNodeFilter(nodeFilter, node string, hostJob bool) bool {
	return node == nodeFilter || nodeFilter == "" && !hostJob
}

// VisitRuns calls visit for the recent runs and polls of a job without copying them: first for the ended runs, oldest first, and
// then for the active runs. If node is the name of this node, the runs of other nodes are omitted. visit must not keep
// or change a run, or call the DB.
func (h *DB) VisitRuns(job, node string, visit func(*Run)) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	merged := func(own, others []*record[Run]) []*record[Run] {
		all := slices.Clip(own)
		for _, k := range others {
			if PassesNodeFilter(node, k.value.Node, k.value.HostJob) {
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
	polls := merged(h.records.own.runs.of(pollList(job)), h.records.others.runs.of(pollList(job)))
	for _, k := range merged(merged(h.records.own.runs.of(job), others), polls) {
		if node != "" || !k.value.HostJob {
			visit(&k.value)
		}
	}
	for _, k := range merged(h.records.own.started.of(job), h.records.others.started.of(job)) {
		visit(&k.value)
	}
}
