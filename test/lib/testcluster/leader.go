package testcluster

import (
	"fmt"
	"slices"
)

// AwaitLeader waits until one of these nodes leads, of all if none is named, and returns it. It allows for a Consul
// session, which takes 20 s to expire.
func (c *Cluster) AwaitLeader(among ...*Node) (leader *Node) {
	c.tb.Helper()
	if len(among) == 0 {
		among = c.Nodes
	}
	EventuallyWithin(c.tb, 2*Patience, "one node leads", func() (err error) {
		leader, err = Leader(among)
		return err
	})
	return leader
}

// Leader returns the node that leads. It fails unless that is exactly one of the nodes, and all of them see it.
func Leader(nodes []*Node) (leader *Node, err error) {
	seen := map[string]bool{}
	for _, n := range nodes {
		v, err := n.Cluster()
		if err != nil {
			return nil, err
		}
		if v.IsLeader && leader != nil {
			return nil, fmt.Errorf("%s and %s lead", n.NodeName, leader.NodeName)
		}
		if v.IsLeader {
			leader = n
		}
		seen[string(v.Leader)] = true
	}
	if leader == nil || len(seen) != 1 || !seen[leader.NodeName] {
		return nil, fmt.Errorf("the nodes see %v lead", seen)
	}
	return leader, nil
}

// Leads returns the condition that the node's is_leader equals want.
func Leads(n *Node, want bool) func() error {
	return func() error {
		v, err := n.Cluster()
		if err != nil {
			return err
		}
		return Expect(n.NodeName+" leads", v.IsLeader, want)
	}
}

// Others returns all nodes except one.
func (c *Cluster) Others(but *Node) []*Node {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return n == but })
}
