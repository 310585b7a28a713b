package lease

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"
)

const (
	// minRetryPause is the shortest pause after a failure.
	minRetryPause = 100 * time.Millisecond
	// minWatchPause and maxWatchPause bound the pause before a watch is restarted.
	minWatchPause, maxWatchPause = 200 * time.Millisecond, 10 * time.Second
	// maxAcquireAttempts limits how often in a row a free record is requested.
	maxAcquireAttempts = 3
	// maintenanceInterval is how often old claims are removed and the credentials are checked.
	maintenanceInterval = time.Minute
	// unmarkInterval is how soon a process that does not lead removes a finished job from its
	// mark. The leader waits for that.
	unmarkInterval = time.Second
)

// keep runs one pass after another. No other goroutine acquires, renews or releases.
func (m *Manager) keep(ctx context.Context, pause time.Duration) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		case <-m.kick:
		}
		pause = m.pass(ctx)
	}
}

// watch starts the next pass early when the store reports a change.
func (m *Manager) watch(ctx context.Context) {
	pause := minWatchPause
	for ctx.Err() == nil {
		start := m.clock()
		err := m.store.Watch(ctx, func() {
			m.invalidate()
			m.wake()
		})
		if ctx.Err() != nil {
			return
		}
		if m.clock()-start > maxWatchPause { // a watch that ends at once keeps the longer pause
			pause = minWatchPause
		}
		m.log.Debug("lease watch ended; restarting", "error", err, "pause", pause)
		if Sleep(ctx, jitter(pause)) != nil {
			return
		}
		pause = min(2*pause, maxWatchPause)
		m.invalidate() // changes since the watch ended were not reported
		m.wake()
	}
}

// invalidate makes the next pass read the record.
func (m *Manager) invalidate() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stale = true
}

// jitter keeps the nodes of a cluster from sending requests at the same moment.
func jitter(d time.Duration) time.Duration {
	return d/2 + rand.N(d/2+1) //nolint:gosec // not used for security
}

// pass does everything that is due and returns the pause until the next pass.
func (m *Manager) pass(ctx context.Context) time.Duration {
	if wait := m.release(ctx); wait > 0 {
		return wait
	}
	if wait := m.renew(ctx); wait > 0 {
		return wait
	}
	if wait := m.observe(ctx); wait > 0 {
		return wait
	}
	m.refreshMarks(ctx)
	m.maintain(ctx)
	return m.untilDue()
}

// maintain reloads credentials, removes old claims and checks the store's space, if that is due.
func (m *Manager) maintain(ctx context.Context) {
	m.mu.Lock()
	now := m.clock()
	if now-m.maintainedAt < maintenanceInterval {
		m.mu.Unlock()
		return
	}
	m.maintainedAt = now
	m.stale = true // a holder does not read otherwise, and learns here that the store is full
	hold := m.hold
	m.mu.Unlock()
	switch err := m.store.Reload(); {
	case err == nil:
		m.reloadFailure = ""
	case err.Error() != m.reloadFailure:
		m.reloadFailure = err.Error()
		m.log.Warn("failed to reload the store's credentials; keeping the current ones", "error", err)
	}
	if hold == nil {
		return
	}
	wall := m.cfg.Now()
	if m.cfg.Oldest != nil {
		if oldest := m.cfg.Oldest(); !oldest.IsZero() && wall.Sub(oldest) > 0 {
			wall = oldest // nothing newer is removed
		}
	}
	err := m.call(ctx, "tidy", func(ctx context.Context) error {
		return m.store.Tidy(ctx, *hold, wall, now)
	})
	if err != nil {
		m.log.Debug("failed to delete old claims", "error", err)
	}
}

// takeoverAt returns when this process may take over an unchanged record, for stores that do not
// expire it themselves. mu is held.
func (m *Manager) takeoverAt() (at time.Duration, expires bool) {
	r := m.snapshot.Record
	return m.record.since + r.TTL, m.phase == running && r.TTL > 0 && r.Holder != ""
}

// untilDue returns the pause until something is due.
func (m *Manager) untilDue() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.clock()
	wait := m.cfg.Timing.Observe - (now - m.read)
	if m.hold != nil {
		wait = m.next - now
	} else if at, expires := m.takeoverAt(); expires {
		wait = min(wait, at-now)
	}
	if len(m.written) > 0 || len(m.granted) > 0 {
		wait = min(wait, unmarkInterval)
	}
	if m.stale {
		wait = 0
	}
	return min(max(wait, 0), maintenanceInterval)
}

