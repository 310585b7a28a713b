package gossip

import (
	"slices"

	"github.com/yacron2/yacron2/internal/notify"
)

func (m *Manager) links() []*link { return m.registry.links() }

// SetPeers replaces Config.Peers and Config.Pinned, which must be valid. Sessions with the peers that stay are kept.
// pinned may differ only in its Names, Voters, Workers, Confined and Store, and must not change whether this node uses the store.
func (m *Manager) SetPeers(hosts []string, pinned *Pinned) {
	m.life.Lock()
	defer m.life.Unlock()
	dialled := len(hosts)
	hosts, pinned = m.cfg.withConfinedHosts(hosts, pinned)
	m.creds.pinned.Store(pinned)
	before, links, rows := m.links(), make([]*link, len(hosts)), make([]*row, len(hosts))
	for i, host := range hosts {
		l, name := m.registry.linkAt(host), pinned.nameAt(host)
		if l == nil || l.name != name {
			l = newLink(m, host, name, dialled)
			if pinned.isConfined(name) {
				l.pace = newPace(len(hosts))
				l.checkpoint = newCheckpoint(m.cfg.Guard, name)
				l.arrivals = make(chan arrival)
				l.refusedTooOld = make(chan struct{}, 1)
				l.rewrite = make(chan struct{}, 1)
			}
		}
		links[i], rows[i] = l, l.row
	}
	m.registry.setLinks(links)
	gone, added := without(before, links), without(links, before)
	m.table.setRows(rows, func(s *ownState) {
		if slices.ContainsFunc(added, func(l *link) bool { return !l.toConfined() }) {
			s.Rounds = 0 // give the new peers time to notice this node
		}
		worker := pinned.isWorker(m.cfg.NodeName)
		for _, l := range links {
			if l.toConfined() {
				l.row.peer.Confined = true
				l.row.peer.Tags = pinned.Confined[l.name]
			}
			if worker != s.Worker || pinned.isWorker(l.name) != l.row.peer.Worker {
				l.row.peer.Worker = pinned.isWorker(l.name)
				notify.Send(l.want) // The job sets of workers are compared differently.
			}
		}
		s.indirect = pinned.indirectWorkersOf(m.cfg.NodeName)
		s.Worker, s.ConfiguredSize, s.Barred = worker, m.size(), m.barred()
	})
	if !m.running {
		return
	}
	for _, l := range gone {
		l.cancel(errRemoved)
		m.registry.bind(l, "")
	}
	for _, l := range added {
		l.start()
	}
	if len(gone)+len(added) > 0 {
		m.log.Info("the peers have changed", "peers", len(links))
		m.warnOfEvenSize()
	}
	m.wg.Go(func() {
		for _, s := range m.registry.list(func(s *session) bool { return s.outgoing && !m.creds.names(s.chain[0], s.host) }) {
			s.close(errRemoved) // that member has a new key
		}
		m.registry.reverifyInbound()
	})
}

// size returns election.State.ConfiguredSize.
func (m *Manager) size() int {
	pinned := m.creds.pinned.Load()
	switch {
	case !pinned.usesStore():
		return 2 // prevents this node from forming a quorum alone
	case pinned.isWorker(m.cfg.NodeName):
		return len(pinned.Voters)
	}
	size := 1
	for _, l := range m.links() {
		if !pinned.isWorker(l.name) {
			size++
		}
	}
	return size
}

func (m *Manager) warnOfEvenSize() {
	if n := m.size(); m.cfg.ElectLeader && n > 2 && n%2 == 0 {
		m.log.Warn("the cluster has an even number of nodes, which tolerates no more failures than a cluster with one node fewer", "size", n)
	}
}
