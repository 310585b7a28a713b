package httpapi

import (
	"context"
	"fmt"

	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// This file implements web.remoteStart for the jobs of a chain that are started together. Their owners find them in
// the state of the chain, where they cannot refuse them. So the node that was asked checks the setting first.

// ownersAcceptStarts reports whether some jobs can be repeated together.
func (h *controlRoutes) ownersAcceptStarts(ctx context.Context, jobs []string) bool {
	owners := make(map[string]bool)
	for _, name := range jobs {
		job, ok := h.dispatcher.Job(name)
		if !ok {
			return false
		}
		owners[h.ownerOf(job.Job)] = true
	}
	if owners[""] {
		return false
	}
	for owner := range owners {
		if refuses, err := h.refusesStarts(ctx, owner); refuses || err != nil {
			return false
		}
	}
	return true
}

// checkFirstJobs refuses a round in which one first job would be refused: the start of any other opens the round for
// all of them.
func (h *controlRoutes) checkFirstJobs(ctx context.Context, firsts []*jobspec.Job) error {
	if len(firsts) < 2 {
		return nil
	}
	asked := make(map[string]bool)
	for _, job := range firsts {
		owner := h.ownerOf(job)
		startsHere := h.local.UsesLease() && !job.Excluded
		if startsHere || owner == "" || asked[owner] {
			continue
		}
		asked[owner] = true
		if refuses, _ := h.refusesStarts(ctx, owner); refuses { // The start itself reports a node that does not answer.
			return &scheduler.NotStartedError{Code: api.StartRefused, Reason: fmt.Sprintf(
				"node %s runs %s, and does not accept starts from other nodes (web.remoteStart): start the chain on that node", owner, job.Name)}
		}
	}
	return nil
}

// refusesStarts reports whether a node refuses starts through this one.
func (h *controlRoutes) refusesStarts(ctx context.Context, node string) (bool, error) {
	switch {
	case node == h.local.Name():
		return false, nil
	case h.local.UsesLease():
		report, _ := hostjobs.ReportOf(h.catalog.history.Host(node))
		return report.NoRemoteStart, nil
	}
	return h.peers.RefusesStarts(ctx, node)
}