// call calls the store with a timeout and records metrics.
func (m *Manager) call(ctx context.Context, name string, do func(context.Context) error) error {
	limit := m.cfg.Timing.Call
	if name == "renew" {
		limit = m.cfg.Timing.RenewCall
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	start := m.clock()
	err := do(ctx)
	switch {
	case err == nil:
		m.cfg.Metrics.AddSample([]string{"yacron2", "lease", name}, float32((m.clock()-start).Seconds()*1000))
	case !errors.Is(err, ErrHeld) && !errors.Is(err, ErrLockDelay) && !errors.Is(err, ErrLost):
		m.cfg.Metrics.IncrCounter([]string{"yacron2", "lease", "failure"}, 1)
	}
	return err
}

// failed notes a failure of the store and returns the pause before the next attempt. mu is held.
func (m *Manager) failed(ctx context.Context, doing string, err error, started time.Duration) time.Duration {
	if ctx.Err() != nil {
		return m.cfg.Timing.Retry
	}
	m.failure = fmt.Sprintf("%s: %v", doing, err)
	m.failures.warn(m.log, m.clock(), "lease store request failed; retrying", err, "while", doing)
	return max(m.cfg.Timing.Retry-(m.clock()-started), minRetryPause) + rand.N(minRetryPause) //nolint:gosec // not used for security
}

// responded notes that the store has answered a request that was sent at the instant. mu is held.
func (m *Manager) responded(sent time.Duration) {
	m.read, m.wasRead, m.failure = sent, true, ""
}

// renew renews the hold if that is due. It returns the pause after a failure, else 0.
func (m *Manager) renew(ctx context.Context) time.Duration {
	m.mu.Lock()
	now := m.clock()
	if m.hold == nil || now < m.next {
		m.mu.Unlock()
		return 0
	}
	hold := *m.hold
	m.mu.Unlock()

	var renewed Hold
	err := m.call(ctx, "renew", func(ctx context.Context) (err error) {
		renewed, err = m.store.Renew(ctx, hold)
		return err
	})
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case err == nil:
		m.held(renewed, now)
		m.stale = m.stale || m.snapshot.Full != nil // to learn when there is space again
		m.publish()
		return 0
	case errors.Is(err, ErrLost):
		m.lose(hold.Token, err)
		return 0
	}
	wait := m.failed(ctx, "renewing the lease", err, now)
	if m.clock() >= m.renewed+hold.Duration {
		// The next successful read shows who holds the record.
		m.hold, m.stale = nil, true
		m.log.Warn("lease expired before it could be renewed")
		m.publish()
	}
	return wait
}

// held records a hold that was requested at sent. mu is held.
func (m *Manager) held(hold Hold, sent time.Duration) {
	m.hold, m.renewed = &hold, sent
	t := m.cfg.Timing
	m.next = sent + min(t.Renew, time.Duration(float64(t.Renew)*hold.Duration.Seconds()/t.Duration.Seconds()))
	// A successful renewal proves, like a read, that this process holds the record.
	m.responded(sent)
	switch low := hold.Duration < m.cfg.Timing.Floor; {
	case low && !m.lowGrant:
		m.lowGrant = true
		m.log.Warn("granted lease duration is too short: Leader jobs stay idle",
			"granted", hold.Duration, "needed", m.cfg.Timing.Floor)
	case !low && m.lowGrant:
		m.lowGrant = false
		m.log.Info("granted lease duration is long enough again", "granted", hold.Duration)
	}
}

// lose ends the current hold if it has the token. mu is held.
func (m *Manager) lose(token uint64, why error) {
	m.stale = true
	if m.hold == nil || m.hold.Token != token {
		return
	}
	m.hold = nil
	m.snapshot.Record.Own = false
	m.cfg.Metrics.IncrCounter([]string{"yacron2", "lease", "lost"}, 1)
	m.log.Warn("lease lost", "reason", why)
	m.publish()
}

