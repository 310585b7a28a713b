package lease

import (
	"cmp"
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

// SetDrained replaces election.State.Drained. A drained node does not hold the lease while an undrained node is
// alive.
func (m *Manager) SetDrained(nodes []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.presence.drained = nodes
	if m.view != nil {
		m.publish()
	}
}

// candidate reports whether this process wants the lease. mu is held.
func (m *Manager) candidate() bool { return m.phase == running && !m.presence.yields && !m.releasing }

// others returns election.Lease.Others.
func (p *presence) others(me string) []election.Candidate {
	return p.othersWith(me, func(b seenBeat) bool { return b.Phase == running })
}

// stopped returns election.Lease.Stopped. It includes the nodes that are about to stop.
func (p *presence) stopped(me string) []election.Candidate {
	return p.othersWith(me, func(b seenBeat) bool { return b.Phase != running && !b.Removed && !b.expired })
}

func (p *presence) othersWith(me string, matches func(seenBeat) bool) (nodes []election.Candidate) {
	for node, b := range p.beats {
		if node != me && matches(b) {
			nodes = append(nodes, election.Candidate{NodeName: node, Tags: b.Tags, WrongClock: b.WrongClock})
		}
	}
	slices.SortFunc(nodes, func(a, b election.Candidate) int { return cmp.Compare(a.NodeName, b.NodeName) })
	return nodes
}

// mustYield reports whether this node is drained and must leave the lease to another node. A drained node always
// yields before its first heartbeat, because it may not have read the other nodes' heartbeats yet.
func (p *presence) mustYield(me string, others []election.Candidate, heard map[core.Holder]string, sentBeat bool) bool {
	if !slices.Contains(p.drained, me) {
		return false
	}
	canTakeOver := func(c election.Candidate) bool {
		isAlive := heard[p.beats[c.NodeName].Holder] != ""
		return isAlive && !slices.Contains(p.drained, c.NodeName) && !c.WrongClock
	}
	return !sentBeat || slices.ContainsFunc(others, canTakeOver)
}
