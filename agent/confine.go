package agent

import (
	"github.com/yacron2/yacron2/agent/confine"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
)

// guardedMembers returns the member list as package confine needs it. Only voters accept connections from
// confined workers. On other nodes, confined workers are omitted from the list and so are treated as
// non-members.
func guardedMembers(id *roster.Identity) (members []confine.Member) {
	if !id.IsMember() {
		return nil
	}
	isWorker := id.IsWorker()
	for _, m := range id.Roster.Members {
		if !m.Confined || !isWorker {
			members = append(members, confine.Member{Name: m.Name, Tags: m.Tags, Voter: m.Vote, Confined: m.Confined})
		}
	}
	return members
}

// distribution returns how the cluster assigns jobs to nodes, or "" on a single agent.
func (b *base) distribution() election.Distribution {
	if cluster := b.config.Load().Cluster; cluster != nil {
		return cluster.Distribution
	}
	return ""
}

// indirectReplicaIDs implements replication.Config.Indirect for a view, which may be nil.
func indirectReplicaIDs(view *election.View) map[string]string {
	if view == nil {
		return nil
	}
	replicaIDs := make(map[string]string)
	for _, p := range view.Peers() {
		if p.Indirect && p.Status.Fresh() {
			replicaIDs[p.NodeName] = scheduler.ReplicaIDOf(core.Holder(p.Holder))
		}
	}
	return replicaIDs
}
