package agent

import (
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/confine"
	"github.com/yacron2/yacron2/agent/drain"
	"github.com/yacron2/yacron2/agent/metrics"
	"github.com/yacron2/yacron2/agent/readiness"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/replication"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// backend is the agent's interface to a coordination backend. If the backend does not support a feature, the
// corresponding method does nothing and returns zero values.
type backend interface {
	scheduler.Coordinator
	backendHealth
	backendMembers
	backendRecords

	// Adopt applies a new job set and plan without restarting the backend. The plan must have passed canAdopt.
	Adopt(next *backendPlan, set jobSet)
	// PrepareHandover makes Stop skip the steps that are unnecessary when a new agent takes over immediately.
	PrepareHandover()
	// CompareClocks is called after this node's clock was set.
	CompareClocks()
}

// backendHealth is what a backend contributes to status and alerts.
type backendHealth interface {
	// Troubles lists the problems that need an operator.
	Troubles() []string
	// StoreOutage returns why the store has been unavailable for at least d, or nil.
	StoreOutage(d time.Duration) error
	// DiskFailure returns why this node's part of the store cannot be written, or nil.
	DiskFailure() error
	// Timeouts returns when the connections to other nodes have recently timed out, by node name.
	Timeouts() map[string][]time.Time
	// CertificateExpiry returns when the certificates between nodes expire.
	CertificateExpiry() (own, authority pki.Expiry)
}

// backendMembers holds the backend methods that support membership changes.
type backendMembers interface {
	// RosterState returns what the roster needs to know of the election.
	RosterState() roster.Cluster
	// CheckBarred makes the backend ask the roster again whether this node may lead.
	CheckBarred()
	// RemoveNode takes a node out of the cluster; see roster.Node.Remove.
	RemoveNode(ctx context.Context, node string, force bool) (behind []string, err error)
}

// backendRecords is how a backend shares records between nodes.
type backendRecords interface {
	// Replication returns the transport for replicating history records. Gossip returns a Network and lease
	// backends return a Board; the other result is nil.
	Replication() (replication.Network, replication.Board)
	// AwaitPage reports whether the Board accepts a matching page before ctx ends.
	AwaitPage(ctx context.Context, matches func(page []byte) bool) bool
	// Fleet returns the job summaries of all nodes, this one first.
	Fleet() []gossip.FleetNode
}

// canAdopt reports whether a backend can keep running when the cluster section changes. The node name cannot
// change at run time. Any backend can adopt new tags. Gossip can also adopt new peers, a new interval and a
// new driftAfter.
func canAdopt(before, next *config.Cluster) bool {
	fixed := func(c config.Cluster) config.Cluster {
		c.NodeName, c.Tags = "", nil
		if c.Gossip != nil {
			g := *c.Gossip
			g.Interval, g.DriftAfter, g.Peers = 0, 0, nil
			c.Gossip = &g
		}
		return c
	}
	return reflect.DeepEqual(fixed(*before), fixed(*next))
}

func samePeers(before, next *config.Cluster) bool {
	return before.Gossip == nil || slices.Equal(before.Gossip.Peers, next.Gossip.Peers)
}

// jobSet holds the jobs and their fingerprint, for the backend.
type jobSet struct {
	ids  election.JobSet
	jobs []*jobspec.Job

	appliedID string // see config.Config
	empty     bool   // no job is shared

	sendsProblems bool // the other nodes with onProblem must know whether this one runs
}

func jobSetOf(cfg *config.Config) jobSet {
	return jobSet{ids: cfg.JobSet(), jobs: cfg.Jobs, appliedID: cfg.AppliedID, empty: !cfg.HasSharedJobs(), sendsProblems: cfg.OnProblem != nil}
}

func (s jobSet) forGossip() gossip.JobSet {
	return gossip.JobSet{JobSet: s.ids, AppliedID: s.appliedID, Empty: s.empty}
}

// backendPlan describes a backend to run.
type backendPlan struct {
	cluster *config.Cluster
	seat    roster.Seat    // set if the members come from a roster
	pinned  *gossip.Pinned // follows from seat
	build   func(set jobSet) (backend, error)
	// check tests, without side effects, whether the new backend could replace the current one. Its argument
	// is the current cluster section, or nil.
	check func(before *config.Cluster) error
}

// backends builds the backend that a cluster section asks for.
type backends struct {
	*base
	history    *history.DB
	membership *membership
	replicator *replication.Replicator
	guard      *confine.Guard
	drains     *drain.List
	readiness  *readiness.Monitor
	metrics    *metrics.Metrics
	applied    *apply.Node
	jobStatus  func(job string) (scheduler.JobStatus, bool)
}

// plan describes the backend configured by cfg; nil without a cluster section.
func (b *backends) plan(cfg *config.Config) *backendPlan {
	cluster := cfg.Cluster
	if cluster == nil {
		return nil
	}
	if cluster.Gossip != nil {
		replica, seat := b.membership.voting.replica, *b.membership.voting.seat.Load()
		var pinned *gossip.Pinned
		if advertised(cfg) {
			cluster, pinned = b.membership.withSeat(*cluster, seat)
		}
		return &backendPlan{
			cluster: cluster,
			seat:    seat,
			pinned:  pinned,
			build: func(set jobSet) (backend, error) {
				if pinned != nil && seat.Key == "" {
					b.logger("members").Error("this node runs no Leader or PreferLeader job", "reason", seat.Barred)
				}
				return b.newGossip(cluster, pinned, set, replica)
			},
			check: func(before *config.Cluster) error { return b.checkGossip(before, cluster, pinned) },
		}
	}
	return &backendPlan{
		cluster: cluster,
		build:   func(set jobSet) (backend, error) { return b.newLease(cluster, set) },
		check:   func(*config.Cluster) error { return b.checkLease(cluster) },
	}
}
