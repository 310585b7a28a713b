package lease

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

const (
	// minRetryPause is the shortest pause after a failure.
	minRetryPause = 100 * time.Millisecond
	// minWatchPause and maxWatchPause bound the pause before a watch is restarted.
	minWatchPause, maxWatchPause = 200 * time.Millisecond, 10 * time.Second
	// maxAcquireAttempts limits how often in a row a free record is requested.
	maxAcquireAttempts = 3
	// maintenanceInterval is how often old data is removed and the credentials are checked.
	maintenanceInterval = time.Minute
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
	changed := func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.stale = true
		m.wake()
	}
	for pause := minWatchPause; ; pause = min(2*pause, maxWatchPause) {
		start := m.clock()
		err := m.store.Watch(ctx, changed)
		if m.clock()-start > maxWatchPause { // a watch that ends at once keeps the longer pause
			pause = minWatchPause
		}
		if timing.Sleep(ctx, jitter(pause)) != nil {
			return
		}
		m.log.Debug("lease watch ended; restarting", "error", err, "pause", pause)
		changed() // changes since the watch ended were not reported
	}
}

// jitter keeps the nodes of a cluster from sending requests at the same moment.
func jitter(d time.Duration) time.Duration {
	return d/2 + rand.N(d/2+1) //nolint:gosec // not used for security
}

// pass does everything that is due and returns the pause until the next pass. It and all functions
// that it calls hold mu.
func (m *Manager) pass(ctx context.Context) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.reloadCredentials() // first, because the store may reject the current ones
	if wait := m.release(ctx); wait > 0 {
		return wait
	}
	if wait := m.renew(ctx); wait > 0 {
		return wait
	}
	if wait := m.observe(ctx); wait > 0 {
		return wait
	}
	m.maintain(ctx)
	return m.untilDue()
}

// reloadCredentials loads changed credentials, if that is due.
func (m *Manager) reloadCredentials() {
	now := m.clock()
	if now-m.reloadedAt < maintenanceInterval {
		return
	}
	m.reloadedAt = now
	var err error
	m.unlocked(func() { err = m.store.Reload() })
	switch {
	case err == nil:
		m.reloadFailure = ""
	case err.Error() != m.reloadFailure:
		m.reloadFailure = err.Error()
		m.log.Warn("failed to reload the store's credentials; keeping the current ones", "error", err)
	}
}

// maintain removes old data and checks the store's space, if that is due.
func (m *Manager) maintain(ctx context.Context) {
	now := m.clock()
	if now-m.maintainedAt < maintenanceInterval {
		return
	}
	m.maintainedAt = now
	m.stale = true // a holder does not read otherwise, and learns here that the store is full
	m.refollow()   // a watch on a store that was restored may stay silent
	hold := m.hold
	if hold == nil {
		return
	}
	m.dropBeats(ctx)
	err := m.call(ctx, "tidy", func(ctx context.Context) error { return m.store.Tidy(ctx, *hold, m.cfg.Now()) })
	if err != nil {
		m.log.Debug("failed to delete old claims", "error", err)
	}
}

// untilDue returns the pause until something is due.
func (m *Manager) untilDue() time.Duration {
	due := m.nextRead()
	if m.hold != nil {
		due = m.next
	}
	wait := due - m.clock()
	if m.stale {
		wait = 0
	}
	return min(max(wait, 0), maintenanceInterval)
}

// failed notes a failure of the store and returns the pause before the next attempt.
func (m *Manager) failed(ctx context.Context, doing string, err error, started time.Duration) time.Duration {
	if ctx.Err() != nil {
		return m.cfg.Timing.Retry
	}
	m.failure = fmt.Sprintf("%s: %v", doing, err)
	m.failures.warn(m.log, m.clock(), "lease store request failed; retrying", err, "while", doing)
	return max(m.cfg.Timing.Retry-(m.clock()-started), minRetryPause) + rand.N(minRetryPause) //nolint:gosec // not used for security
}

// responded notes that the store has answered a request that was sent at the instant.
func (m *Manager) responded(sent time.Duration) {
	if m.failure != "" {
		m.refollow() // its connection may be dead
		m.publish()  // the time of the failure does not count as silence
	}
	m.read, m.wasRead, m.failure = sent, true, ""
}

