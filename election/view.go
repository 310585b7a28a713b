package election

import (
	"slices"
	"time"
)

// State is everything from which a View is computed: what one node knows of the
// cluster at one instant. Gossip fills Peers, a lease backend fills Lease.
type State struct {
	Backend        string // gossip, etcd, kubernetes, consul
	NodeName       string
	InstanceID     string // random per process start
	Holder         uint64 // the core.Holder that identifies the node's journal, or 0
	Tags           []string
	JobSetID       string
	ElectLeader    bool
	Distribution   Distribution
	Stopping       bool // this node is handing its jobs over
	Impaired       bool // the disk is failing or hanging, so other nodes are preferred as owners
	Slow           bool // this node's grants come too late, so other nodes are preferred as owners
	ConfiguredSize int  // the number of configured voters; 0 on lease backends
	Rounds         int  // scheduled rounds completed with the present peers
	Peers          []Peer
	Lease          *Lease // nil on gossip

	// Drained names the nodes that are out of service. Such a node runs a job only if no other node can. They
	// keep their votes.
	Drained []string
	// Barred is the reason why this node may not run any Leader or PreferLeader job, for example because it
	// was removed from the cluster. It is usually "".
	Barred string
	// Worker is set if this node has no vote and never leads. A worker owns only the jobs that select it
	// explicitly.
	Worker bool
	// Confined says that this node is a worker which the others do not trust. It connects only to voters, and
	// jobs can select it only by tag, not by name.
	Confined bool
	// Shortlisted is set if this node is a confined worker that knows only some of its pool peers; see View.Shortlist.
	// RemovedHolders then names the nodes that were removed while they had a run of one of its jobs.
	Shortlisted    bool
	RemovedHolders []string
	// NoSharedJobs is set if this node has only local jobs. A worker with this flag counts as agreeing with
	// every job set, and never owns a cluster job.
	NoSharedJobs bool
	// Lacks and Readiness say which jobs this node cannot start; see SetLacks.
	Lacks     Lacks
	Readiness Readiness
}

// Lease is what a lease backend knows of its store at one instant.
type Lease struct {
	// Fresh is set if a read of the store succeeded within one lease duration.
	Fresh bool
	// Full is set if the store rejects writes, so that no firing can be granted.
	Full bool
	// Leading is set if this node holds the lease and its local deadline has not passed.
	Leading bool
	// Own is set if the lease in the store names this process, even if its local deadline has passed. No other
	// process acts as the holder then.
	Own    bool
	Holder string // observed holder, "" if none
	// HolderID identifies the current acquisition of the lease, and differs for every process that acquires
	// it. It is empty if nobody holds the lease.
	HolderID string
	Expiry   time.Time // local deadline while this node leads, else zero
	// Detail holds the backend-specific fields of the lease object in API responses.
	Detail map[string]any
	// Candidates are the leader and the live nodes with the leader's job-set ID, sorted by name. There are
	// none while the leader is unknown.
	Candidates []Candidate
	// Others are the other nodes whose last heartbeat says that they are running, sorted by name. They may
	// have crashed since.
	Others []Candidate
	// Silent are the nodes whose regular heartbeats have ended without a clean stop, sorted by name.
	Silent []Candidate
	// Stopped are the other nodes that have stopped cleanly, and are neither removed nor expired, sorted by name.
	Stopped []Candidate
	// Differing names the live nodes, this one included, whose job-set ID is not the leader's. It is sorted.
	Differing []string
	// Removed names the nodes that an operator has declared gone, and that have not returned. It is sorted.
	Removed []string
	// Expired names the nodes that are given up because their last heartbeat is a day old. It is sorted.
	Expired []string
	// ClockOffsets lists the live nodes whose clocks are too far from this node's, sorted by name. WrongClock
	// is set if this node gives up its jobs because of these offsets.
	ClockOffsets []ClockOffset
	WrongClock   bool
}

// HasForgotten reports whether a node other than this one has expired from the store, or has never been in it.
func (l *Lease) HasForgotten(node string) bool {
	isKnown := slices.ContainsFunc(slices.Concat(l.Others, l.Silent, l.Stopped), func(c Candidate) bool { return c.NodeName == node })
	return l.Fresh && !isKnown && (len(l.Candidates) > 0 || slices.Contains(l.Expired, node)) // Without candidates, the heartbeats may be unread.
}

// IsSilent reports whether a node is among Silent.
func (l *Lease) IsSilent(node string) bool {
	return slices.ContainsFunc(l.Silent, func(c Candidate) bool { return c.NodeName == node })
}

// Candidate is a node that can own a job with a Selector on a lease backend.
type Candidate struct {
	NodeName   string
	Tags       []string
	Leads      bool
	WrongClock bool // see Lease.WrongClock
}

