package lease

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/store"
)

const (
	// beatExpiry is how old a node's last heartbeat must be before the node counts as permanently gone.
	beatExpiry = 24 * time.Hour
	// beatWatch is how long this process must also have seen that heartbeat stay unchanged. In that time, a live node
	// writes a new heartbeat, whatever its clock says.
	beatWatch = time.Minute
	// expiredKept is how long an expired heartbeat stays in the store, so that all nodes notice the expiry.
	expiredKept = 10 * time.Minute
	// maxBeats is the number of heartbeats above which the heartbeats of stopped nodes are removed at once. Each new pod
	// has a new name.
	maxBeats = 100
)

// sinceExpiry returns how long ago a heartbeat expired. The result is negative if it has not expired yet. mu is held.
func (m *Manager) sinceExpiry(b *seenBeat, now time.Duration) time.Duration {
	age := now - b.at
	// Each deployment replaces the processes that saw the heartbeat arrive. Their successors have to use its stored time.
	written := time.UnixMilli(b.Time)
	clocksAreTrusted := !wallclock.NeverSet(written) && !b.WrongClock && !m.presence.clock.wrong
	if !b.seenOnArrival && clocksAreTrusted {
		age = max(age, m.cfg.Now().Sub(written))
	}
	return min(age-beatExpiry, now-b.at-beatWatch)
}

// expireNodes fills in l.Expired, and removes these nodes from the other lists. mu is held.
func (m *Manager) expireNodes(l *election.Lease, heard map[core.Holder]string, now time.Duration) {
	p := &m.presence
	if !l.Fresh || l.Full { // The other nodes may be unable to write their heartbeats.
		p.lastOutage = now
	}
	for node, b := range p.beats {
		mayExpire := node != m.cfg.Identity.NodeName && heard[b.Holder] == "" && now-p.lastOutage >= beatWatch
		if mayExpire && m.sinceExpiry(&b, now) >= 0 {
			b.expired = true
			p.beats[node] = b
		}
		if b.expired {
			l.Expired = append(l.Expired, node)
		}
	}
	slices.Sort(l.Expired)
	isExpired := func(c election.Candidate) bool { return p.beats[c.NodeName].expired }
	l.Others = slices.DeleteFunc(l.Others, isExpired)
	l.Silent = slices.DeleteFunc(l.Silent, isExpired)
}

// dropBeats removes the heartbeats of other nodes that are no longer needed. mu is held.
func (m *Manager) dropBeats(ctx context.Context) {
	silent := map[string][]byte{}
	for node, b := range m.presence.beats {
		surplus := b.Phase == stopped && len(m.presence.beats) > maxBeats
		if (surplus || m.sinceExpiry(&b, m.clock()) > expiredKept) && node != m.cfg.Identity.NodeName {
			silent[b.key] = b.value
		}
	}
	if len(silent) == 0 {
		return
	}
	m.unlocked(func() { // after a failure, the next call tries again
		m.Update(ctx, slices.Collect(maps.Keys(silent)), func(key string, read store.Read) ([]byte, error) {
			if bytes.Equal(read.Value, silent[key]) {
				return nil, nil
			}
			return read.Value, nil
		})
	})
	for key := range silent {
		m.presence.recordBeat(key, m.store.Peek(key), m.clock())
	}
}
