package api

import (
	"context"
	"encoding/json"
	"maps"
)

// Cluster is the response to GET /cluster: the cluster as the answering node sees it. If Enabled is false, the
// JSON contains only Enabled, Peers and Error.
type Cluster struct {
	Enabled  bool   `json:"enabled"`
	Backend  string `json:"backend"` // gossip, etcd, kubernetes, consul
	NodeName string `json:"node_name"`
	JobSetID string `json:"job_set_id"`
	// ClusterSize includes this node. On lease backends, ClusterSize and Quorum are both 1.
	ClusterSize  int    `json:"cluster_size"`
	Quorum       int    `json:"quorum"`
	ElectLeader  bool   `json:"elect_leader"`
	Distribution string `json:"distribution"` // single-leader or spread

	// Conflict is set if there is a conflict of node names, cluster sizes or policies.
	Conflict            bool     `json:"conflict"`
	ConflictNames       []string `json:"conflict_names"` // used by two processes, sorted
	SizeConflict        bool     `json:"size_conflict"`
	ConflictingSizes    []int    `json:"conflicting_sizes"`
	PolicyConflict      bool     `json:"policy_conflict"`
	ConflictingPolicies []string `json:"conflicting_policies"`

	Quorate bool `json:"quorate"`
	// Leader is null if there is no quorum or if Distribution is spread.
	Leader NullString `json:"leader"`
	// IsLeader is always false if Distribution is spread.
	IsLeader bool   `json:"is_leader"`
	Peers    []Peer `json:"peers"` // in configured order; empty on lease backends
	// Lease is absent on gossip.
	Lease *Lease `json:"lease,omitempty"`

	// The remaining fields are absent if they do not apply.

	// Error is why this node could not join its configured cluster.
	Error      string   `json:"error,omitempty"`
	InstanceID string   `json:"instance_id,omitempty"` // of this process
	Stopping   bool     `json:"stopping,omitempty"`    // this node is shutting down
	Tags       []string `json:"tags,omitempty"`        // cluster.tags of this node (gossip)
	// Slow is set while this node's connection to the voters is too slow to start Leader jobs (gossip). The node then
	// owns a job only if no other node can.
	Slow bool `json:"slow,omitempty"`
	// Agreeing counts the nodes in mutual agreement, including this one. Quorum is based on this count,
	// which is not the number of peers with status agreed.
	Agreeing int `json:"agreeing,omitempty"`
	// OwnedJobs counts the enabled Leader and PreferLeader jobs that each node owns. It omits the nodes that own none.
	OwnedJobs map[string]int `json:"owned_jobs,omitempty"`
	// Drained lists the nodes that are out of service, whatever the backend.
	Drained []Drain `json:"drained,omitempty"`
	// Certificates lists the certificates that this node uses, on any backend.
	Certificates []Certificate `json:"certificates,omitempty"`
	// Troubles describes problems that keep this node from working, or soon will.
	Troubles []string `json:"troubles,omitempty"`

	// ClusterID and Roster are set for a cluster that was created with "yacron2 cluster init". Roster lists
	// all members, including this node, whereas ClusterSize, Quorum and Agreeing count only voters.
	ClusterID string         `json:"cluster_id,omitempty"`
	Roster    []RosterMember `json:"roster,omitempty"`
	// NoVote explains why this node has no vote. It is absent if the node's role is RoleWorker.
	NoVote string `json:"no_vote,omitempty"`
	// Worker is set if this node is a worker, or a new voter that has not received its vote yet.
	Worker bool `json:"worker,omitempty"`
	// Confined is set if this node is a confined worker. It knows only some members, and only the jobs that it may run.
	Confined bool `json:"confined,omitempty"`
}

// Certificate holds the expiry time of a certificate in use.
type Certificate struct {
	Use     string  `json:"use"` // cluster, cluster_ca or web
	Expires Instant `json:"expires"`
	// RenewAt is when the approaching expiry starts to be reported as a problem.
	RenewAt Instant `json:"renew_at,omitzero"`
}

// The statuses of a peer.
const (
	PeerUnknown     = "unknown"
	PeerSelf        = "self"
	PeerAgreed      = "agreed"
	PeerSyncing     = "syncing"
	PeerDrifted     = "drifted"
	PeerUnreachable = "unreachable"
	PeerUntrusted   = "untrusted"
	PeerConflict    = "conflict"
)

// The distributions of jobs over the nodes of a cluster.
const (
	SingleLeader = "single-leader"
	Spread       = "spread"
)