// View is an immutable snapshot of the election, computed once from a State. Its methods are pure and safe for
// concurrent use; what they return must not be changed.
//
// Leader and JobOwner return the election result without checking for conflicts. Decide adds that check.
type View struct {
	state State

	tags     map[string][]string // by node name
	impaired []string            // sorted; includes the slow nodes
	selector Selector            // the selector passed to Among
	poolKey  string              // the key passed to Pool

	lacking      map[string]Readiness // see lackingNodes
	job          string               // the job passed to For
	unready      []string             // sorted nodes that cannot start that job
	maybeUnready []string             // sorted nodes whose Readiness is truncated

	size, claimSize, quorum int

	named            map[string][]*Peer // by Peer.NodeName
	voters           []Peer
	workers          names
	confined         names
	availableWorkers []string // sorted workers that have this node's jobs and are not stopping
	eligibleWorkers  []string // the available workers that have a quorum

	mutual              []string // sorted; a name appears twice if two instances use it
	bridges             []string
	eligible            []string
	unconfirmed         []string
	availableContenders []string
	electorate          []string // this node, eligible and unconfirmed, minus stopping nodes
	availableElectorate []string // this node, mutual and availableContenders, minus stopping nodes
	twins               []twin   // processes with this node's name and a lower instance ID
	settled             bool
	wrongClock          bool // this node gives up its jobs because its clock is wrong
	unconfirmedMutual   bool // a mutual peer has not reported a quorum
	conflicts           Conflicts
}

// NewView computes the view of s. It keeps s: the caller must not change what s
// refers to afterwards.
func NewView(s State) *View {
	v := &View{state: s}
	if s.Lease != nil {
		v.size, v.claimSize, v.quorum = 1, 1, 1
		v.settled = true
		v.wrongClock = s.Lease.WrongClock
		return v
	}
	v.named = s.peersByName()
	v.tags, v.impaired = s.tagsByNode(), s.impairedNames()
	v.lacking = s.lackingNodes()
	v.confined = s.confinedNames()
	s, v.workers = s.withoutWorkers()
	v.voters = s.Peers
	v.size, v.claimSize = s.sizes()
	v.quorum = Quorum(v.size)
	v.wrongClock = !s.Stopping && s.skewedPeers() >= v.quorum
	v.state.Stopping = s.Stopping || v.wrongClock || s.Barred != ""
	v.conflicts, v.twins = findConflicts(&s, v.size), s.twins()
	v.settled = s.converged()
	mutual := s.mutualPeers(v.size)
	v.computeSets(mutual, s.stoppingNames())
	v.findWorkers(mutual)
	return v
}

// skewedPeers counts the peers whose clocks are too far ahead and those too far behind, and returns the larger
// count. Such peers ignore this node's writes, so this node must not lead if they form a majority.
func (s *State) skewedPeers() int {
	ahead, behind := 0, 0
	for _, p := range s.Peers {
		switch {
		case !p.Status.Fresh() || !p.Skew.TooFar():
		case p.Skew.Ahead > 0:
			ahead++
		default:
			behind++
		}
	}
	return max(ahead, behind)
}

// State returns the state from which the view was computed.
func (v *View) State() State { return v.state }

// NodeName returns this node's name.
func (v *View) NodeName() string { return v.state.NodeName }

// InstanceID returns the id of this process.
func (v *View) InstanceID() string { return v.state.InstanceID }

// JobSetID returns the fingerprint of this node's jobs.
func (v *View) JobSetID() string { return v.state.JobSetID }

// ElectLeader reports whether election is on; a lease backend always elects.
func (v *View) ElectLeader() bool { return v.state.ElectLeader || v.state.Lease != nil }

// Distribution returns how Leader and PreferLeader jobs are assigned to nodes. Lease backends always use
// SingleLeader.
func (v *View) Distribution() Distribution { return v.state.distribution() }

func (s *State) distribution() Distribution {
	if s.Lease != nil || s.Distribution == "" {
		return SingleLeader
	}
	return s.Distribution
}

// Stopping reports whether this node is giving up its jobs because it is stopping or barred, or its clock is
// wrong.
func (v *View) Stopping() bool { return v.state.Stopping }

// Slow reports whether this node's grants come too late, so that other nodes take its jobs over. v may be nil.
func (v *View) Slow() bool { return v != nil && v.state.Slow }

// Peers returns the peer rows in configured order, with the workers; none on a lease backend.
func (v *View) Peers() []Peer { return v.state.Peers }

// PeersNamed returns the rows with a node name. The name "" selects the peers that have never answered.
func (v *View) PeersNamed(node string) []*Peer { return v.named[node] }

func (s *State) peersByName() map[string][]*Peer {
	named := make(map[string][]*Peer, len(s.Peers))
	for i := range s.Peers {
		p := &s.Peers[i]
		named[p.NodeName] = append(named[p.NodeName], p)
	}
	return named
}

// Lease returns the lease, nil on gossip.
func (v *View) Lease() *Lease { return v.state.Lease }

