package lease

import (
	"context"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lists"
)

// Versions before 0.3 stored no states. They claimed each firing with a key whose name begins with the firing's time. These
// claims become the fence, so that no claimed firing starts again, and are then deleted.

// maxDeletes is how many keys one transaction removes. Consul allows 64 operations.
const maxDeletes = 60

// readClaims raises the fence to the newest claim.
func (f *foundFloor) readClaims(ctx context.Context, r *Records) error {
	claims, err := r.KV.Keys(ctx, r.OldClaims)
	if err != nil || len(claims) == 0 {
		return err
	}
	for _, key := range claims {
		f.fence = max(f.fence, parseFloor(strings.TrimPrefix(key, r.OldClaims)))
	}
	running, err := r.KV.Keys(ctx, r.OldRunning)
	f.claims = append(running, claims...)
	return err
}

// deleteClaims is called after a write of the leader, which has stored the fence. The next write continues after an error.
func (b *Buckets) deleteClaims(ctx context.Context, hold *Hold) {
	if len(b.found.claims) > 0 {
		b.records.Log.Warn("a node of version 0.2 or older has held the lease, so the firings up to its last claim do not start here: "+
			"upgrade a running cluster one release at a time, or stop all nodes", "last_claim", b.found.fence.UTC())
	}
	for some := range slices.Chunk(b.found.claims, maxDeletes) {
		if _, err := b.records.KV.Commit(ctx, hold, lists.Map(some, func(key string) KeyWrite { return KeyWrite{Key: key} })); err != nil {
			return
		}
	}
	b.found.claims = nil
}
