package simulation

import (
	"slices"

	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
)

// In these scenarios the pinned jobs name the last worker. They need the real election.
var workerScenarios = []scenario{
	{name: "quiet, workers", store: gossip, size: 3, workers: 2, quiet: true, elected: election.Spread},
	{name: "gossip, one voter with workers", store: gossip, size: 1, workers: 2, elected: election.SingleLeader},
	{name: "gossip, workers, disks lost", store: gossip, size: 3, workers: 2, wipes: true, elected: election.Spread},
	{name: "gossip, workers, roles change", store: gossip, size: 3, workers: 3, promotes: true, elected: election.SingleLeader},
	{name: "gossip, workers, roles change, drains", store: gossip, size: 3, workers: 2, promotes: true, drains: true, elected: election.Spread},
}

// isWorker reports whether a node has no vote according to this node's roster.
func (n *node) isWorker(name string) bool { return n.workers > 0 && !slices.Contains(n.voting, name) }

// lists reports whether a node is a member of the cluster for this one, with or without a vote.
func (n *node) lists(o *node) bool {
	if n.workers > 0 {
		return o.index < n.size+n.workers
	}
	return slices.Contains(n.members, o.name)
}

// addRoles completes the state of an election with workers, as package gossip does.
func (a *agent) addRoles(s *election.State) {
	s.Worker, s.ConfiguredSize = a.isWorker(a.name), len(a.voting)
	for i := range s.Peers {
		p := &s.Peers[i]
		p.NodeName, p.Worker, p.DeclaredSize = p.Host, a.isWorker(p.Host), 0
	}
	stores := slices.Contains(a.members, a.name) && slices.Contains(a.gossip.Members().Nodes, a.name)
	if !s.Worker && !stores {
		s.Barred = "its role changes"
	}
}

// changeRoles is a model of the roster. voters are to store the states, and voting also has a node that is being
// demoted. Each step waits until the store has followed the one before.
func (w *world) changeRoles(voters, voting []string) {
	switch {
	case !w.storeHas(voters):
	case len(voting) > len(voters):
		voting = voters
		w.publishRoles(voters, voting)
	case w.faulty:
		name := w.nodes[w.rand.IntN(w.size+w.workers)].name
		if w.nodeNamed(name).isConfined() {
			break
		}
		if !slices.Contains(voters, name) {
			voters = append(slices.Clone(voters), name)
			slices.Sort(voters)
			voting = voters
		} else if len(voters) > 1 {
			voters = slices.DeleteFunc(slices.Clone(voters), func(voter string) bool { return voter == name })
		}
		w.publishRoles(voters, voting)
	}
	w.after(2000+w.upTo(2000), nil, func() { w.changeRoles(voters, voting) })
}

// storeHas reports whether the newest list on any disk has exactly these sorted nodes.
func (w *world) storeHas(voters []string) bool {
	var newest register.Members
	for _, n := range w.nodes {
		if n.disk != nil && n.disk.acceptor.Members.Version > newest.Version {
			newest = n.disk.acceptor.Members
		}
	}
	return slices.Equal(slices.Sorted(slices.Values(newest.Nodes)), voters)
}

// publishRoles tells each node at another time, so that they disagree on who is a worker.
func (w *world) publishRoles(voters, voting []string) {
	w.configure(voters)
	for _, n := range w.nodes {
		w.after(w.upTo(2000), nil, func() { n.voting = voting })
	}
}
