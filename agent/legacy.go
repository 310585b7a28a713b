package agent

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history/replication"
)

// mayRunLegacy reports whether a node with a lease backend may run a version before 0.3, which writes no
// heartbeats. This is assumed if an old version was active in the last few seconds and the view does not list
// the node.
func mayRunLegacy(node string, view *election.View, records *replication.Replicator) bool {
	legacy := records.Legacy()
	if legacy == nil {
		return false
	}
	seenNow := slices.ContainsFunc(legacy.Ends, func(at time.Time) bool { return time.Since(at) < firstBeat })
	listed := slices.ContainsFunc(view.Lease().Others, func(n election.Candidate) bool { return n.NodeName == node })
	return seenNow && !listed
}
