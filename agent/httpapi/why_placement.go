package httpapi

import (
	"fmt"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// placements returns api.Why.Placements. It uses only the records, so that all nodes give the same answer.
func placements(why *api.Why, job *jobspec.Job) map[string]string {
	if job.ClusterPolicy == election.EveryNode {
		return nil
	}
	type attempt struct {
		firing int64
		number int
	}
	reasons := make(map[string]string)
	nodes := make(map[attempt]string)
	add := func(id, node string, firing api.Instant, number int) {
		previous := nodes[attempt{firing.UnixMilli(), number - 1}]
		nodes[attempt{firing.UnixMilli(), number}] = node
		if reason := placementText(job, node, previous, number); reason != "" {
			reasons[id] = reason
		}
	}
	for _, r := range why.Runs {
		if !r.StartedAt.IsZero() {
			add(r.ID, r.Node, r.Firing, r.Attempt)
		}
	}
	for _, r := range why.Running {
		add(r.ID, r.Node, r.Firing, r.Attempt)
	}
	return reasons
}

// placementText says why an attempt ran on its node, or returns "" if that needs no explanation. The node of the previous
// attempt is "" if its record is missing, as on a confined worker.
func placementText(job *jobspec.Job, node, previous string, attempt int) string {
	moved := previous != "" && previous != node
	switch {
	case attempt < 2:
		return ""
	case !job.RetriesElsewhere() && moved:
		return "moved from " + previous + ", because the job's current owner starts each retry"
	case !job.RetriesElsewhere():
		return ""
	case moved:
		return fmt.Sprintf("moved from %s, where attempt %d did not succeed (retry.elsewhere)", previous, attempt-1)
	case previous == node:
		return "not moved, because no other node took the retry"
	}
	return fmt.Sprintf("retry.elsewhere avoids the node of attempt %d, whose record this node lacks", attempt-1)
}
