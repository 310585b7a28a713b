package lease

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/notify"
)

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
	for _, b := range slices.Collect(maps.Values(m.presence.beats)) {
		m.presence.recordBeat(b.key, m.store.Peek(b.key), m.clock())
	}
	m.publish()
	if m.presence.heard[holder] != "" {
		return 0, nil
	}
	return called - max(m.presence.since, m.presence.lastBeatOf(holder)), nil
}

// lastBeatOf returns when this process saw the stored heartbeat of a holder, or 0. A removal is not a heartbeat.
func (p *presence) lastBeatOf(holder core.Holder) (at time.Duration) {
	for _, b := range p.beats {
		if b.Holder == holder && !b.Removed {
			at = max(at, b.at)
		}
	}
	return at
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
