package gossip

import (
	"context"
	"reflect"
	"time"

	"github.com/yacron2/yacron2/election"
)

const (
	// announceGap is the least time between two version announcements, with few peers.
	announceGap = 2 * time.Millisecond
	// joinDelay is how long the announcement that nodes have joined is held back, per pacePeers
	// peers after the first ones. Every peer answers an announcement with an exchange, so a cluster
	// that starts would otherwise need N³ of them.
	joinDelay = time.Second
)

// announce sends new version numbers to the peers. In a large cluster, a version that only adds
// nodes goes to those nodes at once, and to the others when no more nodes join. Scheduled rounds
// limit how long that can take.
func (m *Manager) announce(ctx context.Context) {
	delay := perExtraPeers(len(m.links), joinDelay)
	var last wireState
	var delayed <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-delayed:
			delayed = nil
			m.announceToAll(last.Version)
			continue
		case <-m.announceDue:
		}
		now := m.table.reportNow()
		if now.Version != last.Version {
			delayed = nil
			if delay > 0 && m.announceJoins(last, now) {
				delayed = time.After(delay)
			} else {
				m.announceToAll(now.Version)
			}
		}
		last = now
		if !sleep(ctx, announceGap+perExtraPeers(len(m.links), viewGap)) {
			return
		}
	}
}

// announceJoins reports whether a state only adds nodes, and if so sends its version to those.
func (m *Manager) announceJoins(then, now wireState) bool {
	joined, only := joinedSince(then, now)
	if only {
		for _, member := range joined {
			m.announceTo(member.InstanceID, now.Version)
		}
	}
	return only
}

// joinedSince returns the members that are new in a state, and whether nothing else has changed: no
// list has lost an entry, and the node has not gained a quorum.
func joinedSince(then, now wireState) (joined []wireMember, only bool) {
	c := changesOf(then, now)
	quorate := func(s wireState) bool { return 1+len(s.MutualAgreeing) >= election.Quorum(s.ClusterSize) }
	if len(c.GoneMembers)+len(c.GoneAgreeing)+len(c.GoneVouched) > 0 || quorate(then) != quorate(now) {
		return c.Members, false
	}
	then.Version, then.Members, then.MutualAgreeing, then.QuorateVouched = now.Version, now.Members, now.MutualAgreeing, now.QuorateVouched
	return c.Members, reflect.DeepEqual(then, now)
}

// announceToAll sends a version over all open sessions, and for a while through memberlist's gossip.
func (m *Manager) announceToAll(version uint64) {
	m.broadcasts.QueueBroadcast(announcement(appendAnnouncement(nil, m.cfg.InstanceID, version)))
	for _, l := range m.links {
		m.announceTo(m.table.boundInstance(l.row), version)
	}
}

func (m *Manager) announceTo(instance string, version uint64) {
	if s := m.registry.route(instance); s != nil {
		s.send(appendAnnouncement([]byte{msgUser}, m.cfg.InstanceID, version))
	}
}
