package lease

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
)

// A holder may be able to renew the lease but unable to write states: it lacks a permission, or its writes are rate
// limited or too slow to start a job. The holder cannot know whether the other nodes have the same problem, so it
// hands over the lease and lets them try.

// maxBackoff limits how often the wait before a handover is multiplied by four.
const maxBackoff = 3

// writeHealth tracks the writes that have failed or were too slow. The Manager's mu guards it.
type writeHealth struct {
	err error // the error of the newest write

	// streak is set during a series of bad writes, and first and last are the times of the oldest and the newest. A
	// successful heartbeat does not end the series, because the store may accept heartbeats and still reject states.
	streak      bool
	first, last time.Duration

	tried      time.Duration // when this process acquired the lease, or last failed to read or renew it
	handovers  int           // the number of handovers since this process last wrote a state
	handedOver time.Duration
}

// failing reports whether the newest write was bad and is recent. The failure expires instead of being checked again,
// because test writes from a slow node would conflict with the leader's writes.
func (h *writeHealth) failing(now time.Duration, t Timing) bool {
	return h.err != nil && now-h.last < 2*max(t.Duration, MaxRequests*updateLimit)
}

// recordWrite records the result of a write, and hands over the lease if writes have been bad for too long. states is set
// if the write contained job states. mu is held.
func (m *Manager) recordWrite(err error, states bool, sent time.Duration) {
	h, now, t := &m.health, m.clock(), m.cfg.Timing
	if err == nil {
		h.err = nil
		if states {
			h.streak = false
			h.handovers = 0
		}
		return
	}
	previousIsOld := sent-h.last > t.Duration && !h.failing(sent, t)
	if !h.streak || previousIsOld {
		h.streak = true
		h.first = now
	}
	h.err = err
	h.last = now

	holds := m.hold != nil || m.snapshot.Record.Own // An acquisition that times out can still extend the record.
	if !holds || m.releasing {
		return
	}
	storeIsUnusable := m.failure != "" || errors.Is(err, ErrFull)
	// The wait grows with each handover, because all nodes may have the same fault.
	wait := t.Duration / 3 << (2 * min(h.handovers, maxBackoff))
	if storeIsUnusable || now-max(h.first, h.tried) < wait {
		return
	}
	m.log.Warn("handing over the lease, because this node cannot write the states of the jobs", "error", err)
	h.handovers++
	h.handedOver = now
	m.releasing = true
	m.publish()
	notify.Send(m.kick)
}

// deferredUntil returns the earliest time at which this process may request the record. After a handover, and until
// its writes succeed again, the process first gives the other nodes time to see that the record is free. mu is held.
func (m *Manager) deferredUntil(now time.Duration) time.Duration {
	h, r, t := &m.health, m.snapshot.Record, m.cfg.Timing
	switch {
	case h.handovers == 0, !h.failing(now, t) && now-h.handedOver > t.Duration:
		return 0
	case r.Holder != "" && r.TTL == 0: // if the release has failed, the record must expire
		return math.MaxInt64
	}
	return m.recordSince + r.TTL + t.Observe + t.Retry
}

// StoreOutage returns an error if the store answers, but this node's writes have failed or been too slow for at least d.
func (m *Manager) StoreOutage(d time.Duration) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.refreshView()
	if !m.health.failing(m.clock(), m.cfg.Timing) || m.clock()-m.health.first < d || !m.view.Quorate() {
		return nil
	}
	return fmt.Errorf("node %s cannot write the states of the jobs, so Leader jobs do not run on it: %w", m.cfg.Identity.NodeName, m.health.err)
}
