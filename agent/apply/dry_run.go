package apply

import (
	"context"
	"sync"

	"github.com/yacron2/yacron2/api"
)

// dryRuns has the archives of the dry runs that this node coordinates, by the hash of their statement. Other nodes
// fetch them from here. Any version in the versionStore can be committed, so dry runs must not be stored there.
type dryRuns struct{ archives sync.Map }

func (d *dryRuns) archive(hash string) ([]byte, bool) {
	value, _ := d.archives.Load(hash)
	archive, ok := value.([]byte)
	return archive, ok
}

// dryRun asks all reachable nodes to check a version that cannot be committed.
func (n *Node) dryRun(ctx context.Context, v version, archive []byte) (api.ApplyResult, error) {
	n.dryRuns.archives.Store(v.Hash, archive)
	defer n.dryRuns.archives.Delete(v.Hash)
	return n.checkCluster(ctx, v, len(archive))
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
