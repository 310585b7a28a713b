package lease

import (
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/yacron2/yacron2/store"
)

// maxBeatPause is the longest pause between the heartbeats of a node that has to be heard.
const maxBeatPause = 5 * time.Second

// retryFactor is how many times as long as a failed heartbeat the pause after it can be.
const retryFactor = 4

// heartbeat writes this process's sign of life. presence reads those of all nodes.
type heartbeat struct {
	m        *Manager
	outdated chan struct{} // signalled when the stored heartbeat may be outdated

	// The Manager's mu guards these.
	sent   beat // the last one that this process has stored
	sentAt time.Duration
}

// current returns this process's heartbeat with the last count. mu is held.
func (h *heartbeat) current() beat {
	m := h.m
	b := beat{Holder: m.cfg.Holder, Instance: m.cfg.Identity.InstanceID, Tags: m.jobs.Tags, JobSetID: m.jobs.ID,
		Phase: m.phase, Regular: m.jobs.Placed, Count: h.sent.Count}
	b.AsksTime, b.WrongClock = m.presence.clock.asks, m.presence.clock.wrong
	if m.snapshot.Record.Own {
		b.Hold = m.snapshot.Record.HoldID
	}
	return b
}

// run writes this process's heartbeats, and notices when those of others end.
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
		p, w, now := &m.presence, m.watcher, m.clock()
		if len(p.signs) > 0 || p.clock.asks || m.clockWasSet() {
			m.publish()
		}
		own, stored := p.beats[m.cfg.Identity.NodeName]
		owesTime := p.clock.wasSet || p.timeIsDue(now-h.sentAt) && p.mustTellTime(m.cfg.Identity.NodeName)
		mayExpire := !stored || now-h.sentAt >= beatAge/2
		// A heartbeat also finds out whether a failing store accepts writes again.
		needed := m.unwritten || owesTime || own.Removed || mayExpire || !reflect.DeepEqual(h.current(), h.sent)
		due, placed, fresh := now-h.sentAt >= pause, m.jobs.Placed || len(p.drained) > 0, m.view.Quorate()
		differs := slices.Contains(m.view.Lease().Differing, m.cfg.Identity.NodeName) // the leader reports that
		backsOff := now < retryAt && !m.leads(now)                                    // The leader starts no job until one of its writes succeeds.
		m.mu.Unlock()
		mustSend := fresh && !backsOff && (needed || due && (placed || differs || w != nil && w.Busy()))
		if mustSend && !h.send(ctx, false) {
			// On a slow store, nodes that retry at once keep making each other's writes conflict.
			failed := m.clock()
			retryAt = failed + jitter(min(retryFactor*(failed-now), m.cfg.Timing.Duration))
		}
	}
}

// send writes this process's heartbeat, which is the last one if final is set. It reports whether that worked.
func (h *heartbeat) send(ctx context.Context, final bool) bool {
	m := h.m
	m.mu.Lock()
	p, b, now := &m.presence, h.current(), m.clock()
	b.Count++
	p.clock.wasSet, p.clock.wasAsked = false, false // After a failure, m.unwritten causes the next attempt.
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
	if m.Update(ctx, []string{own}, func(string, store.Read) ([]byte, error) { return value, nil })[0] != nil {
		return false // write has logged it
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	h.sent, h.sentAt = b, now
	p.saw(own, value, now)
	if p.yields {
		m.publish()
	}
	return true
}
