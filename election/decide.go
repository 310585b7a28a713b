package election

import "fmt"

// Policy says how one job behaves when several nodes could run it. It matters only
// while election is on.
type Policy string

// The policies of a job.
const (
	// Leader runs a job only on the leader (or on the job's owner, with Spread), and only after a majority has
	// granted the firing. A firing may be missed, but never runs twice.
	Leader Policy = "Leader"
	// PreferLeader runs a job on the reachable node with the lowest name (or on the job's owner), even without
	// a majority. During a partition, a firing may run twice rather than be missed.
	PreferLeader Policy = "PreferLeader"
	// EveryNode runs on every node, always.
	EveryNode Policy = "EveryNode"
)

// Distribution says whether one leader runs all Leader and PreferLeader jobs or each job has an owner.
type Distribution string

// The distributions of a cluster.
const (
	// SingleLeader runs all Leader and PreferLeader jobs on the node whose name sorts first.
	SingleLeader Distribution = "single-leader"
	// Spread gives each job its own owner by rendezvous hashing.
	Spread Distribution = "spread"
)

// Action is what a node does with a firing or an @reboot job.
type Action int

// The actions.
const (
	// Skip means that this node does not run the firing, unless it becomes the owner within the starting
	// deadline.
	Skip Action = iota
	// Run means that this node should run the job. In a cluster, a scheduled Leader firing must still be
	// granted through the store.
	Run
	// Defer keeps an @reboot job pending, so that the caller asks again later.
	Defer
	// Abandon drops the one-shot permanently.
	Abandon
)

// String returns the action in lower case.
func (a Action) String() string { return [...]string{"skip", "run", "defer", "abandon"}[a] }

// The values of Decision.Code. They are stable, because the API, metrics and tests use them.
const (
	CodeElectionOff   = "election-off"   // no election: every node runs everything
	CodeEveryNode     = "every-node"     // the policy runs on every node
	CodeNoManager     = "no-manager"     // election is configured, but the backend is not running
	CodeStopping      = "stopping"       // this node is handing its jobs over
	CodeNoVote        = "no-vote"        // this node is not a voting member
	CodeDrained       = "drained"        // this node is drained, and another node may be able to run the job
	CodeConflict      = "conflict"       // a conflict pauses Leader jobs
	CodeNoQuorum      = "no-quorum"      // no majority (gossip), no fresh read (lease)
	CodeNoLeader      = "no-leader"      // quorate, but no node can lead or own
	CodeNoNode        = "no-node"        // no available node matches the job's Selector
	CodeExcluded      = "excluded"       // this node does not match the job's Selector
	CodeLeader        = "leader"         // this node leads
	CodeOwner         = "owner"          // this node owns the job (spread, or a Selector)
	CodeNotLeader     = "not-leader"     // another node leads
	CodeNotOwner      = "not-owner"      // another node owns the job
	CodeHold          = "hold"           // the backend has just started, and its view is still converging
	CodeTwin          = "twin"           // another process with this node's name runs the job
	CodeNoHolder      = "no-holder"      // no lease holder is known, so a PreferLeader job runs here
	CodeAlreadyRan    = "already-ran"    // the one-shot ran in this cluster
	CodeUnknownPolicy = "unknown-policy" // no such policy: fail closed
)

// Decision says whether this node should run a firing, based on its own view. Unlike a Verdict, it
// involves no other node.
type Decision struct {
	Action Action
	Code   string // one of the Code constants
	Reason string // human-readable
	Owner  string // the owning node if known, possibly this one
}

// Decide returns whether this node should run a due firing of a job with the given policy. The elect argument
// says whether election is configured, and v is nil while the cluster backend is not running. The action is
// Run or Skip.
func Decide(policy Policy, elect bool, v *View, job string) Decision {
	if v != nil {
		job = v.hashKey(job)
	}
	switch {
	case !elect:
		return Decision{Action: Run, Code: CodeElectionOff, Reason: "no election is configured: this node runs all of its jobs"}
	case policy == EveryNode:
		return Decision{Action: Run, Code: CodeEveryNode, Reason: "every node runs this job"}
	case policy == Leader && v == nil:
		return Decision{Code: CodeNoManager, Reason: "the cluster backend is not running, so Leader jobs stay idle"}
	case policy == PreferLeader && v == nil:
		return Decision{Action: Run, Code: CodeNoManager, Reason: "the cluster backend is not running; a PreferLeader job runs anyway"}
	case policy == Leader:
		return v.decideLeader(job)
	case policy == PreferLeader:
		return v.decidePreferLeader(job)
	}
	return Decision{Code: CodeUnknownPolicy, Reason: fmt.Sprintf("unknown cluster policy %q", policy)}
}

// hashKey returns the text whose hash chooses the owner of a job, or "" if the node whose name sorts first owns it.
func (v *View) hashKey(job string) string {
	if v.poolKey != "" || v.Distribution() != Spread {
		return v.poolKey
	}
	return job
}

