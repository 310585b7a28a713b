package lease

import (
	"context"
	"time"

	"github.com/yacron2/yacron2/election"
)

// leadsUntil returns when this process must stop leading unless it renews. mu is held.
func (m *Manager) leadsUntil() (until time.Duration, holds bool) {
	if m.hold == nil || m.hold.Duration < m.cfg.Timing.Floor {
		return 0, false
	}
	return m.renewed + m.hold.Duration - ClockMargin, true
}

// freshUntil returns when the newest read becomes too old to decide by. mu is held.
func (m *Manager) freshUntil() (until time.Duration, read bool) {
	d := m.cfg.Timing.Duration
	if m.hold != nil {
		d = max(m.hold.Duration, time.Nanosecond)
	}
	return m.read + d, m.wasRead
}

// publish recomputes the view. mu is held.
func (m *Manager) publish() {
	now := m.clock()
	leads, holds := m.leadsUntil()
	fresh, read := m.freshUntil()
	l := election.Lease{
		Fresh:    read && now < fresh,
		Leading:  holds && now < leads && m.phase == running,
		Own:      m.hold != nil || m.snapshot.Record.Own,
		Holder:   m.snapshot.Record.Holder,
		HolderID: m.snapshot.Record.HoldID,
		Detail:   m.snapshot.Record.Detail,
		Full:     m.snapshot.Full != nil,
	}
	if l.Leading {
		l.Expiry = m.cfg.Now().Add(leads - now)
	}
	m.expires = 0
	if l.Leading {
		m.expires = leads
	}
	if l.Fresh && (m.expires == 0 || fresh < m.expires) {
		m.expires = fresh
	}
	before := m.view
	m.view = election.NewView(election.State{
		Backend:     m.cfg.Backend,
		NodeName:    m.cfg.Identity.NodeName,
		InstanceID:  m.cfg.Identity.InstanceID,
		JobSetID:    m.jobSetID,
		ElectLeader: true,
		Stopping:    m.phase != running,
		Lease:       &l,
	})
	m.report(&l)
	signal(m.rearm)
	if before == nil || differs(before, m.view) {
		signal(m.updates)
	}
}

// differs reports whether the change can affect a decision. The expiry, which moves with
// each renewal, cannot.
func differs(a, b *election.View) bool {
	x, y := *a.Lease(), *b.Lease()
	return a.JobSetID() != b.JobSetID() || a.Stopping() != b.Stopping() ||
		x.Fresh != y.Fresh || x.Leading != y.Leading || x.Own != y.Own || x.Holder != y.Holder || x.HolderID != y.HolderID
}

// report logs changes of the leader and of the store's state. mu is held.
func (m *Manager) report(l *election.Lease) {
	if l.Fresh != m.wasFresh {
		switch m.wasFresh = l.Fresh; {
		case l.Fresh:
			m.log.Info("lease store is reachable again")
		case !m.wasRead:
			m.log.Warn("lease store unreachable since startup: Leader jobs stay idle, PreferLeader jobs run on this node",
				"error", m.failure)
		default:
			m.log.Warn("lease store unreachable for a full lease duration: Leader jobs stay idle, PreferLeader jobs run on this node",
				"error", m.failure)
		}
	}
	if l.Full != m.wasFull {
		if m.wasFull = l.Full; l.Full {
			m.log.Error("the lease store rejects writes: Leader jobs cannot run", "error", m.snapshot.Full)
		} else {
			m.log.Info("the lease store accepts writes again")
		}
	}
	if l.Leading != m.wasLeading {
		switch m.wasLeading = l.Leading; {
		case l.Leading:
			m.log.Info("this node leads now", "token", m.hold.Token, "expiry", l.Expiry.UTC().Format(time.RFC3339))
		case m.phase != running:
			m.log.Info("this node no longer leads: shutting down")
		default:
			m.log.Warn("this node no longer leads", "holder", l.Holder)
		}
	}
	if l.Fresh && !l.Own && l.HolderID != m.lastLeader {
		if m.lastLeader = l.HolderID; l.Holder != "" {
			m.log.Info("another node leads", "leader", l.Holder)
		} else {
			m.log.Info("the lease has no holder")
		}
	} else if l.Own {
		m.lastLeader = l.HolderID
	}
}

// expire updates the view when a deadline passes, even while a call to the store hangs.
func (m *Manager) expire(ctx context.Context) {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		m.mu.Lock()
		if m.expires != 0 && m.clock() >= m.expires {
			m.publish()
		}
		wait := time.Hour
		if m.expires != 0 {
			wait = max(m.expires-m.clock(), 0)
		}
		m.mu.Unlock()
		timer.Reset(wait)
		select {
		case <-ctx.Done():
			return
		case <-m.rearm:
		case <-timer.C:
		}
	}
}
