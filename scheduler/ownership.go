package scheduler

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
)

// Decide says whether this node runs a firing of the job that is due now. It is election.Decide
// among the nodes that the job may run on.
func (j *Job) Decide(elect bool, v *election.View) election.Decision {
	return j.restrict(election.Decide(j.ClusterPolicy, elect, v.Among(j.Nodes), j.Name), election.Skip)
}

// restrict replaces the decision to run a job on a node that it excludes. The election makes such a
// decision if every node runs the job, and while the view has the tags from before a reload.
func (j *Job) restrict(d election.Decision, instead election.Action) election.Decision {
	if j.Excluded && d.Action == election.Run {
		d = j.Nodes.Excluded()
		d.Action = instead
	}
	return d
}

// ownership is Job.Decide with the current view. mu is held.
func (d *Dispatcher) ownership(job *Job) election.Decision { return job.Decide(d.elect, d.view) }

func (d *Dispatcher) owns(job *Job) bool { return d.ownership(job).Action == election.Run }
func (d *Dispatcher) hasQuorum() bool    { return d.view != nil && d.view.Quorate() }
func (d *Dispatcher) usesLease() bool    { return d.view != nil && d.view.Lease() != nil }

// ignores reports whether this node has no part in a job: it must not run it, and does not record
// it for the cluster either. mu is held.
func (d *Dispatcher) ignores(job *Job) bool { return job.Excluded && !d.needsClaim(job) }

// needsClaim reports whether one node of the cluster runs the firings of a job. mu is held.
func (d *Dispatcher) needsClaim(job *Job) bool {
	return d.elect && job.ClusterPolicy != election.EveryNode
}

// mustClaim reports whether a firing of the job must be granted by the cluster before it
// starts. A PreferLeader job starts without that where no majority can be asked. mu is held.
func (d *Dispatcher) mustClaim(job *Job) bool {
	return d.needsClaim(job) && (job.ClusterPolicy == election.Leader ||
		d.coordinator != nil && d.hasQuorum())
}

// mayClaim reports whether a firing of the job is this node's according to a decision. The
// owner of a PreferLeader job claims while its view still converges, and only starts the job
// if the claim is granted. mu is held.
func (d *Dispatcher) mayClaim(job *Job, v election.Decision) bool {
	return v.Action == election.Run ||
		job.ClusterPolicy == election.PreferLeader && v.Code == election.CodeHold && v.Owner == d.node() && d.mustClaim(job)
}

// contested reports whether a node that outranks this one for a Leader job is up, but is not yet known to
// have a quorum. When a quorum forms, both nodes lead for a moment. If both claimed the same firing at
// once, they would split the votes. mu is held.
func (d *Dispatcher) contested(job *Job) bool {
	if job.ClusterPolicy != election.Leader || d.usesLease() {
		return false
	}
	first := election.Decide(election.PreferLeader, d.elect, d.view.Among(job.Nodes), job.Name).Owner
	return first != "" && first != d.node()
}

// yields reports whether the claim of an owed firing or a handed-over retry must wait because the job
// has just become contested. mu is held.
func (d *Dispatcher) yields(e *entry, now time.Time) bool {
	switch {
	case !d.contested(e.job):
		e.yieldUntil = time.Time{}
	case now.Sub(e.yieldUntil).Abs() > propagationDelay:
		e.yieldUntil = now.Add(contestWait)
	}
	return now.Before(e.yieldUntil)
}

// claimsRetries reports whether an attempt has to be granted by the cluster. mu is held.
func (d *Dispatcher) claimsRetries(job *Job) bool {
	return d.mustClaim(job) && d.coordinator != nil && d.view != nil
}

// ignoresPending reports whether a claim that stays pending can be ignored: a lease store has no room for
// the claims of all PreferLeader jobs, and only the holder of the lease asks. mu is held.
func (d *Dispatcher) ignoresPending(job *Job) bool {
	return job.ClusterPolicy == election.PreferLeader && d.usesLease()
}

// runScope returns the node on which a run of the job counts, "" for all. mu is held.
func (d *Dispatcher) runScope(job *Job) string {
	if d.needsClaim(job) {
		return ""
	}
	return d.node()
}

// hasSuccessor reports whether another node takes over when this one stops. mu is held.
func (d *Dispatcher) hasSuccessor() bool {
	if d.view == nil {
		return false
	}
	if l := d.view.Lease(); l != nil {
		return l.Fresh && l.HolderID != "" && !l.Leading
	}
	return slices.ContainsFunc(d.view.Peers(), func(p election.Peer) bool { return p.Status.Fresh() && !p.Stopping })
}

// reaches reports whether a node answers. Under a lease backend that is not known, and assumed. mu is held.
func (d *Dispatcher) reaches(node string) bool {
	return node == d.node() || d.view != nil && (d.view.Lease() != nil ||
		slices.ContainsFunc(d.view.Peers(), func(p election.Peer) bool { return p.NodeName == node && p.Status.Fresh() }))
}

// holderEnded reports whether the process that has claimed a firing has certainly ended: every
// configured peer answers, and none is that process. mu is held.
func (d *Dispatcher) holderEnded(holder string) bool {
	return d.view != nil && d.view.Lease() == nil && !slices.ContainsFunc(d.view.Peers(), func(p election.Peer) bool {
		return !p.Status.Fresh() || p.InstanceID == holder
	})
}

// runsElsewhere returns another node that runs a job and is known to be up, "" if there is none. Under a
// lease backend, that is only known of the leader. mu is held.
func (d *Dispatcher) runsElsewhere(job *Job) string {
	for _, r := range d.cfg.History.Running(job.Name) {
		if r.Node != d.node() && d.reaches(r.Node) && (d.view.Lease() == nil || d.view.Leader() == r.Node) {
			return r.Node
		}
	}
	return ""
}
