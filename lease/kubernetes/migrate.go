package kubernetes

import (
	"maps"
	"slices"
	"strings"

	coordination "k8s.io/api/coordination/v1"
)

// Versions before 0.3 stored no states. They stored the floor, followed by a watermark for each job. The watermarks raise
// the fence, and the leader's next write replaces them with the floor.

const (
	// runningKeys is the prefix of the marks that list a process's running jobs. statesKey has the same prefix.
	runningKeys = "yacron2/running."

	// A watermark is the hash of a job's name, an instant, and the number of its owner.
	markHashSize = 8
	markSize     = markHashSize + instantSize + 2
)

// newestWatermark returns the newest instant of the watermarks that follow the floor; 0 if there are none.
func newestWatermark(marks []byte) (newest int64, err error) {
	if len(marks)%markSize != 0 {
		return 0, errClaimsTruncated
	}
	for mark := range slices.Chunk(marks, markSize) {
		newest = max(newest, decodeInstant(mark[markHashSize:]))
	}
	return newest, nil
}

// deleteRunningMarks removes the lists of running jobs that those versions have left.
func deleteRunningMarks(l *coordination.Lease) {
	maps.DeleteFunc(l.Annotations, func(key, _ string) bool { return strings.HasPrefix(key, runningKeys) && key != statesKey })
}
