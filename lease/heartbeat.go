package lease

import (
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/yacron2/yacron2/store"
)

// maxBeatPause is the longest pause between periodic heartbeats.
const maxBeatPause = 5 * time.Second

// retryFactor limits the pause after a failed heartbeat, as a multiple of the duration of the failed attempt.
const retryFactor = 4

// heartbeat writes this process's heartbeats. The type presence tracks the heartbeats of all nodes.
type heartbeat struct {
	m        *Manager
	outdated chan struct{} // signalled when the stored heartbeat may be outdated

	// The Manager's mu guards these.
	sent    beat // the last heartbeat that this process has stored
	sentAt  time.Duration
	awaited chan struct{} // closed when the next heartbeat is stored; nil unless await has asked for one
}

// current returns a heartbeat with this process's current state and the Count of the last stored heartbeat. mu is
// held.
func (h *heartbeat) current() beat {
	m := h.m
	b := beat{Holder: m.cfg.Holder, Instance: m.cfg.Identity.InstanceID, Tags: m.jobs.Tags, JobSetID: m.jobs.ID, Portable: m.jobs.PortableID,
		Phase: m.phase, Regular: m.jobs.Placed, Count: h.sent.Count}
	b.AsksTime = m.presence.clock.asks
	b.WrongClock = m.presence.clock.wrong
	if m.snapshot.Record.Own {
		b.Hold = m.snapshot.Record.HoldID
	}
	return b
}

// run writes this process's heartbeats. It also updates the view periodically, to detect nodes that have gone silent.
func (h *heartbeat) run(ctx context.Context) {
	m := h.m
	pause := min(m.cfg.Timing.Duration/3, maxBeatPause)
	tick := time.NewTicker(min(pause/4, time.Second))
	defer tick.Stop()
	var retryAt time.Duration
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-h.outdated:
		}
		m.mu.Lock()
		now := m.clock()
		viewMayChange := len(m.presence.alive) > 0 || m.presence.clock.asks || m.clockWasSet()
		if viewMayChange {
			m.publish()
		}
		// The leader does not back off, because it cannot start jobs until one of its writes succeeds. Nor does a
		// node whose runs depend on the heartbeat.
		backsOff := now < retryAt && !m.leads(now) && h.awaited == nil
		maySend := m.view.Quorate() && !backsOff
		urgent := h.isUrgent(now)
		due := now-h.sentAt >= pause
		periodic := h.isNeededWhileIdle()
		watcher := m.watcher
		m.mu.Unlock()

		if !maySend {
			continue
		}
		mustSend := urgent
		if !urgent && due {
			mustSend = periodic || (watcher != nil && watcher.Busy())
		}
		if mustSend && !h.send(ctx, false) {
			// On a slow store, nodes that retry at once keep making each other's writes conflict.
			failed := m.clock()
			retryAt = failed + jitter(min(retryFactor*(failed-now), m.cfg.Timing.Duration))
		}
	}
}

// isUrgent reports whether a heartbeat must be written now, regardless of the usual pause. mu is held.
func (h *heartbeat) isUrgent(now time.Duration) bool {
	p := &h.m.presence
	me := h.m.cfg.Identity.NodeName
	own, stored := p.beats[me]
	age := now - h.sentAt
	switch {
	case h.m.lastWriteFailed: // The heartbeat tests whether the store accepts writes again.
		return true
	case h.awaited != nil:
		return true
	case !stored, own.Removed, age >= beatExpiry/2: // The other nodes consider this node gone, or eventually would.
		return true
	case p.clock.wasSet, p.timeIsDue(age) && p.mustPublishTime(me):
		return true
	}
	return !reflect.DeepEqual(h.current(), h.sent)
}

// isNeededWhileIdle reports whether this node must write periodic heartbeats even while it runs no job. mu is held.
func (h *heartbeat) isNeededWhileIdle() bool {
	m := h.m
	// The leader reports a node with different jobs only while the node is known to be alive.
	hasDifferentJobs := slices.Contains(m.view.Lease().Differing, m.cfg.Identity.NodeName)
	return m.jobs.Placed || len(m.presence.drained) > 0 || hasDifferentJobs
}

// send writes this process's heartbeat, and reports whether the write succeeded. If final is set, the heartbeat says
// that the process has stopped.
func (h *heartbeat) send(ctx context.Context, final bool) bool {
	m := h.m
	m.mu.Lock()
	p := &m.presence
	b := h.current()
	now := m.clock()
	b.Count++
	p.clock.wasSet, p.clock.wasAsked = false, false // After a failure, m.lastWriteFailed causes the next attempt.
	if final {
		b.Phase = stopped
	}
	m.mu.Unlock()
	own, hashed := beatKey(m.cfg.Identity.NodeName)
	stored := b
	stored.Time = m.cfg.Now().UnixMilli()
	if hashed {
		stored.Node = m.cfg.Identity.NodeName
	}
	value := JSON(stored)
	errs := m.Update(ctx, []string{own}, func(string, store.Read) ([]byte, error) { return value, nil })
	if errs[0] != nil {
		return false // states.write has logged the error.
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	h.sent = b
	h.sentAt = now
	if h.awaited != nil {
		close(h.awaited)
		h.awaited = nil
	}
	p.recordBeat(own, value, now)
	if p.yields {
		m.publish()
	}
	return true
}
