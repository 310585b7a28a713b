package election

import "slices"

// Drained reports whether an operator has taken a node out of service; see State.Drained.
func (v *View) Drained(node string) bool { return slices.Contains(v.state.Drained, node) }

// drainedNames returns the drained nodes to avoid when choosing an owner. Nodes without a quorum may have
// different lists of drained nodes, so the list is not applied to such peers. Instead, a peer that knows that
// it is drained reports that it is stopping.
func (v *View) drainedNames() []string {
	if len(v.state.Drained) == 0 || v.Quorate() {
		return v.state.Drained
	}
	return slices.DeleteFunc(slices.Clone(v.state.Drained), func(node string) bool {
		return slices.ContainsFunc(v.named[node], func(p *Peer) bool {
			return node != v.state.NodeName && p.Status.Fresh() && 1+len(p.MutualAgreeing) < v.quorum
		})
	})
}

// Knows reports whether the name belongs to this node or to a node that it has been in contact with.
func (v *View) Knows(node string) bool {
	if l := v.state.Lease; l != nil && slices.ContainsFunc(l.Others, func(c Candidate) bool { return c.NodeName == node }) {
		return true
	}
	return node == v.state.NodeName || len(v.named[node]) > 0
}

// NeedsNode reports whether the given node can run the job and no other available, undrained node can.
func (v *View) NeedsNode(node, job string, s Selector) bool {
	unready := v.For(job, s).unready
	nodes := []Candidate{{NodeName: v.state.NodeName, Tags: v.state.Tags}}
	if l := v.state.Lease; l != nil {
		nodes = append(nodes, l.Others...)
	}
	for _, name := range slices.Concat(v.availableElectorate, v.availableWorkers) {
		nodes = append(nodes, Candidate{NodeName: name, Tags: v.tags[name]})
	}
	nodes = slices.DeleteFunc(nodes, func(c Candidate) bool {
		canRun := v.Selects(s, c.NodeName, c.Tags) && !slices.Contains(unready, c.NodeName)
		return !canRun || c.NodeName != node && v.Drained(c.NodeName)
	})
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, func(c Candidate) bool { return c.NodeName != node })
}
