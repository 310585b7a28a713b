package roster

import "github.com/yacron2/yacron2/election"

// Away reports whether a peer is an absent worker that will be removed automatically if it stays absent. Such an
// absence is not a problem.
func (n *Node) Away(name string, status election.Status) bool {
	s := n.state.Load()
	absent := status == election.StatusUnreachable || status == election.StatusUnknown
	if !absent || !s.IsMember() {
		return false
	}
	m := s.Roster.byName(name)
	return m.isWorker() && m.RemoveAfter > 0
}
