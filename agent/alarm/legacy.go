package alarm

import "github.com/yacron2/yacron2/agent/health"

// legacyClusterJob is the clusterJob of version 0.2. New records do not use it, because that version reports the end
// of any problem under this name that it does not see itself.
const legacyClusterJob = ""

// legacyMajorityIgnores reports whether nodes of version 0.2 send no alert for a check. Such nodes may form the
// majority, so a drifted node must send the alert itself.
func legacyMajorityIgnores(check string) bool { return check == health.CodeConflict }
