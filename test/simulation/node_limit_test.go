package simulation

import (
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// In these scenarios, several jobs compete for the one slot that each node has of the limit cpu.
var nodeLimitScenarios = []scenario{
	{name: "single, limit of each node", store: local, size: 1, nodeLimits: true},
	{name: "store, limit of each node", store: shared, size: 3, records: true, nodeLimits: true},
	{name: "gossip, limit of each node", store: gossip, size: 3, elected: election.Spread, records: true, nodeLimits: true},
	{name: "quiet, limit of each node, drains", store: gossip, size: 3, drains: true, quiet: true, nodeLimits: true},
}

var cpu = core.NodeLimit("cpu")

// withNodeLimits adds the jobs of the nodeLimitScenarios. Its chain uses both kinds of limits.
func (s jobSet) withNodeLimits() jobSet {
	uses := []string{cpu}
	return newJobSet(append(slices.Clone(s.chains),
		periodic(8000, &job{Job: core.Job{ID: "heavy", Uses: uses, Retry: retry}, lasts: 900, fails: 3}),
		periodic(8000, &job{Job: core.Job{ID: "heavy-forbid", Uses: uses, Concurrency: core.Forbid}, lasts: 900}),
		periodic(8000,
			&job{Job: core.Job{ID: "heavy-first", Uses: uses}, lasts: 500},
			&job{Job: core.Job{ID: "heavy-shared", After: after("heavy-first"), Uses: []string{"some"}}, lasts: 100},
			&job{Job: core.Job{ID: "heavy-last", After: after("heavy-shared"), Uses: uses}, lasts: 300}),
	))
}

// checkNodeLimit checks that no other run on the node of a starting run has the slot. No fault excuses that, except for
// the loss of the journal.
func (w *world) checkNodeLimit(p *process) {
	hasSlot := func(o *process) bool { return o.result == 0 && o.holder == p.holder && slices.Contains(o.Uses, cpu) }
	w.check(!slices.ContainsFunc(w.processes, hasSlot), "over the limit of the node", p.Run)
}
