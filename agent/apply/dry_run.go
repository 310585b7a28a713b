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
