package scheduler

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
)

// Decide says whether this node runs a firing of the job that is due now. It is election.Decide
// among the nodes that the job may run on.
func (j *Job) Decide(elect bool, v *election.View) election.Decision {
	return j.confine(election.Decide(j.ClusterPolicy, elect, v.Among(j.Nodes), j.Name), election.Skip)
}

// confine replaces the decision to run a job on a node that it excludes. The election makes such a
// decision if every node runs the job, and while the view has the tags from before a reload.
func (j *Job) confine(d election.Decision, instead election.Action) election.Decision {
	if j.Excluded && d.Action == election.Run {
		d = j.Nodes.Excluded()
		d.Action = instead
	}
	return d
}

// ignores reports whether this node has no part in a job: it must not run it, and does not record
// it for the cluster either. mu is held.
func (d *Dispatcher) ignores(job *Job) bool { return job.Excluded && !d.needsClaim(job) }

// skipExcluded decides about a firing of a job that this node ignores. If no other node can run it
// either, a single agent or the leader records it as missed. mu is held.
func (d *Dispatcher) skipExcluded(f *firing, now time.Time) {
	job, v := f.entry.job, d.view
	unavailable := !d.elect && v == nil
	if v != nil && v.Lease() == nil && v.Quorate() && v.IsAvailableLeader() && !job.makesUp() {
		unavailable = v.Among(job.Nodes).AvailableLeader() == "" && !slices.ContainsFunc(v.Peers(), func(p election.Peer) bool {
			return p.Status.Fresh() && job.Nodes.Matches(p.NodeName, p.Tags) // with another job set
		})
	}
	switch {
	case !unavailable:
		d.decide(f, verdictOf(DecidedSkipped, job.Nodes.Excluded()))
	case !d.skipPaused(f, now):
		d.decide(f, verdictOf(DecidedMissed, job.Nodes.Unavailable()))
	}
}
