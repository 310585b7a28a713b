package roster

import (
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/version"
)

// Away reports whether a peer is an absent worker that will be removed automatically if it stays absent. Such an
// absence is not a problem, unless the worker is absent because its version is refused.
func (n *Node) Away(name string, status election.Status) bool {
	s := n.state.Load()
	absent := status == election.StatusUnreachable || status == election.StatusUnknown
	if !absent || !s.IsMember() {
		return false
	}
	m := s.Roster.byName(name)
	return m.isWorker() && m.RemoveAfter > 0 && !version.TooOld(n.contacts.get(m.Key).version)
}
