package roster

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/internal/retry"
)

// Role is the part of the roster on which a node's jobs depend.
type Role struct {
	Worker bool     // the node is not eligible for a vote
	Left   bool     // the node is a worker that was removed or is leaving, and so runs no shared job
	Tags   []string // see Member
}

// Role returns the role of the node. id may be nil.
func (id *Identity) Role() Role {
	switch {
	case id.IsMember():
		return Role{Worker: id.IsWorker(), Tags: id.Roster.byName(id.Name).Tags}
	case id.isRemovedWorker():
		return Role{Worker: true, Left: true}
	}
	return Role{}
}

// Role returns the role of this node, if it has an identity.
func (n *Node) Role() (role Role, known bool) {
	s := n.state.Load()
	return s.role(), s.Identity != nil
}

func (s *state) role() Role {
	role := s.Role()
	role.Left = role.Left || s.departing
	return role
}

// isWorker reports whether a member has no vote and is not eligible for a vote. m may be nil.
func (m *Member) isWorker() bool { return m != nil && m.Worker && !m.Vote }

// IsWorker reports whether the node has no vote and is not eligible for a vote. id may be nil.
func (id *Identity) IsWorker() bool { return id.IsMember() && id.Roster.byName(id.Name).isWorker() }

// IsWorker reports whether a member has no vote and is not eligible for a vote.
func (n *Node) IsWorker(name string) bool {
	s := n.state.Load()
	return s.IsMember() && s.Roster.byName(name).isWorker()
}

// demote makes a member a worker, under the rules of remove. A voter keeps answering until the store has removed it
// from its own member list.
func (r *Roster) demote(name string, force bool, store register.Members, jobSets map[string]string) error {
	m := r.byName(name)
	if m == nil {
		return refuse("the cluster has no member %q", name)
	}
	if m.Vote && !m.Leaving {
		if err := r.checkWithout(name, force, store, jobSets); err != nil {
			return err
		}
		m.Leaving = true
	}
	m.Worker, m.Replaces = true, false
	return nil
}

// promote lets a worker get a vote like a node that has just joined. jobSets lists the members that answer.
func (r *Roster) promote(name string, jobSets map[string]string) error {
	m := r.byName(name)
	switch {
	case m == nil:
		return refuse("the cluster has no member %q", name)
	case m.Confined:
		return refuse("%s is a confined worker, and never gets a vote: to make it a voter, remove it and invite it again without -confined", name)
	case m.Worker && jobSets[name] == "":
		return refuse("%s is unreachable: start its agent first", name)
	}
	m.Worker = false
	m.RemoveAfter = 0
	return nil
}

// Demote makes a member a worker, and waits a few seconds until it has lost its vote. force allows a demotion that
// leaves only one voter. See Invite for the errors.
func (n *Node) Demote(ctx context.Context, name string, force bool) error {
	self, err := n.voter()
	if err != nil {
		return err
	}
	reached := n.pollMembers(ctx)
	err = n.change(ctx, func(r *Roster) error { return r.demote(name, force, n.cfg.Cluster().Store, reached) })
	// A node that demotes itself may learn from a member that an unconfirmed attempt has succeeded. For other
	// members, this node's copy of the roster proves nothing, because the copy may predate a promotion.
	hasDemotedItself := name == self.Name && n.IsWorker(name)
	if err != nil && !hasDemotedItself {
		return err
	}
	awaitRole(ctx, func() bool { return n.IsWorker(name) })
	return nil
}

// Promote makes a worker a voter, and waits a few seconds until it has its vote. See Invite for the errors.
func (n *Node) Promote(ctx context.Context, name string) error {
	if _, err := n.voter(); err != nil {
		return err
	}
	reached := n.pollMembers(ctx)
	if err := n.change(ctx, func(r *Roster) error { return r.promote(name, reached) }); err != nil {
		return err
	}
	awaitRole(ctx, func() bool { return slices.Contains(n.cfg.Cluster().Store.Nodes, name) })
	return nil
}

// awaitRole gives the leader time to complete a change. If the change takes longer, Status shows the reason.
func awaitRole(ctx context.Context, complete func() bool) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout/2)
	defer cancel()
	retry.Until(ctx, complete)
}

// distrusts reports whether this node must ignore everything in a member's message except the member's address. A
// worker accepts a recovery from another worker only if it cannot reach a majority of the voters either.
func (n *Node) distrusts(ctx context.Context, s *state, from Key, m *message) bool {
	if !s.IsMember() || !s.Roster.byKey(from).isWorker() {
		return false
	}
	if !s.IsWorker() {
		return true
	}
	recovered := m.Roster != nil && m.Roster.Epoch > s.Roster.Epoch
	if !recovered && !m.Removed {
		return false
	}
	if s.Roster.hasMajority(n.cfg.Cluster().Connected) {
		return true
	}
	// Gossip has no connections just after a start. The sender waits for exchangeTimeout.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), exchangeTimeout/2)
	defer cancel()
	return s.Roster.hasMajority(s.AskVoters(ctx, n.cfg.Dial).Running)
}

// leavesToVoters reports whether this worker can skip the exchange with the worker m, because the voters send each
// change to both workers. Otherwise a change would cost a handshake for each pair of workers. Connected workers still
// make one exchange, to learn each other's program version.
func (n *Node) leavesToVoters(s *state, m Member, connected []string) bool {
	if !m.isWorker() || !s.IsWorker() || m.Key == s.self {
		return false
	}
	isConnected := func(name string) bool { return slices.Contains(connected, name) }
	known := n.contacts.get(m.Key).version != ""
	return slices.ContainsFunc(s.Roster.voters(), isConnected) && (known || !isConnected(m.Name))
}

// withAddressOf returns a copy of the roster in which one member's address is updated from other, which may be nil.
func (r *Roster) withAddressOf(key Key, other *Roster) *Roster {
	if other == nil || other.byKey(key) == nil {
		return r.clone()
	}
	return r.withAddresses(&Roster{Members: []Member{*other.byKey(key)}})
}
