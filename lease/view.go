package lease

import (
	"reflect"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/store"
)

// leads reports whether this process may act as the leader. mu is held.
func (m *Manager) leads(now time.Duration) bool {
	if !m.candidate() || m.hold == nil {
		return false
	}
	return m.hold.Duration >= m.cfg.Timing.Floor && now < m.leadsUntil()
}

// publish recomputes the view. mu is held.
func (m *Manager) publish() {
	now := m.clock()
	freshUntil := m.readAt + m.cfg.Timing.Duration // when the newest read becomes too old to decide by
	if m.hold != nil {
		freshUntil = m.readAt + max(m.hold.Duration, time.Nanosecond)
	}
	l := election.Lease{
		Fresh:    m.wasRead && now < freshUntil,
		Leading:  m.leads(now),
		Own:      m.hold != nil || m.snapshot.Record.Own,
		Holder:   m.snapshot.Record.Holder,
		HolderID: m.snapshot.Record.HoldID,
		Detail:   m.snapshot.Record.Detail,
		Full:     m.snapshot.Full != nil,
	}
	m.expires = 0
	if l.Leading {
		m.expires = m.leadsUntil()
		l.Expiry = m.cfg.Now().Add(m.expires - now)
	}
	if l.Fresh && (m.expires == 0 || freshUntil < m.expires) {
		m.expires = freshUntil
	}
	presenceChanged := m.updatePresence(&l, now)
	if l.Leading && m.presence.yields {
		l.Leading = false
		l.Expiry = time.Time{}
	}
	before := m.view
	was := &election.Lease{Fresh: true}
	if before != nil {
		was = before.Lease()
	}
	m.view = election.NewView(election.State{
		Backend:     m.cfg.Backend,
		NodeName:    m.cfg.Identity.NodeName,
		InstanceID:  m.cfg.Identity.InstanceID,
		JobSetID:    m.jobs.ID,
		Tags:        m.jobs.Tags,
		ElectLeader: true,
		Stopping:    m.phase != running,
		Drained:     m.presence.drained,
		Lease:       &l,
	})
	m.report(was, &l)
	if m.expiry != nil {
		m.expiry.Stop()
	}
	if m.expires != 0 && m.phase != stopped {
		m.expiry = time.AfterFunc(m.expires-now, m.expire)
	}
	if before == nil || presenceChanged || differs(before, m.view) {
		notify.Send(m.updates)
		notify.Send(m.heartbeat.outdated)
	}
}

// expire updates the view when a deadline passes, even while a call to the store hangs.
func (m *Manager) expire() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.phase != stopped {
		m.publish()
	}
}

// differs reports whether two views differ in a way that can affect a decision or Quorate. It ignores the expiry,
// which moves with each renewal.
func differs(a, b *election.View) bool {
	x, y := *a.Lease(), *b.Lease()
	return a.JobSetID() != b.JobSetID() ||
		a.Stopping() != b.Stopping() ||
		!slices.Equal(a.State().Drained, b.State().Drained) ||
		x.Fresh != y.Fresh ||
		x.Leading != y.Leading ||
		x.Own != y.Own ||
		x.Full != y.Full ||
		x.Holder != y.Holder ||
		x.HolderID != y.HolderID ||
		x.WrongClock != y.WrongClock ||
		len(x.ClockOffsets) != len(y.ClockOffsets) ||
		!reflect.DeepEqual(x.Candidates, y.Candidates) ||
		!slices.Equal(x.Differing, y.Differing) ||
		!slices.Equal(x.Removed, y.Removed) ||
		!slices.Equal(x.Expired, y.Expired)
}

// report logs changes of the leader and of the store's state. mu is held.
func (m *Manager) report(was, l *election.Lease) {
	if l.Fresh != was.Fresh {
		const effect = ": Leader jobs stay idle, PreferLeader jobs run on this node"
		switch {
		case l.Fresh:
			m.log.Info("lease store is reachable again")
		case !m.wasRead:
			m.log.Warn("lease store unreachable since startup"+effect, "error", m.failure)
		default:
			m.log.Warn("lease store unreachable for a full lease duration"+effect, "error", m.failure)
		}
	}
	if l.Full != was.Full {
		if l.Full {
			m.log.Error("the lease store rejects writes: Leader jobs cannot run", "error", m.snapshot.Full)
		} else {
			m.log.Info("the lease store accepts writes again")
		}
	}
	if l.Leading != was.Leading {
		switch {
		case l.Leading:
			m.log.Info("this node leads now", "token", m.hold.Token, "expiry", l.Expiry.UTC().Format(time.RFC3339))
		case m.phase != running:
			m.log.Info("this node no longer leads: shutting down")
		case l.WrongClock:
			m.log.Info("this node no longer leads: its clock differs from those of the other nodes")
		case m.presence.yields:
			m.log.Info("this node no longer leads: it is drained")
		case m.releasing: // recordWrite has logged the reason
		default:
			m.log.Warn("this node no longer leads", "holder", l.Holder)
		}
	}
	if l.Fresh && !l.Own && l.HolderID != m.lastLeader {
		m.lastLeader = l.HolderID
		if l.Holder != "" {
			m.log.Info("another node leads", "leader", l.Holder)
		} else {
			m.log.Info("the lease has no holder")
		}
	} else if l.Own {
		m.lastLeader = l.HolderID
	}
}

// Troubles returns why this node cannot use the store.
func (m *Manager) Troubles() []string {
	if err := m.StoreOutage(store.OutageGrace); err != nil {
		return []string{err.Error()}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.failure != "" && m.view != nil && !m.view.Lease().Fresh:
		return []string{"the store cannot be used: " + m.failure}
	case m.snapshot.Full != nil:
		return []string{"the store answers, but rejects writes: " + m.snapshot.Full.Error()}
	}
	return nil
}