// Peer is one configured peer as the answering node sees it. A failed exchange keeps
// names, ids and LastSeen and sets LastError.
type Peer struct {
	Host           string     `json:"host"` // as configured
	Status         string     `json:"status"`
	JobSetID       NullString `json:"job_set_id"`
	NodeName       NullString `json:"node_name"` // null until first contact
	LastSeen       Instant    `json:"last_seen"`
	LastError      NullString `json:"last_error"`
	MismatchStreak int        `json:"mismatch_streak"` // rounds with a different job-set id

	// The remaining fields are absent if their values are unknown.
	InstanceID string `json:"instance_id,omitempty"`
	Stopping   bool   `json:"stopping,omitempty"`
	// Impaired is set while the peer's disk fails or hangs. It then stores no states, and leads only if no other node can.
	Impaired bool `json:"impaired,omitempty"`
	// NoMajority is set if the peer agrees with this node, which has a majority, but reaches too few voters itself.
	NoMajority bool `json:"no_majority,omitempty"`
	// Slow is as in Cluster. It is not set together with Impaired.
	Slow bool     `json:"slow,omitempty"`
	Tags []string `json:"tags,omitempty"`
	// Worker is as in Cluster. NoSharedJobs is set if the peer is a worker that has only local jobs. Such a
	// worker counts as agreed.
	Worker       bool `json:"worker,omitempty"`
	NoSharedJobs bool `json:"no_shared_jobs,omitempty"`
	// Confined is as in Cluster.
	Confined bool `json:"confined,omitempty"`
	// Indirect is set if the status comes from the voters' reports. Two workers do not connect directly if
	// either is confined.
	Indirect bool `json:"indirect,omitempty"`
	// Away is set if the peer is not responding and will be removed automatically if it stays away. Such an
	// absence is not in itself reported as a problem.
	Away bool `json:"away,omitempty"`
	// DiffersFor is the approximate number of seconds for which the peer's jobs have differed from this
	// node's.
	DiffersFor int `json:"differs_for,omitempty"`
	// OlderVersion is set if the agent refuses the peer, because the peer is older than the previous release. The peer
	// counts as unreachable until it is upgraded.
	OlderVersion bool `json:"older_version,omitempty"`
	// Clock is the peer's offset from this node's clock; absent if its version does not report it.
	Clock *Clock `json:"clock,omitempty"`
	// CertificateExpires is the expiry time of the certificate that the peer last presented.
	CertificateExpires Instant `json:"certificate_expires,omitzero"`
	// CertificateRenewAt is Certificate.RenewAt of that certificate.
	CertificateRenewAt Instant `json:"certificate_renew_at,omitzero"`
	// Members is the peer's view of the cluster, including itself.
	Members []ToldMember `json:"members,omitempty"`
	// ClusterSize, Distribution and ElectLeader come from the peer's configuration.
	ClusterSize  int    `json:"cluster_size,omitempty"`
	Distribution string `json:"distribution,omitempty"`
	ElectLeader  *bool  `json:"elect_leader,omitempty"`
}

// ToldMember is one node as reported by a peer.
type ToldMember struct {
	NodeName   string `json:"node_name"`
	InstanceID string `json:"instance_id"`
	Agreed     bool   `json:"agreed"` // the reporting peer agrees with it
	Stopping   bool   `json:"stopping,omitempty"`
}

// Clock is a peer's clock offset, positive if the peer is ahead. Times are in seconds.
type Clock struct {
	Ahead  float64 `json:"ahead"`  // negative if the peer's clock is behind
	Within float64 `json:"within"` // maximum error of Ahead
	// Excessive is set if the offset is larger than Leader jobs tolerate.
	Excessive bool `json:"excessive"`
}

// MarshalJSON implements json.Marshaler. Lists are never null.
func (c Cluster) MarshalJSON() ([]byte, error) {
	if !c.Enabled {
		return encode(struct {
			Enabled bool   `json:"enabled"`
			Peers   []Peer `json:"peers"`
			Error   string `json:"error,omitempty"`
		}{false, []Peer{}, c.Error})
	}
	c.ConflictNames = orEmpty(c.ConflictNames)
	c.ConflictingSizes = orEmpty(c.ConflictingSizes)
	c.ConflictingPolicies = orEmpty(c.ConflictingPolicies)
	c.Peers = orEmpty(c.Peers)
	type wire Cluster // without methods
	return encode(wire(c))
}

// Lease is what a lease backend knows of its store.
type Lease struct {
	Identity string
	// Holder is the observed holder, null if there is none.
	Holder NullString
	// Expiry is the local deadline while the answering node leads, else null.
	Expiry Expiry
	// Detail holds the keys that only this backend has, such as electionName.
	Detail map[string]any
}

// The keys that all lease blocks have.
const (
	leaseIdentity = "identity"
	leaseHolder   = "holder"
	leaseExpiry   = "expiry"
)

// MarshalJSON implements json.Marshaler. Detail is flattened into the same object as the common keys.
func (l Lease) MarshalJSON() ([]byte, error) {
	block := maps.Clone(l.Detail)
	if block == nil {
		block = map[string]any{}
	}
	block[leaseIdentity], block[leaseHolder], block[leaseExpiry] = l.Identity, l.Holder, l.Expiry
	return encode(block)
}

// UnmarshalJSON implements json.Unmarshaler.
func (l *Lease) UnmarshalJSON(data []byte) error {
	var common struct {
		Identity string     `json:"identity"`
		Holder   NullString `json:"holder"`
		Expiry   Expiry     `json:"expiry"`
	}
	if err := json.Unmarshal(data, &common); err != nil {
		return err
	}
	detail := map[string]any{}
	if err := json.Unmarshal(data, &detail); err != nil {
		return err
	}
	for _, key := range []string{leaseIdentity, leaseHolder, leaseExpiry} {
		delete(detail, key)
	}
	*l = Lease{Identity: common.Identity, Holder: common.Holder, Expiry: common.Expiry, Detail: detail}
	return nil
}

// Differences is an entry of GET /cluster/differences. It lists the jobs that differ between one node and the
// answering node.
type Differences struct {
	Node    string       `json:"node"`
	Missing []string     `json:"missing,omitempty"` // jobs that it does not have
	Extra   []string     `json:"extra,omitempty"`   // jobs that only it has
	Changed []ChangedJob `json:"changed,omitempty"`
	Error   string       `json:"error,omitempty"` // why the comparison failed
}

// ChangedJob is a job that is configured differently on another node.
type ChangedJob struct {
	Job  string   `json:"job"`
	Keys []string `json:"keys"` // the configuration keys that differ
	// EnvFile is the job's env_file, as configured on the agent's node. It is set only if Keys contains "environment",
	// which covers the names of the variables in that file.
	EnvFile string `json:"env_file,omitempty"`
}

// Differences returns the differing jobs of each node whose job set is not the same as the agent's.
func (c *Client) Differences(ctx context.Context) ([]Differences, error) {
	return get[[]Differences](ctx, c, "/cluster/differences")
}
