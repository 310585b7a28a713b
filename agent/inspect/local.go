package inspect

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Cluster is the part of the coordination that the API reads.
type Cluster interface {
	// State returns the newest view, or nil and why a configured cluster does not run.
	State() (*election.View, error)
	// Troubles lists the problems on this node that need an operator.
	Troubles() []string
	// Problems lists the problems of the cluster as a whole, and OwnTroubles those of this node's part in it.
	Problems() health.List
	OwnTroubles() []health.Problem
	// Fleet returns what is known of the jobs of all nodes, this one first; false if the
	// backend does not share that.
	Fleet() ([]gossip.FleetNode, bool)
	// HeartbeatLost reports whether a run's heartbeat has stopped. It is false if the run never sends one.
	HeartbeatLost(history.Run) bool
	// Remove is roster.Node.Remove, and also works with a lease backend.
	Remove(ctx context.Context, node string, force bool) (behind []string, err error)
}

// Local is this node: its name, its configuration, and its view of the cluster.
type Local struct {
	Name    func() string
	Config  func() *config.Config
	Cluster Cluster
	Members *roster.Node
}

// View returns the newest view of the cluster; nil without one.
func (n Local) View() *election.View {
	v, _ := n.Cluster.State()
	return v
}

// Elects reports whether leader election is configured.
func (n Local) Elects() bool {
	c := n.Config().Cluster
	return c != nil && c.ElectLeader
}

// Confined reports whether this node is a confined worker.
func (n Local) Confined() bool { return n.Config().Confined }

// LeavesToVoters reports whether this node has the definition of a job, but gets neither its state nor its records.
func (n Local) LeavesToVoters(job *jobspec.Job) bool { return job.Excluded && n.Confined() }

// Hides is LeavesToVoters, except while a run from before a change of tags goes on.
func (n Local) Hides(job scheduler.JobStatus) bool {
	return n.LeavesToVoters(job.Job) && !job.Running
}

// CutOff says why this node does not even know the other nodes of its cluster; "" if it does, or has none.
func (n Local) CutOff() string {
	cluster, view := n.Config().Cluster, n.View()
	switch {
	case cluster == nil:
	case view == nil && cluster.Gossip == nil:
		return "the cluster backend is not running"
	case view != nil && view.State().Barred != "" && n.Members.Status().ID == "":
		return view.State().Barred
	}
	return ""
}

// UsesLease reports whether the backend is a lease store, whose nodes cannot ask each other.
func (n Local) UsesLease() bool {
	view := n.View()
	return view != nil && view.Lease() != nil
}

// MarkAway sets api.Peer.Away.
func (n Local) MarkAway(peers []api.Peer) {
	for i, p := range peers {
		peers[i].Away = n.Members.Away(string(p.NodeName), election.Status(p.Status))
	}
}

// memberTest returns a function that is false for the nodes that are known to have left. A lease backend has no list
// Of members, so there a node leaves when its agent stops.
func (n Local) memberTest() func(node string) bool {
	view, listed := n.View(), make(map[string]bool)
	for _, m := range n.Members.Status().Members {
		listed[m.Name] = true
	}
	return func(node string) bool {
		switch {
		case len(listed) > 0:
			return listed[node]
		case view != nil && view.Lease() != nil && view.Lease().Fresh:
			return view.Lease().IsSilent(node) || slices.ContainsFunc(view.Lease().Others, func(other election.Candidate) bool { return other.NodeName == node })
		}
		return !scheduler.Removed(view, node)
	}
}