// DecideReboot is like Decide for a pending @reboot job. The ran argument says whether the job is known to
// have run under the current job-set ID. The action is Run, Defer (keep pending) or Abandon (retire). A Leader
// job must still win a vote before it runs. It waits until the view has settled, because votes are final and
// could be split between nodes that briefly all believe that they are the leader.
func DecideReboot(policy Policy, elect bool, v *View, job string, ran bool) Decision {
	if ran && elect && policy != EveryNode {
		return Decision{Action: Abandon, Code: CodeAlreadyRan, Reason: "it has run in this cluster already"}
	}
	d := Decide(policy, elect, v, job)
	switch {
	case d.Action != Run:
		d.Action = Defer
	case elect && policy == Leader && v.converging():
		d.Action, d.Code, d.Reason = Defer, CodeHold, holdReason
	}
	return d
}

const holdReason = "the cluster view is still converging after the start"

func (v *View) decideLeader(job string) Decision {
	owner := v.JobOwner(job)
	refusal, refused := v.refuseAsWorker(owner)
	switch {
	case v.Stopping(), v.wrongClock:
		return v.stopping(owner)
	case refused:
		return refusal
	case v.Conflict():
		return Decision{Code: CodeConflict, Reason: "Leader jobs are paused: " + v.Conflicts().String(), Owner: owner}
	case v.Lease() != nil && !v.Lease().Fresh:
		return Decision{Code: CodeNoQuorum, Reason: "the lease store does not answer"}
	case v.Lease() == nil && !v.Quorate():
		return Decision{Code: CodeNoQuorum, Reason: fmt.Sprintf("no quorum: %d of %d nodes agree with each other, %d are needed",
			v.Agreeing(), v.size, v.quorum)}
	case v.Lease() != nil && !v.IsLeader() && owner == v.NodeName():
		// Another process with this name holds the lease, or the local deadline has passed.
		return Decision{Code: CodeNotLeader, Reason: "this process does not hold the lease", Owner: owner}
	case owner == "" && v.selector != nil:
		return v.selector.Unavailable()
	case owner == "":
		return Decision{Code: CodeNoLeader, Reason: "no node can lead at the moment"}
	}
	return v.decideByOwner(owner)
}

func (v *View) decidePreferLeader(job string) Decision {
	owner, twin := v.AvailableOwner(job), v.lowerTwin(job)
	refusal, refused := v.refuseAsWorker(owner)
	switch l := v.Lease(); {
	case v.Stopping(), v.wrongClock:
		return v.stopping(owner)
	case refused:
		return refusal
	case v.Drained(v.NodeName()) && v.isMe(owner) && (!v.Quorate() || l != nil && !l.Leading):
		return Decision{Code: CodeDrained, Reason: "this node is drained, and another one may be running"}
	case v.heldElsewhere() && owner == v.NodeName():
		return Decision{Code: CodeTwin, Reason: "another process with this node's name holds the lease", Owner: owner}
	case l != nil && v.isMe(owner) && !l.Leading && !l.Fresh:
		return Decision{Action: Run, Code: CodeNoHolder, Owner: owner,
			Reason: "the lease store does not answer; a PreferLeader job runs anyway"}
	case l != nil && v.isMe(owner) && !l.Leading:
		return Decision{Action: Run, Code: CodeNoHolder, Owner: owner,
			Reason: "no other node holds the lease; a PreferLeader job runs anyway"}
	case !v.Settled():
		return Decision{Code: CodeHold, Reason: holdReason, Owner: owner}
	case owner == "" && v.selector != nil:
		return v.selector.Unavailable()
	case v.isMe(owner) && twin != "":
		return Decision{Code: CodeTwin, Owner: owner,
			Reason: fmt.Sprintf("another process has the name %s and a lower instance id (%s): it runs the job", owner, twin)}
	}
	return v.decideByOwner(owner)
}

// decideByOwner returns the decision for a job whose owner is known.
func (v *View) decideByOwner(owner string) Decision {
	d := Decision{Owner: owner}
	switch mine, perJob := v.isMe(owner), v.Distribution() == Spread || v.selector != nil || v.poolKey != ""; {
	case mine && perJob:
		d.Action, d.Code, d.Reason = Run, CodeOwner, "this node owns the job"
	case mine:
		d.Action, d.Code, d.Reason = Run, CodeLeader, "this node leads"
	case perJob:
		d.Code, d.Reason = CodeNotOwner, owner+" owns the job"
	default:
		d.Code, d.Reason = CodeNotLeader, owner+" leads"
	}
	switch {
	case v.Drained(owner):
		d.Reason += ", although it is drained: no other node is available"
	case v.Drained(v.NodeName()):
		d.Reason = "this node is drained; " + d.Reason
	case v.state.Impaired && d.Action != Run:
		d.Reason = "the disk of this node fails; " + d.Reason
	case v.state.Slow && d.Action != Run:
		d.Reason = "the connection of this node is too slow; " + d.Reason
	}
	d.Reason += v.unreadyText()
	return d
}

func (v *View) stopping(owner string) Decision {
	if v.state.Barred != "" {
		return Decision{Code: CodeNoVote, Reason: v.state.Barred, Owner: owner}
	}
	d := Decision{Code: CodeStopping, Reason: "this node is stopping", Owner: owner}
	if v.wrongClock {
		d.Reason = "this node hands over, because its clock differs from those of the others"
	}
	if owner != "" {
		d.Reason += "; " + owner + " takes over"
	}
	return d
}
