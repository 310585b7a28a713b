package inspect

import (
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// runTimeKept is how long a result of the archive is reused. The archive of a new node may still be catching up.
const runTimeKept = 10 * time.Minute

// runTimes finds the longest successful runs of jobs in the archive, which reaches further back than the history.
type runTimes struct {
	archive *archive.Archive

	mu      sync.Mutex
	known   map[hostJob]time.Duration
	cleared time.Time
}

// longest returns the longest successful run of a job within health.RunTimeWindow. node is "" for all nodes.
func (r *runTimes) longest(job, node string, now time.Time) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.cleared) > runTimeKept {
		r.known = make(map[hostJob]time.Duration)
		r.cleared = time.Now()
	}
	key := hostJob{node, job}
	if _, ok := r.known[key]; !ok {
		r.known[key] = r.archive.LongestSuccess(job, node, now.Add(-health.RunTimeWindow))
	}
	return r.known[key]
}