// Size returns the cluster size used for elections. This is the configured size, minus peer addresses that
// lead to this process or duplicate another peer. It is 1 on a lease backend.
func (v *View) Size() int { return v.size }

// ClaimSize returns the cluster size used for claims. Unlike Size, it counts addresses that lead to the same
// peer separately, because a temporary DNS error must not shrink the quorum.
func (v *View) ClaimSize() int { return v.claimSize }

// Quorum returns the strict majority of Size.
func (v *View) Quorum() int { return v.quorum }

// Quorate reports whether this node sees a quorum; on a lease backend, whether its
// last read of the store is fresh and the store accepts writes.
func (v *View) Quorate() bool {
	if l := v.state.Lease; l != nil {
		return l.Fresh && !l.Full
	}
	return v.Agreeing() >= v.quorum
}

// MutualAgreeing lists the voters that agree with this node and also report this node as agreeing. The names
// are sorted, with one entry per instance.
func (v *View) MutualAgreeing() []string { return v.mutual }

// Leader returns the leader's name, "" if there is none.
func (v *View) Leader() string { return v.JobOwner("") }

// JobOwner returns the job's owner under the Spread distribution, or "" if there is none. It returns the
// leader if job is empty or the backend uses a lease.
func (v *View) JobOwner(job string) string {
	switch l := v.state.Lease; {
	case l == nil && v.Quorate():
		return v.choose(job, v.electorate)
	case l != nil && l.Leading:
		return v.state.NodeName
	case l != nil && l.Fresh:
		return l.Holder
	}
	return ""
}

// IsLeader reports whether this node leads. If another process uses the same node name, neither process leads.
func (v *View) IsLeader() bool {
	if l := v.state.Lease; l != nil {
		return l.Leading && !v.state.Stopping
	}
	return v.isMe(v.Leader()) && !slices.Contains(v.conflicts.Names, v.state.NodeName)
}

// AvailableLeader returns the node that this node expects to run PreferLeader jobs, with or without a quorum.
// It returns "" only if this node is stopping and knows no other node.
func (v *View) AvailableLeader() string { return v.AvailableOwner("") }

// AvailableOwner is like AvailableLeader, but for a single job under the Spread distribution. On a lease
// backend, it returns the lease holder if one is known, and otherwise this node.
func (v *View) AvailableOwner(job string) string {
	switch {
	case v.state.Lease == nil:
		return v.choose(job, v.availableElectorate)
	case v.heldElsewhere():
		return v.state.Lease.Holder
	case v.state.Stopping:
		return ""
	}
	return v.state.NodeName
}

// IsAvailableLeader reports whether this node runs PreferLeader jobs: it is the available leader, its view is
// settled, and no other process with the same name takes precedence.
func (v *View) IsAvailableLeader() bool {
	return v.isMe(v.AvailableLeader()) && v.settled && v.lowerTwin("") == ""
}

// JobSetsAhead counts the job sets that take precedence over this node's job set when both contain the same
// PreferLeader firing. A reachable peer's job set takes precedence if the peer has a quorum or the set has a
// lower ID. The result is 0 if this node has a quorum.
func (v *View) JobSetsAhead() int {
	if v.Quorate() {
		return 0
	}
	ahead := make(names)
	for i := range v.voters {
		p := &v.voters[i]
		if (p.Status == StatusSyncing || p.Status == StatusDrifted) && !p.Stopping &&
			(1+len(p.MutualAgreeing) >= v.quorum || p.JobSetID < v.state.JobSetID) {
			ahead[p.JobSetID] = true
		}
	}
	return len(ahead)
}

// Settled reports whether the first exchanges with all voters have finished. PreferLeader jobs wait until the view has
// settled.
func (v *View) Settled() bool { return v.settled }

// SettledWithWorkers is like Settled, but also requires that the first exchanges with the workers have finished.
// Confined workers do not count, because this node cannot dial them.
func (v *View) SettledWithWorkers() bool {
	isUntried := func(p Peer) bool { return p.Status == StatusUnknown && !p.Confined }
	return v.settled && !slices.ContainsFunc(v.state.Peers, isUntried)
}

// Conflict reports whether any conflict pauses Leader jobs.
func (v *View) Conflict() bool {
	return len(v.conflicts.Names)+len(v.conflicts.Sizes)+len(v.conflicts.Policies) > 0
}

// Conflicts returns the details of the conflicts that pause Leader jobs.
func (v *View) Conflicts() *Conflicts { return &v.conflicts }

// isMe reports whether an elected name refers to this process. If this node is stopping or another process
// holds the lease, the name refers to another process with the same name.
func (v *View) isMe(elected string) bool {
	return elected != "" && elected == v.state.NodeName && !v.state.Stopping && !v.heldElsewhere()
}

// heldElsewhere reports whether another process is seen to hold the lease.
func (v *View) heldElsewhere() bool {
	l := v.state.Lease
	return l != nil && l.Fresh && !l.Leading && !l.Own && l.Holder != ""
}
