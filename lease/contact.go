package lease

import (
	"context"
	"maps"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/notify"
)

// lastBeatsKept is how long a process remembers the last heartbeat of a holder. It is far longer than the largest
// lostAfter.
const lastBeatsKept = 7 * 24 * time.Hour

// MakeContact implements scheduler.Coordinator. The message is a heartbeat.
func (m *Manager) MakeContact(ctx context.Context) (age time.Duration, err error) {
	called := m.clock()
	sent, err := m.heartbeat.await(ctx, called-maxBeatPause)
	return called - sent, err
}

// Absence implements scheduler.Coordinator. A watch can fall behind without an error, so Absence first stores a
// heartbeat. That write succeeds only if this process's copy of all other heartbeats is current.
func (m *Manager) Absence(ctx context.Context, holder core.Holder) (time.Duration, error) {
	called := m.clock()
	if _, err := m.heartbeat.await(ctx, called); err != nil {
		return 0, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	keys := m.store.PeekKeys(BeatPrefix)
	for _, b := range m.presence.beats {
		keys = append(keys, b.key) // The key may have been deleted.
	}
	for _, key := range keys {
		m.presence.recordBeat(key, m.store.Peek(key), m.clock())
	}
	m.publish()
	if m.presence.heard[holder] != "" {
		return 0, nil
	}
	return called - max(m.presence.since, m.presence.lastBeats[holder]), nil
}

// observeChange updates lastBeats after the value of a heartbeat key has changed. A missing value is the zero beat. The
// new value may have overwritten a heartbeat that this process never saw, so the change also counts for the earlier
// holder.
func (p *presence) observeChange(before, after beat, now time.Duration) {
	if after.isRemovalOf(before) {
		return
	}
	if _, known := p.lastBeats[after.Holder]; !known {
		maps.DeleteFunc(p.lastBeats, func(_ core.Holder, at time.Duration) bool { return now-at > lastBeatsKept })
	}
	p.lastBeats[before.Holder] = now
	p.lastBeats[after.Holder] = now
}

// isRemovalOf reports whether Manager.Remove has made b from the given heartbeat, so that no heartbeat lies between them.
func (b beat) isRemovalOf(last beat) bool {
	return b.Removed && b.Instance == last.Instance && b.Count == last.Count && b.Time == last.Time
}

// await waits until the store has a heartbeat that was sent at or after the given time, and returns when it was sent.
func (h *heartbeat) await(ctx context.Context, since time.Duration) (sent time.Duration, err error) {
	h.m.mu.Lock()
	defer h.m.mu.Unlock()
	for h.sent.Count == 0 || h.sentAt < since {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		if h.awaited == nil {
			h.awaited = make(chan struct{})
		}
		stored := h.awaited
		notify.Send(h.outdated)
		h.m.unlocked(func() {
			select {
			case <-stored:
			case <-ctx.Done():
			}
		})
	}
	return h.sentAt, nil
}
