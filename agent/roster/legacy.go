package roster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// Version 0.3 has gossip sessions only between voters, and would give a vote to each worker.

const errLegacyJoin = Refusal("a cluster with workers needs version 0.4 or later on all nodes: upgrade this node first")

// checkWorkersKnown returns a Refusal if a member may run version 0.3. No such node can join once there is a worker.
func (n *Node) checkWorkersKnown(r *Roster) error {
	s := n.state.Load()
	for _, m := range r.Members {
		p, known := s.programs[m.Key]
		switch {
		case m.Key == s.self:
		case p.legacy:
			return refuse("%s runs version %s, which does not support workers: upgrade it first", m.Name, p.version)
		case !known && !r.hasWorkers():
			return refuse("%s does not answer, and may run a version that does not support workers: start or remove it first", m.Name)
		}
	}
	return nil
}

// outside implements Node.Outside. This node must be a member.
func (s *state) outside(m *Member) bool {
	return s.programs[m.Key].legacy && (!m.Vote || !s.own().Vote)
}

// Outside reports whether a node is a member that gossip does not connect with this one, because it runs version
// 0.3 and one of the two has no vote.
func (n *Node) Outside(name string) bool {
	s := n.state.Load()
	if !s.IsMember() || s.duplicateAddress != "" || name == s.Name {
		return false
	}
	m := s.Roster.byName(name)
	return m != nil && s.outside(m)
}

// Outsiders returns the members for which Outside holds, and that have answered the newest exchange.
func (n *Node) Outsiders() (names []string) {
	s := n.state.Load()
	for key, p := range s.programs {
		if !p.legacy {
			continue
		}
		if m := s.Roster.byKey(key); m != nil && n.Outside(m.Name) && n.contacts.get(key).roster != nil {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return names
}

// Ask sends body to a member, and returns the result of the member's Config.Answer. The request and the answer are each
// limited to 4 MiB.
func (n *Node) Ask(ctx context.Context, name string, body json.RawMessage) (json.RawMessage, error) {
	s := n.state.Load()
	if !s.IsMember() || s.Roster.byName(name) == nil {
		return nil, errors.New("the cluster has no member " + name)
	}
	if s.Roster.byName(name).Confined {
		return nil, errors.New(name + " is a confined worker, and has no address")
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	answer, err := n.cfg.Dial.call(ctx, s.cert, s.Roster.byName(name).contact(), &message{Body: body}, n.cfg.Now)
	if err == nil && answer.Removed {
		err = errors.New("this node was removed")
	}
	if err != nil {
		return nil, fmt.Errorf("node %s: %w", name, err)
	}
	return answer.Body, nil
}
