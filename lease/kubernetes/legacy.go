package kubernetes

// Versions before 0.3 store claims instead of states: a floor, and one watermark for each job. They claim only
// firings that are later than both the floor and the watermark. The floor therefore prevents an old version from
// repeating a grant. In the other direction, the watermarks raise this version's fence.

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/lease"
)

const (
	// runningKeys is the prefix of the marks that list a process's running jobs. statesKey has the same prefix, so an
	// old leader ignores the states, and drops them if its claims need the space.
	runningKeys = "yacron2/running."

	// A watermark is the hash of a job's name, an instant, and the number of its owner.
	markHashSize = 8
	markSize     = markHashSize + instantSize + 2
)

// newestLegacyClaim returns the newest instant of the watermarks that follow the floor; 0 if there are none.
func newestLegacyClaim(marks []byte) (newest int64, err error) {
	if len(marks)%markSize != 0 {
		return 0, errClaimsTruncated
	}
	for mark := range slices.Chunk(marks, markSize) {
		newest = max(newest, decodeInstant(mark[markHashSize:]))
	}
	return newest, nil
}

// Tidy removes the running marks that older versions have not written for an hour.
func (s *Store) Tidy(ctx context.Context, _ lease.Hold, now time.Time) error {
	return s.annotateOnly(ctx, func(l *coordination.Lease) (bool, error) {
		n := len(l.Annotations)
		maps.DeleteFunc(l.Annotations, func(key, text string) bool {
			return strings.HasPrefix(key, runningKeys) && key != statesKey && writtenAt(text) < now.Add(-time.Hour).Unix()
		})
		return len(l.Annotations) < n, nil
	})
}
