package gossip

import (
	"slices"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/store"
)

// reservedKeys are the keys of the store that workers cannot write.
var reservedKeys = []string{store.SettingKey(store.RosterSetting), store.SettingKey(store.ApplySetting)}

// JobSet describes the jobs that a node shares with the others.
type JobSet struct {
	election.JobSet
	// AppliedID is a fingerprint that ignores the variables of applied jobs, or "" if no jobs are applied. A worker
	// agrees with a peer that has the same AppliedID, even if that peer is too old to send a PortableID.
	AppliedID string
	// Empty is set if the node has no shared jobs.
	Empty bool
}

// isWorker reports whether a node, which may be this one, has no vote. p may be nil.
func (p *Pinned) isWorker(node string) bool { return p != nil && p.Workers[node] }

func (m *Manager) isWorker(node string) bool { return m.creds.pinned.Load().isWorker(node) }

// workerAt reports whether the peer at a host is a worker.
func (m *Manager) workerAt(host string) bool { return m.isWorker(m.creds.pinned.Load().nameAt(host)) }

// voterSessions returns one open outgoing session for each other voter.
func (m *Manager) voterSessions() []*session {
	return slices.DeleteFunc(m.registry.outgoing(), func(s *session) bool { return m.workerAt(s.host) })
}

// linkSlots limits the dials and exchanges of a group of links.
type linkSlots struct{ dials, exchanges slots }

func newLinkSlots() linkSlots { return linkSlots{make(slots, maxDials), make(slots, maxExchanges)} }

// slots returns the slots that the link uses. Workers have separate slots, so that unresponsive workers cannot delay
// the links to voters.
func (l *link) slots() linkSlots {
	if l.m.isWorker(l.name) {
		return l.m.workerSlots
	}
	return l.m.voterSlots
}

// pingedPeers returns the number of peers that determines the ping interval for a host. Between voters, it counts only
// voters, so that adding workers does not slow down failover.
func (m *Manager) pingedPeers(host string) int {
	v := m.table.viewNow.Load()
	if host == "" || v.Worker() || m.workerAt(host) {
		return m.dialledPeers()
	}
	return len(v.Voters())
}

// jobSet returns this node's job set.
func (t *table) jobSet() JobSet {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.own.jobSet()
}

func (s *ownState) jobSet() JobSet {
	return JobSet{ID: s.JobSetID, PortableID: s.portableID, AppliedID: s.appliedID, Empty: s.NoSharedJobs}
}

// matches reports whether a peer has the same jobs. The peer's AppliedID must be "" unless one of the two is a worker.
func (s JobSet) matches(peer JobSet) bool {
	return s.Matches(peer.JobSet) || s.AppliedID != "" && s.AppliedID == peer.AppliedID
}

// lacksSharedJobs reports whether this node or the peer is a worker without shared jobs, in which case their job sets
// cannot conflict. t.mu is held.
func (t *table) lacksSharedJobs(r *row, s *state) bool {
	return t.own.Worker && t.own.NoSharedJobs || r.peer.Worker && s.report.NoSharedJobs()
}
