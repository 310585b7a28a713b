package scheduler

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// closedByMove returns the rounds in which a step was waiting when it moved to another chain. After its first job was
// renamed, no other record of the chain shows these rounds.
func (r *rounds) closedByMove(job *Job) (closed []time.Time) {
	if !job.step() {
		return nil
	}
	node := r.d.plan.scope(job)
	for _, m := range r.d.history.ClusterMissed(job.Name, history.DefaultLimits().MissedPerJob) {
		if m.Reason == movedText && (node == "" || m.Node == node) {
			closed = append(closed, m.Firing)
		}
	}
	return closed
}

// movedDuring reports whether a round is one of closedByMove.
func (r *rounds) movedDuring(job *Job, at time.Time) bool {
	return slices.ContainsFunc(r.closedByMove(job), at.Equal)
}
