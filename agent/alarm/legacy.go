package alarm

import (
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/election"
)

// legacyClusterJob is the clusterJob of version 0.2. New records do not use it, because that version reports the end
// of any problem under this name that it does not see itself.
const legacyClusterJob = ""

// upgradeGrace allows for an upgrade of all nodes from a version before 0.3.
const upgradeGrace = time.Hour

// legacyMajorityIgnores reports whether nodes of version 0.2 send no alarm for a check. Such nodes may form the
// majority, so a drifted node must send the alarm itself.
func legacyMajorityIgnores(check string) bool { return check == Conflict }

// allowForLegacyPeers delays the alarm for a missing quorum during an upgrade from a version before 0.3. While the node
// with the deciding vote restarts, neither version has a majority.
func allowForLegacyPeers(problem *ClusterProblem, view *election.View) {
	upgrading := slices.ContainsFunc(view.Peers(), func(p election.Peer) bool { return p.Older })
	if upgrading && problem.Check == NoQuorum {
		problem.Grace = holderGrace
	}
}

// legacyNodesProblem describes an upgrade from a version before 0.3 that has not reached some nodes.
func legacyNodesProblem(node string, older []string) ClusterProblem {
	return ClusterProblem{Check: JobsDiffer, Grace: upgradeGrace,
		Reason: "nodes that still run a version before 0.3 and do not count for node " + node + ": " + strings.Join(older, ", ")}
}