// renew renews the hold if that is due. It returns the pause after a failure, else 0.
func (m *Manager) renew(ctx context.Context) time.Duration {
	now := m.clock()
	if m.hold == nil || now < m.next {
		return 0
	}
	hold := *m.hold

	var renewed Hold
	err := m.call(ctx, "renew", func(ctx context.Context) (err error) {
		renewed, err = m.store.Renew(ctx, hold)
		return err
	})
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

// held records a hold that was requested at sent.
func (m *Manager) held(hold Hold, sent time.Duration) {
	m.hold, m.renewed = &hold, sent
	t := m.cfg.Timing
	m.next = sent + min(t.Renew, time.Duration(float64(t.Renew)*hold.Duration.Seconds()/t.Duration.Seconds()))
	// A successful renewal proves, like a read, that this process holds the record.
	m.responded(sent)
	low := hold.Duration < t.Floor
	if low && !m.lowGrant {
		m.log.Warn("granted lease duration is too short: Leader jobs stay idle", "granted", hold.Duration, "needed", t.Floor)
	} else if !low && m.lowGrant {
		m.log.Info("granted lease duration is long enough again", "granted", hold.Duration)
	}
	m.lowGrant = low
}

// lose ends the current hold if it has the token.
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
// pause after a failure, else 0.
func (m *Manager) observe(ctx context.Context) time.Duration {
	for range maxAcquireAttempts {
		now := m.clock()
		if !m.stale && m.wasRead && (m.hold != nil || now < m.nextRead()) {
			return 0
		}
		if err := m.readRecord(ctx); err != nil {
			defer m.publish()
			return m.failed(ctx, "reading the lease", err, now)
		}
		if now = m.clock(); !m.mayAcquire(now) {
			return 0
		}
		switch err := m.acquire(ctx); {
		case err == nil:
			return 0
		case errors.Is(err, ErrLockDelay):
			return m.cfg.Timing.Retry
		case !errors.Is(err, ErrHeld):
			return m.failed(ctx, "acquiring the lease", err, now)
		}
	}
	return m.cfg.Timing.Retry
}

// nextRead returns when a process without a hold must read the record again: after the usual pause, or
// when it may take over an unchanged record.
func (m *Manager) nextRead() time.Duration {
	at := m.read + m.cfg.Timing.Observe
	if r := m.snapshot.Record; m.candidate() && r.TTL > 0 && r.Holder != "" {
		return min(at, m.recordSince+r.TTL)
	}
	return at
}

// mayAcquire reports whether this process should request the record now.
func (m *Manager) mayAcquire(now time.Duration) bool {
	r := m.snapshot.Record
	free := r.Holder == "" && now >= m.deletedHeldUntil || r.Own || r.TTL > 0 && now >= m.recordSince+r.TTL
	return free && m.hold == nil && m.candidate()
}

// readRecord replaces the snapshot.
func (m *Manager) readRecord(ctx context.Context) error {
	m.stale = false // before the call, so that a change during it is not missed
	sent := m.clock()
	var s Snapshot
	err := m.call(ctx, "read", func(ctx context.Context) (err error) {
		s, err = m.store.Read(ctx)
		return err
	})
	if err != nil {
		m.stale = true
		return err
	}
	now, before, after := m.clock(), m.snapshot.Record, s.Record
	switch {
	case after.Holder != "" || after.Released:
		m.deletedHeldUntil = 0
	case before.Holder != "" && !before.Own && before.TTL > 0: // a third party has deleted it
		m.deletedHeldUntil = m.recordSince + before.TTL
	}
	if after.HolderID != before.HolderID || after.Version != before.Version {
		m.recordSince = now
	}
	m.snapshot = s
	m.responded(sent)
	if m.hold != nil && !after.Own {
		m.hold = nil
		m.cfg.Metrics.IncrCounter([]string{"yacron2", "lease", "lost"}, 1)
		m.log.Warn("lease lost: it was changed or deleted by another client", "holder", after.Holder)
	}
	m.publish()
	return nil
}

// acquire makes this process the holder, provided that the record is still as it was read.
func (m *Manager) acquire(ctx context.Context) error {
	m.stale = true // whatever the result, the next read shows who holds the record
	sent, seen := m.clock(), m.snapshot.Record
	var hold Hold
	err := m.call(ctx, "acquire", func(ctx context.Context) (err error) {
		hold, err = m.store.Acquire(ctx, seen)
		return err
	})
	if err != nil {
		return err
	}
	m.cfg.Metrics.IncrCounter([]string{"yacron2", "lease", "acquired"}, 1)
	m.held(hold, sent)
	m.snapshot.Record.Holder, m.snapshot.Record.Own = m.cfg.Identity.NodeName, true
	m.publish()
	return nil
}

// release frees the record once this process no longer wants it. It returns the pause after a failure, else 0.
func (m *Manager) release(ctx context.Context) time.Duration {
	if m.candidate() {
		return 0
	}
	if hold := m.hold; hold != nil {
		started := m.clock()
		m.releasing = true
		err := m.call(ctx, "release", func(ctx context.Context) error { return m.store.Release(ctx, *hold) })
		if err != nil && !errors.Is(err, ErrLost) && m.clock() < m.renewed+hold.Duration {
			return m.failed(ctx, "releasing the lease", err, started)
		}
		r := &m.snapshot.Record
		r.Own, r.Holder, r.HolderID, r.HoldID = false, "", "", ""
		m.hold, m.stale = nil, true
		m.publish()
	}
	if m.releasing = false; m.phase != running {
		m.releasedOnce.Do(func() { close(m.released) })
	}
	return 0
}
