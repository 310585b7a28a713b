package slots

import (
	"slices"

	"github.com/yacron2/yacron2/election"
)

// members are the other nodes with which the limits are shared.
type members struct {
	names     []string // as far as they are known
	complete  bool     // every configured peer is among names
	reachable []string
	needed    int    // how many of them make a majority with this node
	problem   string // why this node can take no slot now; "": it can
}

// membersOf reads what Config.Cluster returns.
func membersOf(shared bool, v *election.View) members {
	switch {
	case !shared:
		return members{complete: true}
	case v == nil:
		return members{needed: 1, problem: "the cluster backend is not running"}
	}
	m := members{needed: election.Quorum(v.ClaimSize()) - 1}
	for _, p := range v.Peers() {
		if p.NodeName == "" || p.NodeName == v.NodeName() {
			continue
		}
		if !slices.Contains(m.names, p.NodeName) {
			m.names = append(m.names, p.NodeName)
		}
		if p.Status.Fresh() && !slices.Contains(m.reachable, p.NodeName) {
			m.reachable = append(m.reachable, p.NodeName)
		}
	}
	m.complete = 1+len(m.names) >= v.ClaimSize() && !v.Conflict()
	switch {
	case v.Conflict():
		m.problem = v.ConflictText()
	case !v.Quorate():
		m.problem = "no majority of the nodes agrees with this one"
	}
	return m
}

// removed reports whether a node is certainly not a member.
func (m *members) removed(node string) bool { return m.complete && !slices.Contains(m.names, node) }