// observe reads the record if that is due, and acquires it if it is free. It returns the
// pause after a failure.
func (m *Manager) observe(ctx context.Context) time.Duration {
	for try := 1; ; try++ {
		m.mu.Lock()
		now := m.clock()
		at, expires := m.takeoverAt()
		due := m.stale || !m.wasRead || m.hold == nil && (now >= m.read+m.cfg.Timing.Observe || expires && now >= at)
		m.stale = false
		m.mu.Unlock()
		if !due {
			return 0
		}
		var s Snapshot
		err := m.call(ctx, "read", func(ctx context.Context) (err error) {
			s, err = m.store.Read(ctx)
			return err
		})
		if err != nil {
			m.mu.Lock()
			defer m.mu.Unlock()
			wait := m.failed(ctx, "reading the lease", err, now)
			m.stale = true
			m.publish()
			return wait
		}
		if free := m.applySnapshot(s, now); !free {
			return 0
		}
		started := m.clock()
		switch err := m.acquire(ctx, s.Record); {
		case err == nil:
			return 0
		case errors.Is(err, ErrHeld):
			m.invalidate() // to learn who holds it
			if try == maxAcquireAttempts {
				return m.cfg.Timing.Retry
			}
		case errors.Is(err, ErrLockDelay):
			m.invalidate()
			return m.cfg.Timing.Retry
		default:
			m.mu.Lock()
			defer m.mu.Unlock()
			return m.failed(ctx, "acquiring the lease", err, started)
		}
	}
}

// applySnapshot stores the result of a read that was sent at the instant, and reports whether to
// acquire the record now.
func (m *Manager) applySnapshot(s Snapshot, sent time.Duration) (free bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.clock()
	m.noteDeletion(m.snapshot.Record, s.Record)
	m.snapshot = s
	m.responded(sent)
	m.record.see(s.Record.HolderID+"\x00"+s.Record.Version, now)
	m.sawMarks(s.Marks, now)
	if m.hold != nil && !s.Record.Own {
		m.hold = nil
		m.cfg.Metrics.IncrCounter([]string{"yacron2", "lease", "lost"}, 1)
		m.log.Warn("lease lost: it was changed or deleted by another client", "holder", s.Record.Holder)
	}
	defer m.publish()
	if m.hold != nil || m.phase != running {
		return false
	}
	r := s.Record
	return r.Holder == "" && now >= m.deletedHeldUntil || r.Own || r.TTL > 0 && now >= m.record.since+r.TTL
}

// noteDeletion handles a record that a third party deleted. In stores whose records do not expire,
// the holder may still lead, so the record counts as held until it would have expired. mu is held.
func (m *Manager) noteDeletion(before, after Record) {
	switch {
	case after.Holder != "" || after.Released:
		m.deletedHeldUntil = 0
	case before.Holder != "" && !before.Own && before.TTL > 0:
		m.deletedHeldUntil = m.record.since + before.TTL
	}
}

// acquire makes this process the holder, provided that the record is still as seen.
func (m *Manager) acquire(ctx context.Context, seen Record) error {
	sent := m.clock()
	var hold Hold
	err := m.call(ctx, "acquire", func(ctx context.Context) (err error) {
		hold, err = m.store.Acquire(ctx, seen)
		return err
	})
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.cfg.Metrics.IncrCounter([]string{"yacron2", "lease", "acquired"}, 1)
	m.held(hold, sent)
	m.snapshot.Record.Holder, m.snapshot.Record.Own = m.cfg.Identity.NodeName, true
	m.stale = true // to read the details of the record
	m.publish()
	return nil
}

// release frees the record after this process has resigned. It returns the pause after a failure, else 0.
func (m *Manager) release(ctx context.Context) time.Duration {
	m.mu.Lock()
	hold, phase := m.hold, m.phase
	m.mu.Unlock()
	if phase == running {
		return 0
	}
	if hold != nil {
		// The next leader must know which jobs still run here.
		if err := m.mark(ctx, m.cfg.Guarded); err != nil {
			m.log.Warn("failed to record running jobs for the next leader", "error", err)
		}
		started := m.clock()
		err := m.call(ctx, "release", func(ctx context.Context) error { return m.store.Release(ctx, *hold) })
		m.mu.Lock()
		defer m.mu.Unlock()
		if err != nil && !errors.Is(err, ErrLost) && m.clock() < m.renewed+hold.Duration {
			return m.failed(ctx, "releasing the lease", err, started)
		}
		r := &m.snapshot.Record
		r.Own, r.Holder, r.HolderID, r.HoldID = false, "", "", ""
		m.hold, m.stale = nil, true
		m.publish()
	}
	m.releasedOnce.Do(func() { close(m.released) })
	return 0
}
