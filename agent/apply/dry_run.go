package apply

import (
	"context"
	"sync"

	"github.com/yacron2/yacron2/api"
)

// dryRuns has the archives of the dry runs that this node coordinates, by the hash of their statement. Other nodes
// fetch them from here. Only what a versionStore has can be committed, so they stay out of it.
type dryRuns struct{ archives sync.Map }

func (d *dryRuns) archive(hash string) ([]byte, bool) {
	value, _ := d.archives.Load(hash)
	archive, ok := value.([]byte)
	return archive, ok
}

// dryRun has all reachable nodes check a version that cannot be committed.
func (n *Node) dryRun(ctx context.Context, v version, archive []byte) (api.ApplyResult, error) {
	n.dryRuns.archives.Store(v.Hash, archive)
	defer n.dryRuns.archives.Delete(v.Hash)
	return n.checkCluster(ctx, v)
}

// dryRunOn is checkOn for a dry run.
func (n *Node) dryRunOn(ctx context.Context, p Peer, b api.Bundle) checkResult {
	r := n.checkOn(ctx, p, Request{DryRun: &b})
	answered := !r.unreachable && r.askErr == nil && !r.isDisabled()
	if answered && !r.DryRun {
		r.Reply = Reply{Warnings: []api.Problem{{Message: "this node has not checked the jobs: a dry run needs version 0.5 or later"}}}
	}
	return r
}
