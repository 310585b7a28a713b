package gossip

func (m *Manager) links() []*link { return m.registry.links() }

// SetPeers replaces Config.Peers and Config.Pinned, which must be valid. Sessions with the peers that stay are kept.
// pinned may differ only in its Names, Voters and Store, and must not change whether this node has a vote.
func (m *Manager) SetPeers(hosts []string, pinned *Pinned) {
	m.life.Lock()
	defer m.life.Unlock()
	m.creds.pinned.Store(pinned)
	before, links, rows := m.links(), make([]*link, len(hosts)), make([]*row, len(hosts))
	for i, host := range hosts {
		l, name := m.registry.linkAt(host), pinned.nameAt(host)
		if l == nil || l.name != name {
			l = newLink(m, host, name, len(hosts))
		}
		links[i], rows[i] = l, l.row
	}
	m.registry.all.Store(&links)
	gone, added := without(before, links), without(links, before)
	m.table.setRows(rows, func(s *ownState) {
		if len(added) > 0 {
			s.Rounds = 0 // they get time to notice this node
		}
		s.ConfiguredSize, s.Barred = len(hosts)+1, m.barred()
		if !pinned.votes() {
			s.ConfiguredSize = 2 // so it has no quorum
		}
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

func (m *Manager) warnOfEvenSize() {
	if n := len(m.links()) + 1; m.cfg.ElectLeader && n > 2 && n%2 == 0 {
		m.log.Warn("an even number of nodes tolerates no more failures than one node less", "size", n)
	}
}
