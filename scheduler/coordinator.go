package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
)

// Coordinator is the interface between the dispatcher and the backend that decides which node runs a
// firing: gossip, or a lease in a store. The agent owns its life cycle. All methods are safe for
// concurrent use.
type Coordinator interface {
	// Start connects and begins to take part. An error means that this node has
	// no coordination (the "no manager" rules apply) until a later Start.
	Start(ctx context.Context) error
	// Resign tells the cluster that this node is stopping: leadership moves at once, while this node
	// keeps answering (and voting) for its running jobs.
	Resign(ctx context.Context) error
	// Stop resigns, if that was not done yet, and ends every goroutine.
	Stop(ctx context.Context) error
	// View returns the newest snapshot, never nil after Start. After Stop it is the last
	// one, in which this node is stopping.
	View() *election.View
	// Updates is signalled (never blocking, coalesced) after the view changed.
	Updates() <-chan struct{}
	// Claim asks for the firings, one verdict each in order. It returns when every
	// firing is granted or denied, when no further answer is expected now, or when
	// ctx ends (then the rest is Pending).
	Claim(ctx context.Context, firings []election.Firing) []election.Verdict
	// RebootRan reports whether the job's @reboot one-shot is known to have run
	// under the current job-set id.
	RebootRan(job string) bool
	// MarkRebootRan records and tells the cluster that it runs now.
	MarkRebootRan(ctx context.Context, job string) error
}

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

// ownership is Job.Decide with the current view.
func (d *Dispatcher) ownership(job *Job) election.Decision { return job.Decide(d.elect, d.view) }

// lease returns the state of the lease, nil with gossip or without a view.
func (d *Dispatcher) lease() *election.Lease {
	if d.view == nil {
		return nil
	}
	return d.view.Lease()
}

// anyPeer reports whether a gossip peer matches.
func (d *Dispatcher) anyPeer(match func(election.Peer) bool) bool {
	return d.view != nil && slices.ContainsFunc(d.view.Peers(), match)
}

func (d *Dispatcher) owns(job *Job) bool { return d.ownership(job).Action == election.Run }
func (d *Dispatcher) hasQuorum() bool    { return d.view != nil && d.view.Quorate() }
func (d *Dispatcher) usesLease() bool    { return d.lease() != nil }

// ignores reports whether this node has no part in a job: it must not run it, and does not record
// it for the cluster either.
func (d *Dispatcher) ignores(job *Job) bool { return job.Excluded && !d.needsClaim(job) }

// needsClaim reports whether one node of the cluster runs the firings of a job.
func (d *Dispatcher) needsClaim(job *Job) bool {
	return d.elect && job.ClusterPolicy != election.EveryNode
}

// mustClaim reports whether a firing of the job must be granted by the cluster before it
// starts. A PreferLeader job starts without that where no majority can be asked.
func (d *Dispatcher) mustClaim(job *Job) bool {
	return d.needsClaim(job) && (job.ClusterPolicy == election.Leader ||
		d.coordinator != nil && d.hasQuorum())
}

// mayClaim reports whether a firing of the job is this node's according to a decision. The
// owner of a PreferLeader job claims while its view still converges, and only starts the job
// if the claim is granted.
func (d *Dispatcher) mayClaim(job *Job, v election.Decision) bool {
	return v.Action == election.Run ||
		job.ClusterPolicy == election.PreferLeader && v.Code == election.CodeHold && v.Owner == d.node() && d.mustClaim(job)
}

// contested reports whether a node that outranks this one for a Leader job is up, but is not yet known to
// have a quorum. When a quorum forms, both nodes lead for a moment. If both claimed the same firing at
// once, they would split the votes.
func (d *Dispatcher) contested(job *Job) bool {
	if job.ClusterPolicy != election.Leader || !d.elect || d.usesLease() {
		return false
	}
	first := election.Decide(election.PreferLeader, d.elect, d.view.Among(job.Nodes), job.Name).Owner
	return first != "" && first != d.node()
}

// headStart returns how long the first attempt of a firing waits for a record from another node that may
// start it as well; 0: there is none. Nodes with different job sets elect separately and refuse each other's
// claims, but they share their records. So they take turns with a PreferLeader firing.
func (d *Dispatcher) headStart(job *Job, left time.Duration) time.Duration {
	switch {
	case d.contested(job):
		return max(1, min(contestWait, left/2))
	case job.ClusterPolicy == election.PreferLeader && d.elect && d.view != nil:
		n := d.view.JobSetsAhead()
		return time.Duration(n) * max(0, min(jobSetWait, left/time.Duration(n+1)))
	}
	return 0
}

// yields reports whether the claim of an owed firing or a handed-over retry must wait because the job
// has just become contested.
func (d *Dispatcher) yields(e *entry, now time.Time) bool {
	switch {
	case !d.contested(e.job):
		e.yieldUntil = time.Time{}
	case now.Sub(e.yieldUntil).Abs() > propagationDelay:
		e.yieldUntil = now.Add(contestWait)
	}
	return now.Before(e.yieldUntil)
}

// claimsRetries reports whether an attempt has to be granted by the cluster.
func (d *Dispatcher) claimsRetries(job *Job) bool {
	return d.mustClaim(job) && d.coordinator != nil && d.view != nil
}

// ignoresPending reports whether a claim that stays pending can be ignored: a lease store has no room for
// the claims of all PreferLeader jobs, and only the holder of the lease asks.
func (d *Dispatcher) ignoresPending(job *Job) bool {
	return job.ClusterPolicy == election.PreferLeader && d.usesLease()
}

// runScope returns the node on which a run of the job counts, "" for all.
func (d *Dispatcher) runScope(job *Job) string {
	if d.needsClaim(job) {
		return ""
	}
	return d.node()
}

// hasSuccessor reports whether another node takes over when this one stops.
func (d *Dispatcher) hasSuccessor() bool {
	if l := d.lease(); l != nil {
		return l.Fresh && l.HolderID != "" && !l.Leading
	}
	return d.anyPeer(func(p election.Peer) bool { return p.Status.Fresh() && !p.Stopping })
}

// reaches reports whether a node answers. Under a lease backend that is not known, and assumed.
func (d *Dispatcher) reaches(node string) bool {
	return node == d.node() || d.usesLease() ||
		d.anyPeer(func(p election.Peer) bool { return p.NodeName == node && p.Status.Fresh() })
}

// holderEnded reports whether the process that has claimed a firing has certainly ended: every
// configured peer answers, and none is that process.
func (d *Dispatcher) holderEnded(holder string) bool {
	return d.view != nil && !d.usesLease() && !d.anyPeer(func(p election.Peer) bool {
		return !p.Status.Fresh() || p.InstanceID == holder
	})
}

// runsElsewhere returns another node that runs a job and is known to be up, "" if there is none. Under a
// lease backend, that is only known of the leader.
func (d *Dispatcher) runsElsewhere(job *Job) string {
	for _, r := range d.cfg.History.Running(job.Name) {
		if r.Node != d.node() && d.reaches(r.Node) && (!d.usesLease() || d.view.Leader() == r.Node) {
			return r.Node
		}
	}
	return ""
}
