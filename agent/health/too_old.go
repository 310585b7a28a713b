package health

import "github.com/yacron2/yacron2/internal/version"

// A node that is older than the previous release counts as unreachable, but it is running, and it may have a majority
// together with other old nodes. The advice about such a node must therefore never be to continue without it.

const tooOldRepair = "To continue, " + version.UpgradeStep + "."

func tooOldCause(node string) string {
	return "node " + node + " is refused, because it runs a version before " + version.Oldest
}
