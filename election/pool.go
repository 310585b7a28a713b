package election

import "slices"

// This file lets the nodes that may run a job share its work. Nothing here depends on load or on counts, because
// nodes with different views could then each leave a job to a different node.

// Pool is like For, but each node that may run the job can own it, also on a lease backend. The owner is chosen by
// rendezvous hashing of key, which must not be empty. A nil view is returned unchanged, and so is the view of a lease
// whose leader is unknown.
func (v *View) Pool(key, job string, s Selector) *View {
	if v == nil {
		return nil
	}
	var pool View
	switch l := v.state.Lease; {
	case l == nil:
		pool = *v.For(job, s)
	case len(l.Candidates) == 0:
		return v
	default:
		pool = *v.withoutLease(s)
	}
	pool.poolKey = key
	return &pool
}

// Alternates returns the nodes that may take over a job's retry, in the order of their scores. It omits the nodes that
// are drained, impaired or not ready for the job. The view must come from Pool. The result is empty unless this node
// could run Leader jobs.
func (v *View) Alternates(job string) []string {
	if v == nil || v.poolKey == "" || !v.Quorate() || v.Conflict() {
		return nil
	}
	digest := digestOf(job)
	avoided := setOf(slices.Concat(v.state.Drained, v.impaired))
	isUnfit := func(node string) bool {
		readiness := v.lacking[node]
		return avoided[node] || readiness.Truncated || readiness.lists(digest)
	}
	nodes := slices.DeleteFunc(slices.Clone(v.electorate), isUnfit)
	return Rank(v.poolKey, nodes)
}
